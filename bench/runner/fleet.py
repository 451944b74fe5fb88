"""Simulated brokers for the controller's benchmarks."""

import concurrent.futures
import contextlib
import json
import math
import os
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

from support import wire
from support.codes import (
    BROKER_HEARTBEAT,
    CONTROLLER_ALTER_SYNC_STATE_SET,
    CONTROLLER_APPLY_BROKER_ID,
    CONTROLLER_ELECT_MASTER,
    CONTROLLER_GET_NEXT_BROKER_ID,
    CONTROLLER_GET_REPLICA_INFO,
    CONTROLLER_REGISTER_BROKER,
    GANTRY_CONTROLLER_SETS,
)

from .benchmark import raise_open_files_max
from .load import GENERATOR

CLUSTER = "bench"
CONNECTIONS_PER_NODE = 20


def call(connection: Any, code: int, fields: dict[str, Any], body: object = None) -> Any:
    encoded = b"" if body is None else json.dumps(body).encode()
    response = connection.call(code, {name: str(value) for name, value in fields.items()}, encoded)
    if response.code != 0:
        raise RuntimeError(f"request {code} failed with code {response.code}: {response.remark}")
    return response


def replica_sets(connection: Any) -> list[dict[str, Any]]:
    sets: list[dict[str, Any]] = []
    while page := json.loads(
        call(connection, GANTRY_CONTROLLER_SETS, {}, {"after": sets[-1]["set"]} if sets else {}).body
    ):
        sets += page
        if len(page) < 1_000:
            break
    return sets


def address_of(broker_id: int) -> str:
    return f"127.0.0.1:{10_000 + broker_id}"


def _discard_input(connection: Any) -> None:
    connection.socket.settimeout(None)
    while connection.socket.recv(65_536):
        pass


def _send_heartbeats(nodes: Sequence[str], names: Sequence[str], broker_ids: Sequence[int]) -> None:
    connections = [[wire.Connection(node) for node in nodes] for _ in range(CONNECTIONS_PER_NODE)]
    for connection in (one for group in connections for one in group):
        threading.Thread(target=_discard_input, args=[connection], daemon=True).start()
    fields = {"clusterName": CLUSTER, "epoch": "1", "maxOffset": "1000", "confirmOffset": "1000"}
    fields |= {"heartbeatTimeoutMills": "10000"}
    while True:
        for index, name in enumerate(names):
            for broker_id in broker_ids:
                fields |= {"brokerName": name, "brokerAddr": address_of(broker_id)}
                fields |= {"brokerId": str(broker_id), "electionPriority": str(broker_id)}
                for connection in connections[index % CONNECTIONS_PER_NODE]:
                    connection.socket.sendall(wire.request(BROKER_HEARTBEAT, fields, b"", wire.ONEWAY_FLAG))
        time.sleep(1)


class Heartbeats:
    """A process that sends the heartbeats of some brokers. Killing it closes all of their connections at once."""

    def __init__(self, nodes: Sequence[str], names: Sequence[str], broker_ids: Sequence[int]) -> None:
        self._pid = os.fork()
        if self._pid == 0:
            try:
                _send_heartbeats(nodes, names, broker_ids)
            finally:
                os._exit(1)

    def kill(self) -> None:
        if self._pid:
            os.kill(self._pid, signal.SIGKILL)
            os.waitpid(self._pid, 0)
            self._pid = 0


def _register(connection: Any, name: str) -> None:
    of_set = {"clusterName": CLUSTER, "brokerName": name}
    for broker_id in 1, 2, 3:
        address = address_of(broker_id)
        call(connection, CONTROLLER_GET_NEXT_BROKER_ID, of_set)
        call(
            connection,
            CONTROLLER_APPLY_BROKER_ID,
            of_set | {"appliedBrokerId": broker_id, "registerCheckCode": f"{address};1"},
        )
        call(connection, CONTROLLER_REGISTER_BROKER, of_set | {"brokerId": broker_id, "brokerAddress": address})


def _elect_first(connection: Any, name: str) -> None:
    call(
        connection,
        CONTROLLER_ELECT_MASTER,
        {"clusterName": CLUSTER, "brokerName": name, "brokerId": 1, "designateElect": "false"},
    )
    info = call(connection, CONTROLLER_GET_REPLICA_INFO, {"brokerName": name})
    master = {"brokerName": name, "masterBrokerId": 1, "masterEpoch": info.fields["masterEpoch"]}
    epoch = json.loads(info.body)["syncStateSetEpoch"]
    call(connection, CONTROLLER_ALTER_SYNC_STATE_SET, master, {"syncStateSet": [1, 2, 3], "syncStateSetEpoch": epoch})


def _for_each(action: Callable[[Any, str], None], address: str, names: Sequence[str], threads: int = 8) -> None:
    def work(first: int) -> None:
        with wire.Connection(address, 30) as connection:
            for name in names[first::threads]:
                action(connection, name)

    with concurrent.futures.ThreadPoolExecutor(threads) as pool:
        list(pool.map(work, range(threads)))


def register(leader: str, names: Sequence[str]) -> None:
    """Creates replica sets of three brokers."""
    _for_each(_register, leader, names)


def bring_in_sync(leader: str, names: Sequence[str]) -> None:
    """Elects each set's first broker, and adds the others. All must be sending heartbeats."""
    _for_each(_elect_first, leader, names)


@contextlib.contextmanager
def sets_in_sync(controllers: Any, names: Sequence[str]) -> Iterator[Heartbeats]:
    """Creates replica sets of three brokers that are all in sync, and yields the process of their masters."""
    leader = controllers.leader_address
    register(leader, names)
    with contextlib.ExitStack() as stack:
        masters = Heartbeats(controllers.list, names, [1])
        stack.callback(masters.kill)
        stack.callback(Heartbeats(controllers.list, names, [2, 3]).kill)
        time.sleep(3)  # At least one round of heartbeats.
        bring_in_sync(leader, names)
        yield masters


def largest_fleet() -> int:
    """10,000 replica sets, or as many thousands as this machine can connect. Each broker needs a local port, and a
    descriptor in the node, which keeps a sixteenth of its descriptors for itself.

    Linux gives even ports to connect(). Once they are used up, each call searches them all and stalls the fleet."""
    first_port, last_port = map(int, Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split())
    connections = min(raise_open_files_max() * 15 // 16, (last_port - first_port) // 2) - 500
    if connections < 3_000:
        sys.exit("a fleet needs at least 4,096 open files: raise the hard limit (ulimit -Hn)")
    return min(10_000, connections // 3_000 * 1_000)


@contextlib.contextmanager
def paced_fleet(controllers: Any, sets: int, seconds: float) -> Iterator[list[subprocess.Popen[str]]]:
    """Sets of three brokers at their normal request rate. Each broker has its own connection to each node.

    Several processes share the sets, to stay within the limit of open files."""
    count = math.ceil(sets / min(3_000, raise_open_files_max() // 10))
    share = math.ceil(sets / count)
    command = [str(GENERATOR), "bench", "controller", "--endpoints", controllers.addresses, "-o", "json"]
    command += ["--case", "fleet", "--sets", str(share), "--replicas", "3", "--connections", str(3 * share)]
    command += ["--seconds", str(seconds), "--pids", *map(str, controllers.pids)]
    with contextlib.ExitStack() as stack:
        processes = []
        for _ in range(count):
            processes.append(stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, text=True)))
            stack.callback(processes[-1].kill)
        yield processes
