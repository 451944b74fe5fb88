"""What docs/autoscaling/operations.md describes, on real KEDA."""

import re

import pytest
from harness.daemon import wait_until
from harness.scaler import Scaler
from harness.workloads import Deployment, ScaledObject
from support import gantry

pytestmark = [pytest.mark.long, pytest.mark.seconds(600), pytest.mark.usefixtures("keda")]


@pytest.fixture
def watching_scaler(binary, plane, names, service_names, tmp_path):
    scaler = Scaler(binary, tmp_path / "scaler", names, *next(service_names), kubeconfig=plane.kubeconfig).start()
    yield scaler
    scaler.kill()


def test_deleting_the_output_of_init_restores_the_replicas(plane, namespace, watching_scaler, brokers):
    cluster = brokers("gantry")
    topic = cluster.group(cluster.topic())
    cluster.commit_all(topic, topic)
    deployment = Deployment(plane, namespace, replicas=2)
    flags = ["--namesrv", cluster.namesrv, "-g", topic, "--topic", topic, "--deployment", "consumer", "--watch", "0s"]
    manifest = gantry.command("init", *flags, "--min-replicas", 0, "--scaler-address", watching_scaler.address).stdout
    plane.api.apply(manifest, namespace)
    deployment.wait_for(0, 400)

    plane.api.kubectl("delete", "-n", namespace, "scaledobject", "consumer")

    deployment.wait_for(2, 60)


def test_a_paused_object_has_no_lag_and_is_not_silent(plane, namespace, watching_scaler, brokers):
    cluster = brokers("gantry")
    topic = cluster.topic()
    cluster.send(topic, 25)
    deployment = Deployment(plane, namespace)
    options = {"nameServers": cluster.namesrv, "topic": topic, "consumerGroup": "workers"}
    ScaledObject(plane, namespace, "consumer", watching_scaler.address, options, trigger="external-push")
    Deployment(plane, namespace, "lost")
    ScaledObject(plane, namespace, "lost", watching_scaler.address.replace("6000", "6001"), options)

    def values(metric):
        pattern = rf'gantry_scaler_{metric}\{{namespace="{namespace}",name="(\w+)".*\}} (\d+)'
        return dict(re.findall(pattern, watching_scaler.series()))

    deployment.wait_for(3, 120)
    assert values("trigger_lag_messages") == {"consumer": "25"}
    annotate = ("annotate", "-n", namespace, "scaledobject", "consumer")
    plane.api.kubectl(*annotate, "autoscaling.keda.sh/paused-replicas=0")
    deployment.wait_for(0, 120)
    wait_until(lambda: values("object_silent")["lost"] == "1", 180, "a silent object", every_s=1)
    assert (values("trigger_lag_messages"), values("object_silent")["consumer"]) == ({}, "0")
    plane.api.kubectl(*annotate, "autoscaling.keda.sh/paused-replicas-")
    deployment.wait_for(3, 120)


def test_two_workloads_divide_a_group(plane, namespace, watching_scaler, brokers):
    cluster = brokers("gantry")
    topic = cluster.topic()
    cluster.send(topic, 80)
    options = {"nameServers": cluster.namesrv, "topic": topic, "consumerGroup": "workers"}
    deployments = {name: Deployment(plane, namespace, name) for name in ("east", "west")}
    for name, share in (("east", "0.75"), ("west", "0.25")):
        ScaledObject(plane, namespace, name, watching_scaler.address, options | {"groupShare": share}, max_replicas=8)

    deployments["east"].wait_for(6, 120)
    deployments["west"].wait_for(2, 120)
