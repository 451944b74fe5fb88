"""`gantry survey` on a real Prometheus, whose three days of history have the faults that real exporters record."""

import dataclasses
import itertools
import json
import os
import pty
import shlex
import subprocess
import time

import pytest
from support import gantry, ports, prometheus_server
from support.group_histories import Recorder, daily_wave, fixed_group, rates_of

DAYS, MEMBERS, CAPACITY, QUEUES = 3, 4, 50, 4
SCRAPES = DAYS * 1440 + 1
WAVE = rates_of(daily_wave(190), DAYS)
ODD_NAME = "a.b|c\\d\"e' <img src=x>"
HOURS = MEMBERS * DAYS * 24


def wave(group, rates=WAVE):
    return fixed_group(group, rates, MEMBERS, CAPACITY, QUEUES)


def moved(history, change, *names):
    """`change` gives the distance by which the named offsets differ at each scrape."""
    for name in names:
        setattr(history, name, [value + change(scrape) for scrape, value in enumerate(getattr(history, name))])
    return history


def production(end_s):
    both = ("produced", "committed")
    kafka = Recorder("kafka", end_s, {"env": "prod", "instance": "a"})
    memberless, stopped = wave("memberless"), wave("stopped")
    memberless.members = [0] * SCRAPES
    stopped.committed = [stopped.committed[0]] * SCRAPES
    yield from kafka.record(
        wave("plain"),
        wave(ODD_NAME),
        wave("flat", rates_of(lambda _: 20, DAYS)),
        wave("too-small", rates_of(daily_wave(210), DAYS)),
        moved(wave("stepped-back"), lambda scrape: -20_000 * (scrape == 2000), *both),
        moved(wave("recreated"), lambda scrape: -85_000_000 * (scrape >= 2000), *both),
        moved(wave("lost-partition"), lambda scrape: -20_000_000 * (2000 <= scrape < 2010), *both),
        moved(wave("first-commit"), lambda scrape: -20_000_000 * (scrape < 3), "committed"),
        moved(wave("filtered-flood"), lambda scrape: 500_000 * min(20, max(0, scrape - 2160)), *both),
        memberless,
        stopped,
        wave("left-topic"),
    )
    yield from kafka.group(dataclasses.replace(stopped, group="left-topic"), with_members=False)
    # A second exporter runs beside the first for a while, and a third one replaces it.
    yield from Recorder("kafka", end_s - 20, {"env": "prod", "instance": "b"}, lambda n: n < 2500).record(wave("plain"))
    yield from Recorder("kafka", end_s, {"env": "prod", "instance": "c"}, lambda n: n > 2600).record(wave("plain"))
    kafka.is_scraped = lambda scrape: not (1000 < scrape < 1360 or 2000 < scrape < 2005)
    yield from kafka.record(wave("gaps"))


def others(end_s):
    staging = fixed_group("plain", rates_of(daily_wave(3), DAYS), 2, CAPACITY, QUEUES)
    yield from Recorder("kafka", end_s, {"env": "staging", "instance": "a"}).record(staging)
    for exporter in ("gantry", "apache"):
        yield from Recorder(exporter, end_s, {"env": "both"}).record(wave("billing"))
    yield from Recorder("apache", end_s, {"env": "apache"}).record(wave("mailer"))


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    directory, end_s = tmp_path_factory.mktemp("survey"), int(time.time())
    with prometheus_server.holding(directory, itertools.chain(production(end_s), others(end_s))) as address:
        yield address


def survey(url, *arguments, check=True):
    return gantry.command("survey", "--prometheus", url, *arguments, timeout_s=600, check=check)


def rows_of(done):
    return {(row["cluster"], row["group"]): row for row in json.loads(done.stdout)["groups"]}


@pytest.fixture(scope="module")
def rows(url):
    return rows_of(survey(url, "-o", "json"))


def test_a_daily_wave_saves_at_least_a_fifth(rows):
    row = rows["prod", "plain"]
    assert row["replica_hours"] == pytest.approx(HOURS, rel=0.005)
    assert 0.55 * HOURS < row["predicted_replica_hours"] < 0.8 * HOURS
    assert row["rate_per_member"] == pytest.approx(190 / MEMBERS, rel=0.01)
    assert (row["lower_bound"], row["queues"]) == (True, QUEUES) and row["late_share"] < 0.001


@pytest.mark.parametrize(
    "group", ["stepped-back", "recreated", "lost-partition", "first-commit", "filtered-flood", "left-topic", ODD_NAME]
)
def test_a_fault_in_the_series_changes_nothing(rows, group):
    for field in ("replica_hours", "predicted_replica_hours", "rate_per_member"):
        assert rows["prod", group][field] == pytest.approx(rows["prod", "plain"][field], rel=0.03), field
    assert rows["prod", group]["late_share"] < 0.005


def test_a_gap_counts_in_neither_figure(rows):
    row = rows["prod", "gaps"]
    assert row["replica_hours"] == pytest.approx(HOURS - 6 * MEMBERS, rel=0.005)
    assert row["saving_share"] == pytest.approx(rows["prod", "plain"]["saving_share"], abs=0.03)
    assert row["rate_per_member"] == pytest.approx(190 / MEMBERS, rel=0.01)
    assert "cover only 2.7" in row["notes"][0]


def test_without_a_backlog_the_saving_is_never_negative(rows):
    assert (rows["prod", "flat"]["saving_share"], rows["prod", "flat"]["lower_bound"]) == (0, True)


def test_a_backlog_shows_the_capacity_and_late_messages(rows):
    row = rows["prod", "too-small"]
    assert (row["rate_per_member"], row["lower_bound"]) == (pytest.approx(CAPACITY, rel=0.01), False)
    assert row["late_share"] > 0.2


@pytest.mark.parametrize(("group", "reason"), [("memberless", "shows no members"), ("stopped", "never moved")])
def test_a_history_that_cannot_tell_gives_a_reason(rows, group, reason):
    assert rows["prod", group]["predicted_replica_hours"] is None and reason in rows["prod", group]["reason"]


def test_a_left_topic_is_named(rows):
    assert "stopped-in" in rows["prod", "left-topic"]["notes"][0]


def test_clusters_stay_apart_and_exporters_count_once(rows):
    assert {cluster for cluster, _ in rows} == {"prod", "staging", "DefaultCluster", "apache"}
    assert rows["staging", "plain"]["replica_hours"] == pytest.approx(HOURS / 2, rel=0.005)
    for key in (("DefaultCluster", "billing"), ("apache", "mailer")):
        assert rows[key]["saving_share"] == pytest.approx(rows["prod", "plain"]["saving_share"], abs=0.05)
    assert rows["DefaultCluster", "billing"]["notes"] == [] and "--queues" in rows["apache", "mailer"]["notes"][0]


def test_the_largest_saving_comes_first(rows):
    saved = [row["replica_hours"] - row["predicted_replica_hours"] for row in rows.values() if not row["reason"]]
    assert saved == sorted(saved, reverse=True) and all(row["reason"] for row in list(rows.values())[len(saved) :])


def test_the_next_command_quotes_the_name_and_sets_no_capacity(rows):
    words = shlex.split(rows["prod", ODD_NAME]["init_command"])
    assert words[:2] == ["gantry", "init"] and f"--group={ODD_NAME}" in words and "--capacity" not in words


def test_the_table_says_what_it_rests_on(url):
    flags = ["--selector", '{env="apache"}', "--cluster-label=env", "--queues=8", "--startup=45s", "--target-delay=2m"]
    text = survey(url, *flags).stdout
    assert text.startswith("1 group from Prometheus at 127.0.0.1") and "would have saved at least" in text
    for expected in ("apache   mailer", "not a pod", "starts in 45 s", "--group=mailer ", "--target-delay 120s"):
        assert expected in text
    assert "--queues" not in text


@pytest.mark.parametrize(
    ("selector", "groups"),
    [
        ('env="prod", consumergroup=~"fl.t|gaps"', {"flat", "gaps"}),
        (f"consumergroup={json.dumps(ODD_NAME)}", {ODD_NAME}),
        ('cluster="DefaultCluster",group="mailer"', {"mailer"}),
    ],
)
def test_a_selector_may_name_labels_that_only_some_series_have(url, selector, groups):
    found = rows_of(survey(url, "--selector", selector, "--range=2h", "-o", "json"))
    assert {group: row["reason"] for (_, group), row in found.items()} == dict.fromkeys(groups)


@pytest.mark.parametrize(
    ("arguments", "code", "expected"),
    [
        (["--selector", 'env="none"'], 1, "found no kafka_consumergroup_current_offset"),
        (["--selector", "env=prod"], 1, "parse error"),
        (["--cluster-label", "site"], 2, "no series has the label site"),
        (["--range", "0s"], 2, "--range"),
        (["--report", "/missing/page.html"], 1, "cannot write /missing/page.html"),
        (["--example"], 2, "excludes"),
    ],
)
def test_bad_input(url, arguments, code, expected):
    done = survey(url, *arguments, check=False)
    assert (done.returncode, done.stdout) == (code, "") and expected in done.stderr, done.stderr


def test_an_unreachable_server_leaves_no_report(tmp_path):
    done = survey(f"http://{ports.free_address()}", "--report", tmp_path / "page.html", check=False)
    assert done.returncode == 1 and "cannot connect" in done.stderr and not list(tmp_path.iterdir())


def test_progress_appears_only_on_a_terminal(url):
    arguments = ['--selector=env="staging"', "--range=2h"]
    assert survey(url, *arguments).stderr == ""
    terminal, child = pty.openpty()
    command = [gantry.path(), "survey", "--prometheus", url, *arguments]
    subprocess.run(command, stdout=subprocess.DEVNULL, stderr=child, check=True, timeout=120)
    assert b"surveyed 1 of 1 groups" in os.read(terminal, 4096)
    os.close(terminal)
    os.close(child)
