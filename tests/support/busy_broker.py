"""Occupies the admin threads of an Apache broker, as a tool does that asks a frozen consumer for its report."""

import contextlib
import json

from . import wire
from .codes import GET_CONSUMER_RUNNING_INFO, HEART_BEAT

ADMIN_THREADS = 16
BUSY_S = 30  # The broker waits 10 s for each report.


@contextlib.contextmanager
def admin_threads_busy(address, topic, credentials=None):
    """They stay busy for BUSY_S at most."""

    def signed(fields, body=b""):
        return wire.signed(fields, body, *credentials) if credentials else fields

    subscription = {"topic": topic, "subString": "*", "expressionType": "TAG"}
    consumer = {"groupName": "frozen", "consumeType": "CONSUME_PASSIVELY", "messageModel": "CLUSTERING"}
    consumer |= {"consumeFromWhere": "CONSUME_FROM_LAST_OFFSET", "subscriptionDataSet": [subscription]}
    heartbeat = json.dumps({"clientID": "frozen", "consumerDataSet": [consumer]}).encode()
    report = signed({"consumerGroup": "frozen", "clientId": "frozen", "jstackEnable": "false"})
    with wire.Connection(address, 30) as frozen, wire.Connection(address) as tool:
        assert frozen.call(HEART_BEAT, signed({}, heartbeat), heartbeat).code == 0
        tool.socket.sendall(wire.request(GET_CONSUMER_RUNNING_INFO, report) * (BUSY_S // 10 * ADMIN_THREADS))
        asked = 0
        while asked < ADMIN_THREADS:
            asked += frozen.next_frame().code == GET_CONSUMER_RUNNING_INFO
        yield
