"""All controllers restart at new addresses, as pods do, while the JVMs of two idle brokers cache the old ones."""

import contextlib
import socket
import time
from pathlib import Path

import pytest
from support import java, ports, replica_cluster, replicas, wire
from support.controller_node import ControllerNode
from support.dns import Dns
from support.dns_fixture import dns_fixture  # noqa: F401

pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]
POD_START_S = 4  # Brokers look a name up again within 3 s of its controller's stop, and get the old address.


class MovingControllers:
    def __init__(self, stack: contextlib.ExitStack, dns: Dns, directory: Path) -> None:
        self._stack, self._dns, self._directory = stack, dns, directory
        self._port, self._starts = ports.free(1), 0
        self.names = [f"ctl{number}:{self._port}" for number in range(3)]
        self.hosts_file = directory / "java-hosts"
        self.nodes = [self._start(number) for number in range(3)]
        for node in self.nodes:
            node.wait_until_ready()

    def _start(self, number: int) -> ControllerNode:
        self._starts += 1
        host = self._dns.addresses[f"ctl{number}"] = f"127.0.1.{self._starts}"
        hosts = {"localhost": "127.0.0.1", socket.gethostname(): "127.0.0.1"} | self._dns.addresses
        self.hosts_file.write_text("".join(f"{address} {name}\n" for name, address in hosts.items()))
        peers = ";".join(f"n{index}-{name}" for index, name in enumerate(self.names))
        flags = (
            "--self",
            f"n{number}",
            "--peers",
            peers,
            "--listen-host",
            host,
            "--data",
            self._directory / f"n{number}",
        )
        return self._stack.enter_context(ControllerNode(f"{host}:{self._port}", *flags)).up()

    def roll(self) -> None:
        for number in reversed(range(3)):
            self.nodes[number].terminate()
            time.sleep(POD_START_S)
            self.nodes[number] = self._start(number)
            self.nodes[number].wait_until_ready()

    def wait_for(self, wanted, what: str) -> dict:
        addresses = [node.address for node in self.nodes]
        return replicas.wait_for_state(addresses, lambda state: wanted(state) or time.sleep(0.2), 240, what)[0]

    def wait_for_heartbeats(self) -> None:
        def all_hear_both() -> bool:
            time.sleep(0.5)
            return all(node.status()["brokers_direct"] == 2 for node in self.nodes)

        wire.wait_until(all_hear_both, 120, "both brokers at every controller")


def test_a_rollout_keeps_a_healthy_master_and_replaces_one_that_hangs(peer, dns: Dns, tmp_path: Path) -> None:
    with contextlib.ExitStack() as stack:
        controllers = MovingControllers(stack, dns, tmp_path)
        port = ports.free(1)
        stack.callback(java.namesrv(tmp_path / "namesrv", port, version=replica_cluster.NEWEST).kill)
        env = {"ROCKETMQ_VERSION": replica_cluster.NEWEST}
        env["JAVA_TOOL_OPTIONS"] = f"-Djdk.net.hosts.file={controllers.hosts_file}"
        brokers = []
        for name in "ab":
            brokers.append(replicas.Replica(tmp_path / name, f"127.0.0.1:{port}", ";".join(controllers.names), env=env))
            stack.callback(brokers[-1].kill)
        before = controllers.wait_for(lambda state: len(state["in_sync"]) == 2, "both in sync")
        controllers.wait_for_heartbeats()

        for _ in range(2):
            time.sleep(30)  # The brokers' last lookups expire.
            controllers.roll()
            controllers.wait_for_heartbeats()
            assert controllers.wait_for(lambda _: True, "the state")["epoch"] == before["epoch"]

        replicas.by_address(brokers, before["address"]).suspend()
        hung_at = time.monotonic()
        controllers.roll()
        controllers.wait_for(lambda state: state["master"] not in (None, before["master"]), "another master")
        print(f"the hung master was replaced after {time.monotonic() - hung_at:.0f} s")
