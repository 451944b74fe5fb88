"""`gantry init --all` and `--workloads` for RocketMQ groups."""

import contextlib
import json
import os
import subprocess

import pytest
import yaml
from support import gantry, pod_identity, ports, wire
from support.init_groups import Group, doctor
from support.kube_objects import SECRET, Objects, address_of, bounds_of, groups_of, objects_of
from support.process import Process

CPU = {"type": "Resource", "resource": {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 70}}}
CRON = {
    "type": "cron",
    "metadata": {"timezone": "UTC", "start": "0 8 * * *", "end": "0 9 * * *", "desiredReplicas": "3"},
}


class Site(contextlib.ExitStack):
    """A broker with the topic `orders`, whose groups run in the pods of `objects`."""

    def __init__(self, directory, objects, queues=8):
        super().__init__()
        self.directory, self.objects = directory, objects
        self.broker = gantry.Broker(gantry.path(), directory / f"broker-{queues}")
        self.callback(self.broker.stop)
        Group(self.broker).topic(queues, "orders")

    def run(self, name, pods, members=1, host=address_of, topics=("orders",), **settings):
        group = self.enter_context(Group(self.broker))
        group.name = name
        for pod in pods:
            for number in range(members):
                group.join(dict.fromkeys(topics, "*"), client_id=f"{host(pod)}@7#{number}", **settings)
        return group

    def init(self, *arguments, watch="0s"):
        workloads = self.objects.write(self.directory / "cluster.json")
        command = ["init", "-n", self.broker.namesrv, "--workloads", workloads, "--watch", watch, *arguments]
        return gantry.command(*command, check=False, timeout_s=90)


@pytest.fixture
def objects():
    return Objects()


@pytest.fixture
def site(binary, tmp_path, objects):
    with Site(tmp_path, objects) as running:
        yield running


def name_of(pod):
    return pod["metadata"]["name"]


def autoscaler(objects, kind, name, target, **spec):
    version = "keda.sh/v1alpha1" if kind == "ScaledObject" else "autoscaling/v2"
    reference = {"apiVersion": "apps/v1", "kind": "Deployment", "name": target}
    return objects.add(version, kind, name, spec={"scaleTargetRef": reference, **spec})


def test_each_workload_gets_one_object_for_all_its_groups(site, objects, tmp_path):
    billing = objects.workload("billing", 2)
    sidecar = {"name": "mesh", "restartPolicy": "Always", "resources": {"requests": {"cpu": "0.1"}}}
    for pod in billing:
        pod["spec"]["initContainers"] = [sidecar, {"name": "setup", "resources": {"requests": {"cpu": "4"}}}]
    site.run("pay", billing, members=2)
    site.run("refund", billing)
    site.run("ledger", objects.workload("ledger", 3, "StatefulSet"), host=name_of)
    site.run("canary", objects.workload("canary", 1, "Rollout"))
    objects.workload("website", 2)
    done = site.init("--all", watch="1s")
    found = objects_of(done)
    assert {name: groups_of(one) for name, one in found.items()} == {
        "billing": {"pay": 2, "refund": 1},
        "ledger": {"ledger": 1},
        "canary": {"canary": 1},
    }
    assert [found[name]["spec"]["scaleTargetRef"]["kind"] for name in sorted(found)] == [
        "Deployment",
        "Rollout",
        "StatefulSet",
    ]
    assert found["billing"]["metadata"] == {
        "name": "billing",
        "namespace": "shop",
        "annotations": {"gantry/cpu-request": "350m"},
    }
    assert "sets spec.replicas" in done.stderr and done.stderr.count("watching group") == 1
    code, findings = doctor(tmp_path / "all.yaml", done.stdout)
    assert code == 0 and findings.count(" value: ") == 4, findings


def test_applying_everything_takes_away_no_replica_that_may_be_needed(site, objects):
    first = {"consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET"}
    site.run("safe", objects.workload("safe", 2), **first)
    site.run("late", objects.workload("late", 2))
    site.run("wide", objects.workload("wide", 11), **first)
    site.run("serves", objects.workload("serves", 3), **first)
    objects.service("serves")
    both = objects.workload("both", 4)
    site.run("own", both, **first)
    site.run("shared", both + objects.workload("other", 1))
    caching = objects.workload("caching", 5)
    site.run("work", caching, **first)
    site.run("cache", caching, messageModel="BROADCASTING")

    def bounds(*flags):
        return {name: bounds_of(one) for name, one in objects_of(site.init("--all", *flags)).items()}

    usual = {"safe": (1, 8), "late": (1, 8), "wide": (1, 11), "serves": (3, 8), "both": (4, 8), "caching": (1, 8)}
    assert bounds() == usual
    assert bounds("--min-replicas", 0) == usual | {"safe": (0, 8), "wide": (0, 11)}
    assert bounds("--exclude-group", "shared") == usual | {"both": (1, 8)}
    assert bounds("--name", "w*", "--name", "safe", "--max-replicas", 6) == {"safe": (1, 6), "wide": (1, 6)}


def test_a_terminating_pod_of_an_old_release_belongs_to_its_deployment(site, objects):
    pods = objects.workload("billing")
    deployment = next(one for one in objects.items if one["kind"] == "Deployment")
    old = objects.pod(
        {"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": {"name": "old", "namespace": "shop"}}, ""
    )
    old["metadata"]["deletionTimestamp"] = "2027-01-01T00:00:00Z"
    objects.add("apps/v1", "ReplicaSet", "old", owner=deployment, spec={"replicas": 0})
    site.run("pay", [*pods, old])
    assert groups_of(objects_of(site.init("--all"))["billing"]) == {"pay": 1}


def test_pods_with_ports_keep_their_replicas_while_the_services_are_unknown(site, objects):
    objects.items.clear()
    for name, declared in {"api": [{"containerPort": 8080}], "worker": []}.items():
        pods = objects.workload(name, 3)
        for pod in pods:
            pod["spec"]["containers"][0]["ports"] = declared
        site.run(name, pods)
    assert [bounds_of(one) for one in objects_of(site.init("--all")).values()] == [(3, 8), (1, 8)]


def test_every_other_group_is_listed_with_its_reason_and_the_next_command(site, objects):
    site.run("good", objects.workload("good"))
    site.run("away", objects.workload("away", namespace="other"))
    on_host = objects.workload("on-host")
    for pod in on_host:
        pod["spec"]["hostNetwork"] = True
    site.run("on|host", on_host)
    site.run("uneven", objects.workload("uneven", 3)[:2])
    operator = {"apiVersion": "example.com/v1", "kind": "Pipeline", "metadata": {"name": "etl"}}
    site.run("owned", objects.workload("owned", owner=operator))
    site.run("twins", objects.workload("db", 1, "StatefulSet"), host=name_of)
    objects.workload("db", 1, "StatefulSet", "staging")
    gantry.command("group", "create", "unused", "-n", site.broker.namesrv)
    stopped = Group(site.broker)
    stopped.name = "stopped"
    stopped.run("group", "create", "stopped")
    stopped.commit("orders")
    done = site.init("--all", "--namespace", "shop")
    assert list(objects_of(done)) == ["good"]
    for expected in (
        "Group on|host is left out: a member at 127.1.0.",
        f"Next: gantry init --namesrv {site.broker.namesrv} -g 'on|host' --deployment NAME",
        "the ready pods of Deployment shop/uneven have between 0 and 1 of its members",
        "Deployment shop/owned, which an operator's Pipeline owns",
        "-g owned --scale-target example.com/v1/Pipeline/etl --namespace shop",
        "-g uneven --deployment uneven --namespace shop",
        "2 pods have the name or address db-0",
        "behind Apache's proxy): stopped\n",
        "Not selected: the workloads of 1 group",
    ):
        assert expected in done.stderr
    nothing = site.init("--all", "--name", "uneven")
    assert (nothing.returncode, nothing.stdout) == (1, "") and "no ScaledObject was written" in nothing.stderr
    assert site.init("--all", "--namespace", "misspelled").returncode == 2


def test_gantrys_proxy_is_never_the_match(site, objects, tmp_path):
    library = pod_identity.build(tmp_path)
    (proxy,), pods = objects.workload("relay", 1), objects.workload("worker", 2)
    address = f"127.0.0.1:{ports.free(1)}"

    def start(pod, *arguments):
        environment = pod_identity.environment(library, name_of(pod), address_of(pod))
        site.callback(Process(["env", *map("=".join, environment.items()), gantry.path(), *arguments]).kill)

    start(proxy, "proxy", "--namesrv", site.broker.namesrv, "--listen", address)
    wire.wait_for_broker(address)
    for pod in pods:
        start(pod, "consume", "-n", address, "-t", "orders", "-g", "work")
    describe = ("group", "describe", "work", "-n", site.broker.namesrv, "-o", "json")
    wire.wait_until(lambda: gantry.command(*describe, check=False).stdout.count("worker-7d9f") >= 2, 30, "members")
    assert address_of(proxy) in gantry.command(*describe).stdout
    wire.wait_until(lambda: site.init("--all").returncode == 0, 30, "both members")
    assert {name: groups_of(one) for name, one in objects_of(site.init("--all")).items()} == {"worker": {"work": 1}}


def test_other_autoscalers_are_listed_until_they_are_taken_over(site, objects):
    for name in ("by-cpu", "by-time", "by-requests", "by-formula", "hidden"):
        site.run(name, objects.workload(name))
    autoscaler(objects, "HorizontalPodAutoscaler", "old", "by-cpu", minReplicas=2, maxReplicas=30, metrics=[CPU])
    target = {"type": "AverageValue", "averageValue": "5"}
    requests = {"type": "Pods", "pods": {"metric": {"name": "requests"}, "target": target}}
    autoscaler(objects, "HorizontalPodAutoscaler", "rps", "by-requests", maxReplicas=5, metrics=[requests])
    timed = autoscaler(objects, "ScaledObject", "timed", "by-time", maxReplicaCount=5, triggers=[CRON])
    timed["metadata"]["annotations"] = {"team": "a", "kubectl.kubernetes.io/last-applied-configuration": SECRET}
    formula = {"scalingModifiers": {"formula": SECRET, "target": "1"}}
    autoscaler(objects, "ScaledObject", "sum", "by-formula", advanced=formula, triggers=[CRON])
    for name in ("by-time", "hidden"):
        hpa = autoscaler(objects, "HorizontalPodAutoscaler", f"keda-hpa-{name}", name, maxReplicas=5)
        hpa["metadata"]["ownerReferences"] = [{"kind": "ScaledObject", "name": name}]
    listed = site.init("--all")
    assert (listed.returncode, listed.stdout) == (1, "")
    assert "--namespace shop --name by-cpu --take-over" in listed.stderr and "the ScaledObject timed" in listed.stderr

    done = site.init("--all", "--take-over")
    found = objects_of(done)
    assert {name: bounds_of(one) for name, one in found.items()} == {"by-cpu": (2, 30), "timed": (1, 5)}
    assert [one["type"] for one in found["by-cpu"]["spec"]["triggers"]] == ["external", "cpu"]
    assert found["by-cpu"]["spec"]["advanced"]["horizontalPodAutoscalerConfig"]["name"] == "old"
    assert found["timed"]["spec"]["triggers"][0] == CRON and groups_of(found["timed"]) == {"by-time": 1}
    assert found["timed"]["metadata"]["annotations"] == {"team": "a", "gantry/cpu-request": "250m"}
    for expected in ("rps has a metric that a ScaledObject cannot keep", "sum has a formula", "list scaledobjects too"):
        assert expected in done.stderr


def test_no_object_replaces_another_of_its_name(site, objects):
    site.run("a", objects.workload("worker"))
    site.run("b", objects.workload("worker", kind="StatefulSet"))
    site.run("c", objects.workload("mailer"))
    autoscaler(objects, "ScaledObject", "mailer", "something-else", triggers=[CRON])
    assert sorted(objects_of(site.init("--all"))) == ["mailer-deployment", "worker", "worker-statefulset"]


def test_a_second_cluster_adds_its_triggers_to_the_applied_object(site, objects, tmp_path):
    pods = objects.workload("worker")
    site.run("mirrored", pods)
    first = site.init("--all").stdout.replace('targetDelaySeconds: "60"', 'targetDelaySeconds: "45"')
    objects.apply(first)
    again = site.init("--all")
    assert objects_of(again)["worker"] == yaml.safe_load(first) and "Unchanged: Deployment shop/worker" in again.stderr
    with Site(tmp_path, objects, queues=16) as second:
        second.run("mirrored", pods)
        done = second.init("--all")
        merged = objects_of(done)["worker"]
        old, new = merged["spec"]["triggers"]
        assert old == yaml.safe_load(first)["spec"]["triggers"][0]
        assert new["metadata"]["nameServers"] == second.broker.namesrv
        assert bounds_of(merged) == (1, 8) and "could use 16 replicas" in done.stderr


def test_a_directory_collects_all_clusters_and_keeps_edits(site, objects, tmp_path):
    directory, pods = tmp_path / "out", objects.workload("worker")
    site.run("first", pods)
    site.run("alone", objects.workload("alone"))
    worker, alone = directory / "shop_deployment_worker.yaml", directory / "shop_deployment_alone.yaml"

    def delays():
        triggers = [one["metadata"] for one in yaml.safe_load(worker.read_text())["spec"]["triggers"]]
        return sorted((one["consumerGroup"], one["targetDelaySeconds"]) for one in triggers)

    assert objects_of(site.init("--all", "--output-dir", directory)) == {}
    with Site(tmp_path, objects, queues=16) as second:
        second.run("second", pods)
        assert second.init("--all", "--output-dir", directory).returncode == 0
    assert delays() == [("first", "60"), ("second", "60")] and worker.read_text().count("the group's subscription") == 2

    edited = alone.read_text().replace("maxReplicaCount: 8", "maxReplicaCount: 3")
    alone.write_text(edited)
    done = site.init("--all", "--output-dir", directory, "--target-delay", "2m")
    assert done.returncode == 0 and f"{alone} was edited" in done.stderr and alone.read_text() == edited
    assert delays() == [("first", "120"), ("second", "60")] and bounds_of(yaml.safe_load(worker.read_text())) == (1, 16)
    kustomization = directory / "kustomization.yaml"
    assert yaml.safe_load(kustomization.read_text())["resources"] == [alone.name, worker.name]

    kustomization.write_text("resources: []\n")
    done = site.init("--all", "--output-dir", directory)
    assert "kustomization.yaml was edited" in done.stderr and kustomization.read_text() == "resources: []\n"
    assert sorted(os.listdir(directory)) == [kustomization.name, alone.name, worker.name]


def test_a_single_init_finds_its_workload_and_the_other_groups(site, objects):
    pods = objects.workload("billing", 3)
    site.run("pay", pods, members=2)
    site.run("refund", pods, host=name_of)
    site.run("uneven", objects.workload("uneven", 3)[:2])
    objects.service("billing")
    found = objects_of(site.init("-g", "pay"))["billing"]
    assert (groups_of(found), bounds_of(found)) == ({"pay": 2, "refund": 1}, (3, 8))
    assert bounds_of(objects_of(site.init("-g", "pay", "--min-replicas", 1))["billing"]) == (1, 8)
    unknown = site.init("-g", "uneven")
    assert unknown.returncode == 1 and "pass --deployment" in unknown.stderr
    assert groups_of(objects_of(site.init("-g", "uneven", "--deployment", "uneven"))["uneven"]) == {"uneven": 1}
    assert site.init("-g", "pay", "--deployment", "misspelled").returncode == 2

    objects.apply(site.init("-g", "pay").stdout)
    triggers = objects_of(site.init("-g", "pay", "--target-delay", "30s"))["billing"]["spec"]["triggers"]
    delays = [(one["metadata"]["consumerGroup"], one["metadata"]["targetDelaySeconds"]) for one in triggers]
    assert delays == [("pay", "30"), ("refund", "60")]


def test_standard_input_takes_the_outputs_of_several_commands(site, objects):
    site.run("pay", objects.workload("billing"))
    text = "\ufeff" + json.dumps({"items": objects.items[:3]}) + "\r\n" + "".join(map(json.dumps, objects.items[1:]))
    command = [gantry.path(), "init", "-n", site.broker.namesrv, "--all", "--workloads", "-", "--watch", "0s"]
    done = subprocess.run(command, input=text, capture_output=True, text=True, check=False, timeout=60)
    assert list(objects_of(done)) == ["billing"]


@pytest.mark.parametrize("encoding", ["utf-16-le", "utf-16-be"])
def test_the_utf16_of_powershell_gives_the_same_objects(site, objects, encoding):
    site.run("pay", objects.workload("billing"))
    clean = site.init("--all")
    file = site.directory / "cluster.json"
    file.write_bytes(("\ufeff" + file.read_text().replace("\n", "\r\n")).encode(encoding))
    done = gantry.command("init", "-n", site.broker.namesrv, "--all", "--workloads", file, "--watch", "0s")
    assert list(objects_of(done)) == ["billing"]
    assert done.stdout == clean.stdout


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("", "is empty"),
        (f"apiVersion: v1\npassword: {SECRET}", "line 1: expected JSON"),
        (f'{{"items": [\n{{"password": "{SECRET}" x}}]}}', "line 2: expected JSON"),
        (f'{{"items": [{{"password": "{SECRET}', "ends too early"),
        (f'{{"items": [\n\n{{"password": "{SECRET}"}}]}}', "line 3: expected an object with apiVersion and kind"),
        (f'{{"items": ["{SECRET}"]}}', "expected a Kubernetes object"),
        ('{"items": [], "kind": "List"}', "has no Deployment"),
        (
            '{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "../a", "namespace": "b"}}',
            "valid name",
        ),
        (
            '{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "a", "namespace": "b"}, '
            '"spec": {"replicas": "2"}}',
            "a whole number in spec.replicas",
        ),
        ('{"items": [' + "[" * 10_000, "expected JSON"),
        ('{"items": [{"data": "' + "x" * 9_000_000, "more than 8 MiB"),
    ],
    ids=range(11),
)
def test_bad_input_is_named_and_never_quoted(binary, tmp_path, text, expected):
    (tmp_path / "cluster.json").write_text(text)
    address = f"127.0.0.1:{ports.free(1)}"
    done = gantry.command("init", "-n", address, "--all", "--workloads", tmp_path / "cluster.json", check=False)
    assert done.returncode == 2 and expected in done.stderr and SECRET not in done.stderr, done.stderr
