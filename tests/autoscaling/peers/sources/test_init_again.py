"""`gantry init` for workloads that have a ScaledObject already, and for those whose size it pins."""

import copy

import pytest
import yaml
from support import gantry
from support.init_groups import Group
from support.kube_objects import Objects, bounds_of, follow, groups_of, objects_of
from test_init_all import CRON, Site, autoscaler

FIRST_OFFSET = {"consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET"}


@pytest.fixture
def objects():
    return Objects()


@pytest.fixture
def site(binary, tmp_path, objects, monkeypatch):
    monkeypatch.setenv("GANTRY_CONSUMER_REPORTS", "false")  # These members would let each request time out.
    with Site(tmp_path, objects) as running:
        yield running


def applied(site, name):
    return next(one for one in site.objects.items if (one["kind"], one["metadata"]["name"]) == ("ScaledObject", name))


def options_of(scaled_object, position=0):
    return scaled_object["spec"]["triggers"][position]["metadata"]


def adopt(site, *arguments):
    done = site.init("--all", *arguments)
    site.objects.apply(done.stdout)
    return objects_of(done)


def foreign_trigger(**options):
    metadata = {"scalerAddress": "scaler.tools:6000", "source": "kafka", "bootstrapServers": "kafka.example.com:9092"}
    return {"type": "external", "metadata": metadata | {"consumerGroup": "far"} | options}


def test_only_a_service_for_requests_pins_the_size(site, objects):
    services = {
        "monitored": [{"name": "metrics", "port": 9090}],
        "headless": [],
        "managed": [{"name": "management", "port": 8081}, {"name": "tcp-jmx", "port": 9999}],
        "unnamed": [{"port": 9090, "targetPort": "metrics"}],
        "helm-create": [{"name": "http", "port": 80, "targetPort": "http"}],
        "mixed": [{"name": "metrics", "port": 9090}, {"name": "api", "port": 7000}],
        "headless-grpc": [],
    }
    for name, ports in services.items():
        pods = objects.workload(name, 4, "Deployment" if ports else "StatefulSet")
        for pod in pods if name == "headless-grpc" else ():
            pod["spec"]["containers"][0]["ports"] = [{"name": "grpc", "containerPort": 50051}]
        site.run(name, pods)
        objects.service(name)["spec"]["ports"] = ports
    pinned = {"helm-create", "mixed", "headless-grpc"}
    for flags in ([], ["--min-replicas", 1], ["--min-replicas", 1, "--name", "*"]):
        done = site.init("--all", "--target-delay", "45s", *flags)
        assert {name: bounds_of(one)[0] for name, one in objects_of(done).items()} == {
            name: 4 if name in pinned else 1 for name in services
        }
        assert {name for name in services if f"shop/{name} stays pinned at 4" in done.stderr} == pinned
    freed = objects_of(follow(done, "--name helm-create"))
    assert [(bounds_of(one), options_of(one)["targetDelaySeconds"]) for one in freed.values()] == [((1, 8), "45")]

    objects.apply(done.stdout)
    objects.apply(follow(site.init("--all"), "--name helm-create").stdout)
    done = site.init("--all")
    assert bounds_of(objects_of(done)["helm-create"]) == (1, 8)
    assert "--name helm-create" not in done.stderr
    assert "--name mixed" in done.stderr


def test_new_objects_restore_their_size(site, objects):
    site.run("pay", objects.workload("billing"))
    assert adopt(site)["billing"]["spec"]["advanced"]["restoreToOriginalReplicaCount"] is True


def test_every_run_prints_all_objects_with_the_same_bytes(site, objects):
    busy = site.run("pay", objects.workload("billing"))
    site.run("mail", objects.workload("mailer"))
    first = adopt(site)
    second = site.init("--all", watch="1s")
    assert objects_of(second) == first

    # One workload reaches zero, a stranger joins, and other tools mark an object.
    busy.close()
    objects.items = [one for one in objects.items if one["metadata"].get("labels") != {"app": "billing"}]
    site.run("mail", [{"status": {"podIP": "192.0.2.1"}}])
    mailer = applied(site, "mailer")
    mailer["spec"]["advanced"]["scalingModifiers"] = {}
    mailer["metadata"]["labels"] = {"scaledobject.keda.sh/name": "mailer", "kustomize.toolkit.fluxcd.io/name": "apps"}
    mailer["metadata"]["annotations"] |= {
        "autoscaling.keda.sh/paused-replicas": "2",
        "argocd.argoproj.io/tracking-id": "apps:keda.sh/ScaledObject:shop/mailer",
    }
    third = site.init("--all")
    assert third.stdout == second.stdout
    assert "it is paused" in third.stderr
    assert "left out" not in third.stderr

    site.run("ship", objects.workload("shipping"))
    assert list(adopt(site)) == ["billing", "mailer", "shipping"]


def test_an_object_is_printed_whatever_init_knows_about_it(site, objects):
    for name in ("far", "formula", "newer", "twice", "mixed", "foreign"):
        objects.workload(name)
    formula = {"scalingModifiers": {"formula": "a * 2", "target": "1"}}
    redis = {"type": "redis", "metadata": {"address": "redis:6379", "listName": "jobs"}}
    expected = {
        "far": autoscaler(objects, "ScaledObject", "far", "far", triggers=[foreign_trigger()]),
        "formula": autoscaler(
            objects, "ScaledObject", "formula", "formula", advanced=formula, triggers=[foreign_trigger()]
        ),
        "newer": autoscaler(
            objects, "ScaledObject", "newer", "newer", future=[1.5], triggers=[foreign_trigger() | {"x": 1}]
        ),
        "twice": autoscaler(objects, "ScaledObject", "twice", "twice", triggers=[foreign_trigger()]),
        "again": autoscaler(objects, "ScaledObject", "again", "twice", triggers=[foreign_trigger()]),
        "mixed": autoscaler(objects, "ScaledObject", "mixed", "mixed", triggers=[redis, foreign_trigger()]),
        "orphan": autoscaler(objects, "ScaledObject", "orphan", "../gone", triggers=[foreign_trigger()]),
    }
    autoscaler(objects, "ScaledObject", "foreign", "foreign", triggers=[CRON])
    site.run("pay", [one for one in objects.items if one["metadata"].get("labels") == {"app": "formula"}])
    done = site.init("--all")
    specs = {name: one["spec"] for name, one in expected.items()}
    assert {name: one["spec"] for name, one in objects_of(done).items()} == specs
    assert "shop/mixed: its redis trigger is copied as it is, and may hold a secret" in done.stderr
    assert done.stderr.count("may hold a secret") == 1
    assert "group pay gets no trigger: the object's formula" in done.stderr
    assert list(objects_of(site.init("--all", "--name", "f*"))) == ["far", "formula"]

    directory = site.directory / "out"
    for _ in range(2):
        assert site.init("--all", "--output-dir", directory).returncode == 0
        files = yaml.safe_load((directory / "kustomization.yaml").read_text())["resources"]
        written = [yaml.safe_load((directory / file).read_text()) for file in files]
        assert {one["metadata"]["name"]: one["spec"] for one in written} == specs


def test_objects_with_an_owner_are_only_named(site, objects):
    pods = objects.workload("helm")
    site.run("pay", pods)
    site.run("mail", objects.workload("operator"))
    adopt(site)
    applied(site, "helm")["metadata"]["annotations"]["meta.helm.sh/release-name"] = "shop"
    applied(site, "operator")["metadata"]["ownerReferences"] = [{"kind": "Pipeline", "name": "etl"}]
    site.run("refund", pods)
    done = site.init("--all")
    assert objects_of(done) == {}
    assert "ScaledObject shop/helm (Helm), ScaledObject shop/operator (Pipeline)" in done.stderr
    assert groups_of(objects_of(follow(done, "-g refund"))["helm"]) == {"pay": 1, "refund": 1}


def test_an_input_without_the_scaled_objects_is_refused(site, objects):
    site.run("pay", objects.workload("billing"))
    site.run("mail", objects.workload("mailer"))
    hpa = autoscaler(objects, "HorizontalPodAutoscaler", "keda-hpa-billing", "billing", maxReplicas=5)
    hpa["metadata"]["ownerReferences"] = [{"kind": "ScaledObject", "name": "billing"}]
    done = site.init("--all")
    assert (done.returncode, done.stdout) == (2, "")
    assert "list scaledobjects too" in done.stderr


@pytest.mark.parametrize("selection", [["--all"], ["-g", "pay"]], ids=["all", "single"])
def test_new_groups_and_topics_are_added_and_edits_stay(site, objects, selection):
    pods = objects.workload("billing")
    site.run("pay", pods)
    adopt(site)
    edited = applied(site, "billing")
    options_of(edited).update(targetDelaySeconds="20", replicaCapacity="7", consumersPerReplica="3")
    edited["spec"] |= {"minReplicaCount": 2, "maxReplicaCount": 5, "cooldownPeriod": 77}
    expected = copy.deepcopy(edited)
    Group(site.broker).topic(8, "refunds")
    site.run("pay", pods, topics=("orders", "refunds"))
    site.run("audit", pods)
    done = site.init(*selection)
    found = objects_of(done)["billing"]
    assert found["spec"]["triggers"].pop()["metadata"]["consumerGroup"] == "audit"
    del options_of(expected)["topic"]
    options_of(expected)["topics"] = "orders,refunds"
    assert found == expected
    assert "group pay keeps its consumersPerReplica of 3, but 1 was measured" in done.stderr
    assert options_of(objects_of(site.init("--all", "--exclude-group", "pay"))["billing"])["topic"] == "orders"


def test_a_new_topic_does_not_get_the_filter_of_another(site, objects):
    pods = objects.workload("billing")
    site.run("pay", pods)
    adopt(site)
    options_of(applied(site, "billing")).update(tagFilter="paid", targetDelaySeconds="20")
    Group(site.broker).topic(8, "refunds")
    site.run("pay", pods, topics=("orders", "refunds"))
    for _ in range(2):
        triggers = [one["metadata"] for one in adopt(site)["billing"]["spec"]["triggers"]]
        assert [(one["topic"], one.get("tagFilter"), one["targetDelaySeconds"]) for one in triggers] == [
            ("orders", "paid", "20"),
            ("refunds", None, "20"),
        ]


def test_options_replace_values_only_for_one_exact_name(site, objects):
    site.run("pay", objects.workload("billing"))
    site.run("mail", objects.workload("mailer"))
    before = adopt(site)
    site.run("ship", objects.workload("shipping"))
    flags = ["--target-delay", "30s", "--max-replicas", 6, "--min-replicas", 2]

    def values(scaled_object):
        return options_of(scaled_object)["targetDelaySeconds"], bounds_of(scaled_object)

    for selection in (["--name", "bill*"], ["--name", "billing", "--name", "mailer"], []):
        done = site.init("--all", *selection, *flags)
        assert objects_of(done)["billing"] == before["billing"]
        for flag in flags[::2]:
            assert f"{flag} is not applied to the existing objects of Deployment shop/billing" in done.stderr
    assert values(objects_of(done)["shipping"]) == ("30", (2, 6))
    assert values(objects_of(follow(done, "--target-delay"))["billing"]) == ("30", (1, 8))
    for selection in (["--all", "--name", "billing"], ["-g", "pay"]):
        done = site.init(*selection, *flags)
        assert values(objects_of(done)["billing"]) == ("30", (2, 6))
        assert "not applied" not in done.stderr
    for selection in (["--all", "--name", "billing"], ["-g", "pay"]):
        objects.apply(site.init(*selection, "--min-replicas", 4).stdout)
        done = site.init(*selection, "--max-replicas", 2)
        assert (done.returncode, done.stdout) == (2, "")
    objects.apply(yaml.safe_dump(before["billing"]))
    assert "not applied" not in site.init("--all", "--target-delay", "1m").stderr

    objects.workload("billing", namespace="staging")
    assert objects_of(site.init("--all", "--name", "billing", *flags))["billing"] == before["billing"]


def test_an_existing_object_reaches_zero_only_if_that_is_safe(site, objects):
    site.run("safe", objects.workload("safe"), **FIRST_OFFSET)
    site.run("late", objects.workload("late"))
    adopt(site)
    safe = adopt(site, "--name", "safe", "--min-replicas", 0)["safe"]
    assert (bounds_of(safe), safe["spec"]["triggers"][0]["type"]) == ((0, 8), "external-push")
    done = site.init("--all", "--name", "late", "--min-replicas", 0)
    assert bounds_of(objects_of(done)["late"]) == (1, 8)
    assert "--min-replicas 0 is not applied" in done.stderr


def test_an_option_never_makes_a_trigger_invalid(site, objects):
    objects.workload("far")
    trigger = foreign_trigger(topic="a", excludePersistentLag="true")
    autoscaler(objects, "ScaledObject", "far", "far", triggers=[trigger])
    done = site.init("--all", "--name", "far", "--target-delay", "30s")
    assert objects_of(done)["far"]["spec"]["triggers"] == [trigger]
    assert "--target-delay is not applied, because the trigger would be invalid" in done.stderr


def test_a_directory_keeps_changes_until_they_are_applied(site, objects, tmp_path):
    pods, directory = objects.workload("worker"), tmp_path / "out"
    file = directory / "shop_deployment_worker.yaml"
    site.run("first", pods)
    adopt(site)

    def written(one, *arguments):
        assert one.init("--all", "--output-dir", directory, *arguments).returncode == 0
        return [one["metadata"]["targetDelaySeconds"] for one in yaml.safe_load(file.read_text())["spec"]["triggers"]]

    assert written(site, "--name", "worker", "--target-delay", "30s") == ["30"]
    with Site(tmp_path, objects, queues=16) as second:
        second.run("second", pods)
        assert written(second) == written(site) == ["30", "60"]
    objects.apply(file.read_text())
    options_of(applied(site, "worker"), 1)["targetDelaySeconds"] = "20"
    assert written(site) == ["30", "20"]


def test_printed_commands_reach_the_same_cluster_without_showing_its_keys(binary, objects, tmp_path, monkeypatch):
    keys = ("the-access-key", "the-secret-key")
    broker = gantry.Broker(binary, tmp_path / "data", "--user", ":".join(keys), credentials=keys)
    try:
        flags = ["-n", broker.namesrv, "--access-key", keys[0], "--secret-key", keys[1]]
        objects.workload("far")
        autoscaler(objects, "ScaledObject", "far", "far", triggers=[foreign_trigger()])
        workloads = objects.write(tmp_path / "all objects.json")
        done = gantry.command("init", "--all", "--workloads", workloads, "--max-replicas", 3, *flags)
        assert not any(key in done.stderr for key in keys)
        monkeypatch.setenv("GANTRY_ACCESS_KEY", keys[0])
        monkeypatch.setenv("GANTRY_SECRET_KEY", keys[1])
        assert objects_of(follow(done, "--max-replicas"))["far"]["spec"]["maxReplicaCount"] == 3
    finally:
        broker.stop()
