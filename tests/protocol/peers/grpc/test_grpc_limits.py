"""--grpc-strict rejects what Apache's proxy rejects, with the same code. Without it, these calls succeed."""

import time

import pytest
from support import gantry, grpc_servers
from support.grpc_calls import NO_MESSAGE, OK, duration

KIB, MIB = 1024, 1024 * 1024


def sends(body=b"x", properties=None, **system):
    return lambda client, topic, _group: client.try_send(topic, body, properties, **system).status


def receives(**options):
    return lambda client, topic, group: next(client.start_receive(topic, group, broker="broker-a", **options)).status


def in_a_day_and_an_hour():
    return {"seconds": int(time.time()) + 25 * 3600}


# The type of the topic, the code, and the call.
CASES = {
    "empty body": ("NORMAL", 41302, sends(b"")),
    "long key": ("NORMAL", 43101, sends(keys=["k" * (16 * KIB + 1)])),
    "long tag": ("NORMAL", 43101, sends(tag="t" * (16 * KIB + 1))),
    "long together": ("NORMAL", 43101, sends(properties={"p": "v" * 8 * KIB}, tag="t" * 4 * KIB, keys=["k" * 4 * KIB])),
    "16 KiB": ("NORMAL", OK, sends(tag="t" * 8 * KIB, keys=["k" * 8 * KIB])),
    "blank tag": ("NORMAL", 40004, sends(tag=" ")),
    "blank key": ("NORMAL", 40005, sends(keys=[" "])),
    "control character": ("NORMAL", 40007, sends(properties={"p": "\u0085"})),
    "reserved since 5.5": ("NORMAL", 40007, sends(properties={"_SYS_MSG_PRIORITY_": "1"})),
    "other letters": ("NORMAL", OK, sends(properties={"p": "\u00a3\u8ba2"})),
    "long message group": ("FIFO", 40006, sends(message_group="g" * 64)),
    "longest message group": ("FIFO", OK, sends(message_group="g" * 63)),
    "FIFO without a type": (None, 40014, sends(message_group="g")),
    "FIFO in a mixed topic": ("MIXED", OK, sends(message_group="g")),
    "long delay": ("DELAY", 40012, sends(delivery_timestamp=in_a_day_and_an_hour())),
    "late check": (
        "TRANSACTION",
        40000,
        sends(message_type="TRANSACTION", orphaned_transaction_recovery_duration=duration(3601)),
    ),
    "unknown topic": ("NORMAL", 40402, lambda client, topic, _: client.route(f"{topic}-typo").status),
    "system topic": ("NORMAL", 40002, lambda client, *_: client.route("RMQ_SYS_TRACE_TOPIC").status),
    "short invisible time": ("NORMAL", 40011, receives(invisible_s=9)),
    "short deadline": ("NORMAL", 40018, receives(timeout_s=4.9)),
    "long group": ("NORMAL", 40003, lambda client, topic, _: receives()(client, topic, "g" * 121)),
}


@pytest.fixture(scope="module")
def strict_broker(tmp_path_factory):
    with grpc_servers.embedded(tmp_path_factory.mktemp("strict"), "--grpc-strict") as server:
        yield server


@pytest.fixture(scope="module")
def strict_proxy(embedded):
    with grpc_servers.proxied(embedded, "--grpc-strict") as server:
        yield server


def outcomes(server, client):
    group = server.group()
    topics = {kind: server.topic(message_type=kind) for kind in {kind for kind, _, _ in CASES.values()}}
    subscription = {"group": {"name": group}, "subscriptions": [{"topic": {"name": topics["NORMAL"]}}]}
    stream = client.telemetry(client_type="SIMPLE_CONSUMER", subscription=subscription, request_timeout=duration(3))
    next(stream)
    return {name: call(client, topics[kind], group).code for name, (kind, _, call) in CASES.items()}


@pytest.mark.parametrize("name", ["strict_broker", "strict_proxy", pytest.param("apache55", marks=pytest.mark.long)])
def test_strict_limits_are_apaches(request, connect, name):
    server = request.getfixturevalue(name)
    client = connect(server)
    client.metadata.append(("x-mq-client-version", "5.1.2"))
    assert outcomes(server, client) == {name: code for name, (_, code, _) in CASES.items()}


@pytest.mark.parametrize("name", ["embedded", "embedded_proxied"])
def test_the_defaults_accept_all_of_it(request, connect, name):
    server = request.getfixturevalue(name)
    assert set(outcomes(server, connect(server)).values()) <= {OK, NO_MESSAGE}


def test_an_apache_broker_that_fails_on_an_empty_body_gives_its_code(apache_proxied, connect):
    status = connect(apache_proxied).try_send(apache_proxied.topic(), b"").status
    assert status.code == 41302, status


def test_errors_have_the_words_that_applications_match(strict_broker, connect):
    client, topic, group = connect(strict_broker), strict_broker.topic(), strict_broker.group()
    client.send(topic, b"x")
    (message,) = client.collect(topic, group, 1, acknowledge=False)
    too_long = client.settle("ChangeInvisibleDuration", group, message, invisible_duration=duration(12 * 3600 + 1))
    assert "ILLEGAL_INVISIBLE_TIME: the invisibleTime is too large" in too_long.status.message
    assert "invisibleTime is too small" in receives(invisible_s=9)(client, topic, group).message
    assert "TOPIC_NOT_FOUND: No topic route info" in client.route("typo").status.message
    fields = message.system_properties.receipt_handle.split()
    message.system_properties.receipt_handle = " ".join([fields[0], "1000", *fields[2:]])
    assert "INVALID_RECEIPT_HANDLE: receipt handle is expired" in client.ack(group, message).message


def test_the_message_size_limit_can_be_raised(tmp_path, connect):
    with (
        grpc_servers.embedded(tmp_path, "--message-bytes-max", "8mb") as broker,
        grpc_servers.proxied(broker, "--grpc-message-bytes-max", "8mb") as proxy,
    ):
        for server in broker, proxy:
            client, topic = connect(server), server.topic()
            assert next(client.telemetry(client_type="PRODUCER")).settings.publishing.max_body_size == 8 * MIB
            client.send(topic, bytes(8 * MIB))
            assert len(client.collect(topic, "reader", 1)[0].body) == 8 * MIB
            assert client.try_send(topic, bytes(8 * MIB + 1)).status.code == 41301


@pytest.mark.parametrize("size", ["16mb", "0", "8x"])
def test_a_bad_message_size_limit_is_a_usage_error(embedded, size):
    ports = "--listen", "127.0.0.1:0", "--grpc-listen", "127.0.0.1:0"
    done = gantry.command("proxy", "--namesrv", embedded.namesrv, *ports, "--grpc-message-bytes-max", size, check=False)
    assert (done.returncode, "--grpc-message-bytes-max" in done.stderr) == (2, True)
