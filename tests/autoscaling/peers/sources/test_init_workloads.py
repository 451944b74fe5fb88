"""`gantry init` and `gantry doctor -f` for whole workloads: several groups, an HPA, and the scaler's own settings."""

import contextlib
import json
import re
import subprocess
import urllib.request

import pytest
import yaml
from support import gantry, wire
from support.init_groups import Group, comment_on, doctor, spec_of
from support.scaler_calls import Scaler

HPA = """apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: old, namespace: shop}
spec:
  scaleTargetRef: {apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: worker}
  minReplicas: 2
  maxReplicas: 30
  behavior: {scaleDown: {stabilizationWindowSeconds: 600}}
  metrics:
    - {type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}}
    - type: ContainerResource
      containerResource: {name: memory, container: app, target: {type: AverageValue, averageValue: 1Gi}}
"""
PODS_METRIC = "    - {type: Pods, pods: {metric: {name: requests}, target: {type: AverageValue, averageValue: 5}}}\n"


@pytest.fixture(scope="module")
def broker(binary, tmp_path_factory):
    running = gantry.Broker(binary, tmp_path_factory.mktemp("broker"))
    yield running
    running.stop()


@pytest.fixture
def listener(broker):
    """Starts a group with one member for each client ID."""
    with contextlib.ExitStack() as stack:

        def start(*client_ids, queues=4, **settings):
            group = stack.enter_context(Group(broker))
            group.own_topic = group.topic(queues)
            for client_id in client_ids:
                settings = {"consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET"} | settings
                group.join({group.own_topic: "*"}, client_id=client_id, **settings)
            return group

        yield start


def groups_of(done):
    return [one["metadata"]["consumerGroup"] for one in spec_of(done)["triggers"]]


def test_finds_the_other_groups_of_its_processes(listener, tmp_path):
    pay = listener("10.1.0.1@7#100", "10.1.0.2@7#101", queues=2)
    refund = listener("10.1.0.1@7#200", "10.1.0.2@7#201", queues=6)
    stranger = listener("10.1.0.1@8#300")
    done = pay.init("--capacity", 5)
    assert groups_of(done) == [pay.name, refund.name]
    assert [one["metadata"].get("replicaCapacity") for one in spec_of(done)["triggers"]] == ["5", None]
    assert (spec_of(done)["minReplicaCount"], spec_of(done)["maxReplicaCount"]) == (0, 6)
    assert doctor(tmp_path / "object.yaml", done.stdout)[0] == 0
    assert groups_of(pay.init("-g", stranger.name)) == [pay.name, stranger.name, refund.name]

    alone = pay.init("--exclude-group", refund.name)
    assert groups_of(alone) == [pay.name] and spec_of(alone)["minReplicaCount"] == 1
    assert f"WARNING: group {refund.name} is left out" in alone.stdout
    code, findings = doctor(tmp_path / "object.yaml", alone.stdout)
    assert code == 0 and f"warning worker groups: the same processes also run {refund.name}" in findings
    code, findings = doctor(tmp_path / "object.yaml", alone.stdout.replace("minReplicaCount: 1", "minReplicaCount: 0"))
    assert code == 1 and "their messages wait forever" in findings


@pytest.mark.parametrize(
    ("client_ids", "settings", "reason"),
    [
        (["10.2.0.1@7#2", "10.2.0.9@7#3"], {}, "members in other processes"),
        (["10.2.0.1@own-instance-name"], {}, "its process is unknown"),
        (["10.2.0.1@7#2"], {"messageModel": "BROADCASTING"}, "each consumer receives every message"),
    ],
)
def test_a_group_that_is_left_out_keeps_one_replica(listener, client_ids, settings, reason):
    named, other = listener("10.2.0.1@7#1"), listener(*client_ids, **settings)
    done = named.init()
    assert groups_of(done) == [named.name] and reason in done.stderr
    assert spec_of(done)["minReplicaCount"] == 1 and other.name in comment_on(done, "minReplicaCount")


def test_values_keep_the_settings_of_other_workloads(listener, tmp_path):
    values, first, second = tmp_path / "values.yaml", listener("10.3.0.1@1"), listener("10.3.0.2@1")
    first.init("--values", values, "--credentials", "blue", "--in-cluster-address", "blue:1111", "--hpa")
    values.write_text(values.read_text() + "replicas: 3\n")
    for _ in range(2):
        target = ["-g", second.name, "--deployment", "other", "--watch", "0s", "--hpa"]
        second.run("init", *target, "--values", values, "--credentials", "green", "--in-cluster-address", "green:2222")
        merged = yaml.safe_load(values.read_text())
        assert [one["name"] for one in merged["credentials"]] == ["blue", "green"]
        assert [one["name"] for one in merged["config"]["metricsApi"]["metrics"]] == ["worker-lag", "other-lag"]
        assert {1111, 2222} <= set(merged["networkPolicy"]["rocketmqPorts"]) and merged["replicas"] == 3


def test_warns_of_consumers_in_another_workload(listener):
    group = listener(*(f"10.6.0.{host}@1" for host in range(1, 5)))
    assert 'groupShare: "0.5"' in group.init("--replicas", 2, "--consumers-per-replica", 1).stderr
    assert 'groupShare: "0.5"' in group.init("--replicas", 2).stderr
    assert "groupShare" not in group.init("--replicas", 4).stderr


def test_takes_over_an_hpa(listener, tmp_path):
    group, file = listener("10.4.0.1@1"), tmp_path / "hpa.yaml"
    file.write_text(HPA)
    init = ["init", "-g", group.name, "--from-hpa", file, "--watch", "0s"]
    manifest = yaml.safe_load(group.run(*init).stdout)
    spec, old = manifest["spec"], yaml.safe_load(HPA)["spec"]
    assert manifest["metadata"]["namespace"] == "shop" and spec["scaleTargetRef"] == old["scaleTargetRef"]
    assert (spec["minReplicaCount"], spec["maxReplicaCount"]) == (2, 30)
    assert spec["advanced"]["horizontalPodAutoscalerConfig"] == {"name": "old", "behavior": old["behavior"]}
    assert spec["triggers"][1:] == [
        {"type": "cpu", "metricType": "Utilization", "metadata": {"value": "70"}},
        {"type": "memory", "metricType": "AverageValue", "metadata": {"value": str(2**30), "containerName": "app"}},
    ]
    assert "restoreToOriginalReplicaCount" not in spec["advanced"]
    code, findings = doctor(tmp_path / "object.yaml", manifest)
    assert code == 0 and "KEDA drops the lag metric" in findings
    assert "KEDA drops the lag metric" in group.run(*init).stderr
    assert "scales another workload" in group.run(*init, "--deployment", "a", check=False).stderr

    file.write_text(HPA + PODS_METRIC)
    assert "cannot keep" in group.run(*init, check=False).stderr
    for _ in range(2):  # The second run reads its own output.
        file.write_text(group.run(*init, "--hpa", "--values", tmp_path / "values.yaml").stdout)
        kinds = [one["type"] for one in spec_of_text(file.read_text())["metrics"]]
        assert kinds == ["External", "Resource", "ContainerResource", "Pods"]


def spec_of_text(text):
    return yaml.safe_load(text)["spec"]


def test_uses_the_named_credentials_of_its_scaler(binary, tmp_path, monkeypatch):
    keys = ("the-access-key", "the-secret-key")
    broker = gantry.Broker(binary, tmp_path / "data", "--user", ":".join(keys), credentials=keys)
    try:
        flags = ["-n", broker.namesrv, "--access-key", keys[0], "--secret-key", keys[1]]
        for command in (["topic", "create", "t"], ["send", "-t", "t"], ["consume", "-t", "t", "-g", "g", "-c", "1"]):
            gantry.command(*command, *flags)
        named = {"accessKey": keys[0], "secretKey": keys[1], "namespaces": ["shop"], "nameServers": [broker.namesrv]}
        (tmp_path / "scaler.yaml").write_text(json.dumps({"credentials": {"clusters": {"orders": named}}}))
        monkeypatch.setenv("GANTRY_SCALER_CONFIG", str(tmp_path / "scaler.yaml"))
        init = ["init", "-n", broker.namesrv, "-g", "g", "--deployment", "a", "--watch", "0s"]
        assert "pass --credentials" in gantry.command(*init, check=False).stderr
        assert "namespace default" in gantry.command(*init, "--credentials", "orders", check=False).stderr
        done = gantry.command(*init, "--credentials", "orders", "--namespace", "shop")
        assert not any(key in done.stdout + done.stderr for key in keys)
        code, findings = doctor(tmp_path / "object.yaml", done.stdout)
        assert code == 0 and "lag = " in findings, findings
    finally:
        broker.stop()


def test_a_scaler_without_kubernetes_observes_a_size(listener, tmp_path):
    group = listener("10.5.0.1@1")
    group.run("send", "-t", group.own_topic, "-c", 350)
    manifest = yaml.safe_load(group.init().stdout)
    manifest["metadata"]["annotations"] = {"gantry/hpa-sync-period": "1s"}
    del manifest["spec"]["triggers"][0]["metadata"]["targetDelaySeconds"]
    config = tmp_path / "scaler.yaml"
    config.write_text(json.dumps({"observe": [manifest]}))
    with Scaler("--config", config) as scaler:

        def sizes():
            with urllib.request.urlopen(f"http://{scaler.metrics}/metrics", timeout=10) as response:
                return re.findall(r'observed_replicas\{.*size="(\w+)"\} (\d+)', response.read().decode())

        wire.wait_until(lambda: sizes() == [("chosen", "4")], 30, "the chosen size, and no real one")

    manifest["spec"]["triggers"][0]["metadata"]["lagTreshold"] = "5"
    config.write_text(json.dumps({"observe": [manifest]}))
    command = [gantry.path(), "scaler", "--config", config, "--check"]
    assert "lagThreshold" in subprocess.run(command, capture_output=True, text=True, check=False).stderr
