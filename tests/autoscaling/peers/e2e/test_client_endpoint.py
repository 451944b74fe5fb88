"""KEDA scales a group of which the scaler can reach nothing but Apache's proxy."""

import pytest
from harness.scaler import Scaler
from harness.workloads import Deployment, Recorder, ScaledObject
from support import grpc_servers

pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]


@pytest.fixture
def proxy(brokers, tmp_path):
    behind = grpc_servers.Server(None, brokers("java").namesrv, {})
    with grpc_servers.apache_proxy(tmp_path / "proxy", behind) as proxied:
        yield proxied.remoting


@pytest.fixture
def confined_scaler(binary, names, service_names, proxy, tmp_path):
    config = {"sources": {"rocketmq": {"allowedAddresses": [proxy]}}}
    scaler = Scaler(binary, tmp_path / "scaler", names, *next(service_names), config=config).start()
    yield scaler
    scaler.kill()


@pytest.mark.parametrize("trigger", ["external", "external-push"])
def test_replicas_go_from_zero_and_back(plane, keda, confined_scaler, proxy, brokers, namespace, trigger):
    cluster = brokers("java")
    topic, group = cluster.topic(), cluster.group(f"proxied-{trigger}")
    deployment = Deployment(plane, namespace, group)
    options = {"nameServers": proxy, "topic": topic, "consumerGroup": group}
    options |= {"lagThreshold": "10", "activationLagThreshold": "44"}
    ScaledObject(plane, namespace, group, confined_scaler.address, options, trigger=trigger).wait_until_ready()
    recorder = Recorder(plane, namespace, group)

    cluster.send(topic, 45)
    deployment.wait_for(5, 60)
    cluster.commit_all(topic, group)
    deployment.wait_for(0, 60)

    replicas = recorder.stop()
    assert (replicas[0], max(replicas), replicas[-1]) == (0, 5, 0)
