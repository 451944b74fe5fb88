"""Three Apache brokers of one replica set under three controllers, each on a machine of its own, with stock producers.

The name server, the producers and the calling thread are on the network's hub. The cluster counts the messages that
were acknowledged and then lost, those that are stored twice, and the pauses in sends and in reads.
"""

import collections
import contextlib
import dataclasses
import itertools
import json
import pathlib
import subprocess
import threading
import time

from . import acl, gantry, java, netns, ports, replica_metadata, replicas, wire
from .codes import (
    AUTH_CREATE_ACL,
    AUTH_CREATE_USER,
    CONTROLLER_ELECT_MASTER,
    GET_ALL_TOPIC_CONFIG,
    GET_MAX_OFFSET,
    PULL_MESSAGE,
)

TOPIC, QUEUES = "counted", 4
CONTROLLER_PORT = 9878
NEWEST = "5.5.1"
RECOMMENDED = tuple(
    line for line in (gantry.ROOT / "deploy/rocketmq/broker.conf").read_text().splitlines() if line[:1].isalpha()
)
_AUTH = "org.apache.rocketmq.auth"
ACL_SETTINGS = (
    "authenticationEnabled=true",
    f"authenticationProvider={_AUTH}.authentication.provider.DefaultAuthenticationProvider",
    f"authenticationMetadataProvider={_AUTH}.authentication.provider.LocalAuthenticationMetadataProvider",
    "initAuthenticationUser=" + json.dumps({"username": acl.ADMIN[0], "password": acl.ADMIN[1]}),
    "innerClientAuthenticationCredentials=" + json.dumps({"accessKey": acl.ADMIN[0], "secretKey": acl.ADMIN[1]}),
    "authorizationEnabled=true",
    f"authorizationProvider={_AUTH}.authorization.provider.DefaultAuthorizationProvider",
    f"authorizationMetadataProvider={_AUTH}.authorization.provider.LocalAuthorizationMetadataProvider",
)


@dataclasses.dataclass
class Event:
    """A fault or a switch, and what happened from its start until the next one."""

    name: str
    start_ms: int
    end_ms: int = 0
    out_of_sync: int = 0  # Brokers that had to be restarted because they did not catch up.
    acknowledged: int = 0
    lost: int = 0
    repeated: int = 0
    metadata_lost: list[str] | None = None  # Topics, groups, offsets and the like that a planned switch lost.
    pause_s: float = 0  # The longest gap between two acknowledgements, with routes refreshed every 0.1 s.
    stock_pause_s: float = 0  # The same with the client's default of 30 s.
    read_pause_s: float = 0  # The longest time in which no new message became readable on the master.
    election_s: float | None = None  # From the kill of a master until a controller names another.


def _now_ms():
    return int(time.time() * 1000)


def _longest_gap_s(times_ms, event):
    inside = [event.start_ms, *(at for at in times_ms if event.start_ms <= at <= event.end_ms), event.end_ms]
    return max(after - before for before, after in itertools.pairwise(inside)) / 1000


class ReplicaCluster(contextlib.ExitStack):
    """`kind` is gantry, dledger or jraft. `settings` are lines of broker.conf, added to the manual's safe ones.

    `flags` are those of Gantry's controllers. `released` is another binary for all of them but the first.
    `with_acl="cluster"` gives the controllers' user no rights on topics and groups.
    """

    def __init__(self, directory, *settings, version="5.3.3", kind="gantry", with_acl=False, flags=(), released=None):
        super().__init__()
        self.flags, self.version, self.learner, self._bulk = flags, version, None, None
        self.released = released
        self.directory, self.kind, self.events = pathlib.Path(directory), kind, []
        self.credentials = acl.ADMIN if with_acl else None
        self._copied_resources = () if with_acl == "cluster" else ("Topic:*", "Group:*")
        java.setup(version=version)
        try:
            self._start((*settings, *(ACL_SETTINGS if with_acl else ())), {"ROCKETMQ_VERSION": version})
        except BaseException:
            self.close()
            raise

    def _start(self, settings, env):
        self.network = netns.Network(7)
        self.callback(self.network.close)
        self.enter_context(self.network.hub)
        self.addresses = [f"{machine.address}:{CONTROLLER_PORT}" for machine in self.network.machines[3:6]]
        self.endpoints = ";".join(self.addresses)
        self.controllers = []
        self.callback(lambda: [node.terminate(60) for node in self.controllers])
        self.controllers += [self._controller(n, env) for n in range(3)]
        port = ports.free(1)
        self.namesrv = f"{netns.HUB}:{port}"
        self.callback(java.namesrv(self.directory / "namesrv", port, f"bindAddress={netns.HUB}", env=env).kill)
        self.leader()
        self.brokers = []
        for n, machine in enumerate(self.network.machines[:3]):
            directory = self.directory / f"broker-{n}"
            broker = replicas.Replica(directory, self.namesrv, self.endpoints, *settings, env=env, machine=machine)
            self.callback(broker.kill)
            self.brokers.append(broker)
        self.driver = java.Driver(self.directory / "driver")
        self.callback(self.driver.close)
        self.wait_for_sync(300)
        if self.credentials:
            self._create_controller_user()
        self._create_topic()

    def _controller(self, n, env):
        directory, machine = self.directory / f"controller-{n}", self.network.machines[3 + n]
        peers = ";".join(f"n{i}-{address}" for i, address in enumerate(self.addresses))
        if self.kind == "gantry":
            options = ["--self", f"n{n}", "--peers", peers, "--data", directory, *self.flags]
            if self.credentials:
                options += ["--broker-user-file", acl.key_file(self.directory / f"key-{n}", acl.key("controller"))]
            binary = self.released if self.released and n > 0 else gantry.path()
            return replicas.Server("controller", *options, ready=", data ", executable=binary, machine=machine)
        raft = [f"{other.address}:{CONTROLLER_PORT + 1}" for other in self.network.machines[3:6]]
        settings = {
            "dledger": [f"controllerDLegerPeers={peers}"],
            "jraft": [
                f"jRaftServerId={raft[n]}",
                f"jRaftInitConf={','.join(raft)}",
                f"jRaftControllerRPCAddr={','.join(self.addresses)}",
            ],
        }[self.kind]
        command = ["controller", directory, n, 3, CONTROLLER_PORT, self.kind, *settings]
        return replicas.Server(*command, env=env, ready="boot success", machine=machine)

    def add_learner(self):
        """Starts a fourth broker, with asyncLearner=true."""
        place = {"env": {"ROCKETMQ_VERSION": self.version}, "machine": self.network.machines[6]}
        directory = self.directory / "learner"
        self.learner = replicas.Replica(directory, self.namesrv, self.endpoints, "asyncLearner=true", **place)
        self.callback(self.learner.kill)
        return self.learner.up()

    def restore(self, backup):
        """Starts a cluster of one controller from a backup. The old controllers must have stopped."""
        restored, machine = self.directory / "restored", self.controllers[0].machine
        with machine:
            gantry.command(
                "controller", "restore", "--from", backup, "--to", restored, "--group", "restored", timeout_s=60
            )
        options = ["--group", "restored", "--self", "n0", "--peers", f"n0-{self.addresses[0]}", "--data", restored]
        self.controllers[0] = replicas.Server(
            "controller", *options, ready=", data ", executable=gantry.path(), machine=machine
        )

    def call(self, broker, code, fields=None, body=b""):
        return wire.call(broker.address, code, fields, body, timeout_s=60, credentials=self.credentials)

    def _create_controller_user(self):
        """With the permissions that the manual names."""
        entries = [acl.entry(f"Cluster:{replicas.CLUSTER}", "Get,Update")]
        actions = {"Topic:*": "Get,List,Create,Update", "Group:*": "Get,List,Create,Update,Delete"}
        entries += [acl.entry(resource, actions[resource]) for resource in self._copied_resources]
        policy = acl.acl_info("controller", entries)
        for broker in self.brokers:
            for code, fields, body in (
                (AUTH_CREATE_USER, {"username": "controller"}, acl.user_info("controller")),
                (AUTH_CREATE_ACL, {"subject": "User:controller"}, policy),
            ):
                response = self.call(broker, code, fields, json.dumps(body).encode())
                assert response.code == 0, response.remark

    def _create_topic(self):
        replica_metadata.create_topic(self, self.master(), TOPIC, QUEUES)

        def everywhere():
            time.sleep(0.5)
            return all(f'"{TOPIC}"'.encode() in self.call(one, GET_ALL_TOPIC_CONFIG).body for one in self.brokers)

        wire.wait_until(everywhere, 120, "the topic on every slave")

    def leader(self):
        return self.controllers[wire.wait_until(lambda: replicas.leaders(self.addresses), 120, "a leader")[0]]

    def wait_for(self, wanted, timeout_s, what):
        def slowly(state):
            return wanted(state) or time.sleep(0.1)

        return replicas.wait_for_state(self.addresses, slowly, timeout_s, what)[0]

    def state(self):
        return self.wait_for(lambda state: state["master"], 120, "a master")

    def wait_for_sync(self, timeout_s):
        return self.wait_for(lambda state: state["master"] and len(state["in_sync"]) == 3, timeout_s, "all in sync")

    def master(self):
        return replicas.by_address(self.brokers, self.state()["address"])

    def slaves(self):
        master = self.master()
        return [broker for broker in self.brokers if broker is not master]

    @staticmethod
    def id_of(broker):
        return int((broker.directory / "store" / "brokerIdentity").read_text().split("#")[2])

    def command(self, *arguments, check=True):
        return gantry.command("controller", *arguments, "--endpoints", self.endpoints, timeout_s=300, check=check)

    def designate(self, broker):
        """The request of `mqadmin electMaster`, for any kind of controller."""
        fields = {"clusterName": replicas.CLUSTER, "brokerName": replicas.SET, "designateElect": "true"}
        leader = self.addresses[self.controllers.index(self.leader())]
        response = wire.call(
            leader, CONTROLLER_ELECT_MASTER, {**fields, "brokerId": str(self.id_of(broker))}, timeout_s=30
        )
        assert response.code == 0, response.remark

    @contextlib.contextmanager
    def partition(self, one_side, other_side):
        """Drops all packets between two lists of machines."""

        def nft(machine, script):
            with machine:
                subprocess.run(["nft", "-f", "-"], input=script, text=True, check=True)

        for side, others in ((one_side, other_side), (other_side, one_side)):
            drop = f"ip saddr {{ {', '.join(machine.address for machine in others)} }} drop"
            for machine in side:
                nft(machine, f"table ip cut {{\nchain in {{\ntype filter hook input priority 0\n{drop}\n}}\n}}\n")
        try:
            yield
        finally:
            for machine in (*one_side, *other_side):
                nft(machine, "delete table ip cut\n")

    def _stored(self):
        master = self.master()
        offsets = (self.call(master, GET_MAX_OFFSET, {"topic": TOPIC, "queueId": str(n)}) for n in range(QUEUES))
        return sum(int(response.fields.get("offset", 0)) for response in offsets)

    def wait_for_sends(self, count=100):
        counts = []

        def arrived():
            time.sleep(0.2)
            counts.append(self._stored())  # This fails while a master that was not replaced is still starting.
            return counts[-1] >= counts[0] + count

        wire.wait_until(arrived, 120, f"{count} more messages")

    def _watch_readable(self, stop):
        fields, readable = {"topic": TOPIC, "queueId": "0"}, None
        while not stop.wait(0.25):
            state = next(filter(None, map(replicas.state, self.addresses)), None)
            if not state or not state["master"]:
                continue
            with contextlib.suppress(OSError):
                response = wire.call(
                    state["address"], GET_MAX_OFFSET, fields, timeout_s=1, credentials=self.credentials
                )
                if response.code == 0 and response.fields["offset"] != readable:
                    readable = response.fields["offset"]
                    self._readable_at_ms.append(_now_ms())

    def start_producers(self, bulk=False):
        """`bulk` adds a producer that has up to 64 sends in flight."""
        options = {"namesrv": self.namesrv, "topic": TOPIC, "n": 100_000_000, "timeout_s": 86_400}
        options |= {"send_timeout_ms": 3_000, "pause_ms": 40}
        if self.credentials:
            options |= {"access_key": self.credentials[0], "secret_key": self.credentials[1]}
        self._quick = self.driver.start("send", group="q", key_prefix="q", threads=4, poll_namesrv_ms=100, **options)
        self._stock = self.driver.start("send", group="s", key_prefix="s", **options)
        if bulk:
            options |= {"pause_ms": 400, "threads": 64, "poll_namesrv_ms": 500}
            self._bulk = self.driver.start("send", group="b", key_prefix="b", **options)
        self.wait_for_sends(500)
        self._readable_at_ms, stop = [], threading.Event()
        self.callback(stop.set)
        threading.Thread(target=self._watch_readable, args=(stop,), daemon=True).start()

    @contextlib.contextmanager
    def event(self, name, sync_timeout_s=120):
        """Records what the block does, and waits until every broker is in sync and sends work.

        A slave of RocketMQ 5.3.3 can hang for 90 s while it truncates its log, so the timeout is longer than that.
        """
        event = Event(name, _now_ms())
        try:
            yield event
            self._recover(event, sync_timeout_s)
        finally:  # Otherwise the losses of a fault that does not end would count for the one before.
            event.end_ms = _now_ms()
            self.events.append(event)

    def _recover(self, event, sync_timeout_s):
        try:
            self.wait_for_sync(sync_timeout_s)
        except AssertionError:
            in_sync = self.state()["in_sync"]
            for broker in self.brokers:
                if self.id_of(broker) not in in_sync:
                    event.out_of_sync += 1
                    broker.kill()
                    broker.start()
            self.wait_for_sync(300)
        self.wait_for_sends()

    def read_keys(self, master, topic):
        """The keys of a topic's messages, in the order of each queue."""
        keys = []
        for queue in map(str, range(QUEUES)):
            fields = {"topic": topic, "queueId": queue}
            offset, end = 0, int(self.call(master, GET_MAX_OFFSET, fields).fields["offset"])
            fields |= {"consumerGroup": "TOOLS_CONSUMER", "maxMsgNums": "32", "sysFlag": "4", "commitOffset": "0"}
            fields |= {"suspendTimeoutMillis": "0", "subscription": "*", "subVersion": "0", "expressionType": "TAG"}
            while offset < end:
                response = self.call(master, PULL_MESSAGE, {**fields, "queueOffset": str(offset)})
                assert response.code == 0, f"pull at {offset} of {end}: {response.code} {response.remark}"
                for record in wire.records(response.body):
                    pairs = (pair.partition(b"\x01") for pair in wire.properties(record).split(b"\x02"))
                    keys.extend(value.decode(errors="replace") for name, _, value in pairs if name == b"KEYS")
                offset = int(response.fields["nextBeginOffset"])
        return keys

    def count(self):
        """Stops the producers, reads the whole topic from the master, and returns the events with their counts.

        A message counts for the latest event that began before it was acknowledged, or else for the first.
        """
        producers = [producer.stop() for producer in (self._quick, self._stock, self._bulk) if producer]
        quick, stock, *bulk = (
            {
                sent["key"]: sent["at_ms"]
                for sent in producer.outcome(120).get("sent", [])
                if sent["status"] == "SEND_OK"
            }
            for producer in producers
        )
        time.sleep(1)  # The last messages have yet to reach the consume queues.
        stored = collections.Counter(self.read_keys(self.master(), TOPIC))
        for key, at_ms in collections.ChainMap(quick, stock, *bulk).items():
            event = next((event for event in reversed(self.events) if event.start_ms <= at_ms), self.events[0])
            event.acknowledged += 1
            event.lost += stored[key] == 0
            event.repeated += max(0, stored[key] - 1)
        for event in self.events:
            event.pause_s = _longest_gap_s(sorted(quick.values()), event)
            event.stock_pause_s = _longest_gap_s(sorted(stock.values()), event)
            event.read_pause_s = _longest_gap_s(self._readable_at_ms, event)
        return self.events
