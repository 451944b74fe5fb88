"""`gantry simulate --observed` on a real Prometheus, whose data comes from scaler pods that were replaced."""

import json
import re
import subprocess
import time

import pytest
from support import gantry, ports, wire
from support.process import Process

STEP_S, LENGTH_S = 15, 7200
# Two pods overlap, then there is a gap of two minutes, then one pod runs. Each starts its counters at 0.
PODS = {"a": (0, 3000), "b": (600, 3600), "c": (3720, LENGTH_S)}
GAUGES = {
    ("replicas", "real"): 8,
    ("replicas", "chosen"): 2,
    ("wait_seconds", "real"): 1,
    ("wait_seconds", "chosen"): 70,
    ("upper_bound", ""): 0,
    ("replica_capacity", ""): 5,
    ("partitions", ""): 8,
    ("target_delay_seconds", ""): 60,
    ("lag_triggers", ""): 1,
}
RATES = {("messages_total", ""): 8, ("late_messages_total", "real"): 0, ("late_messages_total", "chosen"): 0.4}
# The second has the same name, twice the values, and the labels that it gets without honor_labels.
OBJECTS = {'namespace="shop"': 1, 'namespace="gantry-system",exported_namespace="other"': 2}


def samples(start):
    for (metric, size), value in (GAUGES | RATES).items():
        for namespace, factor in OBJECTS.items():
            for pod, (first, last) in PODS.items():
                labels = f'name="billing",{namespace},pod="{pod}"' + (f',size="{size}"' if size else "")
                for at in range(first, last + 1, STEP_S):
                    total = value * factor * (at - first if metric.endswith("_total") else 1)
                    yield f"gantry_scaler_observed_{metric}{{{labels}}} {total} {start + at}\n"


@pytest.fixture(scope="module")
def prometheus(tmp_path_factory):
    directory, address = tmp_path_factory.mktemp("observed"), ports.free_address()
    (directory / "samples").write_text("".join(samples(int(time.time()) - LENGTH_S - 3600)) + "# EOF\n")
    (directory / "config").write_text("{}")
    backfill = ["promtool", "tsdb", "create-blocks-from", "openmetrics", directory / "samples", directory / "tsdb"]
    subprocess.run(backfill, check=True, capture_output=True)
    flags = [f"--config.file={directory}/config", f"--storage.tsdb.path={directory}/tsdb"]
    # Backfilled series have no staleness markers, so a short lookback ends them.
    process = Process(["prometheus", *flags, f"--web.listen-address={address}", "--query.lookback-delta=20s"])
    try:
        wire.wait_until(lambda: simulate(address, "shop/billing", check=False).returncode == 0, 60, "Prometheus")
        yield address
    finally:
        process.stop()


def simulate(address, name, *flags, check=True):
    return gantry.command("simulate", "--prometheus", f"http://{address}", "--observed", name, *flags, check=check)


@pytest.mark.parametrize(("name", "factor"), [("shop/billing", 1), ("other/billing", 2)])
def test_the_totals_cover_all_pods_once(prometheus, name, factor):
    real, predicted = json.loads(simulate(prometheus, name, "-o", "json").stdout)["policies"]

    assert real["replica_hours"] == pytest.approx(16 * factor, rel=0.01)
    assert predicted["replica_hours"] == pytest.approx(4 * factor, rel=0.01)
    assert (real["late_share"], predicted["late_share"]) == (0, pytest.approx(0.05, rel=0.01))
    assert predicted["worst_age_ms"] == 70_000 * factor


def test_the_page_leads_with_the_saving(prometheus, tmp_path):
    done = simulate(prometheus, "shop/billing", "--report", tmp_path / "report.html")

    page = (tmp_path / "report.html").read_text()
    assert "(75 %). 5.0 % of the messages would have been late, instead of 0.0 %" in page
    assert "<h1>shop/billing</h1>" in page
    # The arrivals have one line. The replicas and the waits each have the real and the predicted one.
    assert [chart.count("<path") for chart in page.split("<svg")[1:]] == [1, 2, 2]
    assert len(re.findall(r">\d\d:\d\d</text>", page)) == 15
    assert "FLOOR" not in page
    assert "without samples are filled" in done.stderr


def test_another_policy_runs_on_the_recorded_arrivals(prometheus):
    policy = gantry.ROOT / "deploy/examples/lag.yaml"

    _, simulated = json.loads(simulate(prometheus, "shop/billing", "--policy", policy, "-o", "json").stdout)["policies"]

    assert simulated["floor_replica_hours"] == pytest.approx(8 / 5 * 2, rel=0.02)


def test_an_unknown_workload_is_an_error(prometheus):
    done = simulate(prometheus, "shop/unheard", check=False)

    assert done.returncode != 0 and "check that the scaler observes it" in done.stderr
