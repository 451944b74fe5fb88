"""Set-ups that can lose messages at default settings, of which the proxy warns. Needs no JVM."""

import json

import pytest
from support import gantry, grpc_calls, grpc_servers, wire
from support.codes import GET_CONSUMER_LIST_BY_GROUP, HEART_BEAT


@pytest.mark.parametrize("is_mixed", [True, False])
def test_grpc_and_push_consumers_in_one_group(tmp_path, is_mixed):
    with grpc_servers.embedded(tmp_path) as broker, grpc_servers.proxied(broker) as server:
        topic = server.topic()
        client = grpc_calls.Client(server.endpoint)
        client.receive(topic, "billing" if is_mixed else "other", wait_s=0.1)
        subscription = {"topic": topic, "subString": "*", "subVersion": 1, "expressionType": "TAG"}
        consumer = {"groupName": "billing", "consumeType": "CONSUME_PASSIVELY", "messageModel": "CLUSTERING"}
        heartbeat = {"clientID": "push", "consumerDataSet": [consumer | {"subscriptionDataSet": [subscription]}]}
        with wire.Connection(server.process.address) as push:
            assert push.call(HEART_BEAT, body=json.dumps(heartbeat).encode()).code == 0

            def members():
                return json.loads(push.call(GET_CONSUMER_LIST_BY_GROUP, {"consumerGroup": "billing"}).body)[
                    "consumerIdList"
                ]

            wire.wait_until(lambda: len(members()) == 1 + is_mixed, 30, "all members")
        client.close()
    assert ('group "billing" has gRPC consumers and remoting' in server.process.tail()) == is_mixed


def test_a_canary_may_not_see_the_brokers_addresses():
    flags = ["--consumer-group=billing=billing-canary", "--keep-store-hosts"]
    assert [gantry.command("proxy", "--check", flag, check=False).returncode for flag in flags] == [0, 0]

    done = gantry.command("proxy", "--check", *flags, check=False)

    assert (done.returncode, "production group" in done.stderr) == (2, True)
