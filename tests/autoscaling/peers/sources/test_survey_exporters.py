"""`gantry survey` reads the same groups from every exporter, whatever its habits."""

import json
import time

import pytest
from support import gantry, prometheus_server
from support.group_histories import (
    EXPORTERS,
    AssignedGroup,
    Recorder,
    collection_times,
    daily_wave,
    fixed_group,
    rates_of,
)
from support.prometheus_server import Series

# A longer history is simulated only in part, and Prometheus repeats the last samples for some minutes.
DAYS = 47.5 / 24
MEMBERS, QUEUES = 4, 8
SCRAPES = round(DAYS * 1440) + 1
WAVE = AssignedGroup(rates_of(daily_wave(190), DAYS), MEMBERS, 100, QUEUES)
HOT = AssignedGroup(rates_of(daily_wave(240), DAYS), MEMBERS, 100, QUEUES, hot_share=0.25)
KAFKA_EXPORTERS = [name for name, names in EXPORTERS.items() if names.part != "broker"]
# The exporter, its habit, and the step that it needs.
HABITS = {
    "scraped-2m": ("kafka", {"is_scraped": lambda scrape: scrape % 2 == 0}, 120),
    "scraped-5m": ("kafka", {"is_scraped": lambda scrape: scrape % 5 == 0}, 300),
    "collected-2m": ("otel", {"cycle": 2}, 120),
    "expiring": ("apache", {"cycle": 2, "expires": True}, None),
    "expiring-later": ("apache", {"cycle": 2, "expires": True}, None),
}
# Exporters that collect on their own clock, by the seconds between their collections.
DRIFTING = {
    15: "kafka",
    22: "apache",
    31: "lag-exporter",
    45: "lag-exporter",
    58: "gantry",
    60: "otel",
    75: "otel",
    110: "otel",
}


def away_for_an_hour():
    """It has no members, and one partition gets neither messages nor a commit."""
    rates = [0 if 6000 <= tick < 6400 else rate for tick, rate in enumerate(WAVE.rates)]
    history = AssignedGroup(rates, MEMBERS, 100, QUEUES).history("away")
    history.members[1002:1062] = [0] * 60
    history.uneven_queues[-1].produced, history.uneven_queues[-1].committed = [0] * SCRAPES, [-1] * SCRAPES
    return history


def all_series(end_s):
    for exporter in EXPORTERS:
        recorder = Recorder(exporter, end_s, {"job": exporter})
        yield from recorder.record(WAVE.history("wave"))
        if recorder.is_kafka:
            yield from recorder.record(HOT.history("hot"), away_for_an_hour())
    for name, (exporter, habit, _) in HABITS.items():
        recorder = Recorder(exporter, end_s - 60 * name.endswith("later"), {"job": name}, **habit)
        yield from recorder.record(WAVE.history("wave"))
    for cycle_s, exporter in DRIFTING.items():
        history = WAVE.history("wave", collection_times(cycle_s, SCRAPES * 60))
        yield from Recorder(exporter, end_s, {"job": f"drifting-{cycle_s}"}).record(history)
    yield from Recorder("apache", end_s, {"job": "clash", "group": "platform"}).record(WAVE.history("wave"))
    for exporter in ("redpanda", "kminion"):
        yield from Recorder(exporter, end_s, {"job": f"twice-{exporter}"}).record(WAVE.history("wave"))
    for namespace, peak in (("a", 190), ("b", 20)):
        history = fixed_group("wave", rates_of(daily_wave(peak), DAYS), MEMBERS, 100, QUEUES)
        yield from Recorder("redpanda", end_s, {"job": "namespaces", "namespace": namespace}).record(history)
    for region, members, peak in (("eu", 4, 190), ("us", 8, 20)):
        history = fixed_group("wave", rates_of(daily_wave(peak), DAYS), members, 100, QUEUES)
        yield from Recorder("redpanda", end_s, {"job": "regions", "region": region}).record(history)
    for replica in (0, 1):
        labels = {"job": "replicas", "prometheus_replica": str(replica)}
        yield from Recorder("redpanda", end_s - 30 * replica, labels).record(WAVE.history("wave"))
    for series in Recorder("redpanda", end_s, {"job": "", "site": "east"}).record(WAVE.history("wave")):
        yield series._replace(labels=series.labels | {"job": series.labels["instance"]})
    samples = [(end_s - 60 * minute, 1) for minute in range(SCRAPES, -1, -1)]
    yield Series("burrow_kafka_consumer_current_offset", {"job": "burrow"}, samples)
    yield Series("rocketmq_messages_out_total", {"job": "rocketmq-5"}, samples)


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    with prometheus_server.holding(tmp_path_factory.mktemp("survey"), all_series(int(time.time()))) as address:
        yield address


def survey(url, selector, *arguments, check=True):
    flags = ["--prometheus", url, "--range=3d", "--selector", selector, "--queues", QUEUES, "-o", "json"]
    return gantry.command("survey", *flags, *arguments, timeout_s=300, check=check)


def rows_of(url, selector, *arguments):
    return json.loads(survey(url, selector, *arguments).stdout)["groups"]


@pytest.fixture(scope="module")
def by_job(url):
    return {job: {row["group"]: row for row in rows_of(url, f'job="{job}"')} for job in EXPORTERS}


def assert_like(row, expected, points=0.02):
    assert row["reason"] is None and row["replica_hours"] == pytest.approx(expected["replica_hours"], rel=0.01)
    assert row["saving_share"] == pytest.approx(expected["saving_share"], abs=points)
    assert row["late_share"] < 0.001 and row["in_total"]


@pytest.mark.parametrize("exporter", EXPORTERS)
def test_every_exporter_gives_the_same_figures(by_job, exporter):
    row = by_job[exporter]["wave"]
    assert row["replica_hours"] == pytest.approx(MEMBERS * DAYS * 24, rel=0.01) and row["saving_share"] > 0.15
    assert (row["queues"], row["rate_per_member"]) == (QUEUES, pytest.approx(190 / MEMBERS, rel=0.01))
    assert_like(row, by_job["kafka"]["wave"], 0.03)


@pytest.mark.parametrize("exporter", KAFKA_EXPORTERS)
def test_a_hot_partition_shows_its_own_waits_and_rate(by_job, exporter):
    row = by_job[exporter]["hot"]
    assert HOT.late_share() > 0.05 and row["late_share"] == pytest.approx(HOT.late_share(), abs=0.03)
    assert (row["rate_per_member"], row["lower_bound"]) == (pytest.approx(100, rel=0.02), False)


@pytest.mark.parametrize("exporter", KAFKA_EXPORTERS)
def test_an_empty_group_has_no_member_and_a_missing_commit_is_no_gap(by_job, exporter):
    row = by_job[exporter]["away"]
    assert row["reason"] is None and row["covered_hours"] == pytest.approx(DAYS * 24, abs=0.3)
    assert row["replica_hours"] == pytest.approx(MEMBERS * (row["covered_hours"] - 1), abs=0.2)


@pytest.mark.parametrize("habit", HABITS)
def test_the_step_comes_from_the_data(url, by_job, habit):
    exporter, _, step_s = HABITS[habit]
    [row] = rows_of(url, f'job="{habit}"')
    assert_like(row, by_job[exporter]["wave"])
    assert row["step_s"] == (step_s or row["step_s"])


@pytest.mark.parametrize("cycle_s", DRIFTING)
def test_an_exporters_own_clock_does_not_look_like_bursts(url, by_job, cycle_s):
    [row] = rows_of(url, f'job="drifting-{cycle_s}"')
    assert_like(row, by_job[DRIFTING[cycle_s]]["wave"], 0.03)


def test_each_cluster_has_its_own_step_and_a_chosen_one_is_only_raised(url):
    for flags, fast_s in (([], 60), (["--step=15s"], 60), (["--step=3m"], 180)):
        rows = rows_of(url, 'job=~"kafka|scraped-5m",consumergroup="wave"', "--cluster-label=job", *flags)
        assert {row["cluster"]: row["step_s"] for row in rows} == {"kafka": fast_s, "scraped-5m": 300}


@pytest.mark.parametrize(
    ("selector", "flags"),
    [('job="clash"', []), ('job="replicas"', []), ('job=~"twice-.*"', []), ('site="east"', ["--cluster-label=site"])],
)
def test_one_cluster_is_found_once(url, by_job, selector, flags):
    [row] = rows_of(url, selector, *flags)
    assert row["group"] == "wave"
    assert_like(row, by_job["kafka"]["wave"], 0.03)


def test_redpanda_clusters_with_one_job_name_stay_apart(url):
    rates = {row["cluster"]: row["rate_per_member"] * MEMBERS for row in rows_of(url, 'job="namespaces"')}
    assert rates == pytest.approx({"a": 190, "b": 20}, rel=0.02)


def test_redpanda_clusters_that_no_usual_label_tells_apart_get_no_figure(url):
    done = survey(url, 'job="regions"')
    [row] = json.loads(done.stdout)["groups"]
    assert row["replica_hours"] is None and "--cluster-label" in row["reason"] and "--cluster-label" in done.stderr
    members = {
        row["cluster"]: row["replica_hours"] / DAYS / 24
        for row in rows_of(url, 'job="regions"', "--cluster-label=region")
    }
    assert members == pytest.approx({"eu": 4, "us": 8}, rel=0.01)


@pytest.mark.parametrize(("job", "expected"), [("burrow", "Burrow, because"), ("rocketmq-5", "match the commits")])
def test_a_source_that_cannot_be_used_is_named(url, job, expected):
    alone, beside = survey(url, f'job="{job}"', check=False), survey(url, f'job=~"{job}|apache"')
    assert alone.returncode == 1 and expected in alone.stderr
    assert expected in beside.stderr and expected in json.loads(beside.stdout)["warnings"][0]
