"""Failover of real brokers whose controllerAddr does not name the leader."""

import contextlib
import subprocess
import time

import pytest
from support import gantry, java, ports, replicas, wire
from support.codes import GET_BROKER_CONFIG
from support.controller_node import ControllerNode

HEARTBEAT_TIMEOUT_S = 10


@pytest.fixture
def stack(peer):
    with contextlib.ExitStack() as stack:
        yield stack


def start_controllers(stack, directory, executable=None):
    port = ports.free(3)
    addresses = [f"127.0.0.1:{port + n}" for n in range(3)]
    peers = ";".join(f"n{n}-{address}" for n, address in enumerate(addresses))
    nodes = [
        stack.enter_context(
            ControllerNode(
                address, "--self", f"n{n}", "--peers", peers, "--data", directory / f"n{n}", executable=executable
            )
        )
        for n, address in enumerate(addresses)
    ]
    for node in nodes:
        node.wait_until_ready()
    return nodes


def start_brokers(stack, directory, controller_addrs):
    port = ports.free(1)
    stack.callback(java.namesrv(directory / "namesrv", port).kill)
    brokers = []
    for n, controller_addr in enumerate(controller_addrs):
        brokers.append(replicas.Replica(directory / f"broker-{n}", f"127.0.0.1:{port}", controller_addr))
        stack.callback(brokers[-1].kill)
    return brokers


def make_leader(node):
    def leads():
        gantry.command("controller", "transfer", node.status()["name"], "--endpoints", node.address, check=False)
        return node.status()["role"] == "leader"

    wire.wait_until(leads, 60, f"leadership at {node.address}")


def in_sync(node):
    return replicas.wait_for_state([node.address], lambda state: len(state["in_sync"]) == 2, 180, "both in sync")[0]


def fail_over(leader, brokers, fault):
    """Applies `fault` to the master and returns it once the other broker acts as master."""
    before = in_sync(leader)
    make_leader(leader)
    master = replicas.by_address(brokers, before["address"])
    slave = next(broker for broker in brokers if broker is not master)
    fault(master)
    replicas.wait_for_state([leader.address], lambda state: state["address"] == slave.address, 60, "a new master")
    wire.wait_until(
        lambda: b"brokerRole=SYNC_MASTER" in wire.call(slave.address, GET_BROKER_CONFIG).body, 60, "the role change"
    )
    return master


@pytest.mark.seconds(400)
def test_failover_when_each_broker_reaches_one_follower(stack, tmp_path):
    leader, *followers = start_controllers(stack, tmp_path)
    make_leader(leader)
    brokers = start_brokers(stack, tmp_path, [node.address for node in followers])
    in_sync(leader)
    leader.wait_for_status(lambda status: (status["brokers_alive"], status["brokers_direct"]) == (2, 0), "relaying")
    assert "n0 receives heartbeats from 0 of 2 brokers directly" in leader.doctor()[1]
    fail_over(leader, brokers, replicas.Replica.kill)


@pytest.mark.long
@pytest.mark.seconds(3600)  # The released binary may have to be built first.
def test_rolling_upgrade_from_the_released_binary(stack, tmp_path):
    released = subprocess.check_output([gantry.ROOT / "tools" / "released-binary"], text=True).strip()
    unnamed, first, last = start_controllers(stack, tmp_path, released)
    make_leader(last)
    brokers = start_brokers(stack, tmp_path, [f"{first.address};{last.address}"] * 2)
    before = in_sync(last)

    unnamed.upgrade()
    first.upgrade()
    assert in_sync(last) == before
    fail_over(last, brokers, replicas.Replica.kill).start()  # An old leader with new followers.

    before = in_sync(last)
    make_leader(unnamed)
    time.sleep(HEARTBEAT_TIMEOUT_S + 5)  # The master must outlast the new leader's grace period.
    assert in_sync(unnamed) == before
    fail_over(unnamed, brokers, replicas.Replica.kill).start()  # A new leader with one old follower.

    before = in_sync(unnamed)
    last.upgrade()
    assert in_sync(last) == before
    fail_over(unnamed, brokers, replicas.Replica.suspend).resume()

    before = in_sync(unnamed)
    for node in last, first, unnamed:  # The rollback.
        node.upgrade(released)
    time.sleep(HEARTBEAT_TIMEOUT_S + 5)
    assert in_sync(last) == before
    fail_over(last, brokers, replicas.Replica.kill)
