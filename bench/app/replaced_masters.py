"""A controller with one replica set, whose master is replaced again and again by a simulated broker with a new ID."""

import contextlib
import json
import time
from typing import Any

from runner.fleet import CLUSTER, call
from support import codes, ports, wire
from support.controller_node import ControllerNode

SET = {"clusterName": CLUSTER, "brokerName": "replaced"}
ELECTION_TIMEOUT_S = 60


class ReplacedMasters:
    """Use it from one thread."""

    def __init__(self, stack: contextlib.ExitStack, directory: str) -> None:
        self._address, self.metrics, self._closed_port = ports.free_address(), ports.free_address(), ports.free(1)
        flags = "--peers", f"n0-{self._address}", "--http", self.metrics, "--data", directory
        self.node = ControllerNode(self._address, *flags).up()
        stack.callback(self.node.terminate)
        self.node.wait_until_ready()
        self._admin = stack.enter_context(wire.Connection(self._address, 60))
        self._brokers: dict[int, Any] = {}  # The connection for each one's heartbeats.
        first, _ = self._add_broker(), self._add_broker()
        self._call(codes.CONTROLLER_ELECT_MASTER, brokerId=first, designateElect="false")

    def _call(self, code: int, body: object = None, **fields: object) -> Any:
        return call(self._admin, code, SET | fields, body)

    def _address_of(self, broker_id: int) -> str:
        return f"127.1.{broker_id // 256 % 256}.{broker_id % 256}:{self._closed_port}"

    def _send_heartbeats(self) -> None:
        state = {"epoch": 1, "maxOffset": 1000, "confirmOffset": 1000, "heartbeatTimeoutMills": 120_000}
        for broker_id, connection in self._brokers.items():
            broker = {"brokerId": broker_id, "brokerAddr": self._address_of(broker_id), "electionPriority": broker_id}
            call(connection, codes.BROKER_HEARTBEAT, {**SET, **state, **broker})

    def _add_broker(self) -> int:
        broker_id = int(self._call(codes.CONTROLLER_GET_NEXT_BROKER_ID).fields["nextBrokerId"])
        address = self._address_of(broker_id)
        self._call(codes.CONTROLLER_APPLY_BROKER_ID, appliedBrokerId=broker_id, registerCheckCode=f"{address};1")
        self._call(codes.CONTROLLER_REGISTER_BROKER, brokerId=broker_id, brokerAddress=address)
        self._brokers[broker_id] = wire.Connection(self._address, 60)
        self._send_heartbeats()
        return broker_id

    def replace_master(self) -> None:
        self._add_broker()
        info = self._call(codes.CONTROLLER_GET_REPLICA_INFO)
        master, epoch = int(info.fields["masterBrokerId"]), info.fields["masterEpoch"]
        in_sync = json.loads(info.body) | {"syncStateSet": list(self._brokers)}
        self._call(codes.CONTROLLER_ALTER_SYNC_STATE_SET, in_sync, masterBrokerId=master, masterEpoch=epoch)
        self._brokers.pop(master).socket.close()
        deadline = time.monotonic() + ELECTION_TIMEOUT_S
        while int(self._call(codes.CONTROLLER_GET_REPLICA_INFO).fields.get("masterBrokerId", -1)) not in self._brokers:
            assert time.monotonic() < deadline, f"the controller has not replaced master {master}"
            self._send_heartbeats()
            time.sleep(0.2)
        self._call(codes.CLEAN_BROKER_DATA, brokerControllerIdsToClean=master, isCleanLivingBroker="true")
