"""Every way in which a trigger can fail beside a cpu trigger. The pods are nearly idle, so cpu alone asks for one."""

import json

import pytest
from harness import cpu_metrics
from harness.daemon import wait_until
from harness.scaler import Scaler
from harness.workloads import Deployment, Recorder
from support import ports

pytestmark = [pytest.mark.long, pytest.mark.seconds(600), pytest.mark.usefixtures("keda", "idle_pods")]

CPU = {"type": "cpu", "metricType": "Utilization", "metadata": {"value": "70"}}
MISTAKES = {
    "bad-value": {"targetDelaySeconds": "2 min"},
    "bad-threshold": {"lagThreshold": "ten"},
    "unknown-option": {"lagTreshold": "10"},
    "missing-option": {"consumerGroup": ""},
    "unknown-source": {"source": "kafak"},
    "other-source": {"source": "prometheus"},
    "unset-variable": {"nameServers": "", "nameServersFromEnv": "UNSET"},
    "unknown-credentials": {"credentials": "nobody"},
    "forbidden-address": {"nameServers": "127.0.0.1:1"},
    "unknown-topic": {"topic": "no-such-topic"},
}


@pytest.fixture(scope="module")
def idle_pods(plane):
    with cpu_metrics.serving(plane):
        yield


class Workloads:
    """Deployments with a lag that asks for three replicas."""

    def __init__(self, plane, namespace, scaler, cluster):
        self.api, self.plane, self.namespace, self.cluster = plane.api, plane, namespace, cluster
        self.scaler, self.topic = scaler, cluster.topic()
        self.deployments, self.recorders = {}, {}
        cluster.send(self.topic, 25)

    def apply(self, name, kind="external", others=(CPU,), advanced=None, **changes):
        if name not in self.deployments:
            self.deployments[name] = Deployment(self.plane, self.namespace, name, replicas=1)
        options = {"scalerAddress": self.scaler.address, "nameServers": self.cluster.namesrv, "topic": self.topic}
        options |= {"consumerGroup": "workers", "lagThreshold": "10"} | changes
        trigger = {"type": kind, "name": "lag", "metadata": {key: value for key, value in options.items() if value}}
        spec = {"scaleTargetRef": {"name": name}, "minReplicaCount": 1, "triggers": [trigger, *others]}
        spec["advanced"] = advanced or {}
        head = {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": {"name": name}}
        self.api.apply(json.dumps(head | {"spec": spec}), self.namespace)

    def watch(self):
        for name, deployment in self.deployments.items():
            deployment.wait_for(3, 120)
            self.recorders[name] = Recorder(self.plane, self.namespace, name)

    def wait_for_failed_reading(self, name):
        path = f"/api/v1/namespaces/{self.namespace}/events?fieldSelector=involvedObject.name=keda-hpa-{name}"
        wait_until(
            lambda: any(one["reason"] == "FailedGetExternalMetric" for one in self.api.get(path)["items"]),
            120,
            f"failed reading of {name}",
            every_s=0.5,
        )

    def lose_metric(self, name):
        """A wrong address is a mistake that the scaler cannot see. It shows that cpu alone does shrink a workload."""
        self.apply(name, scalerAddress=ports.free_address())
        self.deployments[name].wait_for(1, 120)

    def sizes(self):
        return {name: recorder.stop() for name, recorder in self.recorders.items()}


@pytest.fixture
def workloads(binary, plane, namespace, names, service_names, brokers, tmp_path):
    cluster, closed = brokers("gantry"), ports.free_address()
    config = {"sources": {"rocketmq": {"allowedAddresses": [cluster.namesrv, closed]}}}
    scaler = Scaler(binary, tmp_path, names, *next(service_names), config=config, kubeconfig=plane.kubeconfig).start()
    made = Workloads(plane, namespace, scaler, cluster)
    made.closed_address = closed
    yield made
    scaler.kill()


def test_a_mistake_keeps_the_replicas(workloads):
    mistakes = MISTAKES | {"unreachable": {"nameServers": workloads.closed_address}}
    mistakes["pushed"] = {"kind": "external-push"} | MISTAKES["bad-value"]
    for name in [*mistakes, "control"]:
        workloads.apply(name)
    workloads.watch()

    for name, mistake in mistakes.items():
        workloads.apply(name, **mistake)
    for name in mistakes:
        workloads.wait_for_failed_reading(name)
    workloads.lose_metric("control")

    assert workloads.sizes() == {name: [3] for name in mistakes} | {"control": [3, 1]}


def test_an_outage_shrinks_only_an_object_with_cpu_that_keda_reconciles(workloads, keda):
    formula = {"scalingModifiers": {"formula": "lag", "target": "10"}}
    shapes = {"untouched": {}, "edited": {}, "without-cpu": {"others": ()}, "formula": {"advanced": formula}}
    for name, shape in shapes.items():
        workloads.apply(name, **shape)
    workloads.watch()

    workloads.scaler.stop()
    for name in ("without-cpu", "formula", "edited"):
        workloads.apply(name, **shapes[name], activationLagThreshold="1")
    workloads.deployments["edited"].wait_for(1, 120)
    workloads.wait_for_failed_reading("untouched")
    assert workloads.recorders["untouched"].replicas() == [3]
    keda.restart_operator()
    workloads.deployments["untouched"].wait_for(1, 120)
    assert workloads.sizes() == {"untouched": [3, 1], "edited": [3, 1], "without-cpu": [3], "formula": [3]}

    workloads.scaler.start()
    missing = f'gantry_scaler_object_metric_missing{{namespace="{workloads.namespace}",name="edited"}} 1'
    wait_until(lambda: missing in workloads.scaler.series(), 60, "the metric behind the alert", every_s=0.5)
    keda.restart_operator()
    for name in ("untouched", "edited"):
        workloads.deployments[name].wait_for(3, 180)
