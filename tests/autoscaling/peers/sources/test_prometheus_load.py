"""`simulate --prometheus` and `init --prometheus`: a real Prometheus with two weeks of history, and a faulty server."""

import contextlib
import http.server
import itertools
import json
import pathlib
import re
import socket
import subprocess
import threading
import time

import pytest
from support import gantry as commands
from support import ports
from support.init_groups import Group
from support.kube_objects import Objects

POLICY = pathlib.Path(__file__).resolve().parents[4] / "examples/policies/threshold.yaml"
DAYS, NIGHT, DAY = 14, 20, 400  # The rates alternate every twelve hours.
METRIC = "gantry_rocketmq_topic_produced_messages_total"
RATE = f'sum(rate({METRIC}{{topic="orders",pod="a"}}[2m]))'


def history(name, labels, end):
    total = 0
    for minute in range(-DAYS * 1440 - 10, 1):
        total += 60 * (DAY if minute // 720 % 2 else NIGHT)
        yield f"{name}{{{labels}}} {total} {end + 60 * minute}\n"


def steady_day(labels, end, rate=50, change=lambda _: 0):
    for minute in range(1450):
        offset = 80_000_000 + 60 * rate * minute + change(minute)
        yield f'rocketmq_producer_offset{{broker="broker-a",{labels}}} {offset} {end + 60 * (minute - 1449)}\n'


def collected_each_minute(topic, end, phase_s):
    """Apache's exporter at 50 messages a second, scraped every 30 s."""
    for at in range(end - 87_000, end + 1, 30):
        offset = 50 * ((at - end + phase_s) // 60 * 60 + 90_000)
        yield f'rocketmq_producer_offset{{broker="broker-a",topic="{topic}"}} {offset} {at}\n'


FAULTS = {
    "steady": lambda _: 0,
    "stepped-back": lambda minute: -3020 * (minute == 700),
    "failed-over": lambda minute: -5000 * (minute >= 700),
    "dipped": lambda minute: -40_000_000 * (700 <= minute < 710),
    "recreated": lambda minute: -82_100_000 * (minute >= 700),
}


@pytest.fixture(scope="module")
def recorded(prometheus, tmp_path_factory, pages):
    """Two exporters serve `orders`, and Apache's exporter serves `a|b`."""
    directory, end = tmp_path_factory.mktemp("history"), int(time.time())
    with (directory / "samples").open("w") as file:
        for pod in "ab":
            file.writelines(history(METRIC, f'topic="orders",broker="broker-a",pod="{pod}"', end))
        file.writelines(history("rocketmq_producer_offset", 'topic="a|b",broker="broker-a"', end))
        for topic, change in FAULTS.items():
            file.writelines(steady_day(f'topic="{topic}"', end, change=change))
        for env, rate in (("prod", 50), ("staging", 900)):
            file.writelines(steady_day(f'topic="twice",env="{env}"', end, rate))
        for pod, ahead in (("a", 0), ("b", 700)):
            lines = steady_day(f'topic="new",pod="{pod}"', end, change=lambda _, ahead=ahead: ahead)
            file.writelines(list(lines)[-120:])
        for topic, phase_s in (("collected-early", 10), ("collected-late", 40)):
            file.writelines(collected_each_minute(topic, end, phase_s))
        file.write("# EOF\n")
    backfill = "promtool tsdb create-blocks-from --quiet --max-block-duration=1000h openmetrics samples data"
    subprocess.run(backfill.split(), cwd=directory, check=True)
    with contextlib.closing(type(prometheus)(directory, pages.address)) as server:
        server.start()
        yield server.url


@pytest.fixture
def group(binary, tmp_path):
    broker = commands.Broker(binary, tmp_path / "broker")
    with Group(broker) as one:
        one.callback(broker.stop)
        yield one


def simulate(gantry, url, query, *arguments):
    return gantry("simulate", "--policy", POLICY, "--capacity=100", "--prometheus", url, "--query", query, *arguments)


def test_two_weeks_take_several_queries_and_lose_no_sample(gantry, recorded):
    done = simulate(gantry, recorded, RATE, "--range", "14d", "-o", "json", "--no-samples")
    assert done.returncode == 0, done.stderr
    assert not re.search("gap|repeated|cover only", done.stderr)
    report = json.loads(done.stdout)
    assert report["duration_s"] == DAYS * 86400
    expected_hours = (NIGHT + DAY) / 2 / 100 * DAYS * 24
    assert report["policies"][0]["floor_replica_hours"] == pytest.approx(expected_hours, rel=0.002)


def test_a_short_history_is_named(gantry, recorded):
    assert "cover only 14 d of 30 d" in simulate(gantry, recorded, RATE, "--range", "30d").stderr


@pytest.mark.parametrize(
    ("query", "arguments", "expected"),
    [
        ("sum(", [], "parse error"),
        ("missing", [], "matched no series in the last 14 d"),
        (f"rate({METRIC}[2m])", [], "expected one series, got 2"),
        (f'{METRIC}{{pod="a"}}', [], "is a counter"),
        (f"sum({METRIC})", [], "is a counter"),
        (RATE, ["--step", "1s"], "raise --step"),
        (RATE, ["--range", "0s"], "--range"),
        (RATE, ["--prometheus-option", "timout=1s"], "timeout"),
        (RATE, ["--prometheus-option", "bearerTokenFromEnv=GANTRY_TEST_UNSET"], "is not set"),
    ],
)
def test_bad_queries(gantry, recorded, query, arguments, expected):
    done = simulate(gantry, recorded, query, *arguments)
    assert done.returncode != 0 and done.stdout == "" and expected in done.stderr, done.stderr


def test_tls_and_a_login(gantry, secured_prometheus, certificate, monkeypatch):
    monkeypatch.setenv("PEM", certificate.cert.read_text())
    monkeypatch.setenv("KEY", certificate.key.read_text())
    options = (
        "authModes=tls,basic username=reader passwordFromEnv=PASSWORD caFromEnv=PEM certFromEnv=PEM keyFromEnv=KEY"
    )
    arguments = ["--range=1h", *(f"--prometheus-option={option}" for option in options.split())]
    monkeypatch.setenv("PASSWORD", "hunter2")
    assert "up to 250 messages" in simulate(gantry, secured_prometheus.url, "vector(250)", *arguments).stdout
    monkeypatch.setenv("PASSWORD", "hunter3")
    refused = simulate(gantry, secured_prometheus.url, "vector(250)", *arguments).stderr
    assert "HTTP status 401" in refused and "hunter" not in refused


def test_tls_and_a_login_from_files(gantry, secured_prometheus, certificate, tmp_path):
    (tmp_path / "password").write_text("hunter2\n")
    login = ["--range=1h", "--prometheus-user=reader", "--prometheus-password-file", tmp_path / "password"]
    login += ["--prometheus-tls-cert", certificate.cert, "--prometheus-tls-key", certificate.key]
    for ca in (f"--prometheus-tls-ca={certificate.cert}", f"--prometheus-option=ca={certificate.cert}"):
        assert "up to 250 messages" in simulate(gantry, secured_prometheus.url, "vector(250)", *login, ca).stdout
    assert "certificate" in simulate(gantry, secured_prometheus.url, "vector(250)", *login).stderr


def test_a_slow_or_unreachable_server(gantry):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        address = f"127.0.0.1:{silent.getsockname()[1]}"
        done = simulate(gantry, f"http://{address}", RATE, "--prometheus-option", "timeout=1s")
    assert done.returncode == 1 and f"Prometheus at {address}: no response within 1 s" in done.stderr
    done = simulate(gantry, f"http://127.0.0.1:{ports.free(1)}", RATE)
    assert done.returncode == 1 and "cannot connect" in done.stderr


def matrix(values, **more):
    result = [{"metric": {}, "values": values}]
    return 200, json.dumps({"status": "success", "data": {"resultType": "matrix", "result": result}, **more})


@pytest.mark.parametrize(
    ("second", "code", "expected"),
    [
        ((503, "busy"), 1, "HTTP status 503"),
        ((200, "<html>log in</html>"), 1, "without a query result"),
        ((200, matrix([])[1][:40]), 1, "without a query result"),
        ((422, '{"status":"error","errorType":"execution","error":"too many samples"}'), 1, "too many samples"),
        (matrix(7), 1, "not a range of numbers"),
        (matrix([[180, "-5"]]), 2, "expected a value from 0"),
        (matrix([[180, "5"]], warnings=["partial response"]), 0, "the server warns: partial response"),
    ],
)
def test_a_fault_in_a_later_response(gantry, second, code, expected):
    first = iter([matrix([[60, "5"], [120, "5"]])])
    # A failure lasts, because the command tries again.
    later = itertools.repeat(second) if second[0] != 200 else iter([second, matrix([])])

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            status, body = next(first, None) or next(later)
            self.send_response(status)
            self.end_headers()
            self.wfile.write(body.encode())

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        done = simulate(gantry, f"http://127.0.0.1:{server.server_port}", RATE, "--prometheus-retry-for=1s")
        server.shutdown()
    assert done.returncode == code and expected in done.stderr, done.stderr


@pytest.mark.parametrize("topic", ["orders", "a|b"])
def test_init_finds_the_query_and_shows_the_saving(gantry, recorded, group, tmp_path, topic):
    group.topic(12, topic)
    for _ in range(6):
        group.join({topic: "*"})
    done = group.init("--prometheus", recorded, "--capacity", 100)
    assert f"Load: 14 d, up to {DAY} messages a second" in done.stdout
    assert f"today's 6 replicas: {6 * DAYS * 24}.0 replica-hours" in done.stdout
    hours = float(re.search(r"this file: ([\d.]+) replica-hours.*% fewer", done.stdout)[1])
    (tmp_path / "object.yaml").write_text(done.stdout)
    load = ["--prometheus", recorded, "--query", re.search("# Query: (.*)", done.stdout)[1]]
    model = ["--partitions=12", "--commit-interval=5s", "--no-samples", "-o", "json"]
    again = gantry("simulate", "--policy", tmp_path / "object.yaml", *load, *model)
    assert json.loads(again.stdout)["policies"][0]["replica_hours"] == pytest.approx(hours, abs=0.1)


def test_init_says_what_the_simulation_lacks(recorded, group):
    group.commit(group.topic(12, "orders"))
    assert "Not simulated" in group.init("--prometheus", recorded).stdout
    assert "ASSUMED: a replica handles 100 " in group.init("--prometheus", recorded, "--replicas", 4).stdout
    group.commit(group.topic(name="unrecorded"))
    done = group.init("--prometheus", recorded, check=False)
    assert (done.returncode, done.stdout) == (1, "") and "pass --query" in done.stderr
    assert "up to 7 messages" in group.init("--prometheus", recorded, "--query", "vector(7)").stdout


@pytest.mark.parametrize("topic", [*FAULTS, "collected-early", "collected-late"])
def test_init_is_not_misled_by_a_backward_step_or_a_collection_cycle(recorded, group, topic):
    group.commit(group.topic(4, topic))
    text = group.init("--prometheus", recorded, "--range=1d", "--capacity=40", "--replicas=4").stdout
    assert "up to 50 messages a second" in text and "(50 % fewer replica-hours)" in text, text


def test_init_simulates_an_existing_object_with_its_own_values(recorded, group, tmp_path):
    group.commit(group.topic(4, "collected-late"))
    objects = Objects()
    objects.workload("worker", 4)

    def simulated(*arguments):
        workloads = objects.write(tmp_path / "cluster.json")
        text = group.init("--prometheus", recorded, "--range=1d", "--workloads", workloads, *arguments).stdout
        return text, re.findall("^# (?:Simulated with|Not simulated).*", text, re.MULTILINE)

    manifest, results = simulated("--capacity=40", "--target-delay=90s")
    objects.apply(manifest)
    assert len(results) == 2
    assert simulated()[1] == results
    del objects.items[-1]["spec"]["triggers"][0]["metadata"]["targetDelaySeconds"]
    assert simulated()[1] == ["# Not simulated: the group's trigger has no delay target; set --target-delay"]


def test_init_merges_two_exporters_with_a_short_history(recorded, group):
    group.commit(group.topic(4, "new"))
    assert "up to 50 messages a second" in group.init("--prometheus", recorded, "--capacity=40").stdout


def test_init_does_not_mix_two_clusters(recorded, group):
    group.commit(group.topic(4, "twice"))
    flags = ["--prometheus", recorded, "--range=1d", "--capacity=40"]
    text = group.init(*flags).stdout
    assert "Load:" not in text and """'env=~"prod"'""" in text and """'env=~"staging"'""" in text
    assert "up to 50 messages a second" in group.init(*flags, "--selector", 'env=~"prod"').stdout
