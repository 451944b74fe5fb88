"""Lookups by offset message ID through one proxy port, in front of two brokers."""

import contextlib
import itertools

import pytest
from support import gantry, java, ports, wire
from support.codes import (
    GET_ROUTEINFO_BY_TOPIC,
    NO_PERMISSION,
    SEND_MESSAGE_V2,
    SYSTEM_ERROR,
    UPDATE_AND_CREATE_TOPIC,
    VIEW_MESSAGE_BY_ID,
)

AMBIGUOUS = 15
NAMES = ("broker-a", "broker-b")
KEYS = ("admin", "secret")


def create_topic(broker, namesrv, topic, count, **options):
    fields = {"topic": topic, "defaultTopic": "TBW102", "readQueueNums": "1", "writeQueueNums": "1", "perm": "6"}
    fields |= {"topicFilterType": "SINGLE_TAG", "order": "false"}
    assert wire.call(broker, UPDATE_AND_CREATE_TOPIC, fields, timeout_s=30, **options).code == 0
    route = {"topic": topic}
    wire.wait_until(
        lambda: wire.call(namesrv, GET_ROUTEINFO_BY_TOPIC, route, **options).body.count(b"brokerAddrs") >= count,
        30,
        "route",
    )


def send(address, broker, body, topic="orders", properties="", **options):
    """The offset in the stored message's ID."""
    fields = {"a": "p", "b": topic, "c": "TBW102", "d": "1", "e": "0", "f": "0", "g": "0", "h": "0", "i": properties}
    response = wire.call(address, SEND_MESSAGE_V2, fields | {"n": broker}, body, timeout_s=30, **options)
    assert response.code == 0, response.remark
    return int(response.fields["msgId"][16:], 16)


def view(proxy, offset, topic="orders", **options):
    return wire.call(
        proxy.address, VIEW_MESSAGE_BY_ID, {"offset": str(offset)} | ({"topic": topic} if topic else {}), **options
    )


@pytest.fixture
def start(binary, tmp_path):
    """Starts two embedded brokers with the topics orders and refunds, and a proxy."""
    with contextlib.ExitStack() as stack:

        def started(credentials=None, *more):
            options = ["--user", ":".join(credentials)] if credentials else []
            brokers = {}
            for name in NAMES:
                brokers[name] = gantry.Broker(
                    binary, tmp_path / name, "--name", name, *options, *more, credentials=credentials
                )
                stack.callback(brokers[name].stop)
                for topic in ("orders", "refunds"):
                    create_topic(brokers[name].broker, brokers[name].namesrv, topic, 1, credentials=credentials)
            routes = tmp_path / "mesh.yaml"
            routes.write_text("clusters:\n" + "".join(f"  {name}: {one.namesrv}\n" for name, one in brokers.items()))
            return brokers, stack.enter_context(gantry.Proxy(binary, brokers[NAMES[0]].namesrv, "--config", routes))

        yield started


@pytest.mark.parametrize("topic", ["orders", None])
def test_each_id_finds_its_own_message(start, topic):
    _, proxy = start()
    first = send(proxy.address, "broker-a", b"the first")
    assert b"the first" in view(proxy, first, topic).body
    send(proxy.address, "broker-b", b"of another size")

    for number, name in itertools.product(range(20), NAMES):
        body = f"<{name} {number}>".encode()
        assert body in view(proxy, send(proxy.address, name, body), topic).body
    assert view(proxy, 10**9, topic).code == SYSTEM_ERROR


def test_an_offset_that_two_brokers_have_is_never_guessed(start):
    _, proxy = start()
    (offset,) = {send(proxy.address, name, name.encode()) for name in NAMES}

    response = view(proxy, offset)

    assert (response.code, response.body) == (AMBIGUOUS, b"")
    assert "broker-a, broker-b" in response.remark


def test_the_topic_tells_equal_offsets_apart(start):
    _, proxy = start()
    offset = send(proxy.address, "broker-a", b"an order")
    assert offset == send(proxy.address, "broker-b", b"a refund", "refunds")

    assert b"an order" in view(proxy, offset).body
    assert b"a refund" in view(proxy, offset, "refunds").body


@pytest.mark.long
@pytest.mark.seconds(150)
def test_the_id_of_an_expired_message_never_finds_another_brokers(start):
    brokers, proxy = start(None, "--retention-bytes", "1mb")
    (offset,) = {send(proxy.address, name, name.encode()) for name in NAMES}
    expiring = brokers["broker-a"].broker
    for _ in range(36):  # More than one log file. The broker deletes old files once a minute.
        send(expiring, "broker-a", bytes(4_000_000))
    request = {"offset": str(offset), "topic": "orders"}
    wire.wait_until(lambda: wire.call(expiring, VIEW_MESSAGE_BY_ID, request).code == SYSTEM_ERROR, 90, "expiry")

    response = view(proxy, offset)

    assert (response.code, response.body) == (AMBIGUOUS, b"")
    assert f"broker broker-a has deleted offset {offset}" in response.remark
    assert b"stored" in view(proxy, send(proxy.address, "broker-a", b"stored")).body


def test_a_signed_lookup_stays_valid(start):
    _, proxy = start(KEYS)
    offset = send(proxy.address, "broker-b", b"signed", credentials=KEYS)

    assert b"signed" in view(proxy, offset, credentials=KEYS).body
    assert view(proxy, offset).code == NO_PERMISSION


def test_a_stopped_broker_fails_the_lookup(start):
    brokers, proxy = start()
    (offset,) = {send(proxy.address, name, name.encode()) for name in NAMES}

    brokers["broker-b"].kill()

    for topic in ("orders", None):
        response = view(proxy, offset, topic)
        assert response.code != 0
        assert response.body == b""


def response_size(broker, offset):
    with wire.Connection(broker, 30) as connection:
        connection.socket.sendall(wire.request(VIEW_MESSAGE_BY_ID, {"offset": str(offset), "topic": "orders"}))
        return int.from_bytes(connection.socket.recv(4), "big")


@pytest.mark.long
@pytest.mark.seconds(300)
def test_apache_brokers_with_bytes_that_look_like_a_size(binary, tmp_path):
    """Where no record starts, Apache's broker returns as many bytes as it reads there: none, or more than a frame."""
    port = ports.free(1)
    namesrv = f"127.0.0.1:{port}"
    with contextlib.ExitStack() as stack:
        addresses = []
        for name in NAMES:
            broker_port = ports.free(4) + 2
            settings = (f"brokerName={name}", "mappedFileSizeCommitLog=67108864")
            if addresses:
                stack.callback(java.broker(tmp_path / name, broker_port, namesrv, *settings).kill)
            else:
                stack.callback(java.cluster(tmp_path / name, port, broker_port, *settings).kill)
            addresses.append(f"127.0.0.1:{broker_port}")
            create_topic(addresses[-1], namesrv, "orders", len(addresses))
        proxy = stack.enter_context(gantry.Proxy(binary, namesrv))
        # Depending on the alignment, these bytes are a size above 16 MiB, a negative one, or a small one.
        for _ in range(8):
            send(addresses[1], "broker-b", b"\x01\x01\x01\x01\x01\x01\x00\x00\x00\x00\xff" * 270_000)
        send(proxy.address, "broker-a", b"x" * 500)

        sizes = []
        for number in range(24):
            body = f"<{number}>".encode() + b"." * (number % 5)
            offset = send(proxy.address, "broker-a", body, properties="DELAY\x0118\x02" if number == 23 else "")
            response = view(proxy, offset)
            assert body in response.body, response.remark
            sizes.append(response_size(addresses[1], offset))
        assert max(sizes) > 16 * 2**20
