"""KEDA scales real consumers, and `gantry survey -f` reports the saving and the late share that the test counts."""

import contextlib
import json
import statistics
import subprocess
import time
import urllib.request

import pytest
from harness.daemon import wait_until
from harness.kubelet import Kubelet
from harness.scaler import Scaler
from harness.timed_workload import RocketmqTopic, TimedWorkload
from harness.workloads import ScaledObject
from support import ports, prometheus_server
from support.process import Process

pytestmark = [pytest.mark.long, pytest.mark.seconds(700), pytest.mark.usefixtures("keda")]

QUEUES, COST_MS, TARGET_S = 8, 200, 15
FIRST_SIZE, MAXIMUM = 4, 2
# Seconds, and messages a second. A pod handles five a second, so the maximum is too low for the burst.
LOAD = ((110, 2), (60, 18), (170, 2))


def is_recorded(url, group):
    query = f"{url}/api/v1/query?query=gantry_rocketmq_group_consumed_messages_total"
    with urllib.request.urlopen(query, timeout=10) as response:
        return group in response.read().decode()


def run_load(workload):
    """Returns the Deployment's size in each second."""
    started, sizes = time.monotonic(), []
    for rate in (rate for length_s, rate in LOAD for _ in range(length_s)):
        for _ in range(rate):
            workload.send(len(workload.sent) % QUEUES, COST_MS)
        sizes.append(workload.replicas())
        time.sleep(max(0, started + len(sizes) - time.monotonic()))
    return sizes


def test_the_survey_agrees_with_the_tests_own_count(plane, names, binary, brokers, tmp_path):
    shop = plane.namespace("real-result", runs_pods=True)
    cluster, exporter = brokers("gantry"), ports.free_address()
    with contextlib.ExitStack() as stack:
        stack.callback(plane.api.kubectl, "delete", "namespace", shop, "--wait=false")
        stack.callback(Kubelet(plane, shop, tmp_path).stop)
        scaler = Scaler(
            binary, tmp_path / "scaler", names, "scaler-copies", "tests", copy=0, kubeconfig=plane.kubeconfig
        )
        stack.callback(scaler.start().kill)
        topic = RocketmqTopic(cluster, "real-result", QUEUES, connections=1)
        workload = TimedWorkload(plane, shop, topic, tmp_path / "consumers", replicas=FIRST_SIZE)
        for queue in range(QUEUES):
            workload.send(queue, COST_MS)
        wait_until(lambda: len(workload.handled()) == QUEUES, 120, "running consumers", every_s=1)
        stack.callback(Process([binary, "exporter", *topic.flags, "--listen", exporter, "--interval=1s"]).stop)
        url = stack.enter_context(prometheus_server.serving(tmp_path / "prometheus", [exporter], scrape_s=1))
        wait_until(lambda: is_recorded(url, topic.name), 60, "recorded offsets", every_s=1)

        created = time.time()
        options = {"topic": topic.name, "consumerGroup": topic.name, "targetDelaySeconds": str(TARGET_S)}
        ScaledObject(
            plane, shop, topic.name, scaler.address, topic.options | options, cooldown_s=600, max_replicas=MAXIMUM
        )
        sizes = run_load(workload)
        objects = plane.api.kubectl("get", "scaledobjects", "-n", shop, "-o", "yaml")
        command = [binary, "survey", "--prometheus", url, "-f", "-", "--range=20m", "--step=2s", "-o", "json"]
        done = subprocess.run(command, input=objects, text=True, stdout=subprocess.PIPE, check=True, timeout=120)
    [row] = json.loads(done.stdout)["workloads"]
    saving = 1 - statistics.mean(sizes) / FIRST_SIZE
    late_share = statistics.mean(wait_s > TARGET_S for wait_s in workload.waits_s(created))
    print(f"counted: saving {saving:.3f}, late {late_share:.3f}; surveyed: {row}")
    assert saving > 0.3 and late_share > 0.2
    assert row["applied"]["saving_share"] == pytest.approx(saving, abs=0.03)
    assert row["late_share"] == pytest.approx(late_share, abs=0.03)
    assert (row["applied"]["result"], row["applied"]["size_when_created"]) == ("missed_target", FIRST_SIZE)
