"""What the guard has learned survives in the chart's ConfigMap, with a real API server, KEDA and Java consumers."""

import contextlib
import json
import threading

import pytest
from harness.daemon import wait_until
from harness.kubelet import Kubelet
from harness.scaler import Scaler
from harness.timed_workload import RocketmqTopic, TimedWorkload
from harness.workloads import Recorder, ScaledObject
from test_events import CHART, kubeconfig_of, run_helm

QUEUES, COST_MS, RATE, MAXIMUM = 8, 100, 7, 4


class SharedRowTopic(RocketmqTopic):
    """All its consumers together handle one message at a time."""

    def consumer_command(self, directory):
        return [*super().consumer_command(directory), "shared"]


@pytest.fixture
def account(plane, helm, namespace, tmp_path):
    """Installs the chart with its defaults, and yields a kubeconfig of its service account."""
    installed = run_helm(helm, plane.kubeconfig, namespace, "install", namespace, CHART)
    assert installed.returncode == 0, installed.stderr
    yield kubeconfig_of(plane, namespace, namespace, tmp_path)
    run_helm(helm, plane.kubeconfig, namespace, "uninstall", namespace)


@contextlib.contextmanager
def steady_load(workload):
    stopping = threading.Event()

    def send():
        while not stopping.wait(1 / RATE):
            workload.send(len(workload.sent) % QUEUES, COST_MS)

    sender = threading.Thread(target=send)
    sender.start()
    try:
        yield
    finally:
        stopping.set()
        sender.join()


def wait_for_sizing(scaler, *words, timeout_s=120):
    def has_words():
        metrics = (metric for trigger in scaler.page()["triggers"] for metric in trigger["metrics"])
        return any(all(word in " ".join(metric.get("sizing", [])) for word in words) for metric in metrics)

    wait_until(has_words, timeout_s, f"sizing with {words}", every_s=1, watch=[scaler.daemon])


@pytest.mark.usefixtures("account")
def test_the_scaler_may_write_only_its_state(plane, namespace):
    def may(verb, resource, name="", where=namespace):
        attributes = {"namespace": where, "verb": verb, "resource": resource, "name": name}
        spec = {"user": f"system:serviceaccount:{namespace}:{namespace}", "resourceAttributes": attributes}
        review = plane.api.request("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", {"spec": spec})
        return review["status"]["allowed"]

    state = f"{namespace}-state"
    wait_until(lambda: may("patch", "configmaps", state), 30, "role")
    assert not may("patch", "configmaps", namespace), "its own configuration"
    assert not may("patch", "configmaps", state, where="default")
    assert not may("patch", "secrets", state)
    assert not any(may(verb, "configmaps") for verb in ("create", "list", "update", "delete"))


@pytest.mark.long
@pytest.mark.seconds(800)
@pytest.mark.usefixtures("keda")
def test_a_limit_survives_another_replica_an_edit_and_an_upgrade(
    plane, helm, binary, names, brokers, namespace, account, tmp_path
):
    pod = plane.api.get(f"/apis/apps/v1/namespaces/{namespace}/deployments/{namespace}")["spec"]["template"]["spec"]
    env = {one["name"]: one["value"] for one in pod["containers"][0]["env"] if one["name"] == "GANTRY_SCALER_STATE"}

    def stored():
        return plane.api.get(f"/api/v1/namespaces/{namespace}/configmaps/{namespace}-state").get("data", {})

    with contextlib.ExitStack() as stack:
        first, second = (
            Scaler(binary, tmp_path / str(i), names, "scaler-copies", "tests", copy=i, kubeconfig=account, env=env)
            for i in range(2)
        )
        stack.callback(first.start().kill)
        shop = plane.namespace("backfill", runs_pods=True)
        stack.callback(plane.api.kubectl, "delete", "namespace", shop, "--wait=false")
        stack.callback(Kubelet(plane, shop, tmp_path).stop)
        topic = SharedRowTopic(brokers("gantry"), "backfill", QUEUES, connections=1)
        workload = TimedWorkload(plane, shop, topic, tmp_path / "consumers", replicas=1)
        stack.enter_context(steady_load(workload))
        wait_until(lambda: len(workload.handled()) > 100, 120, "running consumer", every_s=1)
        options = topic.options | {"topic": topic.name, "consumerGroup": topic.name, "targetDelaySeconds": "30"}
        options |= {"lagThreshold": "150"}
        ScaledObject(plane, shop, topic.name, first.address, options, cooldown_s=600, max_replicas=MAXIMUM)
        wait_for_sizing(first, "per replica (reported")
        recorder = Recorder(plane, shop, topic.name)
        for number in range(3_000):
            workload.send(number % QUEUES, COST_MS)
        wait_for_sizing(first, "bottleneck outside", "maxReplicaCount: 2", timeout_s=300)
        wait_until(lambda: [json.loads(text)["phase"] for text in stored().values()] == ["limited"], 30, "record")
        assert max(recorder.stop()) == MAXIMUM
        recorder, record = Recorder(plane, shop, topic.name), stored()

        stack.callback(second.start().kill)
        first.kill()
        wait_for_sizing(second, "bottleneck outside")

        edit = [{"op": "replace", "path": "/spec/triggers/0/metadata/targetDelaySeconds", "value": "45"}]
        plane.api.kubectl("patch", "scaledobject", topic.name, "-n", shop, "--type=json", "-p", json.dumps(edit))
        wait_for_sizing(second, "45 s of the target", "bottleneck outside")

        upgrade = run_helm(helm, plane.kubeconfig, namespace, "upgrade", namespace, CHART, "--set=commonLabels.a=b")
        assert upgrade.returncode == 0, upgrade.stderr
        second.stop()
        second.start()
        wait_for_sizing(second, "bottleneck outside", "maxReplicaCount: 2")
        assert max(recorder.stop()) == 2
        assert stored() == record, "nothing is written while the state stays the same"
