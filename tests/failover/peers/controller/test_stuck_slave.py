"""The alert for a slave that stays at an old epoch. The brokers are heartbeats that the test sends."""

import contextlib
import json
import time

from support import codes, ports, wire
from support.controller_node import ControllerNode

IMPORT = 19020
EPOCH, STUCK_AFTER_S = 7, 30
MASTER, STUCK, CATCHING_UP, WAITING_TO_JOIN = 1, 2, 3, 4


def test_only_a_slave_whose_old_log_stands_still_is_reported(binary, tmp_path):
    address = ports.free_address()
    members = {n: ports.free_address() for n in (MASTER, STUCK, CATCHING_UP, WAITING_TO_JOIN)}
    one = {"cluster": "c", "set": "a", "next_broker_id": 5, "master_id": MASTER, "in_sync": [MASTER]}
    one |= {"master_epoch": EPOCH, "sync_state_set_epoch": 9}
    one["replicas"] = [{"id": n, "address": at} for n, at in members.items()]
    epochs = {MASTER: EPOCH, STUCK: EPOCH - 1, CATCHING_UP: EPOCH - 1, WAITING_TO_JOIN: EPOCH}
    offsets = dict.fromkeys(members, 100) | {MASTER: 10**6}
    with contextlib.ExitStack() as stack:
        node = stack.enter_context(ControllerNode(address, "--peers", f"n0-{address}", "--data", tmp_path))
        node.wait_until_ready()
        assert b'"imported":true' in wire.call(address, IMPORT, body=json.dumps({"sets": [one]}).encode()).body
        connections = {n: stack.enter_context(wire.Connection(address)) for n in members}

        def alerts() -> list[str]:
            offsets[CATCHING_UP] += 1
            for n, connection in connections.items():
                fields = {"clusterName": "c", "brokerName": "a", "brokerId": str(n), "brokerAddr": members[n]}
                fields |= {"epoch": str(epochs[n]), "maxOffset": str(offsets[n])}
                connection.call(codes.BROKER_HEARTBEAT, fields)
            time.sleep(0.5)
            return [alert["message"] for alert in node.status()["alerts"] if alert["kind"] == "slave_stuck"]

        began = time.monotonic()
        wire.wait_until(alerts, 2 * STUCK_AFTER_S, "the alert")
        assert time.monotonic() - began >= STUCK_AFTER_S
        (message,) = [alerts() for _ in range(4)][-1]
        assert f"{members[STUCK]} of a stays at epoch {EPOCH - 1}" in message
        epochs[STUCK] = EPOCH
        wire.wait_until(lambda: not alerts(), 10, "the alert's end")
