"""Sending and receiving, call by call. A test that names a number repeats that report against Apache's proxy."""

import concurrent.futures
import hashlib
import time
import zlib

import pytest
from support import gantry, wire
from support.codes import GET_CONSUMER_CONNECTION_LIST, GET_ROUTEINFO_BY_TOPIC, PULL_MESSAGE, SEND_MESSAGE_V2
from support.grpc_calls import OK, SERVICE, duration

MIB = 1024 * 1024


def bodies(messages):
    return sorted(message.body for message in messages)


def remoting_send(address, topic, body, properties, sys_flag=0):
    text = "".join(f"{name}\x01{value}\x02" for name, value in properties.items())
    fields = {"a": "producer", "b": topic, "c": "TBW102", "d": "4", "e": "0", "f": str(sys_flag), "g": "1700000000123"}
    response = wire.call(address, SEND_MESSAGE_V2, {**fields, "h": "0", "i": text}, body, 30)
    assert response.code == 0, response.remark


def test_routes_echo_the_clients_endpoints_6268(server, client):
    queues = client.route(server.topic()).message_queues
    assert [(queue.broker.name, queue.id) for queue in queues] == [(name, i) for name in server.brokers for i in (0, 1)]
    assert {(a.host, a.port) for queue in queues for a in queue.broker.endpoints.addresses} == {
        ("mapped.example", 18081)
    }


def test_a_waiting_consumer_gets_the_message_that_creates_the_topic_6540(server, client, connect):
    assert client.route("created").status.code == OK
    with concurrent.futures.ThreadPoolExecutor() as threads:
        waiting = threads.submit(connect(server).collect, "created", "early", 1, wait_s=20)
        client.send("created", b"first")
        assert bodies(waiting.result()) == [b"first"]


def test_only_a_declared_type_is_enforced_9595(server, client):
    untyped, typed = server.topic(), server.topic(message_type="NORMAL")
    assert client.route(untyped).message_queues[0].accept_message_types[:4] == [1, 2, 3, 4]
    client.send(untyped, b"x", message_group="g")
    refused = client.try_send(typed, b"x", message_group="g").status
    assert (refused.code, "has the type NORMAL" in refused.message) == (40014, True)


def test_a_zero_wait_needs_no_settings_7986_8714(server, client):
    topic = server.topic()
    assert client.receive(topic, "zero", wait_s=0) == []
    client.send(topic, b"x")
    assert bodies(client.collect(topic, "zero", 1, wait_s=0)) == [b"x"]


def test_one_receive_waits_at_every_broker_9145(server, client, connect):
    topic, consumer = server.topic(), connect(server)
    assert consumer.receive(topic, "waits", wait_s=0) == []
    with concurrent.futures.ThreadPoolExecutor() as threads:
        for name, address in server.brokers.items():
            waiting = threads.submit(consumer.receive, topic, "waits", wait_s=20)
            remoting_send(address, topic, name.encode(), {})
            assert bodies(waiting.result()) == [name.encode()]


def test_consumers_are_registered_until_they_stop_9567(server, client, connect):
    topic = server.topic()
    client.send(topic, b"x")

    def consumers():
        lag = gantry.document("lag", "--namesrv", server.namesrv, "--topic", topic, "--group", "seen", check=False)
        return lag.get("consumers"), lag.get("mode")

    first = connect(server)
    second = connect(server, shares=first)
    for consumer in first, second:
        for message in consumer.receive(topic, "seen", wait_s=0):
            consumer.ack("seen", message)  # A consumer that holds a message outlives its connection.
    wire.wait_until(lambda: consumers() == (2, "pop"), 30, "two consumers")
    assert second.call("NotifyClientTermination").status.code == OK
    wire.wait_until(lambda: consumers() == (1, "pop"), 30, "one consumer")

    def is_listed():
        return any(
            b"clientId" in wire.call(at, GET_CONSUMER_CONNECTION_LIST, {"consumerGroup": "seen"}).body
            for at in server.brokers.values()
        )

    assert first.call("Heartbeat").status.code == OK
    assert is_listed()
    first.close()
    wire.wait_until(lambda: not is_listed(), 30, "end of the last consumer")


def test_a_compressed_remoting_message_keeps_its_properties_667(server, client):
    topic, body = server.topic(), b"large " * 10_000
    properties = {"UNIQ_KEY": "AB12", "TAGS": "t", "KEYS": "a b", "__SHARDINGKEY": "g", "WAIT": "true", "mine": "ü"}
    remoting_send(server.brokers["broker-a"], topic, zlib.compress(body), properties, sys_flag=0x301)
    (got,) = client.collect(topic, "reads", 1)
    system = got.system_properties
    assert (got.body, dict(got.user_properties)) == (body, {"mine": "ü"})
    assert (system.message_id, system.tag, list(system.keys), system.message_group) == ("AB12", "t", ["a", "b"], "g")
    assert system.born_timestamp.ToMilliseconds() == 1700000000123
    assert system.body_digest.checksum == hashlib.md5(body).hexdigest().upper()


def test_a_grpc_message_keeps_its_properties_for_remoting(server, client):
    topic = server.topic(queues=1)
    sent = client.send(topic, b"body", {"mine": "ü"}, tag="t", keys=["a", "b"], message_group="g", trace_context="c")
    pull = {"consumerGroup": "pulls", "topic": topic, "queueId": "0", "queueOffset": "0", "maxMsgNums": "1"}
    pull |= {"sysFlag": "4", "commitOffset": "0", "suspendTimeoutMillis": "0", "subscription": "*", "subVersion": "0"}

    def records():
        return [
            record for at in server.brokers.values() for record in wire.records(wire.call(at, PULL_MESSAGE, pull).body)
        ]

    (record,) = wire.wait_until(records, 30, "record")
    stored = dict(pair.split("\x01") for pair in wire.properties(record).decode().split("\x02") if pair)
    expected = {"UNIQ_KEY": sent.message_id, "TAGS": "t", "KEYS": "a b", "__SHARDINGKEY": "g", "TRACE_CONTEXT": "c"}
    assert {**expected, "mine": "ü"}.items() <= stored.items()


def test_a_batch_has_one_result_per_message(server, client):
    topic = server.topic()
    batch = [client.message(topic, b"%d" % i, {"n": str(i)}, message_group="g") for i in range(5)]
    response = client.call("SendMessage", messages=batch)
    ids = [message["system_properties"]["message_id"] for message in batch]
    assert [(entry.message_id, entry.offset) for entry in response.entries] == list(zip(ids, range(5), strict=True))
    got = client.collect(topic, "batches", 5)
    assert [(m.system_properties.message_id, m.user_properties["n"]) for m in got] == list(
        zip(ids, "01234", strict=True)
    )


# "Aa" and "BB" have the same hash, so the broker delivers both.
@pytest.mark.parametrize(("kind", "expression", "expected"), [("TAG", "Aa || c", b"02"), ("SQL", "n > 0", b"12")])
def test_filters(server, client, kind, expression, expected):
    topic = server.topic()
    for n, tag in enumerate(("Aa", "BB", "c")):
        client.send(topic, b"%d" % n, {"n": str(n)}, tag=tag)
    options = {"filter_expression": {"type": kind, "expression": expression}}
    got = client.collect(topic, "filters", 2, **options) + client.receive(topic, "filters", **options)
    assert b"".join(bodies(got)) == expected


def test_a_bad_filter_is_reported(server, client):
    (response,) = client.start_receive(server.topic(), "bad", filter_expression={"type": "SQL", "expression": "a >"})
    assert response.status.code == 40010


@pytest.mark.parametrize("fifo", [False, True])
def test_a_message_is_retried_and_then_a_dead_letter(server, client, fifo):
    topic, group = server.topic(), server.group(retryMaxTimes=1, consumeMessageOrderly=fifo)
    sent = client.send(topic, b"poison", **({"message_group": "g"} if fifo else {}))
    for attempt in (1, 2):
        (got,) = client.collect(topic, group, 1, acknowledge=False)
        assert (got.system_properties.delivery_attempt, got.topic.name) == (attempt, topic)
        assert client.settle("ChangeInvisibleDuration", group, got, invisible_duration=duration(1)).status.code == OK

    def has_dead_letters():
        assert client.receive(topic, group) == []
        return wire.call(server.namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": f"%DLQ%{group}"}).code == 0

    wire.wait_until(has_dead_letters, 60, "dead-letter topic")
    (dead,) = client.collect(f"%DLQ%{group}", "undertaker", 1)
    assert dead.system_properties.message_id == sent.message_id


def test_a_fifo_queue_goes_on_after_a_forwarded_message(server, client):
    topic, group = server.topic(), server.group(consumeMessageOrderly=True)
    for body in b"first", b"second":
        client.send(topic, body, message_group="g")
    (first,) = client.collect(topic, group, 1, acknowledge=False, batch_size=1)
    assert client.receive(topic, group, batch_size=1) == []
    assert client.settle("ForwardMessageToDeadLetterQueue", group, first).status.code == OK
    assert bodies(client.collect(topic, group, 1)) == [b"second"]
    (dead,) = client.collect(f"%DLQ%{group}", "undertaker", 1)
    assert (dead.body, dead.system_properties.dead_letter_queue.topic) == (b"first", topic)


def test_a_changed_receipt_acknowledges_and_an_expired_one_is_reported(server, client):
    topic = server.topic()
    client.send(topic, b"x")
    (got,) = client.collect(topic, "changes", 1, acknowledge=False)
    changed = client.settle("ChangeInvisibleDuration", "changes", got, invisible_duration=duration(0.001))
    got.system_properties.receipt_handle = changed.receipt_handle
    (again,) = client.collect(topic, "changes", 1, acknowledge=False)
    assert client.ack("changes", got).code == 40013
    changed = client.settle("ChangeInvisibleDuration", "changes", again, invisible_duration=duration(600))
    again.system_properties.receipt_handle = changed.receipt_handle
    assert client.ack("changes", again).code == OK


def test_a_message_whose_acknowledgement_is_reported_as_late_returns(server, client):
    topic = server.topic()
    client.send(topic, b"x")
    (got,) = client.collect(topic, "late", 1, acknowledge=False, invisible_s=1)
    time.sleep(1.3)  # Apache's brokers would still take it, until their next round of revival.
    assert client.ack("late", got).code == 40013
    assert bodies(client.collect(topic, "late", 1)) == [b"x"]


def test_a_recalled_message_is_not_delivered(server, client):
    topic, due = server.topic(), int(time.time()) + 6
    recalled = client.send(topic, b"recalled", delivery_timestamp={"seconds": due})
    client.send(topic, b"kept", delivery_timestamp={"seconds": due + 2})
    response = client.call("RecallMessage", topic={"name": topic}, recall_handle=recalled.recall_handle)
    assert (response.status.code, response.message_id) == (OK, recalled.message_id)
    assert bodies(client.collect(topic, "recalls", 1) + client.receive(topic, "recalls")) == [b"kept"]
    assert time.time() >= due


def test_an_ordinary_group_on_a_fifo_topic_is_warned_of_8154(embedded, embedded_proxied, connect):
    client, topic = connect(embedded_proxied), embedded_proxied.topic(message_type="FIFO")
    client.send(topic, b"x", message_group="g")
    connect(embedded).collect(topic, "unordered", 1)  # A group with offsets is not rejected.
    client.send(topic, b"y", message_group="g")
    client.collect(topic, "unordered", 1)
    wire.wait_until(lambda: "gantry group create unordered --ordered" in embedded_proxied.process.tail(), 30, "warning")


BAD_MESSAGES = {
    "body": (41301, {"body": bytes(4 * MIB + 1)}),
    "reserved property": (40007, {"properties": {"TAGS": "x"}}),
    "separator in a property": (40007, {"properties": {"a": "b\x02DELAY\x013"}}),
    "many properties": (43101, {"properties": {f"p{i}": "x" for i in range(129)}}),
    "tag": (40004, {"tag": "a|b"}),
    "key": (40005, {"keys": ["a\x01"]}),
    "no ID": (40009, {"message_id": ""}),
    "topic": (40002, {"topic": "a b"}),
    "system topic": (40002, {"topic": "RMQ_SYS_TRANS_HALF_TOPIC"}),
    "two types": (40014, {"message_group": "g", "delivery_timestamp": {"seconds": 1}}),
    "far future": (40012, {"delivery_timestamp": {"seconds": 2**35}}),
    "negative priority": (40000, {"priority": -1}),
    "lite topic": (40020, {"lite_topic": "a$b"}),
    "lite and FIFO": (40014, {"lite_topic": "a", "message_group": "g"}),
    "not zlib": (40016, {"body_encoding": "GZIP"}),
    "zlib bomb": (41301, {"body": zlib.compress(bytes(64 * MIB)), "body_encoding": "GZIP"}),
}


@pytest.mark.parametrize("case", BAD_MESSAGES)
def test_a_bad_message_gets_its_code(embedded, connect, case):
    code, fields = BAD_MESSAGES[case]
    status = connect(embedded).try_send(**{"topic": "bad", "body": b"x", **fields}).status
    assert (status.code, bool(status.message)) == (code, True)


def test_forged_handles_get_their_codes(server, client):
    topic, now_ms = server.topic(), int(time.time() * 1000)
    beyond_the_queue = f"0 {now_ms} 60000 0 0 broker-a 0 999999 0"
    for handle in "", "x", "0 1 2 3 0 broker-a 0 0", f"0 {2**63 - 1} {2**63 - 1} 0 0 b 0 0 0", beyond_the_queue:
        response = client.call(
            "AckMessage", group={"name": "g"}, topic={"name": topic}, entries=[{"receipt_handle": handle}]
        )
        assert response.status.code == 40013, handle
    for forged in "", "x", "7:1:broker-a":
        response = client.call("EndTransaction", topic={"name": topic}, transaction_id=forged, resolution="COMMIT")
        assert response.status.code == 40008, response.status
    assert client.call("RecallMessage", topic={"name": topic}, recall_handle="x").status.code == 40000


def test_invalid_utf8_is_refused_without_a_log_line_for_each_call(embedded_proxied, connect):
    client = connect(embedded_proxied)
    call = client.channel.unary_unary(f"/{SERVICE}/QueryRoute")
    assert b"is not a valid" in call(b"\x0a\x03\x12\x01\xff", metadata=client.metadata, timeout=30)
    assert "UTF-8" not in embedded_proxied.process.tail()


def test_unsupported_calls_say_so(embedded, connect):
    client = connect(embedded)
    statuses = [client.call(name).status for name in ("GetOffset", "QueryOffset", "UpdateOffset")]
    statuses += [
        next(client.call("PullMessage")).status,
        next(client.telemetry(client_type="PULL_CONSUMER")).status,
    ]
    assert [(status.code, "not supported" in status.message) for status in statuses] == [(50100, True)] * 5
    client.metadata = []
    assert client.route("t").status.code == 40017
