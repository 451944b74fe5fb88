"""gRPC clients together with the other roles: `gantry up`, xDS, and Apache's own proxy."""

import json
import time

import pytest
from support import gantry, grpc_clients, grpc_servers, java, ports, wire
from support.codes import GET_BROKER_CLUSTER_INFO
from support.grpc_calls import OK
from support.process import Process


def worker_manifest(endpoint, home, messages):
    command = [*grpc_clients.PYTHON, str(grpc_clients.SOURCES / "worker.py"), endpoint, "orders", "billing"]
    env = [{"name": name, "value": value} for name, value in grpc_clients.python_environment(home).items()]
    pod = {"containers": [{"name": "worker", "image": "worker", "command": command, "env": env}]}
    labels = {"app": "billing"}
    template = {"metadata": {"labels": labels}, "spec": pod}
    deployment = {"replicas": 0, "selector": {"matchLabels": labels}, "template": template}
    trigger = {"scalerAddress": "scaler:6000", "nameServers": "rocketmq:9876", "topic": "orders"}
    trigger |= {"consumerGroup": "billing", "offsetResetPolicy": "earliest", "targetDelaySeconds": "10"}
    scaled = {"scaleTargetRef": {"name": "billing"}, "pollingInterval": 1, "cooldownPeriod": 2, "maxReplicaCount": 3}
    scaled["triggers"] = [{"type": "external", "metadata": trigger}]
    annotations = {
        "gantry/generator": json.dumps({"topic": "orders", "messages": messages}),
        "gantry/hpa-sync-period": "1s",
        "gantry/embedded-broker": "true",
    }
    documents = [
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "billing"}, "spec": deployment},
        {
            "apiVersion": "keda.sh/v1alpha1",
            "kind": "ScaledObject",
            "metadata": {"name": "billing", "annotations": annotations},
            "spec": scaled,
        },
    ]
    return "\n---\n".join(map(json.dumps, documents))


def test_up_scales_stock_consumers_from_zero_with_a_delay_target(tmp_path):
    endpoint, manifest, logs = ports.free_address(), tmp_path / "app.yaml", tmp_path / "logs"
    manifest.write_text(worker_manifest(endpoint, tmp_path, messages=400))
    options = "--grpc-listen", endpoint, "--logs", logs, "--duration", "120s", "--report", tmp_path / "report.json"
    up = Process([gantry.path(), "up", "-f", manifest, *options])
    try:
        assert up.wait(150) == 0, up.tail()
    finally:
        up.kill()
    lines = [line for log in logs.rglob("*.log") for line in log.read_text().splitlines()]
    assert len({line for line in lines if "consumed " in line}) == 400
    assert len(list(logs.rglob("*.log"))) > 1


def test_a_proxy_on_xds_loads_a_topic_for_a_grpc_client(embedded, connect):
    plane, listen, endpoint = (ports.free_address() for _ in range(3))
    topic = embedded.topic()
    xds = Process([gantry.path(), "xds", "--namesrv", embedded.namesrv, "--listen", plane])
    proxy = Process([gantry.path(), "proxy", "--xds", plane, "--listen", listen, "--grpc-listen", endpoint])
    try:
        wire.wait_until(
            lambda: b"broker-a" in wire.call(listen, GET_BROKER_CLUSTER_INFO).body, 60, "the proxy's brokers"
        )
        client = connect(grpc_servers.Server(endpoint, listen, {}))
        assert len(client.route(topic).message_queues) == 2
        client.send(topic, b"steered")
        xds.kill()
        client.send(topic, b"without the control plane")
        assert len(client.collect(topic, "steered", 2)) == 2
    finally:
        xds.kill()
        proxy.kill()


@pytest.mark.long
def test_acks_reach_the_embedded_broker_through_apaches_proxy(peer, tmp_path, connect):
    port = ports.free(2)
    with grpc_servers.embedded(tmp_path / "broker") as broker:
        topic, group = broker.topic(message_type="NORMAL", queues=1), broker.group()
        proxy = Process([java.SCRIPT, "proxy", tmp_path / "proxy", port, broker.namesrv])
        try:
            proxy.wait_for(lambda it: "startup successfully" in it.tail(), 300, "Apache's proxy")
            client = connect(grpc_servers.Server(f"127.0.0.1:{port + 1}", broker.namesrv, {}))
            subscription = {"group": {"name": group}, "subscriptions": [{"topic": {"name": topic}}]}
            settings = client.telemetry(
                client_type="SIMPLE_CONSUMER", subscription=subscription, request_timeout={"seconds": 3}
            )
            next(settings)
            sender, deadline = connect(broker), time.monotonic() + 60
            messages = []
            while not messages:  # A new group starts at the end of the queue.
                assert time.monotonic() < deadline
                sender.send(topic, b"x")
                responses = client.start_receive(topic, group, wait_s=5, broker="broker-a")
                messages = [response.message for response in responses if response.HasField("message")]
            for message in messages:
                assert len(message.system_properties.receipt_handle.split()) == 9
                assert client.ack(group, message).code == OK
        finally:
            proxy.kill()
        lag = gantry.document("lag", "--namesrv", broker.namesrv, "--topic", topic, "--group", group)
        assert (lag["lag"], lag["in_flight"]) == (0, 0)
