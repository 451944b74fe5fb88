"""How many brokers a controller admits at its default settings. Each broker has a connection of its own."""

import contextlib
import resource
import socket
from collections.abc import Iterator
from pathlib import Path

import pytest
from support import gantry, ports, replicas, wire
from support.codes import GANTRY_CONTROLLER_SNAPSHOT
from support.controller_node import ControllerNode

FILES_MAX = resource.getrlimit(resource.RLIMIT_NOFILE)[1]


@contextlib.contextmanager
def controller(directory: Path, open_files: int) -> Iterator[ControllerNode]:
    resource.setrlimit(resource.RLIMIT_NOFILE, (FILES_MAX, FILES_MAX))
    limited, address = directory / "gantry", ports.free_address()
    limited.write_text(f'#!/bin/sh\nulimit -n {open_files} && exec "{gantry.path()}" "$@"\n')
    limited.chmod(0o755)
    arguments = "--self", "n0", "--peers", f"n0-{address}", "--data", directory / "data"
    with ControllerNode(address, *arguments, executable=limited) as node:
        node.wait_until_ready()
        yield node


def admitted(stack: contextlib.ExitStack, node: ControllerNode, brokers: int) -> int:
    """Connects the brokers, and counts those whose heartbeat gets a response."""
    count, port = 0, int(node.address.rpartition(":")[2])
    for first in range(0, brokers, 500):
        source = f"127.0.0.{1 + first // 2_000}", 0  # One address has too few ports.
        numbers = range(first, min(first + 500, brokers))
        sockets = [stack.enter_context(socket.create_connection(("127.0.0.1", port), 30, source)) for _ in numbers]
        for number, broker in zip(numbers, sockets, strict=True):
            fields = {"clusterName": "c", "brokerName": f"set-{number}", "brokerId": "1", "brokerAddr": "127.0.0.1:1"}
            with contextlib.suppress(ConnectionError):
                broker.sendall(wire.request(replicas.HEARTBEAT, fields))
        for broker in sockets:
            with contextlib.suppress(ConnectionError):
                count += bool(broker.recv(4_096))
    return count


@pytest.mark.parametrize("brokers", [18_000, 30_000])
def test_the_defaults_admit_a_large_fleet(tmp_path: Path, brokers: int) -> None:
    if (open_files := brokers * 11 // 10) > FILES_MAX:
        pytest.skip(f"needs {open_files:,} open files")
    with contextlib.ExitStack() as stack, controller(tmp_path, open_files) as node:
        assert admitted(stack, node, brokers) == brokers


def test_brokers_leave_descriptors_for_the_log(tmp_path: Path) -> None:
    with contextlib.ExitStack() as stack, controller(tmp_path, 1_024) as node:
        node.wait_for_log("accepts at most 960 connections, because the limit of open files is 1024")
        operator = stack.enter_context(wire.Connection(node.address, 30))
        assert operator.call(replicas.METADATA).code == 0
        assert 950 < admitted(stack, node, 1_100) < 960  # A few connections were open before.
        assert operator.call(GANTRY_CONTROLLER_SNAPSHOT).code == 0, "a snapshot needs new files"
