"""Group members that consume nothing, but respond to GET_CONSUMER_RUNNING_INFO as a Java push consumer does."""

import contextlib
import json
import re
import socket
import struct
import threading
import time

from . import gantry, wire
from .codes import GET_CONSUMER_RUNNING_INFO, HEART_BEAT, UPDATE_CONSUMER_OFFSET

THREADS, HANDLING_MS = 20, 2000
_RESPONSE_HEADER = b'{"code":%d,"flag":1,"language":"JAVA","opaque":%d,"version":477}'
# A recorded response of the Java client supplies the properties, which are most of a report's size.
_RECORDED = gantry.ROOT / "tests/embedded_broker/peers/golden/frames/307_response_json.bin"


def _compact(value: object) -> str:
    return json.dumps(value, separators=(",", ":"))


def _subscription(topic: str) -> dict[str, object]:
    return {"topic": topic, "subString": "*", "tagsSet": [], "codeSet": [], "subVersion": 1, "expressionType": "TAG"}


class Member:
    """One connection that is a member of all `groups`. It owns `queue` in each, unless that is None."""

    def __init__(self, broker: gantry.Broker, number: int, topic: str, groups: list[str], queue: int | None) -> None:
        self.reports = 0
        self.response_code = 0  # The broker passes it on as its own.
        self.queue, self._topic, self._broker_name = queue, topic, broker.identity()[0]
        recorded = re.findall(r'"properties":(.*),"statusTable"', wire.parse(_RECORDED.read_bytes()).body.decode())
        self._properties = json.loads(recorded[0]) | {"PROP_THREADPOOL_CORE_SIZE": str(THREADS)}
        self.set_progress(0, 0, 0)
        settings = {"consumeType": "CONSUME_PASSIVELY", "messageModel": "CLUSTERING", "unitMode": False}
        settings |= {"consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET", "subscriptionDataSet": [_subscription(topic)]}
        consumers = [settings | {"groupName": group} for group in groups]
        client = {"clientID": f"192.0.2.{number + 1}@{groups[0]}", "producerDataSet": [], "consumerDataSet": consumers}
        self._heartbeat = wire.request(HEART_BEAT, body=_compact(client).encode(), language="JAVA")
        self._connection = wire.Connection(broker.broker, timeout_s=None)
        self._connection.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._sending = threading.Lock()
        self.heartbeat()
        if (response := self._connection.receive()).code != 0:
            raise RuntimeError(f"the broker rejected the member: {response.remark}")
        if queue is not None:  # A Java consumer commits its starting offset, and is not asked before that.
            for group in groups:
                fields = {"topic": topic, "consumerGroup": group, "queueId": str(queue), "commitOffset": "0"}
                self._send(wire.request(UPDATE_CONSUMER_OFFSET, fields, flag=wire.ONEWAY_FLAG))
        threading.Thread(target=self._serve, daemon=True).start()

    def heartbeat(self) -> None:
        self._send(self._heartbeat)

    def set_progress(self, committed: int, fetched: int, rate: float) -> None:
        """Sets what the next reports say about the member's queue."""
        now_ms = int(time.time() * 1000)
        state = {"cachedMsgCount": fetched - committed, "cachedMsgMaxOffset": max(0, fetched - 1)}
        state |= {"cachedMsgMinOffset": committed, "cachedMsgSizeInMiB": 0, "commitOffset": committed, "droped": False}
        state |= dict.fromkeys(["lastConsumeTimestamp", "lastLockTimestamp", "lastPullTimestamp"], now_ms)
        state |= dict.fromkeys(["transactionMsgCount", "transactionMsgMaxOffset", "transactionMsgMinOffset"], 0)
        state |= {"locked": False, "tryUnlockTimes": 0}
        queue = {"brokerName": self._broker_name, "queueId": self.queue, "topic": self._topic}
        idle = dict.fromkeys(["consumeFailedMsgs", "consumeFailedTPS", "consumeOKTPS", "consumeRT", "pullRT"], 0)
        idle |= {"pullTPS": 0}
        status = idle | ({"consumeOKTPS": rate, "consumeRT": HANDLING_MS} if rate else {})
        retry = "%RETRY%group"
        rest = {"mqPopTable": {}, "properties": self._properties, "statusTable": {retry: idle, self._topic: status}}
        rest |= {"subscriptionSet": [_subscription(retry), _subscription(self._topic)], "userConsumerInfo": {}}
        # Java writes the keys of this map as objects.
        queues = "" if self.queue is None else f"{_compact(queue)}:{_compact(state)}"
        self._report = f'{{"mqTable":{{{queues}}},{_compact(rest)[1:]}'.encode()

    def close(self) -> None:
        self._connection.socket.shutdown(socket.SHUT_RDWR)
        self._connection.socket.close()

    def _send(self, data: bytes) -> None:
        with self._sending:
            self._connection.socket.sendall(data)

    def _serve(self) -> None:
        with contextlib.suppress(OSError):
            while frame := self._connection.next_frame():
                if frame.code == GET_CONSUMER_RUNNING_INFO and not frame.is_response:
                    header = _RESPONSE_HEADER % (self.response_code, frame.opaque)
                    frame_data = header + self._report
                    self._send(struct.pack(">ii", 4 + len(frame_data), len(header)) + frame_data)
                    self.reports += 1
