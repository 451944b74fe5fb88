"""`gantry init` on `gantry broker`. Apache's broker, Kafka and Kubernetes have their own files."""

import json
import subprocess

import pytest
import yaml
from support import gantry as commands
from support import ports
from support.init_groups import Group, comment_on, doctor, spec_of, trigger_of
from support.process import Process


@pytest.fixture(scope="module")
def broker(binary, tmp_path_factory):
    running = commands.Broker(binary, tmp_path_factory.mktemp("broker"))
    yield running
    running.stop()


@pytest.fixture
def group(broker):
    with Group(broker) as one:
        yield one


def test_fills_in_the_facts_of_a_live_group(group, broker, tmp_path):
    topic = group.topic(queues=6)
    for _ in range(2):
        group.join({topic: "paid || refunded", f"%RETRY%{group.name}": "*"})
    done = group.init("--target-delay", "45s", "--namespace", "shop", "--values", tmp_path / "values.yaml")
    assert trigger_of(done) == {
        "scalerAddress": "gantry-scaler.gantry-system:6000",
        "nameServers": broker.namesrv,
        "consumerGroup": group.name,
        "topic": topic,
        "expectedBrokers": broker.identity()[0],
        "consumersPerReplica": "1",
        "targetDelaySeconds": "45",
        "lagThreshold": "100",
    }
    assert (spec_of(done)["minReplicaCount"], spec_of(done)["maxReplicaCount"]) == (1, 6)
    assert "2 consumers" in done.stdout and "a pod cannot reach" in done.stderr
    assert comment_on(done, "lagThreshold").startswith("ASSUMED")
    assert "ASSUMED" not in comment_on(done, "topic") + comment_on(done, "targetDelaySeconds")
    allowed = yaml.safe_load((tmp_path / "values.yaml").read_text())["networkPolicy"]["rocketmqPorts"]
    assert {int(address.split(":")[1]) for address in (broker.namesrv, broker.broker)} <= set(allowed)
    code, findings = doctor(tmp_path / "object.yaml", done.stdout)
    assert code == 0 and all(line.startswith("ok ") for line in findings.splitlines()), findings


def test_scales_to_zero_only_if_a_late_start_skips_nothing(group):
    topic = group.topic()
    group.join({topic: "*"})
    assert spec_of(group.init())["minReplicaCount"] == 1
    assert "can skip" in group.init("--min-replicas", 0).stdout
    group.join({topic: "*"}, consumeType="CONSUME_ACTIVELY")
    pulling = group.init()
    assert spec_of(pulling)["minReplicaCount"] == 1 and "do not report their start" in pulling.stdout
    group.join({topic: "*"}, consumeFromWhere="CONSUME_FROM_FIRST_OFFSET")
    spec = spec_of(group.init())
    assert (spec["minReplicaCount"], spec["triggers"][0]["type"]) == (0, "external-push")


@pytest.mark.parametrize(("kind", "subscribed"), [("TAG", "a\u2028b\x1b[2J\x85c"), ("SQL92", "total > 100")])
def test_a_filter_is_left_to_the_scaler(group, kind, subscribed):
    group.join({group.topic(): subscribed}, kind)
    done = group.init()
    assert "topic" in trigger_of(done) and "Filter" not in done.stdout
    assert not set(done.stdout) & set("\x1b\x85\u2028")


def test_names_that_look_like_other_types_stay_strings(group):
    group.name = "1e3"
    group.join({group.topic(name="0x10"): "*"})
    assert (trigger_of(group.init())["consumerGroup"], trigger_of(group.init())["topic"]) == ("1e3", "0x10")


def test_topics_with_different_filters_share_a_trigger(group, tmp_path):
    first, second, third = group.topic(2, "a-topic"), group.topic(8, "b-topic"), group.topic(2, "c-topic")
    abandoned = group.topic()
    group.commit(abandoned)
    group.join({first: "x", second: "y||z", third: "x"}, consumeFromWhere="CONSUME_FROM_FIRST_OFFSET")
    done = group.init()
    assert [one["metadata"]["topics"] for one in spec_of(done)["triggers"]] == ["a-topic,b-topic,c-topic"]
    assert (spec_of(done)["minReplicaCount"], spec_of(done)["maxReplicaCount"]) == (0, 8)
    assert f"offsets in {abandoned}, but no subscription" in done.stdout
    code, findings = doctor(tmp_path / "object.yaml", done.stdout)
    assert code == 0 and all(line.startswith("ok ") for line in findings.splitlines()), findings
    partial = group.init("--topic", first)
    assert "also consumes b-topic" in partial.stdout and spec_of(partial)["minReplicaCount"] == 1


def test_the_manifest_counts_a_tag_that_is_added_later(group, tmp_path):
    topic = group.topic()
    group.join({topic: "created"}, client_id="10.0.0.1@1")
    manifest = yaml.safe_load(group.init().stdout)
    del manifest["spec"]["triggers"][0]["metadata"]["targetDelaySeconds"]
    group.join({topic: "created || cancelled"}, client_id="10.0.0.1@1")
    group.run("send", "-t", topic, "-c", 60, "--tag", "cancelled")
    group.run("send", "-t", topic, "-c", 7, "--tag", "other")
    code, findings = doctor(tmp_path / "object.yaml", manifest)
    assert code == 0 and "lag = 60," in findings, findings


def test_a_stopped_group_is_described_by_its_offsets(group):
    topic = group.topic()
    group.commit(topic)
    done = group.init()
    assert (trigger_of(done)["topic"], spec_of(done)["minReplicaCount"]) == (topic, 1)
    assert comment_on(done, "topic").startswith("ASSUMED")


def test_pop_has_no_queue_limit(group):
    group.join({group.topic(2): "*"}, consumeType="CONSUME_POP")
    done = group.init()
    assert "mode" not in trigger_of(done) and spec_of(done)["maxReplicaCount"] == 10
    assert comment_on(done, "maxReplicaCount").startswith("ASSUMED")


def test_measures_the_capacity_under_a_backlog(group):
    topic = group.topic()
    group.run("send", "-t", topic, "-c", 20000)
    options = ["-n", group.server.namesrv, "-t", topic, "-g", group.name, "--cost", "20ms", "-o", "json"]
    consumer = Process([commands.path(), "consume", *options])
    group.callback(consumer.kill)
    consumer.wait_for(lambda process: process.out, 30, "first message")
    before = len(consumer.out)
    done = group.init(watch="32s", timeout_s=90)
    consumed_per_second = (len(consumer.out) - before) / 32
    assert float(trigger_of(done)["replicaCapacity"]) == pytest.approx(consumed_per_second, rel=0.25)
    assert "measured" in comment_on(done, "replicaCapacity")


def test_refusals(group, tmp_path):
    def refusal(*arguments):
        done = group.init(*arguments, check=False)
        assert done.returncode != 0 and done.stdout == ""
        return done.stderr

    topic = group.topic()
    assert "no consumers and no committed offsets" in refusal()
    assert "no consumers and no committed offsets" in refusal("--topic", topic)
    assert group.name not in group.run("group", "list").stdout
    group.join({topic: "*"})
    assert "missing" in refusal("--topic", "missing")
    assert "above --max-replicas" in refusal("--min-replicas", 3, "--max-replicas", 2)
    assert "DNS label" in refusal("--namespace", "a\nb")
    assert "targetDelaySeconds" in refusal("--target-delay", "2d")
    assert "--values" in refusal("--hpa")
    (tmp_path / "values.yaml").write_text("replicas: 3\n")
    assert "exists" in refusal("--values", tmp_path / "values.yaml")
    assert (tmp_path / "values.yaml").read_text() == "replicas: 3\n"
    assert "cannot write" in refusal("--values", tmp_path / "no/values.yaml")
    group.join({topic: "*"}, messageModel="BROADCASTING")
    assert "each consumer receives every message" in refusal()


def test_an_unreachable_cluster_gives_no_manifest(binary):
    done = commands.command("init", "-n", ports.free_address(), "-g", "a", "--deployment", "a", check=False)
    assert (done.returncode, done.stdout) == (1, "") and "name server" in done.stderr


def test_an_hpa_comes_with_its_metric(group, tmp_path):
    group.join({group.topic(): "paid"})
    done = group.init("--hpa", "--values", tmp_path / "values.yaml", "--capacity", 50, "--namespace", "shop")
    (metric,) = yaml.safe_load((tmp_path / "values.yaml").read_text())["config"]["metricsApi"]["metrics"]
    external = spec_of(done)["metrics"][0]["external"]
    assert (external["metric"]["name"], metric["namespaces"]) == (metric["name"], ["shop"])
    assert external["target"]["averageValue"] == metric["metadata"]["lagThreshold"] == "1500"
    assert metric["metadata"]["consumerGroup"] == group.name
    assert doctor(tmp_path / "hpa.yaml", done.stdout)[0] == 0
    code, findings = doctor(tmp_path / "hpa.yaml", done.stdout.replace('averageValue: "1500"', 'averageValue: "9"'))
    assert code == 1 and "the target is 9, but lagThreshold is 1500" in findings


def test_keys_are_referred_to_by_name(binary, tmp_path):
    keys = ("the-access-key", "the-secret-key")
    broker = commands.Broker(binary, tmp_path / "data", "--user", ":".join(keys), credentials=keys)
    try:
        flags = ["--access-key", keys[0], "--secret-key", keys[1]]
        for command in (["topic", "create", "t"], ["send", "-t", "t"], ["consume", "-t", "t", "-g", "g", "-c", "1"]):
            commands.command(*command, "-n", broker.namesrv, *flags)
        init = ["init", "-n", broker.namesrv, "-g", "g", "--deployment", "a", "--watch", "0s"]
        assert commands.command(*init, check=False).returncode == 1
        done = commands.command(*init, *flags, "--values", tmp_path / "values.yaml")
        values = (tmp_path / "values.yaml").read_text()
        assert not any(key in done.stdout + done.stderr + values for key in keys)
        assert trigger_of(done)["credentials"] == "rocketmq"
        assert yaml.safe_load(values)["credentials"] == [{"name": "rocketmq", "secretName": "gantry-rocketmq"}]

        path = tmp_path / "object.yaml"
        assert doctor(path, done.stdout, *flags)[0] == 0
        assert doctor(path, done.stdout)[0] == 1
        code, findings = doctor(path, done.stdout.replace("credentials:", "#"), *flags)
        assert code == 1 and "the trigger needs `credentials`" in findings
    finally:
        broker.stop()


def scaled_object(group, topic, maximum=4, **options):
    metadata = {
        "scalerAddress": "scaler.tools:6000",
        "nameServers": group.server.namesrv,
        "topic": topic,
        "consumerGroup": group.name,
        "expectedBrokers": group.server.identity()[0],
        **options,
    }
    trigger = {"type": "external", "metadata": {key: value for key, value in metadata.items() if value}}
    spec = {"scaleTargetRef": {"name": "worker"}, "maxReplicaCount": maximum, "triggers": [trigger]}
    return {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": {"name": "worker"}, "spec": spec}


@pytest.mark.parametrize(
    ("options", "code", "expected"),
    [
        ({}, 0, "ok worker value: lag = 25, target 10: 3 replicas, active"),
        ({"lagThreshold": "2"}, 0, "lag = 8, target 2: 4 replicas, active; measured 25"),
        ({"tagFilter": "refunded||paid"}, 0, "equals the subscription"),
        (
            {"tagFilter": "refunded"},
            1,
            'tagFilter "refunded", but the group subscribes to tagFilter "paid || refunded"',
        ),
        ({"tagFilter": "*"}, 0, "is wider than the subscription"),
        ({"lagTreshold": "5"}, 1, 'did you mean "lagThreshold"'),
        ({"nameServers": None, "nameServer": "a:1"}, 1, 'did you mean "nameServers"'),
        ({"maximum": 20}, 0, "warning worker maximum: 20, and 4 queues can keep 4 replicas busy"),
        ({"expectedBrokers": None}, 0, "warning worker expectedBrokers"),
        ({"expectedBrokers": "retired"}, 1, "it is expected, but not registered"),
        ({"consumerGroup": "misspelled"}, 0, "misspelled does not consume"),
        ({"mode": "pop"}, 0, "warning worker mode"),
        ({"scaleToZeroOnInvalidOffset": "true"}, 0, "skip them"),
        ({"tls": "enable"}, 1, "failed worker value"),
    ],
)
def test_doctor_compares_a_trigger_with_its_group(group, tmp_path, options, code, expected):
    topic = group.topic()
    group.join({topic: "paid || refunded"})
    group.run("send", "-t", topic, "-c", 25, "--tag", "paid")
    group.run("send", "-t", topic, "-c", 7, "--tag", "other")
    result, findings = doctor(tmp_path / "object.yaml", scaled_object(group, topic, **options))
    assert (result, expected in findings) == (code, True), findings


def test_doctor_names_topics_that_no_trigger_counts(group, tmp_path):
    first, second = group.topic(), group.topic()
    group.join({first: "*", second: "*"})
    manifest = scaled_object(group, first)
    assert f"also consumes {second}" in doctor(tmp_path / "object.yaml", manifest)[1]
    manifest["spec"]["triggers"] += scaled_object(group, second)["spec"]["triggers"]
    assert "also consumes" not in doctor(tmp_path / "object.yaml", manifest)[1]


def test_doctor_takes_addresses_from_the_workload_or_a_flag(group, tmp_path):
    path, topic, namesrv = tmp_path / "object.yaml", group.topic(), group.server.namesrv
    elsewhere = scaled_object(group, topic, nameServers=ports.free_address())
    assert "pass --namesrv" in doctor(path, elsewhere)[1]
    assert doctor(path, elsewhere, "--namesrv", namesrv)[0] == 0
    manifest = scaled_object(group, topic, nameServers=None, nameServersFromEnv="NAMESRV")
    assert doctor(path, manifest)[0] == 1
    assert doctor(path, manifest, "--namesrv", namesrv)[0] == 0
    container = {"name": "app", "image": "app", "env": [{"name": "NAMESRV", "value": namesrv}]}
    deployment = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "worker"}}
    deployment["spec"] = {"template": {"spec": {"containers": [container]}}}
    assert doctor(path, yaml.safe_dump_all([manifest, deployment]))[0] == 0


def test_doctor_says_what_it_did_not_check(group, tmp_path):
    manifest = scaled_object(group, group.topic())
    manifest["spec"]["scaleTargetRef"] |= {"kind": "Rollout", "apiVersion": "argoproj.io/v1alpha1"}
    manifest["spec"]["advanced"] = {"scalingModifiers": {"formula": "a", "target": "1"}}
    manifest["spec"]["triggers"].append({"type": "redis", "metadata": {}})
    code, findings = doctor(tmp_path / "object.yaml", manifest)
    assert code == 0 and "ok worker[0] value: lag = 0, not active" in findings, findings
    assert "scalingModifiers is not checked" in findings and "does not serve this redis trigger" in findings


def test_doctor_reads_a_scaled_job_from_standard_input(group):
    manifest = scaled_object(group, group.topic()) | {"kind": "ScaledJob"}
    del manifest["spec"]["scaleTargetRef"]
    manifest["spec"]["jobTargetRef"] = {"template": {"spec": {"containers": [{"name": "job", "image": "job"}]}}}
    command = [commands.path(), "doctor", "-f", "-"]
    done = subprocess.run(command, input=json.dumps(manifest), capture_output=True, text=True, check=False)
    assert done.returncode == 0 and "lag = 0" in done.stdout, done.stdout + done.stderr
    done = subprocess.run(command, input="apiVersion: v1\nkind: Service", capture_output=True, text=True, check=False)
    assert done.returncode == 2 and "expected a ScaledObject" in done.stderr
