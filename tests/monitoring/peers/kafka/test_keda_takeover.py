"""`gantry init` replaces KEDA's own Kafka trigger, and `gantry doctor -f` checks it."""

import pytest
import yaml
from support.init_groups import doctor, spec_of, trigger_of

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


def options_of(manifest):
    return manifest["spec"]["triggers"][0]["metadata"]


@pytest.mark.parametrize("bounds", [{}, {"minReplicaCount": 1}, {"minReplicaCount": 1, "idleReplicaCount": 0}])
def test_kedas_defaults_stay(gantry, tmp_path, manifest, bounds):
    for name in ("minReplicaCount", "maxReplicaCount"):
        del manifest["spec"][name]
    manifest["spec"] |= bounds
    del options_of(manifest)["offsetResetPolicy"]
    done = take_over(gantry, tmp_path, manifest)
    assert spec_of(done).items() >= ({"minReplicaCount": 0, "maxReplicaCount": 100} | bounds).items()
    assert trigger_of(done)["offsetResetPolicy"] == "latest"
    assert "cpu or memory alone can shrink" in done.stderr

    manifest["spec"]["triggers"].remove(CPU)
    del options_of(manifest)["topic"]
    options_of(manifest)["partitionLimitation"] = "0"
    done = take_over(gantry, tmp_path, manifest)
    assert spec_of(done)["maxReplicaCount"] == 4
    assert "topic" not in trigger_of(done)
    for change in ("raise it when you add partitions", "KEDA also ignores it"):
        assert change in done.stderr


# With the fixture's, and those of the tests below, these are all that KEDA 2.21 reads from a Kafka trigger's metadata.
KEPT_OPTIONS = [
    {"offsetResetPolicy": "earliest", "activationLagThreshold": "7", "scaleToZeroOnInvalidOffset": "true"},
    {"sasl": "scram_sha512"},
    {"sasl": "oauthbearer", "saslTokenProvider": "aws_msk_iam", "awsRegion": "eu-west-1"},
]
LOST_FLAGS = [
    "allowIdleConsumers",
    "ensureEvenDistributionOfPartitions",
    "excludePersistentLag",
    "limitToPartitionsWithLag",
    "unsafeSsl",
]
LOST_VALUES = ["topicFromEnv", "identityOwner", "awsAccessKeyID", "awsAccessKeyIDFromEnv", "awsSecretAccessKeyFromEnv"]
WITHOUT_EFFECT = {"version": "3.0.0", "fullMetadata": "false", "tls": "disable", "sasl": "none"}


def test_each_option_is_kept_or_named_with_its_consequence(gantry, tmp_path, manifest):
    plain = options_of(manifest) | WITHOUT_EFFECT | dict.fromkeys(LOST_FLAGS, "false") | {"partitionLimitation": ""}

    def with_options(options):
        manifest["spec"]["triggers"][0]["metadata"] = plain | options
        return take_over(gantry, tmp_path, manifest)

    for options in KEPT_OPTIONS:
        done = with_options(options)
        assert trigger_of(done).items() >= options.items()
        assert "loses" not in done.stderr
        assert ("also has sasl: aws_msk_iam" in done.stderr) == ("awsRegion" in options)
    for option in [*LOST_FLAGS, *LOST_VALUES, "mistyped"]:
        done = with_options({option: "true"})
        assert option not in trigger_of(done)
        assert f"loses {option}: " in done.stderr
        assert ("does not read it" in done.stderr) == (option == "mistyped")
    done = with_options({"partitionLimitation": "0,1"})
    line = yaml.safe_dump(manifest).partition("partitionLimitation")[0].count("\n") + 1
    assert (done.returncode, done.stdout) == (2, "")
    assert f"line {line}: a delay target cannot keep partitionLimitation" in done.stderr


def test_each_field_of_the_object_is_kept_or_named(gantry, tmp_path, manifest):
    spec = manifest["spec"]
    spec |= {"cooldownPeriod": 7, "initialCooldownPeriod": 8, "idleReplicaCount": 0}
    spec["scaleTargetRef"] = KEPT["scaleTargetRef"] | {"apiVersion": "apps/v1", "envSourceContainerName": "app"}
    spec["fallback"] = KEPT["fallback"] | {"behavior": "currentReplicasIfHigher"}
    spec["advanced"] = {"restoreToOriginalReplicaCount": True, "horizontalPodAutoscalerConfig": {"name": "own"}}
    spec["triggers"][0] |= {"name": "orders", "metricType": "Value", "useCachedMetrics": True}
    done = take_over(gantry, tmp_path, manifest)
    after = spec_of(done)
    assert after | {"triggers": None} == spec | {"triggers": None}
    assert after["triggers"][0] | {"metadata": None} == {"type": "external", "name": "orders", "metadata": None}
    for change in ("loses metricType: ", "loses useCachedMetrics: ", "but not while KEDA cannot reach"):
        assert change in done.stderr


def test_each_group_keeps_its_own_topics_and_policy(gantry, broker, name, tmp_path, manifest):
    other, unread = f"{name}.other", f"{name}.unread"
    broker.backlog(other, [1], [1])
    broker.create_topic(unread)
    options_of(manifest)["offsetResetPolicy"] = "earliest"
    second = {"bootstrapServers": broker.bootstrap, "consumerGroup": other, "topic": other}
    third = second | {"topic": unread, "offsetResetPolicy": "earliest", "activationLagThreshold": "9"}
    manifest["spec"]["triggers"][1:] = [{"type": "kafka", "metadata": one} for one in (second, third)]
    done = take_over(gantry, tmp_path, manifest)
    keys = ("topic", "offsetResetPolicy", "activationLagThreshold")
    after = [[one["metadata"].get(key) for key in keys] for one in spec_of(done)["triggers"]]
    assert after == [[name, "earliest", "3"], [f"{other},{unread}", "latest", None]]
    assert "they differ in activationLagThreshold" in done.stderr


def scale_up(**rules):
    return {"advanced": {"horizontalPodAutoscalerConfig": {"behavior": {"scaleUp": rules}}}}


def scale_up_of(spec):
    return spec.get("advanced", {}).get("horizontalPodAutoscalerConfig", {}).get("behavior", {}).get("scaleUp", {})


def pods(value, seconds):
    return [{"type": "Pods", "value": value, "periodSeconds": seconds}]


IDLE = {"idleReplicaCount": 0}
# The setting that both commands must name, and what is added to the spec and to the trigger.
DELAYING_SETTINGS = [
    (None, IDLE, {}),
    (None, scale_up(stabilizationWindowSeconds=10, policies=pods(1, 15)), {}),
    (None, {"pollingInterval": 300}, {"activationLagThreshold": "10", "scaleToZeroOnInvalidOffset": "true"}),
    ("scaleUp.stabilizationWindowSeconds", scale_up(stabilizationWindowSeconds=300), {}),
    ("scaleUp.policies", scale_up(policies=pods(1, 60)), {}),
    ("scaleUp.policies", scale_up(policies=pods(1, 60) + pods(9, 15), selectPolicy="Min"), {}),
    ("scaleUp.selectPolicy", scale_up(selectPolicy="Disabled"), {}),
    ("scaleUp.tolerance", scale_up(tolerance="0.5"), {}),
    ("pollingInterval", IDLE | {"pollingInterval": 300}, {}),
    ("fallback.replicas", {"fallback": {"failureThreshold": 3, "replicas": 0}}, {}),
    ("activationLagThreshold", IDLE, {"activationLagThreshold": "10"}),
    ("activationLagThreshold", {"minReplicaCount": 0}, {"activationLagThreshold": "10"}),
    ("scaleToZeroOnInvalidOffset", IDLE, {"scaleToZeroOnInvalidOffset": "true"}),
    *((f"autoscaling.keda.sh/{key}", {}, {}) for key in ("paused", "paused-replicas", "paused-scale-out")),
]


def test_both_commands_name_the_settings_that_delay_a_start_or_a_scale_out(gantry, tmp_path, manifest):
    plain = options_of(manifest) | {"activationLagThreshold": "0"}
    settings = {setting for setting, _, _ in DELAYING_SETTINGS if setting}
    for setting, spec, options in DELAYING_SETTINGS:
        manifest["metadata"]["annotations"] = {setting: "1"} if "/" in (setting or "") else {}
        manifest["spec"] = {"scaleTargetRef": {"name": "worker"}, "minReplicaCount": 1, "maxReplicaCount": 4} | spec
        manifest["spec"]["triggers"] = [{"type": "kafka", "metadata": plain | options}]
        done = take_over(gantry, tmp_path, manifest)
        after = spec_of(done)
        assert scale_up_of(after).items() >= scale_up_of(spec).items()
        assert (after | {"advanced": None}).items() >= (spec | {"advanced": None}).items()
        code, findings = doctor(tmp_path / "after.yaml", done.stdout)
        expected = {setting} - {None}
        assert {one for one in settings if f"WARNING: {one}: " in done.stderr} == expected, spec
        assert (code, {one for one in settings if f"warning old {one}: " in findings}) == (0, expected), spec


def test_the_behavior_of_an_hpa_is_checked_too(gantry, broker, name, tmp_path):
    broker.backlog(name, [1], [1])
    spec = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "worker"}, "maxReplicas": 4}
    spec["behavior"] = {"scaleUp": {"stabilizationWindowSeconds": 300}}
    hpa = {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": {"name": "old"}, "spec": spec}
    command = ["init", "--watch=0s", "--bootstrap-server", broker.bootstrap, "-g", name]
    for flags in ([], ["--hpa", "--values", tmp_path / "values.yaml"]):
        done = run_on(gantry, tmp_path, hpa, *command, *flags, "--from-hpa")
        assert "each scale-out waits 300 s" in done.stderr
        assert "each scale-out waits 300 s" in doctor(tmp_path / "after.yaml", done.stdout)[1]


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
