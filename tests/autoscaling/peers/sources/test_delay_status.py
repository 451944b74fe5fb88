"""What the scaler and `gantry up` tell a delay target about its workload, and what they report about its messages."""

import contextlib
import json
import re
import subprocess
import threading
import time
import urllib.request

import pytest
from support import gantry as commands
from support.process import Process
from test_scaler_events import ApiServer

DEMO = commands.ROOT / "examples/delay-target"
EXTERNAL = "external.metrics.k8s.io/v1beta1/namespaces/shop/orders-lag"


@pytest.fixture
def pages():
    """Replaces the API server of `start_scaler`."""
    with ApiServer() as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def trigger(binary, tmp_path):
    """A delay target on a topic with 8 messages."""
    broker = commands.Broker(binary, tmp_path / "broker")
    commands.command("topic", "create", "orders", "--queues", 8, "--namesrv", broker.namesrv)
    commands.command("send", "--topic", "orders", "--count", 8, "--namesrv", broker.namesrv)
    options = {"nameServers": broker.namesrv, "topic": "orders", "consumerGroup": "workers", "lagThreshold": "100"}
    yield options | {"offsetResetPolicy": "earliest", "targetDelaySeconds": "2"}
    broker.stop()


def hpa(name, replicas):
    metric = {"type": "External", "external": {"metric": {"name": "orders-lag"}}}
    active = {"type": "ScalingActive", "status": "True"}
    return {
        "metadata": {"namespace": "shop", "name": name},
        "spec": {"maxReplicas": 8, "metrics": [metric]},
        "status": {"currentReplicas": replicas, "desiredReplicas": replicas, "conditions": [active]},
    }


def gauges(text, prefix):
    return {name: float(value) for name, value in re.findall(rf"^{prefix}_trigger_(\w+){{.*}} (\S+)$", text, re.M)}


@pytest.mark.parametrize(
    ("caller", "api", "size"),
    [("keda", "has the HPA", 1), ("hpa", "has the HPA", 1), ("keda", "is silent", 3), ("keda", "has no HPA yet", 1)],
)
def test_the_current_size_is_the_replicas_if_known(binary, start_scaler, pages, trigger, eventually, caller, api, size):
    """Three members share one address. Before a new HPA's first sync, they count as one pod."""
    pages.hpas = [hpa("keda-hpa-orders" if caller == "keda" else "plain", 1)] if api == "has the HPA" else []
    pages.lists = api != "is silent"
    trigger["targetDelaySeconds"] = "600"
    flags = ["--topic", "orders", "--group", "workers", "--namesrv", trigger["nameServers"]]
    scaler = start_scaler({"metrics": [{"name": "orders-lag", "metadata": trigger}]})
    with contextlib.ExitStack() as stack:
        for _ in range(3):
            stack.callback(Process([binary, "consume", *flags, "--cost", "1h"]).kill)
        eventually(lambda: json.loads(commands.command("lag", *flags, "-o", "json").stdout)["consumers"] == 3)

        value = scaler.value(trigger, "lag") if caller == "keda" else int(scaler.api(EXTERNAL)["items"][0]["value"])

    assert value == 100 * size
    assert gauges(scaler.series(), "gantry_scaler")["target_delay_seconds"] == 600


def test_a_scaler_on_standby_knows_the_size_in_its_first_response(start_scaler, pages, trigger, monkeypatch):
    monkeypatch.setenv("GANTRY_SCALER_STANDBY", "true")
    pages.hpas = [hpa("keda-hpa-orders", 5)]
    scaler = start_scaler()
    assert scaler.value(trigger | {"targetDelaySeconds": "600"}, "lag") == 500


def test_the_scaler_reports_a_miss_with_its_cause(start_scaler, pages, trigger, eventually, gantry, tmp_path):
    scaler = start_scaler(events={"enabled": True})

    def events_after_a_poll():
        time.sleep(1)
        scaler.value(trigger, "lag")
        return [event for event in pages.events if event["reason"] == "DelayTargetMissed"]

    (event,) = eventually(events_after_a_poll)

    assert "the target of 2 s is missed: nothing has been committed" in event["message"]
    exported = gauges(scaler.series(), "gantry_scaler")
    assert (exported["target_delay_seconds"], exported["target_missed"], exported["late_ratio"]) == (2, 1, 1)
    assert exported["wait_seconds"] > 2
    assert scaler.triggers()[0]["delay"]["cause"] == "not_consuming"
    address = re.search(r"scaler: page (\S+)", (tmp_path / "scaler.log").read_text())[1]
    assert re.search(r"delay +the target of 2 s is missed: nothing", gantry("explain", "--http", address).stdout)


def test_the_demo_starts_and_up_reports_its_target(binary, eventually, gantry):
    demo = Process([DEMO / "run", "--duration", "170s"], env={"GANTRY": str(binary)})
    try:
        url = eventually(lambda: re.search(r"page +(http\S+)", "\n".join(demo.out)))[1]

        def exported():
            with urllib.request.urlopen(f"{url}metrics", timeout=30) as response:
                found = gauges(response.read().decode(), "gantry_up")
            return "wait_seconds" in found and found

        assert eventually(exported).items() >= {"target_delay_seconds": 20, "target_missed": 0}.items()
        assert re.search(r"delay +the target of 20 s is met", gantry("explain", "--http", url).stdout)
        eventually(lambda: re.search(r"measured +one replica handles", gantry("explain", "--http", url).stdout))
    finally:
        demo.stop()


def test_up_names_the_phases_and_prints_each_result_when_the_load_is_consumed(binary, eventually, tmp_path):
    subprocess.run([DEMO / "load", "describe", tmp_path], check=True)
    (tmp_path / "load").write_text(f"#!/bin/sh\necho chatter; echo phase: a burst; {binary} send -t orders -c 16\n")
    (tmp_path / "load").chmod(0o755)
    variables = "--env", f"COSTS={tmp_path}", "--env", f"EXAMPLE={tmp_path}"
    listen = [f"--{flag}=127.0.0.1:0" for flag in ("http", "listen", "namesrv-listen")]
    up = Process([binary, "up", "-f", DEMO / "orders.yaml", "--generate", *listen, *variables])
    try:
        eventually(lambda: "result for threshold: longest wait" in "\n".join(up.out))
        text = "\n".join(up.out)
        assert re.search(r"phase: a burst\n.*result for orders: longest wait", text, re.S)
        assert "chatter" not in text
        with urllib.request.urlopen(re.search(r"page +(http\S+)", text)[1] + "api/state", timeout=30) as response:
            workloads = json.load(response)["sample"]["workloads"]
        assert [(one["lag"], one["consumed"]) for one in workloads] == [(0, 16), (0, 16)]
    finally:
        up.stop()


@pytest.mark.long
def test_the_demo_scales_out_for_the_slow_handler_and_back(binary, tmp_path):
    report = tmp_path / "report.json"
    subprocess.run([DEMO / "run", "--duration", "400s", "--report", report], check=True, timeout=450)

    orders, twin = json.loads(report.read_text())["results"]
    # From 120 to 195 s, the database is the limit.
    before = [point for point in orders["timeline"] if point["t_s"] < 120]
    limited = [point["replicas"] for point in orders["timeline"] if 120 <= point["t_s"] < 195]
    assert max(point["replicas"] for point in before) >= 4
    assert 2 < max(point["wait_s"] or 0 for point in before) < 30
    assert limited[-1] <= limited[0], "replicas that did not help are taken back"
    assert orders["late_ratio"] < twin["late_ratio"]
    assert orders["replicas"] == 1


@pytest.mark.parametrize("content", [None, "", "20", "fast"])
def test_consume_refuses_a_wrong_cost_file(gantry, tmp_path, content):
    if content is not None:
        (tmp_path / "cost").write_text(content)

    done = gantry("consume", "-n", "127.0.0.1:1", "-t", "orders", "-g", "workers", "--cost-file", tmp_path / "cost")

    assert (done.returncode, "--cost-file" in done.stderr) == (2, True)
