"""`gantry init` replaces KEDA's own Kafka trigger, and `gantry doctor -f` checks it."""

import pytest
import yaml

KEPT = {
    "scaleTargetRef": {"kind": "StatefulSet", "name": "worker"},
    "pollingInterval": 5,
    "minReplicaCount": 2,
    "maxReplicaCount": 3,
    "fallback": {"failureThreshold": 3, "replicas": 2},
    "advanced": {"horizontalPodAutoscalerConfig": {"behavior": {"scaleDown": {"stabilizationWindowSeconds": 900}}}},
}
CPU = {"type": "cpu", "metricType": "Utilization", "metadata": {"value": "60"}}


@pytest.fixture
def manifest(broker, name):
    """As `kubectl get` prints it."""
    broker.backlog(name, [11] * 4)
    broker.commit(name, name, [1] * 4)
    options = {"bootstrapServers": broker.bootstrap, "consumerGroup": name, "topic": name, "lagThreshold": "50"}
    options |= {"offsetResetPolicy": "latest", "activationLagThreshold": "3", "allowIdleConsumers": "true"}
    annotations = {"team": "billing", "kubectl.kubernetes.io/last-applied-configuration": "{}"}
    return {
        "apiVersion": "keda.sh/v1alpha1",
        "kind": "ScaledObject",
        "metadata": {"name": "old", "namespace": "shop", "resourceVersion": "7", "annotations": annotations},
        "spec": KEPT | {"triggers": [{"type": "kafka", "metadata": options}, CPU]},
        "status": {"hpaName": "keda-hpa-old"},
    }


def run_on(gantry, tmp_path, manifest, *command):
    path = tmp_path / "before.yaml"
    path.write_text(yaml.safe_dump(manifest))
    return gantry.run(*command, path)


def take_over(gantry, tmp_path, manifest, *flags):
    return run_on(gantry, tmp_path, manifest, "init", "--watch=0s", *flags, "--from-scaled-object")


@pytest.mark.parametrize("kind", ["kafka", "apache-kafka"])
def test_only_the_kafka_trigger_changes(gantry, tmp_path, manifest, kind):
    manifest["spec"]["triggers"][0]["type"] = kind
    done = take_over(gantry, tmp_path, manifest)
    assert done.returncode == 0, done.stderr
    after = yaml.safe_load(done.stdout)
    assert after["metadata"] == {"name": "old", "namespace": "shop", "annotations": {"team": "billing"}}
    lag, cpu = after["spec"].pop("triggers")
    assert (after["spec"], cpu, lag["type"]) == (KEPT, CPU, "external")
    before = manifest["spec"]["triggers"][0]["metadata"]
    kept = ("bootstrapServers", "consumerGroup", "topic", "offsetResetPolicy", "activationLagThreshold")
    assert {name: lag["metadata"][name] for name in kept} == {name: before[name] for name in kept}
    assert lag["metadata"]["targetDelaySeconds"] == "60"
    assert "loses allowIdleConsumers" in done.stderr
    assert run_on(gantry, tmp_path, yaml.safe_load(done.stdout), "doctor", "-f").returncode == 0


def test_kedas_defaults_stay(gantry, tmp_path, manifest):
    for name in ("minReplicaCount", "maxReplicaCount"):
        del manifest["spec"][name]
    del manifest["spec"]["triggers"][0]["metadata"]["offsetResetPolicy"]
    spec = yaml.safe_load(take_over(gantry, tmp_path, manifest).stdout)["spec"]
    assert (spec["minReplicaCount"], spec["maxReplicaCount"]) == (0, 4)
    assert spec["triggers"][0]["metadata"]["offsetResetPolicy"] == "latest"


def test_what_cannot_be_carried_over_is_named(gantry, broker, name, tmp_path, manifest):
    trigger = manifest["spec"]["triggers"][0]
    trigger["authenticationRef"] = {"name": "kafka-auth"}
    for option, flag in (("consumerGroup", "--group"), ("bootstrapServers", "--bootstrap-server")):
        trigger["metadata"][f"{option}FromEnv"] = "VARIABLE"
        del trigger["metadata"][option]
        assert f"pass {flag}" in take_over(gantry, tmp_path, manifest).stderr
    done = take_over(gantry, tmp_path, manifest, "-g", name, "--bootstrap-server", broker.bootstrap)
    assert "does not pass the TriggerAuthentication kafka-auth" in done.stderr
    options = yaml.safe_load(done.stdout)["spec"]["triggers"][0]["metadata"]
    assert (options["credentials"], options["activationLagThreshold"]) == ("kafka", "3")

    manifest["spec"]["advanced"] = {"scalingModifiers": {"formula": "a + b", "target": "1"}}
    assert "without scalingModifiers" in take_over(gantry, tmp_path, manifest).stderr
    manifest["spec"] = {"scaleTargetRef": {"name": "worker"}, "minReplicaCount": 1, "triggers": [CPU]}
    assert "expected a trigger of type kafka" in take_over(gantry, tmp_path, manifest).stderr


def test_doctor_reads_kedas_trigger(gantry, tmp_path, manifest):
    checked = run_on(gantry, tmp_path, manifest, "doctor", "-f")
    assert (checked.returncode, "--from-scaled-object" in checked.stdout) == (0, True), checked.stdout
    trigger = manifest["spec"]["triggers"][0]
    trigger["metadata"]["topic"] = "mistyped"
    assert run_on(gantry, tmp_path, manifest, "doctor", "-f").returncode == 1
    trigger["authenticationRef"] = {"name": "kafka-auth"}
    checked = run_on(gantry, tmp_path, manifest, "doctor", "-f")
    assert (checked.returncode, "kafka-auth are not in the file" in checked.stdout) == (0, True), checked.stdout
