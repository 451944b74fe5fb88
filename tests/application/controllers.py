"""Three controllers, Gantry's or Apache's, and the manual's procedures that replace them."""

import itertools
import os
import shutil

from support import gantry, ports, replicas
from support.controller_node import ControllerNode
from support.process import Process
from support.waiting import eventually


class Controllers:
    def __init__(self, directory, stack, is_gantry, java_environment, host, options):
        self._directory, self._stack, self._options = directory, stack, options
        self._generations, self._starts = itertools.count(), itertools.count()
        port = ports.free(6)  # JRaft has a second port for each node.
        self.addresses = [f"{host}:{port + number}" for number in range(3)]
        self.endpoints = ";".join(self.addresses)
        self.is_gantry = is_gantry
        if is_gantry:
            self._start_new_cluster()
        else:
            kind = os.environ.get("APPLICATION_JAVA_CONTROLLER") or "dledger"
            assert kind in ("dledger", "jraft"), f"JAVA_CONTROLLER must be dledger or jraft, not {kind!r}"
            environment = java_environment | {"CONTROLLER_HOST": host}
            apache = replicas.Controllers(directory, kind, 3, env=environment, port=port, ready=False)
            stack.callback(apache.close)
            self.nodes = self._apache_nodes = apache.nodes

    def command(self, *arguments):
        return gantry.command("controller", *arguments, "--endpoints", self.endpoints, timeout_s=180)

    def leader_number(self):
        return eventually(lambda: replicas.leaders(self.addresses), "a leader of the controllers")[0]

    def leader(self):
        return self.nodes[self.leader_number()]

    def _data(self, number):
        return self._directory / f"{self._group}-n{number}"

    def _member(self, number):
        return f"n{number}-{self.addresses[number]}"

    def _start_node(self, number, peers, *options):
        identity = "--group", self._group, "--self", f"n{number}", "--peers", ";".join(map(self._member, peers))
        node = ControllerNode(self.addresses[number], *identity, "--data", self._data(number), *self._options, *options)
        log = self._data(number).with_suffix(f".{next(self._starts)}.log")
        self._stack.callback(lambda: log.write_text("\n".join(node.lines)))
        self._stack.callback(node.terminate, None)
        return node.up()

    def _name_new_cluster(self):
        self._group = f"controllers{next(self._generations)}"

    def _start_new_cluster(self):
        self._name_new_cluster()
        self.nodes = [self._start_node(number, range(3)) for number in range(3)]

    def _stop_all(self):
        for node in self.nodes:
            node.terminate()

    def restart_in_turn(self):
        leader = self.leader()
        for node in sorted(self.nodes, key=lambda node: node is leader):
            node.terminate()
            node.start().up()
            if self.is_gantry:
                node.wait_until_ready()

    def replace_leader(self):
        """The leader loses its disk."""
        number = self.leader_number()
        self.nodes[number].kill()
        shutil.rmtree(self._data(number))
        self.nodes[number] = self._start_node(number, range(3))
        self.leader_number()
        self.command("members", "replace", f"n{number}")

    def remove_and_add_follower(self):
        number = (self.leader_number() + 1) % 3
        self.command("members", "remove", f"n{number}")
        self.nodes[number].terminate()
        shutil.rmtree(self._data(number))
        self._join(number, range(3))

    def _join(self, number, peers):
        self.nodes[number] = self._start_node(number, peers, "--join")
        self.command("members", "add", self._member(number))

    def rebuild(self, from_backup):
        """Builds a new cluster from a backup, or from the directory of one survivor."""
        source = ("recover", "--force", "--from", self._data(0))
        if from_backup:
            backup = self._directory / f"{self._group}.backup"
            gantry.command("controller", "backup", backup, "--endpoints", self.addresses[0])
            source = ("restore", "--from", backup)
        for node in self.nodes:
            node.kill()
        self._name_new_cluster()
        restored = self._directory / "restored"
        output = gantry.command("controller", *source, "--to", restored, "--group", self._group).stdout
        members = [next(number for number in range(3) if f"--self n{number}" in output)]
        restored.rename(self._data(members[0]))
        self.nodes[members[0]] = self._start_node(members[0], members)
        self.nodes[members[0]].wait_until_ready()
        for number in sorted({0, 1, 2} - set(members)):
            members.append(number)
            self._join(number, members)

    def migrate_to_gantry(self, namesrv):
        addresses = "--from", self.endpoints, "--endpoints", self.endpoints, "--namesrv", namesrv
        importing = Process([gantry.path(), "controller", "import", *addresses])
        self._stack.callback(importing.kill)
        importing.wait_for(lambda process: any("Now stop all" in line for line in process.err), 60, "its prompt")
        self._stop_all()
        self._start_new_cluster()
        self.is_gantry = True
        assert importing.wait(120) == 0, importing.tail()

    def roll_back_to_apache(self):
        self._stop_all()
        self.nodes, self.is_gantry = [node.start() for node in self._apache_nodes], False
        self.leader_number()
