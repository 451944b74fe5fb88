"""A batch as the Python client `rocketmq` 0.4.4 sends it: SEND_MESSAGE with batch=1."""

import struct

from support import grpc_servers, wire
from support.codes import PULL_MESSAGE, SEND_MESSAGE


def test_each_message_is_stored_and_the_broker_warns(tmp_path):
    properties = b"WAIT\x01true\x02"
    entries = (
        struct.pack(">iiiii5sh", 27 + len(properties), 0, 0, 0, 5, body, len(properties)) + properties
        for body in (b"body0", b"body1")
    )
    fields = {"producerGroup": "g", "topic": "t", "defaultTopic": "TBW102", "defaultTopicQueueNums": "4"}
    fields |= {"queueId": "0", "sysFlag": "0", "flag": "0", "bornTimestamp": "1", "batch": "1", "unitMode": "0"}
    with grpc_servers.embedded(tmp_path) as server:
        assert wire.call(server.brokers["broker-a"], SEND_MESSAGE, fields, b"".join(entries)).code == 0
        pull = {"consumerGroup": "g", "topic": "t", "queueId": "0", "queueOffset": "0", "maxMsgNums": "32"}
        pull |= {"sysFlag": "4", "commitOffset": "0", "suspendTimeoutMillis": "0", "subscription": "*"}
        pulled = wire.call(server.brokers["broker-a"], PULL_MESSAGE, pull | {"subVersion": "0"})
    assert pulled.fields["nextBeginOffset"] == "2"
    assert [pulled.body.count(b"\0\0\0\5" + body + b"\1t") for body in (b"body0", b"body1")] == [1, 1]
    assert "send its messages one by one" in server.process.tail()
