"""Nodes of a release and of this build reach the same state from one log, whichever of them wrote it."""

import contextlib
import json
import pathlib
import subprocess
import threading
from collections.abc import Iterator
from typing import Any

import pytest
from support import codes, gantry, ports, replicas, wire
from support.controller_node import ControllerNode
from test_controller_relay import make_leader, start_controllers

SETS, IMPORT = 19002, 19020


@contextlib.contextmanager
def beating(nodes: list[ControllerNode], name: str, broker: dict[str, Any], epoch: int) -> Iterator[None]:
    """A broker that sends heartbeats to every node, and closes its connections when the block ends."""
    fields = {"clusterName": "c", "brokerName": name, "brokerId": str(broker["id"]), "brokerAddr": broker["address"]}
    fields |= {"epoch": str(epoch), "maxOffset": "0", "heartbeatTimeoutMills": "30000"}
    stopped = threading.Event()
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(wire.Connection(node.address, 60)) for node in nodes]

        def beat() -> None:
            for connection in connections:
                connection.call(replicas.HEARTBEAT, fields)

        def repeat() -> None:
            while not stopped.wait(0.2):
                beat()

        beat()
        thread = threading.Thread(target=repeat)
        thread.start()
        stack.callback(thread.join)
        stack.callback(stopped.set)
        yield


def import_set(node: ControllerNode, name: str, in_sync: list[int]) -> list[dict[str, Any]]:
    members = [{"id": n, "address": ports.free_address()} for n in (1, 2, 3)]
    one = {"cluster": "c", "set": name, "next_broker_id": 4, "master_id": 1, "in_sync": in_sync, "replicas": members}
    body = json.dumps({"sets": [{**one, "master_epoch": 7, "sync_state_set_epoch": 9}]}).encode()
    wire.wait_until(lambda: b'"imported":true' in wire.call(node.address, IMPORT, body=body).body, 60, "the import")
    return members


def stored_state(node: ControllerNode) -> list[dict[str, Any]]:
    """Every set as this node has applied it, without what only heartbeats tell."""
    sets = json.loads(wire.wait_until(lambda: wire.call(node.address, SETS).body, 60, "the sets"))
    return [one | {"replicas": [(member["id"], member["address"]) for member in one["replicas"]]} for one in sets]


def wait_for_master(node: ControllerNode, name: str, masters: set[int | None], epoch_min: int = 8) -> None:
    def elected(state: dict[str, Any]) -> bool:
        return state["master"] in masters and state["epoch"] >= epoch_min

    replicas.wait_for_state([node.address], elected, 90, f"the election in {name}", name)


def fail_over(nodes: list[ControllerNode], name: str, in_sync: list[int], successors: set[int | None]) -> None:
    master, *slaves = import_set(nodes[0], name, in_sync)
    with contextlib.ExitStack() as stack:
        for slave in slaves:
            stack.enter_context(beating(nodes, name, slave, 7))
        with beating(nodes, name, master, 7):
            pass
        wait_for_master(nodes[0], name, successors)
        if successors == {None}:
            endpoints = ";".join(node.address for node in nodes)
            force = ["controller", "elect", name, "--broker-id", "3", "--force", "--endpoints", endpoints]
            wire.wait_until(lambda: gantry.command(*force, check=False).returncode == 0, 60, "the forced election")
            wait_for_master(nodes[0], name, {3})


def catch_up(nodes: list[ControllerNode], name: str) -> None:
    with contextlib.ExitStack() as stack:
        for broker in import_set(nodes[0], name, [1, 2, 3]):
            stack.enter_context(beating(nodes, name, broker, 20))
        wait_for_master(nodes[0], name, {1, 2, 3}, epoch_min=21)


def create_set(nodes: list[ControllerNode], name: str) -> int:
    """Lets a new broker become the first master of a set, and returns its epoch."""
    broker = {"id": 1, "address": ports.free_address()}
    fields = {"clusterName": "c", "brokerName": name, "brokerId": "1", "appliedBrokerId": "1"}
    fields["registerCheckCode"] = f"{broker['address']};1"
    wire.wait_until(
        lambda: wire.call(nodes[0].address, codes.CONTROLLER_APPLY_BROKER_ID, fields).code == 0, 60, "an ID"
    )
    with beating(nodes, name, broker, 0):
        return int(wire.call(nodes[0].address, codes.CONTROLLER_ELECT_MASTER, fields).fields["masterEpoch"])


@pytest.mark.long
@pytest.mark.seconds(3600)  # The released binary may have to be built first.
def test_both_releases_apply_and_replay_the_log_alike(binary: pathlib.Path, tmp_path: pathlib.Path) -> None:
    released = subprocess.check_output([gantry.ROOT / "tools/released-binary"], text=True).strip()
    with contextlib.ExitStack() as stack:
        nodes = new, old, last = start_controllers(stack, tmp_path, released)
        new.upgrade()
        make_leader(old)
        fail_over(nodes, "old-leader", [1, 2, 3], {2, 3})
        assert create_set(nodes, "created-by-old") >= 1
        make_leader(new)
        assert create_set(nodes, "created-by-new") > 1
        fail_over(nodes, "new-leader", [1, 2, 3], {2, 3})
        fail_over(nodes, "forced", [1], {None})
        catch_up(nodes, "caught-up")

        def agreed() -> list[dict[str, Any]] | None:
            first, *others = map(stored_state, nodes)
            return first if others == [first, first] and not any(one["master_id"] for one in first) else None

        # With their brokers stopped, all sets lose their masters, and nothing changes after that.
        state = wire.wait_until(agreed, 90, "the same state on all nodes")
        assert len(state) == 6
        old.upgrade()
        last.kill()  # Without a snapshot at exit, the release replays the new leader's entries.
        last.start().wait_until_ready()
        assert [stored_state(node) for node in nodes] == [state] * 3


@pytest.mark.long
@pytest.mark.seconds(3600)
def test_every_node_can_lead_at_each_step_of_an_upgrade_and_its_rollback(
    binary: pathlib.Path, tmp_path: pathlib.Path
) -> None:
    released = subprocess.check_output([gantry.ROOT / "tools/released-binary"], text=True).strip()
    with contextlib.ExitStack() as stack:
        nodes = start_controllers(stack, tmp_path, released)
        created = 0
        for executable in None, released:
            for restarted in nodes:
                restarted.upgrade(executable)
                for leader in nodes:
                    make_leader(leader)
                    created += 1
                    assert create_set(nodes, f"set-{created}") >= 1
        for node in nodes:
            wire.wait_until(lambda node=node: len(stored_state(node)) == created, 30, "every set on every node")
