"""Stock clients in a pod use two Apache brokers through the proxy's chart at its defaults."""

import contextlib
import json
import os
import subprocess
import sys
import time
import types
import uuid
from itertools import pairwise
from pathlib import Path

import pytest
from harness.daemon import wait_until
from harness.real_cluster import REGISTRY_IMAGE, VERSION
from harness.real_node import GATEWAY, PAUSE_IMAGE
from harness.real_workloads import apply
from support import gantry, golang, grpc_servers, java, wire
from support.codes import GET_BROKER_CLUSTER_INFO, GET_MAX_OFFSET, UPDATE_CONSUMER_OFFSET
from test_real_upgrade import PROXY, ROLLBACK, UPGRADE, change, old_charts, old_version, released  # noqa: F401

pytestmark = [pytest.mark.long, pytest.mark.seconds(900)]
# These are not RocketMQ's usual ports, which the chart must not assume.
NAME_SERVER_PORT, BROKER_PORTS = 29876, {"broker-a": 30911, "broker-b": 30921}
GO_KINDS = ["sync", "async", "oneway", "orderly", "transaction"]
ROUTE_REFRESH_S, DRAIN_S = 30, 90
QUEUES = 4


@pytest.fixture(scope="session")
def programs(tmp_path_factory):
    """Request it before `nodes`, whose network has no way out."""
    directory = tmp_path_factory.mktemp("clients")
    go, reason = golang.setup(directory)
    if reason := reason or java.setup():
        pytest.skip(reason)
    subprocess.run([sys.executable, "-m", "pip", "install", "-q", "--target", directory, "rocketmq==0.4.4"], check=True)
    return types.SimpleNamespace(directory=directory, go=go)


@pytest.fixture(scope="module")
def in_pod(programs, nodes):
    """The prefix of a command that runs with a pod's network and DNS."""
    marker = uuid.uuid4().hex
    spec = {"containers": [{"name": "main", "image": PAUSE_IMAGE, "args": [marker]}]}
    apply(nodes, "shop", {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "clients"}, "spec": spec})
    nodes.kubectl("wait", "-n", "shop", "--for=condition=Ready", "--timeout=120s", "pod/clients", timeout_s=150)
    pid = int(subprocess.check_output(["pgrep", "-f", f"^/pause {marker}"]))
    resolver = programs.directory / "resolv.conf"
    resolver.write_text(Path(f"/proc/{pid}/root/etc/resolv.conf").read_text())
    script = f'mount --bind {resolver} /etc/resolv.conf && exec "$@"'
    return ["nsenter", f"--net=/proc/{pid}/ns/net", "unshare", "--mount", "sh", "-c", script, "sh"]


@pytest.fixture
def brokers(in_pod, tmp_path):
    namesrv = f"{GATEWAY}:{NAME_SERVER_PORT}"
    with contextlib.ExitStack() as stack:
        stack.callback(java.namesrv(tmp_path / "namesrv", NAME_SERVER_PORT, f"bindAddress={GATEWAY}").kill)
        processes = {}
        for name, port in BROKER_PORTS.items():
            settings = f"brokerName={name}", f"brokerIP1={GATEWAY}", f"bindAddress={GATEWAY}"
            processes[name] = java.broker(tmp_path / name, port, namesrv, *settings, "waitTimeMillsInSendQueue=5000")
            stack.callback(processes[name].kill)
        wait_until(lambda: wire.call(namesrv, GET_BROKER_CLUSTER_INFO).body.count(b"brokerAddrs") == 2, 60, "brokers")
        addresses = {name: f"{GATEWAY}:{port}" for name, port in BROKER_PORTS.items()}
        yield grpc_servers.Server(None, namesrv, addresses, processes)


@pytest.fixture
def java_client(in_pod, tmp_path):
    with contextlib.closing(java.Driver(tmp_path / "driver", prefix=in_pod)) as driver:
        yield driver


@contextlib.contextmanager
def installed(nodes, charts, values):
    nodes.shell(
        f"helm install gantry-proxy {charts}/gantry-proxy -n gantry-system --create-namespace --wait "
        f"--set image.repository={REGISTRY_IMAGE},{values}"
    )
    try:
        yield
    finally:
        nodes.shell("helm uninstall gantry-proxy -n gantry-system --wait")


def start_sending(driver, topic, kind):
    options = {"kind": kind, "n": 10**6, "pause_ms": 50, "send_timeout_ms": 3_000, "timeout_s": 800}
    return driver.start("send", namesrv=PROXY, topic=topic, group=kind, key_prefix=kind, **options)


def wait_for_messages(brokers, topic):
    """Until each broker has stored some more."""
    before = stored(brokers, topic)
    wait_until(lambda: all(now > then for now, then in zip(stored(brokers, topic), before, strict=True)), 60, "sends")


def stored(brokers, topic):
    def end_of(address, queue):
        return int(wire.call(address, GET_MAX_OFFSET, {"topic": topic, "queueId": str(queue)}).fields["offset"])

    return [sum(end_of(address, queue) for queue in range(QUEUES)) for address in brokers.brokers.values()]


def check_go(programs, in_pod, brokers):
    for kind in GO_KINDS:
        brokers.topic(f"go-{kind}", queues=QUEUES)
    # The client accepts a host name only with this prefix.
    command = [*in_pod, programs.go, "-namesrv", f"http://{PROXY}", "-prefix", "go", *GO_KINDS]
    results = list(map(json.loads, subprocess.check_output(command, text=True, timeout=200).splitlines()))
    found = {one["kind"]: (one.get("error"), one["unique"], one["brokers"]) for one in results}
    assert found == dict.fromkeys(GO_KINDS, (None, 32, list(BROKER_PORTS)))


def check_python(programs, in_pod, brokers):
    topic = brokers.topic(brokers.group("python"), queues=QUEUES)
    brokers.topic(f"%RETRY%{topic}", queues=1)
    for queue in range(QUEUES):
        offset = {"consumerGroup": topic, "topic": topic, "queueId": str(queue), "commitOffset": "0"}
        brokers.admin(UPDATE_CONSUMER_OFFSET, offset)
    script = java.SCRIPT.parents[1] / "rocketmq-python/client_matrix.py"
    environment = os.environ | dict.fromkeys(("PYTHONPATH", "HOME"), str(programs.directory))
    output = subprocess.check_output(
        [*in_pod, sys.executable, script, f"{topic}={PROXY}"], env=environment, text=True, timeout=300
    )
    results = dict(line.split("\t")[2:] for line in output.splitlines() if line.startswith("RESULT\t"))
    results.pop("pull consumer", None)  # It skips messages with several brokers, also without a proxy.
    assert results == dict.fromkeys(("send and push", "one-way send", "delay level", "retry"), "ok")


def test_go_python_and_asynchronous_java_work_with_two_brokers(programs, nodes, in_pod, brokers, java_client):
    with installed(nodes, gantry.ROOT / "deploy/helm", f"nameServers={brokers.namesrv}"):
        check_go(programs, in_pod, brokers)
        check_python(programs, in_pod, brokers)

        topic = brokers.topic("asynchronous", queues=QUEUES)
        producer = start_sending(java_client, topic, "async")
        wait_for_messages(brokers, topic)
        brokers.process["broker-b"].kill()
        time.sleep(10)
        outcome = producer.stop().outcome(60)
        print("after the kill:", outcome["count"], "acknowledged;", outcome["errors"])
        # Each replica learns of the loss from a failed send. On the shared port, all 100 sends for broker-b would fail.
        assert len(outcome["errors"]) < 100 / 10


def test_an_upgrade_and_its_rollback_fail_no_send(nodes, brokers, java_client, old_charts, old_version):  # noqa: F811
    ports = ",".join(map(str, BROKER_PORTS.values()))
    with installed(nodes, old_charts, f"nameServers={brokers.namesrv},'networkPolicy.rocketmqPorts={{{ports}}}'"):
        topic = brokers.topic("rolling", queues=QUEUES)
        producers = [start_sending(java_client, topic, kind) for kind in ("normal", "async")]
        wait_for_messages(brokers, topic)
        for command, version in ((UPGRADE, VERSION), (ROLLBACK, old_version)):
            change(nodes, command, "proxy", "deploy", version)
            pods = "get", "pods", "-n", "gantry-system", "-o", "name"
            wait_until(lambda pods=pods: len(nodes.kubectl(*pods).split()) == 2, DRAIN_S + 30, "the drain", every_s=2)
            time.sleep(ROUTE_REFRESH_S + 5)
            wait_for_messages(brokers, topic)
        outcomes = [producer.stop().outcome(60) for producer in producers]
        for outcome in outcomes:
            times = sorted(message["at_ms"] for message in outcome["sent"])
            print(outcome["count"], "acknowledged; longest pause", max(b - a for a, b in pairwise(times)), "ms")
        assert [outcome["errors"] for outcome in outcomes] == [[], []]
        assert sum(stored(brokers, topic)) == sum(outcome["count"] for outcome in outcomes)
