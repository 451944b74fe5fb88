"""Each kind of message, sent and received with each protocol, arrives as it does from Apache's broker and proxy."""

import concurrent.futures
import contextlib
import re
import struct
import time

import pytest
from google.protobuf import json_format
from support import grpc_calls, grpc_servers, java, ports, wire
from support.codes import (
    CONSUMER_SEND_MSG_BACK,
    END_TRANSACTION,
    GET_MAX_OFFSET,
    PULL_MESSAGE,
    SEND_BATCH_MESSAGE,
    SEND_MESSAGE,
    UPDATE_CONSUMER_OFFSET,
)
from support.grpc_calls import OK
from support.process import Process

pytestmark = pytest.mark.long

BORN_MS, PAST_MS = 1_700_000_000_000, 1_700_000_001_000
# Only the presence of these is compared.
VARYING = {
    *("storeTimestamp", "storeHost", "deliveryTimestamp", "receiptHandle", "bornHost", "TIMER_DELIVER_MS"),
    *("TIMER_OUT_MS", "ORIGIN_MESSAGE_ID", "1ST_POP_TIME", "POP_CK"),
}
# The differences that docs/protocol/grpc.md and docs/embedded_broker/broker.md list.
BOOKKEEPING = "(TIMER_..QUEUE_MS|CLUSTER|MSG_REGION|TRACE_ON|BORN_TIMESTAMP|RECONSUME_TIME|WAIT)"
KNOWN = re.compile(
    rf".*: ({BOOKKEEPING}|invisibleDuration)|grpc .*: (PGROUP|RETRY_TOPIC)"
    r"|.*: (receive|retried).*: (__SHARDINGKEY|TRACE_CONTEXT|__transactionId__)"
    r"|.*: received dead letter: (deliveryAttempt|messageType|deadLetterQueue)"
)


def encoded(properties):
    return "".join(f"{name}\x01{value}\x02" for name, value in properties.items())


class Case:
    """A topic of one queue on one server. What the consumers see goes to `seen`."""

    def __init__(self, server, name, message_type, seen):
        self.server, self.name, self.seen = server, name, seen
        self.topic, self.group = server.topic(message_type=message_type, queues=1), server.group()
        (self.broker,) = server.brokers.values()
        self.client = grpc_calls.Client(server.endpoint)

    def request(self, code, body=b"", **fields):
        return wire.call(self.broker, code, {name: str(value) for name, value in fields.items()}, body, 30)

    def send(self, extra=None, sys_flag=0, code=SEND_MESSAGE, body=b"body", properties=None):
        properties = properties or {"UNIQ_KEY": "ID1", "TAGS": "tag", "KEYS": "k1 k2", "colour": "blue", "WAIT": "true"}
        fields = {"producerGroup": "p", "topic": self.topic, "defaultTopic": "TBW102", "defaultTopicQueueNums": 4}
        fields |= {"queueId": 0, "sysFlag": sys_flag, "bornTimestamp": BORN_MS, "flag": 7}
        fields |= {"properties": encoded(properties | (extra or {})), "reconsumeTimes": 0}
        if code == SEND_BATCH_MESSAGE:
            fields = dict(zip("abcdefghij", fields.values(), strict=True)) | {"m": "true"}
        response = self.request(code, body, **fields)
        assert response.code == 0, response.remark
        return response.fields

    def send_batch(self):
        properties = encoded({"UNIQ_KEY": "ID1", "TAGS": "tag", "WAIT": "true"}).encode()
        entry = struct.pack(">iiiii4sh", 26 + len(properties), 0, 0, 7, 4, b"body", len(properties)) + properties
        self.send(code=SEND_BATCH_MESSAGE, body=entry * 2, properties={"WAIT": "true"})

    def send_transaction(self):
        half = self.send({"TRAN_MSG": "true", "PGROUP": "p"}, sys_flag=4)
        offsets = {"tranStateTableOffset": half["queueOffset"], "commitLogOffset": int(half["msgId"][16:], 16)}
        self.request(END_TRANSACTION, producerGroup="p", topic=self.topic, commitOrRollback=8, msgId="ID1", **offsets)

    def send_grpc(self, count=1, **system):
        system |= {"message_id": "ID1", "tag": "tag", "keys": ["k1", "k2"], "born_host": "host"}
        system |= {"born_timestamp": {"seconds": BORN_MS // 1000}, "trace_context": "trace"}
        messages = [self.client.message(self.topic, b"body", {"colour": "blue"}, **system)] * count
        response = self.client.call("SendMessage", messages=messages)
        assert response.status.code == OK, response.status
        if system.get("message_type") == "TRANSACTION":
            assert self.client.end(self.topic, response.entries[0]).code == OK

    def note(self, how, fields):
        for name, value in fields.items():
            text = str(value).replace(self.topic, "TOPIC").replace(self.group, "GROUP")
            self.seen[f"{self.name}: {how}: {name}"] = "*" if name in VARYING else text

    def pull(self, how="pull", topic=None, offset=0):
        fields = {"consumerGroup": "reader", "topic": topic or self.topic, "queueId": 0, "queueOffset": offset}
        fields |= {"maxMsgNums": 1, "sysFlag": 4, "commitOffset": 0, "suspendTimeoutMillis": 0, "subVersion": 0}
        record = wire.wait_until(lambda: self.request(PULL_MESSAGE, subscription="*", **fields).body, 90, self.name)
        flag, _, physical_offset, sys_flag, born_ms = struct.unpack_from(">iqqiq", record, 16)
        pairs = (pair.split("\x01") for pair in wire.properties(record).decode().split("\x02") if pair)
        properties = dict(pairs)
        header = {"flag": flag, "sysFlag": sys_flag, "born": born_ms, "reconsumed": record[75]}
        self.note(how, properties | header)
        return physical_offset, properties

    def receive(self, how="receive", topic=None, group=None):
        topic, group = topic or self.topic, group or self.group
        if how != "retried":
            self.request(UPDATE_CONSUMER_OFFSET, consumerGroup=group, topic=topic, queueId=0, commitOffset=0)
        subscription = {"group": {"name": group}, "subscriptions": [{"topic": {"name": topic}}]}
        stream = self.client.telemetry(
            client_type="SIMPLE_CONSUMER", subscription=subscription, request_timeout={"seconds": 3}
        )
        next(stream)

        def first():
            responses = self.client.start_receive(topic, group, wait_s=5, broker="broker-a", batch_size=1)
            return next((response.message for response in responses if response.HasField("message")), None)

        message = wire.wait_until(first, 90, self.name)
        fields = json_format.MessageToDict(message)
        self.note(how, fields.pop("systemProperties") | fields.pop("userProperties", {}) | fields)
        return message

    def fail_over_remoting(self):
        """Sends the message back for a retry, and that one to the dead letters."""
        offset, _ = self.pull()
        for how, level, topic in ("sent back", 1, "%RETRY%"), ("dead letter", -1, "%DLQ%"):
            fields = {"offset": offset, "group": self.group, "delayLevel": level, "originTopic": self.topic}
            assert self.request(CONSUMER_SEND_MSG_BACK, maxReconsumeTimes=16, unitMode="false", **fields).code == 0
            offset, _ = self.pull(how, topic + self.group)
        self.receive("received dead letter", f"%DLQ%{self.group}", self.server.group())

    def fail_over_grpc(self):
        delay = grpc_calls.duration(1)
        message = self.receive()
        assert (
            self.client.settle("ChangeInvisibleDuration", self.group, message, invisible_duration=delay).status.code
            == OK
        )
        message = self.receive("retried")
        ids = {"message_id": "ID1", "delivery_attempt": 2, "max_delivery_attempts": 2}
        assert self.client.settle("ForwardMessageToDeadLetterQueue", self.group, message, **ids).status.code == OK
        self.pull("dead letter", f"%DLQ%{self.group}")
        self.receive("received dead letter", f"%DLQ%{self.group}", self.server.group())

    def forward(self):
        """Sends what was pulled, as an application that copies messages does. It notes whether that waits again."""
        _, properties = self.pull()
        self.note(
            "forwarded", {"is delayed": self.send(properties=properties)["queueOffset"] != "1" or not self.has(1)}
        )
        self.pull("forwarded", offset=1)

    def has(self, offset):
        time.sleep(0.5)
        return int(self.request(GET_MAX_OFFSET, topic=self.topic, queueId=0).fields["offset"]) > offset


def soon_ms():
    return int(time.time() * 1000) + 10_000


KINDS = {  # The topic's type, how to send, and what else to do.
    "normal": ("NORMAL", Case.send, Case.fail_over_remoting),
    "fifo": ("FIFO", lambda it: it.send({"__SHARDINGKEY": "g"}), None),
    "level": ("DELAY", lambda it: it.send({"DELAY": 2}), Case.forward),
    "seconds": ("DELAY", lambda it: it.send({"TIMER_DELAY_SEC": 3}), Case.forward),
    "milliseconds": ("DELAY", lambda it: it.send({"TIMER_DELAY_MS": 3000}), Case.fail_over_remoting),
    "time": ("DELAY", lambda it: it.send({"TIMER_DELIVER_MS": soon_ms()}), Case.forward),
    "past time": ("DELAY", lambda it: it.send({"TIMER_DELIVER_MS": PAST_MS}), None),
    "level and seconds": ("DELAY", lambda it: it.send({"DELAY": 1, "TIMER_DELAY_SEC": 3600}), None),
    "transaction": ("TRANSACTION", Case.send_transaction, None),
    "batch": ("NORMAL", Case.send_batch, None),
    "grpc normal": ("NORMAL", Case.send_grpc, Case.fail_over_grpc),
    "grpc fifo": ("FIFO", lambda it: it.send_grpc(message_group="g"), None),
    "grpc delayed": (
        "DELAY",
        lambda it: it.send_grpc(delivery_timestamp={"seconds": soon_ms() // 1000}),
        Case.fail_over_grpc,
    ),
    "grpc transaction": ("TRANSACTION", lambda it: it.send_grpc(message_type="TRANSACTION"), None),
    "grpc batch": ("NORMAL", lambda it: it.send_grpc(count=2), None),
}


def observe(server):
    seen = {}

    def run(case, send, more):
        with contextlib.closing(case.client):
            send(case)
            case.pull()
            if more is not Case.fail_over_grpc:
                case.receive()
            if more:
                more(case)

    cases = [(Case(server, name, kind, seen), *steps) for name, (kind, *steps) in KINDS.items()]
    with concurrent.futures.ThreadPoolExecutor(len(cases)) as pool:
        for done in [pool.submit(run, *case) for case in cases]:
            done.result()
    return seen


@pytest.fixture(scope="module")
def apache(peer, tmp_path_factory):
    directory, namesrv_port, port, proxy_port = (
        tmp_path_factory.mktemp("parity"),
        ports.free(1),
        ports.free(4) + 2,
        ports.free(2),
    )
    server = grpc_servers.Server(
        f"127.0.0.1:{proxy_port + 1}", f"127.0.0.1:{namesrv_port}", {"broker-a": f"127.0.0.1:{port}"}
    )
    with contextlib.ExitStack() as stack:
        stack.callback(java.cluster(directory / "broker", namesrv_port, port, "waitTimeMillsInSendQueue=5000").kill)
        proxy = Process([java.SCRIPT, "proxy", directory / "proxy", proxy_port, server.namesrv])
        stack.callback(proxy.kill)
        proxy.wait_for(lambda it: "startup successfully" in it.tail(), 300, "Apache's proxy")
        yield server


@pytest.fixture(scope="module")
def expected(apache):
    return observe(apache)


@pytest.mark.parametrize("name", ["broker", "proxy"])
def test_messages_arrive_as_from_apache(apache, expected, embedded, name):
    with grpc_servers.proxied(apache) as proxy:
        seen = observe(embedded if name == "broker" else proxy)
    differences = [
        f"{key}: {seen.get(key)}, not {expected.get(key)}"
        for key in sorted({*seen, *expected})
        if not KNOWN.fullmatch(key) and seen.get(key) != expected.get(key)
    ]
    assert not differences, "\n".join(differences)
    origins = {value for key, value in seen.items() if key.endswith("deadLetterQueue")}
    assert origins == {str({"topic": "TOPIC", "messageId": "ID1"})}
