"""`gantry survey -f` predicts ScaledObjects in pod-hours. `gantry simulate` judges the pods of several members."""

import json
import shlex
import subprocess
import time

import pytest
from support import gantry, prometheus_server
from support.group_histories import TICK_S, Recorder, daily_wave, fixed_group, rates_of

# A longer history is simulated only in part, and Prometheus repeats the last samples for some minutes.
DAYS = 47.5 / 24
HOURS = DAYS * 24
WAVE = rates_of(daily_wave(700), DAYS)
NIGHTLY = WAVE[len(WAVE) // 4 :] + WAVE[: len(WAVE) // 4]


def all_series(end_s):
    idle = fixed_group("idle", [0] * len(WAVE), 12, 100)
    yield from Recorder("kafka", end_s, {"env": "prod"}).record(
        fixed_group("day", WAVE, 12, 100),
        fixed_group("night", NIGHTLY, 12, 100),
        fixed_group("threads", rates_of(daily_wave(40), DAYS), 48, 100, 48),
        fixed_group("twice", WAVE, 12, 100),
        fixed_group("same-name", WAVE, 12, 100),
        idle,
    )
    other = fixed_group("same-name", NIGHTLY, 2, 900, 2)
    other.topic = "other-in"
    staging = fixed_group("twice", rates_of(daily_wave(9), DAYS), 2, 100, 2)
    yield from Recorder("kminion", end_s, {"env": "team's"}).record(staging, other)
    yield from Recorder("gantry", end_s, {"env": "prod"}, lambda n: n % 2 == 0).record(
        fixed_group("mq", NIGHTLY, 12, 100)
    )


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    with prometheus_server.holding(tmp_path_factory.mktemp("survey"), all_series(int(time.time()))) as address:
        yield address


def trigger(group, **options):
    source = {"source": "kafka", "bootstrapServers": "kafka:9092"} if group != "mq" else {"nameServers": "mq:9876"}
    metadata = {"scalerAddress": "gantry-scaler:6000", "consumerGroup": group, "topic": f"{group}-in"} | source
    return {
        "type": "external-push",
        "metadata": metadata | {"targetDelaySeconds": "60", "lagThreshold": "1750"} | options,
    }


def scaled_object(*triggers, name="app", least=1, most=12, cpu=None):
    metadata = {"name": name, "namespace": "shop", "annotations": {"gantry/cpu-request": cpu} if cpu else {}}
    spec = {"scaleTargetRef": {"name": name}, "minReplicaCount": least, "maxReplicaCount": most, "triggers": triggers}
    return json.dumps({"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": metadata, "spec": spec})


def survey(url, *objects, flags=("-o", "json")):
    command = [gantry.path(), "survey", "--prometheus", url, "--range=3d", "-f", "-", *flags]
    return subprocess.run(command, input="\n---\n".join(objects), text=True, capture_output=True, timeout=300)


def rows_of(url, *objects, flags=()):
    done = survey(url, *objects, flags=["-o", "json", *flags])
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)["workloads"]


@pytest.fixture(scope="module")
def day(url):
    return rows_of(url, scaled_object(trigger("day")))[0]


def test_pods_of_one_member_cost_what_the_members_do(url, day):
    [group] = gantry.document("survey", "--prometheus", url, '--selector=consumergroup="day"')["groups"]
    assert (day["namespace"], day["name"], day["groups"], day["core_hours"]) == ("shop", "app", ["day"], None)
    assert day["pod_hours"] == pytest.approx(12 * HOURS, rel=0.01)
    assert day["saving_share"] == pytest.approx(group["saving_share"], abs=0.02) and day["saving_share"] > 0.2
    assert day["in_total"] and group["in_total"]


@pytest.mark.parametrize(("least", "low", "high"), [(1, 0.01, 0.5), (2, 0, 0), (3, -0.501, -0.499)])
def test_threads_are_no_pods_and_the_minimum_holds(url, least, low, high):
    [row] = rows_of(url, scaled_object(trigger("threads", consumersPerReplica="24"), least=least, most=max(2, least)))
    assert row["pod_hours"] == pytest.approx(2 * HOURS, rel=0.01) and low <= row["saving_share"] <= high


def test_a_minimum_that_pins_the_size_is_named(url, day):
    pinned = scaled_object(trigger("day"), least=12)
    [row] = rows_of(url, pinned)
    assert row["pinned"] and row["saving_share"] == 0 and not day["pinned"]
    text = survey(url, pinned, flags=[]).stdout
    assert " pinned " in text and "Its minReplicaCount of 12 pins its size" in text


def test_pods_of_three_members_match_a_simulation_of_such_pods(url, tmp_path):
    [row] = rows_of(url, scaled_object(trigger("day", consumersPerReplica="3"), most=4))
    (tmp_path / "policy.yaml").write_text(scaled_object(trigger("day"), most=4))
    (tmp_path / "load.csv").write_text("t_s,rate\n" + "".join(f"{n * TICK_S},{r:.2f}\n" for n, r in enumerate(WAVE)))
    model = ["--capacity=175", "--partitions=4", "--startup=30s", "--rebalance-pause=10s", "--commit-interval=5s"]
    files = ["--policy", tmp_path / "policy.yaml", "--load", tmp_path / "load.csv", "--no-samples"]
    expected = gantry.document("simulate", *files, *model, timeout_s=120)["policies"][0]["replica_hours"]
    assert row["predicted_pod_hours"] == pytest.approx(expected, rel=0.03) and row["saving_share"] > 0.05


@pytest.mark.parametrize("other", ["night", "mq"])
def test_a_workload_is_as_large_as_its_largest_group_at_each_step(url, day, other):
    [row] = rows_of(url, scaled_object(trigger("day"), trigger(other), trigger("idle")))
    assert row["pod_hours"] == pytest.approx(12 * HOURS, rel=0.01)
    assert 1.15 * day["predicted_pod_hours"] < row["predicted_pod_hours"] <= row["pod_hours"]
    assert "idle never moved" in row["notes"][0]


def test_the_trigger_has_the_target_and_a_low_maximum_misses_it(url, day):
    [strict] = rows_of(url, scaled_object(trigger("day", targetDelaySeconds="2")), flags=["--target-delay=1h"])
    [small] = rows_of(url, scaled_object(trigger("day"), most=3))
    assert strict["predicted_pod_hours"] > 1.05 * day["predicted_pod_hours"]
    assert not small["in_total"] and small["predicted_pod_hours"] < 3.01 * HOURS


def test_the_cpu_request_gives_core_hours(url, day, tmp_path):
    objects = [scaled_object(trigger("day"), cpu="250m"), scaled_object(trigger("night"), name="b", cpu="2")]
    for number, text in enumerate(objects):
        (tmp_path / f"{number}.yaml").write_text(text)
    (tmp_path / "kustomization.yaml").write_text("resources: [0.yaml, 1.yaml]\n")
    result = gantry.document("survey", "--prometheus", url, "-f", tmp_path, timeout_s=300)
    row = next(row for row in result["workloads"] if row["name"] == "app")
    assert row["predicted_core_hours"] == pytest.approx(day["predicted_pod_hours"] / 4, rel=0.02)
    assert result["core_hours"] == pytest.approx(12 * HOURS * 2.25, rel=0.01)
    text = survey(url, *objects, flags=["--report", tmp_path / "page.html"]).stdout
    for shown in (text, (tmp_path / "page.html").read_text()):
        assert "pod-hours" in shown and "core-hours, in 2 workloads" in shown and "member-hours" not in shown


def test_several_clusters_give_no_figure_but_their_selectors(url):
    twice = scaled_object(trigger("twice"))
    [row] = rows_of(url, twice)
    selectors = [word for word in shlex.split(row["reason"]) if word.startswith("env")]
    assert row["predicted_pod_hours"] is None and len(selectors) == 2
    pods = sorted(rows_of(url, twice, flags=["--selector", one])[0]["pod_hours"] / HOURS for one in selectors)
    assert pods == pytest.approx([2, 12], rel=0.01)


def test_the_topics_tell_groups_of_one_name_apart(url):
    assert rows_of(url, scaled_object(trigger("same-name")))[0]["pod_hours"] == pytest.approx(12 * HOURS, rel=0.01)


CPU = {"type": "cpu", "metricType": "Utilization", "metadata": {"value": "60"}}


@pytest.mark.parametrize(
    ("objects", "expected"),
    [
        ([scaled_object(trigger("day"), trigger("missing"))], "no offsets of group missing"),
        ([scaled_object(trigger("day", topic="other"))], "no offsets of group day"),
        ([scaled_object(trigger("idle"))], "never moved"),
        ([scaled_object(trigger("day"), CPU)], "trigger on cpu is not simulated"),
        ([scaled_object(trigger("day", groupShare="0.5"))], "only a share"),
        ([scaled_object(trigger("day"), trigger("day", bootstrapServers="west:9092"))], "only one was found"),
        ([scaled_object(trigger("day")), scaled_object(trigger("day"), name="b")], "several objects match"),
    ],
)
def test_what_the_history_cannot_tell_gets_a_reason(url, objects, expected):
    for row in rows_of(url, *objects):
        assert row["saving_share"] is None and expected in row["reason"]


@pytest.mark.parametrize(
    ("objects", "expected"),
    [
        ([""], "expected a ScaledObject"),
        (["a: ["], "-:"),
        ([scaled_object(trigger("day"), cpu="lots")], "cpu-request"),
        ([scaled_object(trigger("day"))] * 2, "given twice"),
        ([scaled_object(trigger("day", consumersPerReplica="0"))], "consumersPerReplica"),
    ],
)
def test_bad_manifests(url, objects, expected):
    done = survey(url, *objects)
    assert (done.returncode, done.stdout) == (2, "") and expected in done.stderr, done.stderr
