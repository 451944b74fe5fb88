"""The RocketMQ table of src/monitoring/lag/README.md. `pytest -s` prints what each reader reported."""

import contextlib
import json
import re
import subprocess
import time
import urllib.request

import fault_cluster
import pytest
from lag_readers import Readers
from support import gantry, java, ports, wire, workers
from support.codes import DELETE_SUBSCRIPTIONGROUP, QUERY_CONSUMER_OFFSET, UPDATE_AND_CREATE_SUBSCRIPTIONGROUP
from support.process import Process
from support.waiting import settles

pytestmark = pytest.mark.long
GROUP = "mailers"
BOTH = "broker-a,broker-b"
ROUTE_MAX_AGE_S = 30
# What readers may report for 40 messages that are all on broker-b. None is unknown.
FAULTS = {
    "name server dead": {40},
    "name server silent": {40},
    "name server slow": {40},
    "name server lacks a broker": {40},
    "broker silent": {None},
    "broker slow": {40, None},
    "broker dead": {None},
}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with contextlib.ExitStack() as stack:
        yield fault_cluster.Cluster(stack, tmp_path_factory.mktemp("cluster"))


def create(cluster, topic, *brokers):
    cluster.create(topic, *brokers)
    for broker in brokers:
        broker.commit(topic, GROUP)


@pytest.fixture(scope="module")
def backlogs(cluster):
    create(cluster, "spread", cluster.a, cluster.b)
    create(cluster, "only-a", cluster.a)
    cluster.b.send("spread", 40)
    cluster.a.send("only-a", 7)


def wait_for_new_readings(readers):
    """An exporter cycle lasts as long as the scaler keeps a reading."""
    first = readers.cycles()
    settles(lambda: readers.cycles() >= first + 3, True)


def observe(label, readers, topic, seconds=0, **options):
    """The values of each reader in at least three rounds. Only the CLI and the scaler get `options`."""
    seen = {"cli": set(), "scaler": set(), "exporter": set()}
    rounds, slowest, end = 0, 0, time.monotonic() + seconds
    while rounds < 3 or time.monotonic() < end:
        seen["cli"].add(readers.cli(topic, GROUP, **options).get("lag"))
        seen["scaler"].add(readers.scaler(topic, GROUP, **options))
        slowest = max(slowest, readers.last_call_s)
        seen["exporter"].add(readers.exporter("lag_messages", topic=topic, group=GROUP))
        rounds += 1
        time.sleep(1)
    print(f"\n{label}, {topic}: {seen}; slowest of {rounds} scaler calls {slowest:.2f} s")
    return set.union(*seen.values())


@pytest.mark.usefixtures("backlogs")
@pytest.mark.parametrize("fault", FAULTS)
def test_server_fault(stack, cluster, fault):
    running = Readers(stack, cluster.namesrv)
    running.expect(40, "spread", GROUP)
    running.expect(7, "only-a", GROUP)
    with cluster.fault(fault):
        # The onset, and for name servers also the next refresh of the route.
        seconds = ROUTE_MAX_AGE_S + 3 if fault.startswith("name server") else 0
        assert observe(fault, running, "only-a", seconds) == {7}
        wait_for_new_readings(running)
        options, flags = {}, []
        if fault == "broker dead":
            settles(lambda: running.scaler("spread", GROUP), None)
            # A documented limit: a reader that starts now must be told of the broker.
            options, flags = {"expectedBrokers": BOTH}, [f"--expected-brokers={BOTH}"]
        assert observe(fault, running, "spread", **options) <= FAULTS[fault]

        restarted = Readers(stack, cluster.namesrv, *flags)
        settles(lambda: restarted.cycles() > 0, True)
        assert observe(f"{fault}, restarted", restarted, "spread", **options) <= FAULTS[fault]
        # The exporter cannot know which topics an expected broker holds before it has read it.
        assert observe(f"{fault}, restarted", restarted, "only-a") == ({7, None} if flags else {7})
        assert restarted.scaler("only-a", GROUP) == 7
    for readers in (running, restarted):
        readers.expect(40, "spread", GROUP)
        readers.expect(7, "only-a", GROUP)


@pytest.mark.usefixtures("backlogs")
def test_disagreement_is_reported_and_the_proxy_serves_all_brokers(stack, cluster):
    first = cluster.name_servers[0].address
    readers = Readers(stack, cluster.namesrv)

    def findings():
        listed = gantry.document("doctor", "-n", cluster.namesrv, check=False, timeout_s=120)
        return {one["check"]: one["found"] for one in listed}

    with cluster.fault("name server lacks a broker"):
        assert findings()["name servers disagree"] == f"name server {first} does not list broker-b"
        settles(lambda: readers.series("gantry_exporter_name_server_disagreements", address=first), 1)
        assert "does not list broker-b" in readers.cli("spread", GROUP)["warnings"][0]
        assert readers.cli("spread", GROUP, expectedBrokers=BOTH)["lag"] == 40
        proxies = [
            stack.enter_context(gantry.Proxy(gantry.path(), cluster.namesrv, f"--broker-ports={port + 2}-{port + 5}"))
            for port in (ports.free(8), ports.free(8))
        ]
        # Each proxy gives its own addresses for the brokers, which is no disagreement.
        addresses = ";".join(proxy.address for proxy in proxies)
        reading = gantry.document("lag", "-n", addresses, "-t", "spread", "-g", GROUP)
        assert (reading["lag"], reading["estimates"], reading["warnings"]) == (40, [], [])
    settles(lambda: "name servers agree" in findings(), True)
    settles(lambda: readers.series("gantry_exporter_name_server_disagreements", address=first), 0)


def add_queues(cluster, topic):
    cluster.create(topic, cluster.a, queues=4)
    return cluster.a, [2, 3]


def add_broker(cluster, topic):
    cluster.create(topic, cluster.b)
    return cluster.b, [0, 1]


def move(cluster, topic):
    cluster.delete(topic, cluster.a, cluster.b)
    return add_broker(cluster, topic)


def move_unseen_by_one_name_server(cluster, topic):
    cluster.delete(topic, cluster.a, cluster.b, name_servers=cluster.name_servers[1:])
    return add_broker(cluster, topic)


def recreate(cluster, topic):
    cluster.delete(topic, cluster.a, cluster.b)
    cluster.create(topic, cluster.a)
    return cluster.a, [0, 1]


@pytest.mark.parametrize("change", [add_queues, add_broker, move, move_unseen_by_one_name_server, recreate])
def test_topic_change(stack, cluster, change):
    topic = change.__name__
    create(cluster, topic, cluster.a)
    cluster.a.send(topic, 100)
    cluster.a.commit(topic, GROUP, (50, 50))
    readers = Readers(stack, cluster.namesrv)
    readers.expect(0, topic, GROUP)
    broker, queues = change(cluster, topic)
    for queue in queues:
        broker.send(topic, 20, first_queue=queue, queues=1)
    assert readers.cli(topic, GROUP)["lag"] == 40
    if change is add_broker:
        settles(lambda: readers.scaler(topic, GROUP), 40)  # With the next refresh of the route.
    wait_for_new_readings(readers)
    # Deleting a topic deletes its offsets, and the exporter finds groups by them.
    keeps_offsets = change in (add_queues, add_broker)
    assert observe("changed", readers, topic) == ({40} if keeps_offsets else {40, None})
    assert readers.scaler(topic, GROUP) == 40
    if not keeps_offsets:
        broker.commit(topic, GROUP)
    readers.expect(40, topic, GROUP)


def test_switched_off_and_deleted_group(stack, cluster):
    broker, topic, group = cluster.a, "paused", "pausers"
    cluster.create(topic, broker)
    broker.commit(topic, group)
    broker.send(topic, 40)
    broker.request(
        UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, json.dumps({"groupName": group, "consumeEnable": False}).encode()
    )
    broker.update_topic(topic, perm=2)
    expected = [
        "broker-a: consumption is switched off: group pausers has consumeEnable=false",
        "broker-a: consumption is switched off: topic paused has no read permission",
    ]
    readers = Readers(stack, cluster.namesrv)
    readers.expect(40, topic, group)
    assert sorted(readers.cli(topic, group)["warnings"]) == expected
    assert gantry.document("group", "describe", group, "-n", cluster.namesrv)["warnings"] == expected

    for one in (cluster.a, cluster.b):
        one.request(DELETE_SUBSCRIPTIONGROUP, groupName=group, cleanOffset="false")
    assert readers.cli(topic, group)["lag"] == 40
    settles(lambda: readers.exporter("lag_messages", group=group), None)
    assert readers.exporter("consumers", group=group) is None
    assert group not in gantry.command("group", "list", "-n", cluster.namesrv).stdout


class Workload:
    """`gantry up` with consumers that scale from zero. It keeps the keys of all acknowledged messages."""

    def __init__(self, stack, cluster, directory, topic, consumer, **options):
        self._topic, self._logs = topic, directory / "logs"
        self._http = ports.free_address()
        self.group = f"{topic}-workers"
        self.acknowledged = set()
        if consumer == "java":
            subprocess.run([java.SCRIPT, "compile", workers.JAVA_SOURCE], check=True, timeout=600)
            command = [java.SCRIPT, "run", directory / "home", workers.JAVA_SOURCE]
            command += [f"-namesrv={cluster.namesrv}", f"-topic={topic}", f"-group={self.group}"]
        else:
            command = [gantry.path(), "consume", "-n", cluster.namesrv, "-t", topic, "-g", self.group]
            command += ["--from", "latest", "-o", "json"]
        container = {"name": "worker", "image": "worker", "command": [str(part) for part in command]}
        labels = {"app": "worker"}
        pod = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
        deployment = {"replicas": 0, "selector": {"matchLabels": labels}, "template": pod}
        trigger = {"scalerAddress": "scaler:6000", "nameServers": cluster.namesrv, "topic": topic}
        trigger |= {"consumerGroup": self.group, "lagThreshold": "30", **options}
        scaled = {"scaleTargetRef": {"name": "worker"}, "pollingInterval": 1, "cooldownPeriod": 2, "maxReplicaCount": 2}
        scaled["triggers"] = [{"type": "external-push", "metadata": trigger}]
        objects = [("apps/v1", "Deployment", deployment), ("keda.sh/v1alpha1", "ScaledObject", scaled)]
        documents = [{"apiVersion": v, "kind": k, "metadata": {"name": "worker"}, "spec": s} for v, k, s in objects]
        manifest = directory / "workload.yaml"
        manifest.write_text("\n---\n".join(map(json.dumps, documents)))
        flags = ["-f", manifest, "--namesrv", cluster.namesrv, "--http", self._http, "--logs", self._logs]
        self._up = Process([gantry.path(), "up", *flags])
        stack.callback(self._up.stop, 30)
        wire.wait_until(lambda: self._totals()["lag"] is not None, 120, "the first reading")

    def _totals(self):
        assert self._up.code is None, self._up.tail()
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{self._http}/api/state", timeout=30) as response:
            return json.load(response)["totals"]

    def send(self, broker, queues):
        for queue in queues:
            for _ in range(10):
                key = f"key-{len(self.acknowledged)}"
                broker.send(self._topic, 1, first_queue=queue, queues=1, KEYS=key)
                self.acknowledged.add(key)

    def wait_for_replicas(self, running):
        settles(lambda: self._totals()["replicas"] > 0, running)

    def drain(self, label):
        def missing():
            text = "".join(log.read_text() for log in self._logs.rglob("*") if log.is_file())
            return self.acknowledged - set(re.findall(r"key-\d+", re.sub(r"event start .*", "", text)))

        settles(missing, set())
        self.wait_for_replicas(False)
        print(f"\n{label}: all {len(self.acknowledged)} messages consumed")


@pytest.mark.seconds(1800)
def test_stock_consumers_scale_from_zero_through_every_fault(stack, cluster, tmp_path):
    topic = "orders"
    cluster.create(topic, cluster.a)
    workload = Workload(stack, cluster, tmp_path, topic, "java")
    workload.send(cluster.a, [0, 1])
    workload.drain("new group")
    for change in (add_queues, move, recreate, add_broker):
        workload.send(*change(cluster, topic))
        workload.drain(change.__name__)
    for fault, values in FAULTS.items():
        with cluster.fault(fault):
            workload.send(cluster.a if values == {None} else cluster.b, [0, 1])
            workload.wait_for_replicas(True)
        workload.drain(fault)


@pytest.mark.parametrize("consumer", ["java", "gantry"])
def test_under_latest_a_consumer_commits_in_new_queues_before_their_first_message(stack, cluster, tmp_path, consumer):
    topic = f"latest-{consumer}"
    cluster.create(topic, cluster.a)
    workload = Workload(stack, cluster, tmp_path, topic, consumer, offsetResetPolicy="latest")
    for change in (None, add_queues, add_broker):
        broker, queues = change(cluster, topic) if change else (cluster.a, [0, 1])
        for queue in queues:
            fields = {"topic": topic, "consumerGroup": workload.group, "queueId": str(queue)}
            fields["setZeroIfNotFound"] = "false"
            settles(lambda b=broker, f=fields: wire.call(b.address, QUERY_CONSUMER_OFFSET, f, timeout_s=60).code, 0)
        workload.wait_for_replicas(False)
        workload.send(broker, queues)
        workload.drain(change.__name__ if change else "new group")
