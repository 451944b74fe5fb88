"""`gantry survey` behind a gateway that is busy, limits queries, loses a shard or wants a login."""

import base64
import itertools
import json
import re
import threading
import time

import pytest
from support import gantry, prometheus_gateway, prometheus_server
from support.group_histories import History, Recorder, daily_wave, fixed_group, rates_of
from support.prometheus_gateway import Refusal

ACTIVE, IDLE, DAYS = 40, 30, 2
RATES = rates_of(daily_wave(190), DAYS)
SCRAPES = DAYS * 1440 + 1
IN_A_BATCH = 31  # the number of a request after those that find the groups


def all_series(end_s):
    recorder = Recorder("kafka", end_s)
    for number in range(ACTIVE):
        yield from recorder.record(fixed_group(f"active-{number}", RATES, 2, 100, 2))
    for number in range(IDLE):
        yield from recorder.group(History(f"idle-{number}", "active-0-in", 1, *[[7] * SCRAPES] * 2, [0] * SCRAPES))


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    with prometheus_server.holding(tmp_path_factory.mktemp("survey"), all_series(int(time.time()))) as address:
        yield address


def survey(url, *arguments, **gateway_options):
    """Returns the process, the reason of each active group, and the requests."""
    with prometheus_gateway.serving(url, **gateway_options) as gateway:
        span = [] if "--range" in arguments else ["--range=3h"]
        flags = ["--prometheus", gateway.url, *span, "-o", "json", *arguments]
        done = gantry.command("survey", *flags, timeout_s=300, check=False)
    rows = json.loads(done.stdout)["groups"] if done.stdout else []
    reasons = {row["group"]: row["reason"] for row in rows if row["group"].startswith("active")}
    return done, reasons, gateway.requests


def assert_complete(done, reasons):
    assert (done.returncode, list(reasons.values())) == (0, [None] * ACTIVE), done.stderr


def outage(first, seconds, refusal):
    started = []

    def refuse(request):
        if request.number >= first and not started:
            started.append(request.at_s)
        return refusal if started and request.at_s < started[0] + seconds else None

    return refuse


def test_idle_groups_cost_no_queries(url):
    done, reasons, requests = survey(url)
    assert_complete(done, reasons)
    idle = [row["reason"] for row in json.loads(done.stdout)["groups"] if row["group"].startswith("idle")]
    assert idle == ["its committed offsets never moved"] * IDLE
    assert not any("idle" in request.query for request in requests) and done.stderr == ""
    assert "active" in requests[IN_A_BATCH].query


def test_the_report_names_every_group(url, tmp_path):
    survey(url, "--report", tmp_path / "page.html")
    names = set(re.findall(r"\b(?:active|idle)-\d+\b", (tmp_path / "page.html").read_text()))
    assert len(names) == ACTIVE + IDLE


@pytest.mark.parametrize(
    ("first", "status"), [(IN_A_BATCH, 503), (IN_A_BATCH, 429), (IN_A_BATCH, 0), (0, 502), (8, 429), (19, 504)]
)
def test_a_short_outage_loses_nothing(url, first, status):
    done, reasons, requests = survey(url, refuse=outage(first, 2, Refusal(status)))
    assert_complete(done, reasons)
    assert done.stderr.count("retrying") == 1 and "serverAddress" not in done.stderr
    assert sum(0 <= request.at_s - requests[first].at_s < 2 for request in requests) <= 12


def test_every_worker_honours_retry_after(url):
    done, reasons, requests = survey(url, refuse=outage(IN_A_BATCH, 3, Refusal(429, {"Retry-After": "3"})))
    assert_complete(done, reasons)
    # The other worker may have sent one request before the response arrived.
    assert sum(0 <= request.at_s - requests[IN_A_BATCH].at_s < 3 for request in requests) <= 2


def test_a_stall_loses_nothing(url):
    is_stalled = outage(IN_A_BATCH, 4, Refusal(0))

    def refuse(request):
        if refusal := is_stalled(request):
            threading.Event().wait(3)
        return refusal

    assert_complete(*survey(url, "--prometheus-option=timeout=2s", refuse=refuse)[:2])


def test_a_server_that_stays_away_fails_the_survey_but_keeps_the_rest(url, tmp_path):
    flags = ["--prometheus-retry-for=2s", "--report", tmp_path / "page.html"]
    done, reasons, requests = survey(url, *flags, refuse=outage(IN_A_BATCH + 6, 1e9, Refusal(503)))
    assert done.returncode == 1 and "could not be read" in (tmp_path / "page.html").read_text()
    assert None in reasons.values() and len(set(reasons.values())) == 2 and len(requests) < IN_A_BATCH + 20
    assert "for longer than --prometheus-retry-for" in done.stderr


@pytest.mark.parametrize("refusal", [Refusal(429), Refusal(400, error="the query time range exceeds the limit")])
def test_a_limit_on_the_range_is_met_with_shorter_requests(url, refusal):
    flags = ["--range", "2d", '--selector=consumergroup="active-1"']
    done, _, _ = survey(url, *flags, refuse=lambda request: refusal if request.span_s > 20 * 3600 else None)
    limited, free = (json.loads(one.stdout)["groups"][0] for one in (done, survey(url, *flags)[0]))
    assert done.returncode == 0 and limited["saving_share"] == pytest.approx(free["saving_share"], abs=0.02)
    assert limited["covered_hours"] == pytest.approx(free["covered_hours"], abs=0.1)


@pytest.mark.parametrize("refusal", [Refusal(503), Refusal(422, error="query processing would load too many samples")])
def test_a_query_that_is_too_much_costs_only_its_group(url, refusal):
    done, reasons, _ = survey(url, refuse=lambda request: refusal if "active-7" in request.query else None)
    assert done.returncode == 1 and [group for group, reason in reasons.items() if reason] == ["active-7"]
    assert "1 group could not be read" in done.stderr


def test_a_rejected_query_is_neither_repeated_nor_split(url):
    refusal = Refusal(400, error="bad label")
    done, _, requests = survey(url, refuse=lambda request: refusal if "active-7" in request.query else None)
    assert done.returncode == 1 and sum("active-7" in request.query for request in requests) == 1


def lose_a_shard(marks, times=None):
    count = itertools.count()

    def change(request, document):
        is_history = request.query.startswith("sum by (topic)")
        if is_history and (times is None or next(count) < times):
            for series in document["data"]["result"]:
                series["values"] = [[at, str(float(value) // 2)] for at, value in series["values"]]
            document.update(marks)

    return change


@pytest.mark.parametrize(
    ("marks", "code", "expected"),
    [
        ({"isPartial": True}, 1, "its response was partial"),
        ({"warnings": ["a store is down"]}, 0, "consumed more than arrived"),
        ({}, 0, "consumed more than arrived"),
    ],
)
def test_partial_data_gives_no_figure(url, marks, code, expected):
    done, reasons, _ = survey(url, change=lose_a_shard(marks))
    assert done.returncode == code and len(reasons) == ACTIVE and all(expected in text for text in reasons.values())


def test_a_partial_response_is_retried(url):
    assert_complete(*survey(url, change=lose_a_shard({"isPartial": True}, times=1))[:2])


STORE_IS_DOWN = Refusal(500, error="proxy Series(): rpc error: code = Aborted desc = connection refused")


def thanos(is_store_down):
    """While its store is down, it fails, or if that is allowed returns only the last hour."""

    def refuse(request):
        is_refused = is_store_down(request) and request.parameters.get("partial_response") == "false"
        return STORE_IS_DOWN if is_refused else None

    def change(request, document):
        if is_store_down(request):
            document["warnings"] = ["a store is down"]
            for series in document["data"]["result"]:
                series["values"] = [pair for pair in series["values"] if pair[0] > time.time() - 3600]

    return {"refuse": refuse, "change": change}


def test_a_partial_response_of_thanos_does_not_shorten_the_history(url):
    # This request finds the part of the range in which the exporter ran.
    presence = next(one for one in survey(url)[2] if "kafka_consumergroup_members" in one.query)
    done, reasons, _ = survey(url, **thanos(lambda request: request.number == presence.number))
    assert_complete(done, reasons)
    assert json.loads(done.stdout)["groups"][0]["covered_hours"] == pytest.approx(3, abs=0.1)


def test_a_store_of_thanos_that_stays_down_names_the_option_that_ignores_it(url):
    option = "queryParameters=partial_response=true"
    done, _, _ = survey(url, "--prometheus-retry-for=1s", **thanos(lambda _: True))
    assert done.returncode == 1 and f"--prometheus-option {option}" in done.stderr
    done, reasons, _ = survey(url, "--prometheus-option", option, **thanos(lambda _: True))
    assert_complete(done, reasons)
    assert "a store is down" in done.stderr


def test_a_warning_alone_withholds_nothing(url):
    done, reasons, _ = survey(url, change=lambda _, document: document.update(warnings=["an old version"]))
    assert_complete(done, reasons)
    assert done.stderr.count("an old version") == 1


@pytest.fixture
def secret(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("SECRET", "hunter2")
    (tmp_path / "secret").write_bytes(b"hunter2\r\n")
    (tmp_path / "empty").write_text("\n")


BASIC = "Basic " + base64.b64encode(b"reader:hunter2").decode()


@pytest.mark.usefixtures("secret")
@pytest.mark.parametrize(
    ("flags", "header", "value"),
    [
        (["--prometheus-token-file=secret"], "authorization", "Bearer hunter2"),
        (["--prometheus-option=bearerTokenFromEnv=SECRET"], "authorization", "Bearer hunter2"),
        (["--prometheus-option", "authModes=bearer", "tokenFromEnv=SECRET"], "authorization", "Bearer hunter2"),
        (["--prometheus-user=reader", "--prometheus-password-file=secret"], "authorization", BASIC),
        (["--prometheus-option", "username=reader", "passwordFromEnv=SECRET"], "authorization", BASIC),
        (["--prometheus-option", "customAuthHeader=X-Key", "customAuthValueFromEnv=SECRET"], "x-key", "hunter2"),
        (["--prometheus-header", "X-Scope-OrgID: a|b, c=d"], "x-scope-orgid", "a|b, c=d"),
    ],
)
def test_every_request_carries_the_login(url, flags, header, value):
    done, _, requests = survey(url, '--selector=consumergroup="active-1"', *flags)
    assert done.returncode == 0 and {request.headers.get(header) for request in requests} == {value}, done.stderr


@pytest.mark.usefixtures("secret")
@pytest.mark.parametrize(
    ("flags", "expected"),
    [
        (["--prometheus-token-file=missing"], "--prometheus-token-file: "),
        (["--prometheus-token-file=empty"], "is empty"),
        (["--prometheus-token-file=secret", "--prometheus-user=reader"], "a token or a user"),
        (["--prometheus-token-file=secret", "--prometheus-header=Authorization: hunter2"], "already set"),
        (["--prometheus-token-file=secret", "--prometheus-option=bearerTokenFromEnv=SECRET"], "sets bearerToken too"),
        (["--prometheus-password-file=secret"], "needs --prometheus-user"),
        (["--prometheus-header=hunter2"], "expected 'NAME: VALUE'"),
        (["--prometheus-header=X-Key: hunter2\r\nHost: other"], "on one line"),
        (["--prometheus-tls-ca=secret"], "expected an https URL"),
    ],
)
def test_a_login_that_would_not_be_sent_is_refused(url, flags, expected):
    done, _, requests = survey(url, *flags)
    assert (done.returncode, requests) == (2, []) and expected in done.stderr and "hunter" not in done.stderr


def test_a_refused_login_fails_at_once(url):
    done, _, requests = survey(url, refuse=lambda _: Refusal(401))
    assert (done.returncode, len(requests)) == (1, 1) and "--prometheus-token-file" in done.stderr
