"""Set-ups that can lose messages at default settings, of which the proxy warns. Needs no JVM."""

import contextlib
import json

import pytest
from support import gantry, grpc_calls, grpc_servers, wire
from support.codes import GET_CONSUMER_LIST_BY_GROUP, HEART_BEAT


@pytest.mark.parametrize(("second_name", "warnings"), [("broker-a", 1), ("broker-b", 0)])
def test_a_broker_name_in_two_clusters(tmp_path, second_name, warnings):
    with contextlib.ExitStack() as stack:
        blue = stack.enter_context(grpc_servers.embedded(tmp_path / "blue", "--name", "broker-a"))
        green = stack.enter_context(grpc_servers.embedded(tmp_path / "green", "--name", second_name))
        routes = tmp_path / "mesh.yaml"
        routes.write_text(f"clusters:\n  blue: {blue.namesrv}\n  green: {green.namesrv}\n")
        with gantry.Proxy(gantry.path(), blue.namesrv, "--config", routes) as proxy:
            gantry.command("send", "-n", proxy.address, "-t", "orders", "--body=hello")
        assert proxy.tail().count('"broker-a" of cluster green is hidden') == warnings, proxy.tail()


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
