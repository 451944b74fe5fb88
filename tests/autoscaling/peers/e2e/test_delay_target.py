"""Stock KEDA scales real consumers to a delay target, through two scaler replicas that are restarted."""

import concurrent.futures
import contextlib
import subprocess
import threading
import time

import pytest
from harness.daemon import wait_until
from harness.scaler import Scaler
from harness.workloads import Deployment, Recorder, ScaledObject

RATE = 24
# 24/s on 8 queues at 10/s each: three replicas are enough, and four leave headroom. The threshold alone asks for one.
OPTIONS = {"lagThreshold": "100000", "targetDelaySeconds": "30", "replicaCapacity": "10"}
STABLE = "with 2 replicas (20/s)"  # The planner has tried the next smaller size.


def run_workload(binary, cluster, topic, deployment, stopping):
    """Sends at a steady rate, and keeps one consumer running for each replica."""
    command = [binary, "consume", "-n", cluster.namesrv, "-t", topic, "-g", topic, "--cost", "90ms"]
    consumers, sends, next_send = [], [], time.monotonic()
    senders = concurrent.futures.ThreadPoolExecutor(4)  # One cannot keep the rate with a slow broker.
    try:
        while not stopping.wait(max(0, next_send - time.monotonic())):
            next_send += 8 / RATE
            sends.append(senders.submit(cluster.send, topic, 8))
            while sends and sends[0].done():
                sends.pop(0).result()
            if len(consumers) < deployment.replicas():
                consumers.append(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
    finally:
        senders.shutdown(cancel_futures=True)
        for consumer in consumers:
            consumer.kill()
            consumer.wait()


def sizing(scaler):
    return " ".join(line for trigger in scaler.page()["triggers"] for line in trigger["metrics"][0].get("sizing", []))


@pytest.mark.long
@pytest.mark.seconds(400)
@pytest.mark.usefixtures("keda")
@pytest.mark.parametrize("server", ["gantry", "java"])
def test_replicas_survive_scaler_restarts(plane, names, binary, brokers, server, namespace, tmp_path):
    cluster = brokers(server)
    topic = cluster.group(cluster.topic("delay"))
    deployment = Deployment(plane, namespace, "delay")
    with contextlib.ExitStack() as stack:
        scalers = [Scaler(binary, tmp_path / str(i), names, "scaler-copies", "tests", copy=i) for i in range(2)]
        for scaler in scalers:
            stack.callback(scaler.start().kill)
        stopping = threading.Event()
        workload = threading.Thread(target=run_workload, args=(binary, cluster, topic, deployment, stopping))
        workload.start()
        stack.callback(workload.join)
        stack.callback(stopping.set)
        options = {"nameServers": cluster.namesrv, "topic": topic, "consumerGroup": topic} | OPTIONS
        ScaledObject(plane, namespace, "delay", scalers[0].address, options, cooldown_s=5).wait_until_ready()
        deployment.wait_for(lambda replicas: replicas in (3, 4), 90)
        # These scalers cannot read the Deployment, so they know its size only once all consumers have joined.
        wait_until(lambda: any(STABLE in sizing(scaler) for scaler in scalers), 120, "stable size", every_s=0.5)

        recorder = Recorder(plane, namespace, "delay")
        for scaler in scalers:
            scaler.kill()
            scaler.start()
        for state in ("not measured yet", STABLE):
            wait_until(lambda state=state: any(state in sizing(one) for one in scalers), 120, state, every_s=0.5)
        print([sizing(scaler) for scaler in scalers])
        assert set(recorder.stop()) <= {3, 4}
