"""Controllers whose peers are names, while DNS is silent for one and after one has moved. Needs no JVM."""

import contextlib
import shutil

import pytest
from support import ports, wire
from support.controller_node import ControllerNode
from support.dns_fixture import dns_fixture  # noqa: F401

APPLY_ID = 1013


@pytest.fixture
def start(dns, tmp_path):
    """Starts node n of three at an address, and points its name there."""
    port = ports.free(1)
    peers = ";".join(f"n{n}-ctl{n}:{port}" for n in range(3))
    with contextlib.ExitStack() as stack:

        def start_node(n, host):
            dns.addresses[f"ctl{n}"] = host
            flags = ["--self", f"n{n}", "--peers", peers, "--listen-host", host, "--data", tmp_path / f"n{n}"]
            return stack.enter_context(ControllerNode(f"{host}:{port}", *flags)).up()

        yield start_node


def start_group(start):
    nodes = [start(n, f"127.0.0.{n + 2}") for n in range(3)]
    for node in nodes:
        node.wait_until_ready()
    return nodes


def commit_a_write(nodes, broker_name):
    fields = {"clusterName": "Shop", "brokerName": broker_name, "appliedBrokerId": "1", "registerCheckCode": "a;1"}

    def accepted():
        return any(wire.call(node.address, APPLY_ID, fields).code == 0 for node in nodes)

    wire.wait_until(accepted, 60, "a committed write")


def test_two_nodes_restart_and_commit_while_dns_is_silent_for_the_third(dns, start):
    for node in start_group(start):
        node.kill()
    dns.silent = ["ctl0"]
    nodes = [start(n, f"127.0.0.{n + 2}") for n in (1, 2)]
    commit_a_write(nodes, "broker-a")
    # A follower that never stood for election has nothing to send to the third node.
    expected = "cannot resolve ctl0: no response from DNS"
    wire.wait_until(lambda: any(expected in node.tail() for node in nodes), 30, "the error")
    for node in nodes:
        assert "cannot resolve ctl1" not in node.tail()
        assert "cannot resolve ctl2" not in node.tail()


@pytest.mark.parametrize("old_node", ["dead", "silent"])
def test_a_node_moves_to_another_address(start, tmp_path, old_node):
    first, second, third = start_group(start)
    commit_a_write([first, second, third], "broker-a")
    third.suspend()
    if old_node == "dead":
        third.kill()
    else:
        (tmp_path / "n2").rename(tmp_path / "old")
        shutil.copytree(tmp_path / "old", tmp_path / "n2")
    moved = start(2, "127.0.0.9")
    first.kill()  # The majority now needs the node that moved.
    commit_a_write([second, moved], "broker-b")
