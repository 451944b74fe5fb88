"""`gantry survey -f` shows what applied ScaledObjects really saved, beside the true figures of generated histories."""

import datetime
import json
import math
import subprocess
import time
from collections.abc import Callable
from typing import NamedTuple

import pytest
from support import gantry, prometheus_server
from support.group_histories import DAY_S, SCRAPE_S, AssignedGroup, Recorder, daily_wave, rates_of

DAYS, CAPACITY, QUEUES = 3, 100, 24
HOURS = DAYS * 24
END_S = int(time.time())


class Scaled(NamedTuple):
    rate: Callable[[int], float]
    pods: Callable[[int], int]
    capacity_share: Callable[[int], float] = lambda _: 1

    def group(self):
        def speed(second):
            return self.pods(second) * self.capacity_share(second) / QUEUES

        return AssignedGroup(rates_of(self.rate, DAYS), QUEUES, CAPACITY, QUEUES, speed=speed)

    def history(self, name):
        history = self.group().history(name)
        history.members = [self.pods(scrape * SCRAPE_S) for scrape in range(len(history.members))]
        return history

    def pod_hours(self, first_s=0):
        return sum(map(self.pods, range(first_s, DAYS * DAY_S, 10))) / 360


def following(peak, most=QUEUES):
    wave = daily_wave(peak)
    return Scaled(wave, lambda second: min(most, math.ceil(wave(second) * 1.25 / CAPACITY)))


WORKLOADS = {
    "smooth": following(900),
    "small": following(400),
    "outgrown": following(650, most=6),
    "database": Scaled(daily_wave(330), lambda _: 6, lambda _: 0.5),
    "batches": Scaled(lambda second: 250 if second % 600 < 60 else 10, lambda _: 3),
    "pinned": Scaled(daily_wave(200), lambda _: 6),
    "stuck": Scaled(lambda _: 50, lambda _: 2, lambda second: second < 33 * 3600),
    "never-started": Scaled(lambda _: 50, lambda _: 2, lambda _: 0),
    "asleep": Scaled(lambda _: 0, lambda _: 0),
    "recent": Scaled(daily_wave(900), lambda second: 12 if second < 2 * DAY_S else following(900).pods(second)),
}


def all_series():
    recorder = Recorder("kafka", END_S)
    yield from recorder.record(*(workload.history(name) for name, workload in WORKLOADS.items()))
    invisible = WORKLOADS["smooth"].history("invisible")
    invisible.members = [0] * len(invisible.members)
    yield from recorder.record(invisible)


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    with prometheus_server.holding(tmp_path_factory.mktemp("survey"), all_series()) as address:
        yield address


def applied(group, size, *, age_s=30 * DAY_S, annotations=None, options=None, **spec):
    """An item of `kubectl get scaledobjects`. Without an age, it is a manifest that is not applied."""
    metadata = {"name": group, "namespace": "shop", "annotations": annotations or {}, "creationTimestamp": None}
    if age_s is not None:
        created = datetime.datetime.fromtimestamp(END_S - age_s, datetime.UTC)
        metadata |= {"creationTimestamp": f"{created:%Y-%m-%dT%H:%M:%SZ}", "finalizers": ["finalizer.keda.sh"]}
    trigger = {"scalerAddress": "gantry-scaler:6000", "source": "kafka", "bootstrapServers": "kafka:9092"}
    trigger |= {"consumerGroup": group, "topic": f"{group}-in", "targetDelaySeconds": "60", "lagThreshold": "3000"}
    triggers = [{"type": "external-push", "metadata": trigger | (options or {})}, *spec.pop("more_triggers", [])]
    spec = {"scaleTargetRef": {"name": group}, "minReplicaCount": 1, "maxReplicaCount": QUEUES} | spec
    item = {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": metadata}
    status = {} if size is None else {"originalReplicaCount": size}
    return item | {"spec": spec | {"triggers": triggers}, "status": status}


def survey(url, items, *flags):
    command = [gantry.path(), "survey", "--prometheus", url, "--range=4d", "-f", "-", *flags]
    listed = json.dumps({"apiVersion": "v1", "kind": "List", "items": items})
    done = subprocess.run(command, input=listed, text=True, capture_output=True, timeout=300)
    assert done.returncode == 0, done.stderr
    return done.stdout


def result_of(url, *items):
    return json.loads(survey(url, items, "-o", "json"))


SIZES = {"smooth": 12, "small": 8, "outgrown": 6, "database": 8, "batches": 2, "pinned": 6, "stuck": 4}
LIMITS = {"outgrown": {"maxReplicaCount": 6}, "pinned": {"minReplicaCount": 6}}
FLEET = [applied(name, size, **LIMITS.get(name, {})) for name, size in SIZES.items()]


@pytest.fixture(scope="module")
def fleet(url):
    return result_of(url, *FLEET)


@pytest.fixture(scope="module")
def rows(fleet):
    return {row["name"]: row for row in fleet["workloads"]}


@pytest.mark.parametrize("name", SIZES)
def test_the_saving_and_the_late_share_are_the_true_ones(rows, name):
    row, workload = rows[name], WORKLOADS[name]
    assert row["pod_hours"] == pytest.approx(workload.pod_hours(), rel=0.01)
    assert row["applied"]["saving_share"] == pytest.approx(1 - workload.pod_hours() / SIZES[name] / HOURS, abs=0.01)
    assert row["late_share"] == pytest.approx(workload.group().late_share(), abs=0.01)


def test_misses_come_first_and_then_workloads_that_cost_more(rows):
    results = [row["applied"]["result"] for row in rows.values()]
    assert results == [*["missed_target"] * 3, "cost_more", "saved", "saved", "met_target"]
    assert list(rows)[3:] == ["batches", "smooth", "small", "pinned"]


def test_the_total_has_only_workloads_that_met_their_target(fleet):
    punctual = ("smooth", "small", "batches", "pinned")
    total = fleet["applied"]
    assert (total["workloads_in_total"], total["missed_target"], total["cost_more"]) == (4, 3, 1)
    assert total["unscaled_pod_hours"] == pytest.approx(sum(SIZES[name] for name in punctual) * HOURS, rel=0.01)
    assert total["pod_hours"] == pytest.approx(sum(WORKLOADS[name].pod_hours() for name in punctual), rel=0.01)


def test_notes_name_the_limit_that_a_workload_met(rows):
    expected = {"pinned": "minReplicaCount of 6", "outgrown": "maxReplicaCount of 6", "stuck": "committed nothing"}
    assert {name for name, row in rows.items() if row["notes"]} == set(expected)
    assert all(text in rows[name]["notes"][0] for name, text in expected.items())


def test_the_table_and_the_page_lead_with_the_real_result(url, fleet, tmp_path):
    text = survey(url, [*FLEET, applied("recent", None, age_s=None)], "--report", tmp_path / "page.html")
    saving = f"({fleet['applied']['saving_share'] * 100:.0f} %) in 4 workloads that met their target"
    for shown in (text, (tmp_path / "page.html").read_text()):
        assert f"{saving}. 3 workloads missed their target. 1 workload cost more" in shown
        places = [shown.index(words) for words in ("Scaling saved", "Missed target", "Total of 4", "recent")]
        assert places == sorted(places)


def test_only_the_time_since_the_creation_counts(url):
    [row] = result_of(url, applied("recent", 12, age_s=DAY_S))["workloads"]
    assert row["covered_hours"] == pytest.approx(24, abs=0.1)
    expected = 1 - WORKLOADS["recent"].pod_hours(2 * DAY_S) / 12 / 24
    assert row["applied"]["saving_share"] == pytest.approx(expected, abs=0.01)


def test_an_object_that_was_just_created_gets_a_prediction(url):
    since_import_s = time.time() - END_S  # The survey's range ends now, and earlier tests can take minutes.
    result = result_of(url, applied("pinned", 6, age_s=10 - since_import_s))
    [row] = result["workloads"]
    assert result["applied"] is None and row["applied"] is None and "since its creation" in row["notes"][0]
    assert row["covered_hours"] == pytest.approx(HOURS, abs=0.2) and row["predicted_pod_hours"] is not None


@pytest.mark.parametrize(
    ("item", "expected"),
    [
        (applied("smooth", None), "KEDA has not recorded"),
        (applied("smooth", 0), "at most one pod"),
        (applied("smooth", 1), "at most one pod"),
        (applied("smooth", 12, annotations={"scaledobject.keda.sh/transfer-hpa-ownership": "true"}), "had an HPA"),
        (applied("smooth", 4, maxReplicaCount=4), "consumersPerReplica"),
    ],
)
def test_without_a_fair_earlier_size_there_is_no_saving(url, rows, item, expected):
    result = result_of(url, item)
    [row] = result["workloads"]
    assert row["applied"]["saving_share"] is None and expected in row["applied"]["reason"]
    assert row["pod_hours"] == pytest.approx(rows["smooth"]["pod_hours"], rel=0.01)
    assert result["applied"]["saving_share"] is None


CPU = {"type": "cpu", "metricType": "Utilization", "metadata": {"value": "60"}}
FORMULA = {"scalingModifiers": {"formula": "lag * 2", "target": "1"}}
KEDA_KAFKA = applied("smooth", 12)
KEDA_KAFKA["spec"]["triggers"] = [
    {"type": "kafka", "metadata": {"bootstrapServers": "kafka:9092", "consumerGroup": "smooth", "topic": "smooth-in"}}
]


@pytest.mark.parametrize(
    ("item", "is_predicted"),
    [
        (applied("smooth", 12, more_triggers=[CPU]), False),
        (applied("smooth", 12, advanced=FORMULA), False),
        (KEDA_KAFKA, True),
    ],
)
def test_recorded_figures_do_not_depend_on_a_prediction(url, rows, item, is_predicted):
    [row] = result_of(url, item)["workloads"]
    assert (row["predicted_pod_hours"] is not None) == is_predicted
    assert row["applied"]["saving_share"] == pytest.approx(rows["smooth"]["applied"]["saving_share"], abs=0.005)


def test_pods_of_several_members_are_counted_as_pods(url):
    [row] = result_of(url, applied("pinned", 4, options={"consumersPerReplica": "3"}))["workloads"]
    assert (row["applied"]["peak_size"], row["applied"]["saving_share"]) == (2, pytest.approx(0.5))


@pytest.mark.parametrize(
    ("item", "result", "saving"),
    [
        (applied("never-started", 4), "missed_target", 0.5),
        (applied("asleep", 4, minReplicaCount=0), "saved", 1),
        (applied("asleep", 4), "unknown", None),
        (applied("invisible", 4), "unknown", None),
        (applied("missing", 4), "unknown", None),
    ],
)
def test_groups_without_commits_or_visible_members(url, item, result, saving):
    [row] = result_of(url, item)["workloads"]
    assert (row["applied"]["result"], row["applied"]["saving_share"]) == (result, pytest.approx(saving))
    assert item["metadata"]["name"] in survey(url, [item])


def test_an_applied_object_that_cannot_be_read_hides_no_other(url):
    result = result_of(url, applied("small", 8, fieldOfALaterKeda=1), applied("smooth", 12))
    assert [row["name"] for row in result["workloads"]] == ["smooth"]
    assert "shop/small is left out" in result["warnings"][0]
