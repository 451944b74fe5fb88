"""The proxy reports success only for requests that a broker has received, and goes on after a broker has left."""

import json

import pytest
from support import acl, grpc_servers, wire
from support.codes import (
    AUTH_LIST_USER,
    CONSUMER_SEND_MSG_BACK,
    GET_BROKER_CLUSTER_INFO,
    GET_CONSUMER_LIST_BY_GROUP,
    HEART_BEAT,
    UNREGISTER_CLIENT,
    VIEW_MESSAGE_BY_ID,
)


def heartbeat(*topics, group="workers"):
    subscriptions = [{"topic": topic, "subString": "*", "subVersion": 1} for topic in topics]
    consumer = {"groupName": group, "consumeType": "CONSUME_ACTIVELY", "messageModel": "CLUSTERING"}
    return json.dumps({"clientID": "worker-1", "consumerDataSet": [consumer | {"subscriptionDataSet": subscriptions}]})


REQUESTS = {
    "consumer without topics": (HEART_BEAT, {}, heartbeat()),
    "client without groups": (HEART_BEAT, {}, json.dumps({"clientID": "c"})),
    "inner producer": (
        HEART_BEAT,
        {},
        json.dumps({"clientID": "c", "producerDataSet": [{"groupName": "CLIENT_INNER_PRODUCER"}]}),
    ),
    "producer": (HEART_BEAT, {}, json.dumps({"clientID": "c", "producerDataSet": [{"groupName": "p"}]})),
    "unregister": (UNREGISTER_CLIENT, {"clientID": "c", "consumerGroup": "workers"}, ""),
    "members": (GET_CONSUMER_LIST_BY_GROUP, {"consumerGroup": "workers"}, ""),
    "request mode": (401, {}, json.dumps({"topic": "t", "consumerGroup": "g", "mode": "POP"})),
    "assignment": (400, {}, json.dumps({"topic": "t", "consumerGroup": "g", "clientId": "c"})),
    "unlock": (42, {}, json.dumps({"consumerGroup": "g", "clientId": "c", "mqSet": []})),
    "system topics": (305, {}, ""),
}


@pytest.mark.parametrize("has_broker", [True, False], ids=["one broker", "no broker"])
def test_a_success_comes_from_a_broker(has_broker):
    with acl.FakeBroker() as broker:
        broker.peers = broker.peers if has_broker else []
        with acl.Proxy("--namesrv", broker.address) as proxy:
            assert proxy.call(None, GET_BROKER_CLUSTER_INFO).code == 0
            for name, (code, fields, body) in REQUESTS.items():
                before = broker.count(code)
                response = proxy.call(None, code, fields, body.encode())
                assert broker.count(code) - before == has_broker, name
                assert has_broker or response.code != 0, name


@pytest.mark.parametrize("topics", [(), ("%RETRY%workers",), ("not-created-yet",)])
def test_a_consumer_is_a_member_without_a_topic(tmp_path, topics):
    with (
        grpc_servers.embedded(tmp_path) as broker,
        grpc_servers.proxied(broker) as proxied,
        wire.Connection(proxied.process.address) as worker,
    ):
        assert worker.call(HEART_BEAT, {}, heartbeat(*topics).encode()).code == 0
        assert b"worker-1" in worker.call(GET_CONSUMER_LIST_BY_GROUP, {"consumerGroup": "workers"}).body


def test_a_send_back_is_checked_at_its_own_broker_after_another_has_left():
    with acl.FakeBroker() as broker, acl.FakeBroker("broker-b") as second:
        broker.peers.append(second)
        for it in broker, second:
            alice = it.add("alice", acl.entry("Topic:orders"), acl.entry("Group:billing"))
        with acl.Proxy("--namesrv", broker.address, "--acl") as proxy:
            wire.wait_until(lambda: second.count(AUTH_LIST_USER), 30, "a reading of broker-b")
            broker.peers.remove(second)
            second.close()
            second.disconnect()
            lookup = {"topic": "orders", "offset": "0"}
            wire.wait_until(
                lambda: "has left" in (proxy.call(acl.ADMIN, VIEW_MESSAGE_BY_ID, lookup).remark or ""),
                60,
                "its absence",
            )
            back = {"group": "billing", "offset": "0", "delayLevel": "0", "originTopic": "orders"}
            # The fake broker stores no message, so reaching it ends in this denial.
            wire.wait_until(
                lambda: "no message starts" in (proxy.call(alice, CONSUMER_SEND_MSG_BACK, back).remark or ""),
                30,
                "the lookup",
            )
