"""Request-reply through a proxy that is draining."""

import json
import signal

import pytest
from support import gantry, wire
from support.codes import (
    GET_MAX_OFFSET,
    GO_AWAY,
    HEART_BEAT,
    PUSH_REPLY_MESSAGE_TO_CLIENT,
    SEND_MESSAGE,
    SEND_REPLY_MESSAGE,
)


def message(topic):
    fields = dict.fromkeys(["queueId", "sysFlag", "bornTimestamp", "flag", "reconsumeTimes"], "0")
    fields |= {"producerGroup": "p", "topic": topic, "defaultTopic": "TBW102", "defaultTopicQueueNums": "1"}
    return fields | {"properties": f"REPLY_TO_CLIENT\x01{topic}\x02CORRELATION_ID\x01one\x02TTL\x0160000\x02"}


@pytest.fixture
def requester(binary, server):
    """A client that waits for a reply and has sent its heartbeat to a draining proxy. Its ID is the topic's name."""
    topic = server.topic()
    client = {"clientID": topic, "producerDataSet": [{"groupName": "p"}], "consumerDataSet": []}
    heartbeat = wire.request(HEART_BEAT, body=json.dumps(client).encode(), language="JAVA")
    with gantry.Proxy(binary, server.namesrv, "--linger", "35") as proxy, wire.Connection(proxy.address) as connection:
        connection.socket.sendall(heartbeat)
        assert connection.receive().code == 0
        assert connection.call(SEND_MESSAGE, message(topic), b"ping").code == 0
        proxy.signal(signal.SIGTERM)
        wire.wait_until(lambda: "accepting no connections" in proxy.tail(), 10, "drain")
        connection.socket.sendall(heartbeat)
        yield connection, topic


def test_go_away_waits_for_a_pending_reply(server, requester):
    connection, topic = requester
    assert connection.call(GET_MAX_OFFSET, {"topic": topic, "queueId": "0"}).code == 0, "other requests still pass"
    with wire.Connection(server.broker) as responder:
        responder.socket.sendall(wire.request(SEND_REPLY_MESSAGE, message(topic), b"pong"))
        reply = connection.next_frame()
    assert (reply.code, reply.body) == (PUSH_REPLY_MESSAGE_TO_CLIENT, b"pong")
    assert connection.receive().code == GO_AWAY


def test_go_away_comes_without_a_reply_and_new_requests_are_not_stored(server, requester):
    connection, topic = requester
    connection.socket.sendall(wire.request(SEND_MESSAGE, message(topic), b"ping", language="JAVA"))
    assert [connection.receive().code, connection.receive().code] == [GO_AWAY, GO_AWAY]
    assert server.queue_sum(GET_MAX_OFFSET, topic) == 1
