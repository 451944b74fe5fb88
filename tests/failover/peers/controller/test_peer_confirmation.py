"""Controllers without TLS take only their members as Raft peers."""

import contextlib
import json
import socket
import struct

import pytest
from support import gantry, ports, wire
from support.controller_node import ControllerNode
from test_controller_relay import make_leader, start_controllers
from test_mixed_releases import create_set, stored_state

IDENTITY, HAS_TICKET = 19003, 2


@pytest.fixture
def stack(binary):
    with contextlib.ExitStack() as stack:
        yield stack


def is_rejected(node, claimed_id, with_ticket):
    """Opens a Raft connection in another node's name. An admitted one stays open."""
    status = node.status()
    group = json.loads(wire.call(node.address, IDENTITY).body)["group"].encode()
    greeting = b"GRFT" + bytes([1, HAS_TICKET if with_ticket else 0])
    greeting += struct.pack("<QQIH", claimed_id, status["id"], 1, len(group)) + group
    if with_ticket:
        greeting += struct.pack("<II", 32, 0) + b"0" * 32
    host, port = node.address.split(":")
    with socket.create_connection((host, int(port)), timeout=8) as connection:
        connection.sendall(greeting)
        try:
            return connection.recv(1) == b""
        except TimeoutError:
            return False


@pytest.mark.parametrize("with_ticket", [False, True], ids=["as release 0.10.0", "with a guessed ticket"])
def test_nobody_else_is_taken_for_a_member(stack, tmp_path, with_ticket):
    leader, other, _ = nodes = start_controllers(stack, tmp_path)
    make_leader(leader)
    other_id, term = other.status()["id"], leader.status()["term"]
    assert is_rejected(leader, 99, with_ticket), "an ID that may have been given since"
    leader.wait_for_log("which is not confirmed")
    assert is_rejected(leader, other_id, with_ticket), "a member that runs"
    other.suspend()
    assert is_rejected(leader, other_id, with_ticket), "a member that hangs"
    other.kill()
    assert is_rejected(leader, other_id, with_ticket), "a member that is stopped"

    other.start().wait_until_ready()
    create_set(nodes, "afterwards")
    wire.wait_until(lambda: stored_state(other), 30, "the set on the member that has returned")
    assert leader.status()["term"] == term


@pytest.mark.parametrize("needs_snapshot", [False, True], ids=["from the log", "from a snapshot"])
def test_a_member_that_was_stopped_catches_up_with_a_leader_that_has_joined_since(stack, tmp_path, needs_snapshot):
    first, second, stopped = founders = start_controllers(stack, tmp_path)
    peers = ";".join(f"n{n}-{node.address}" for n, node in enumerate(founders))
    added = []
    stopped.terminate()
    make_leader(first)
    for name in "n3", "n4":
        address = ports.free_address()
        flags = "--join", "--self", name, "--peers", f"{peers};{name}-{address}", "--data", tmp_path / name
        added.append(stack.enter_context(ControllerNode(address, *flags).up()))
        gantry.command("controller", "members", "add", f"{name}-{address}", "--endpoints", first.address)
    leader = added[-1]
    make_leader(leader)
    create_set([first, second, *added], "missed")
    if needs_snapshot:
        gantry.command("controller", "snapshot", "--endpoints", leader.address)
    term = leader.status()["term"]

    stopped.start().wait_until_ready()
    stopped.wait_for_status(lambda status: status["applied_index"] >= leader.status()["applied_index"], "the whole log")
    assert [one["set"] for one in stored_state(stopped)] == ["missed"]
    assert leader.status()["term"] == term
