"""`gantry simulate` from the command line, and a delay target in `gantry up`."""

import json
import re
import subprocess
from pathlib import Path

import pytest

EXAMPLES = Path(__file__).resolve().parents[4] / "examples"
THRESHOLD, DELAY = EXAMPLES / "policies/threshold.yaml", EXAMPLES / "policies/delay-target.yaml"
STEP = ["--load", "step", "--duration", "12m", "--capacity", "100", "--partitions", "24"]
HPA = """
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: app}
spec:
  scaleTargetRef: {kind: Deployment, name: app}
  maxReplicas: 20
  metrics:
    - {type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 80}}}
    - {type: External, external: {metric: {name: kafka-lag}, target: {type: AverageValue, averageValue: 10}}}
"""


@pytest.fixture
def write(tmp_path):
    def write_file(name, text):
        (tmp_path / name).write_text(text)
        return tmp_path / name

    return write_file


def policies(done):
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)["policies"]


def test_replays_readings(gantry, write):
    readings = write("lag.csv", "t_s,lag\n0,1000\n50,\n")
    done = gantry("simulate", "--policy", write("p", HPA), "--readings", readings, "--sync-period=10s", "-ojson")

    [policy] = policies(done)
    assert [sample["replicas"] for sample in policy["samples"]] == [1, 4, 8, 16, 20, 20]
    assert policy["samples"][-1] == {"t_s": 50, "rate": None, "lag": None, "oldest_age_ms": None, "replicas": 20}
    assert (policy["scale_events"], policy["worst_age_ms"]) == (4, None)
    assert policy["replica_hours"] == pytest.approx(490 / 3600, abs=1e-6)
    assert "the metric cpu is not simulated" in done.stderr


def test_starts_from_a_deployment_that_cannot_run_locally(gantry, write):
    deployment = """---
apiVersion: apps/v1
kind: Deployment
metadata: {name: app}
spec:
  replicas: 3
  selector: {matchLabels: {app: app}}
  template: {metadata: {labels: {app: app}}, spec: {containers: [{name: app, image: app}]}}
"""
    readings = write("lag.csv", "t_s,lag\n0,1000\n30,1000\n")
    [policy] = policies(gantry("simulate", "--policy", write("p", HPA + deployment), "--readings", readings, "-ojson"))
    assert [sample["replicas"] for sample in policy["samples"]] == [3, 6, 12]


def test_report_is_self_contained_and_escapes_names(gantry, write, tmp_path):
    load = write("<script>.csv", "t_s,rate\n0,100\n60,500\n600,500\n")
    done = gantry("simulate", "--policy", THRESHOLD, DELAY, "--load", load, "--report", tmp_path / "report.html")

    assert re.search(r"\nthreshold .*\ndelay-target ", done.stdout), done.stderr
    page = (tmp_path / "report.html").read_text()
    assert page.count("<svg") == 8
    assert not re.search("<script|src=|href=", page)
    assert gantry("simulate", "--policy", DELAY, "--load", load, "--report", load).returncode == 2
    assert load.read_text().startswith("t_s")


@pytest.mark.parametrize("base", [None, HPA, DELAY.read_text()], ids=["none", "hpa", "scaled object"])
def test_suggestion_meets_its_target_below_the_fixed_cost(gantry, write, base):
    start = ["--policy", write("base", base)] if base else []
    suggested = gantry("simulate", "--suggest", "--target-delay=40s", *start, *STEP)
    assert suggested.returncode == 0, suggested.stderr

    [policy] = policies(gantry("simulate", "--policy", write("p", suggested.stdout), *STEP, "-ojson"))
    assert policy["worst_age_ms"] <= 40_000
    assert policy["replica_hours"] < 12 * 12 / 60
    stated = re.search(r"Result: .* ([\d.]+) replica-hours", suggested.stdout)[1]
    assert float(stated) == pytest.approx(policy["replica_hours"], abs=0.0051)


def test_reports_a_miss_with_its_reason(gantry, tmp_path):
    arguments = ["simulate", "--policy", THRESHOLD, DELAY, "--load=step", "--rate=3000", "--duration=20m"]
    done = gantry(*arguments, "--report", tmp_path / "report.html")

    page = (tmp_path / "report.html").read_text()
    for text in (done.stdout, page):
        assert re.search(r"delay-target misses the target for p99, with [\d.]+ % over 30 s: .*maxReplicaCount", text)
    assert page.count("target 30 s</text>") == 2
    [_, loose] = policies(gantry(*arguments, "--target-delay=1h", "-ojson"))
    assert (loose["late_share"], loose["miss_reason"]) == (0, None)
    assert loose["floor_replica_hours"] == pytest.approx((600 * 300 + 3000 * 900 - loose["final_lag"]) / 100 / 3600)


def test_a_percentile_goal_ignores_a_rare_spike(gantry, write):
    load = ["--load", write("spike.csv", "t_s,rate\n0,100\n20000,1200\n20030,100\n86400,100\n"), "--startup=45s"]
    hours = {}
    for percentile in (100, 99):
        done = gantry("simulate", "--suggest", "--target-delay=30s", f"--percentile={percentile}", *load)
        [policy] = policies(
            gantry("simulate", "--policy", write("p", done.stdout), "--target-delay=30s", *load, "-ojson")
        )
        assert policy["late_share"] <= 1 - percentile / 100
        hours[percentile] = policy["replica_hours"]
    assert hours[99] < hours[100] / 2
    cost = re.search(r"The last 1 % of the messages cost ([\d.]+) replica-hours", done.stdout)[1]
    assert float(cost) == pytest.approx(hours[100] - hours[99], rel=0.2)


def test_runs_a_year_of_counts(gantry, write):
    load = write("year.csv", "day,count\n" + "".join(f"{day},8640000\n" for day in range(367)))
    done = gantry("simulate", "--policy", THRESHOLD, "--load", load, "--sync-period=30s")
    assert "366 d, up to 100 messages a second" in done.stdout, done.stderr
    assert "messages per row (one per day)" in done.stderr


def test_names_a_kind_in_the_wrong_letter_case(gantry, write):
    policy = write("policy.yaml", "apiVersion: keda.sh/v1alpha1\nkind: scaledobject\n")
    done = gantry("simulate", "--policy", policy, "--load", "daily", "--capacity=100")
    assert done.returncode == 2
    assert 'policy.yaml:2: expected the kind ScaledObject, got "scaledobject"' in done.stderr


def test_refuses_a_huge_range_result_within_a_gibibyte(gantry, write):
    load = write("huge.json", '{"data":{"result":[{"values":[' + "[1,1]," * 10_500_000 + "[1,1]]}]}}")
    command = ["prlimit", f"--as={1 << 30}", gantry("version").args[0], "simulate", "--policy", DELAY, "--load", load]
    done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 2
    assert "more than 1000000 samples" in done.stderr


@pytest.mark.parametrize(
    ("options", "cause"),
    [
        (["--partitions=4"], "add partitions"),
        (["--partitions=24", "--hot-share=0.5"], "spread the keys"),
        (["--capacity=1"], "maximum of 100 replicas"),
        (["--initial-replicas=0", "--startup=1m"], "first replicas start"),
    ],
)
def test_says_why_a_target_is_out_of_reach(gantry, options, cause):
    done = gantry("simulate", "--suggest", "--target-delay=30s", "--load=steady", "--duration=10m", *options)
    assert (done.returncode, done.stdout) == (1, "")
    assert cause in done.stderr


@pytest.mark.parametrize(
    ("option", "message"),
    [
        ('targetDelaySeconds: "30 sec"', "expected a number"),
        ('targetDelaySeconds: "0"', "from 1 to 86400"),
        ('targetDelaySecond: "30"', "targetDelaySeconds"),
        ('replicaCapacity: "5"', "needs targetDelaySeconds"),
        ('targetDelaySeconds: "9"\n        excludePersistentLag: "true"', "cannot be combined"),
        ('detectBottlenecks: "true"', "detectBottleneck"),
        ('bottleneckProbeSeconds: "60"', "needs detectBottleneck"),
        ("targetDelaySecondsFromEnv: DELAY", "no environment"),
    ],
)
def test_names_the_line_of_a_bad_option(gantry, write, option, message):
    done = gantry("simulate", "--policy", write("p.yaml", f"{THRESHOLD.read_text()}        {option}\n"), *STEP)
    assert done.returncode == 2
    assert "p.yaml:19" in done.stderr
    assert message in done.stderr


@pytest.mark.long
def test_up_measures_capacity_and_explains_it(gantry, spawn_gantry, eventually, write):
    manifest = (EXAMPLES / "orders.yaml").read_text().replace('lagThreshold: "300"', 'lagThreshold: "100000"')
    manifest = manifest.replace("12000", "6000") + '        targetDelaySeconds: "15"\n'
    listeners = [f"--{flag}=127.0.0.1:0" for flag in ("http", "namesrv-listen", "listen")]
    log = spawn_gantry("up", "-f", write("p.yaml", manifest), *listeners)
    url = eventually(lambda: re.search(r"http://127.0.0.1:\d+", log.read_text()))[0]

    def explained(pattern):
        return eventually(lambda: re.search(pattern, gantry("explain", "--http", url).stdout))

    # A message takes 20 ms, or longer on a busy machine. The threshold alone would keep one replica.
    assert 5 < float(explained(r"sizing .* ([\d.]+)/s per replica \(measured\)")[1]) < 70
    explained(r"of [2-8] replicas wanted")
