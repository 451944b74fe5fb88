"""`gantry up` scales stock consumers to zero and back. Every acknowledged record must be consumed."""

import contextlib
import json
import sys
import time
import urllib.request
import uuid
from pathlib import Path

import pytest
from confluent_kafka import Producer
from confluent_kafka.admin import NewPartitions
from kafka_broker import results
from kafka_cluster import group_at
from support import ports
from support.waiting import eventually

CONSUMER = Path(__file__).with_name("recording_consumer.py")


class Workload:
    def __init__(self, gantry, bootstrap, name, directory, **options):
        self.gantry, self.bootstrap, self.name, self.directory = gantry, bootstrap, name, directory
        self.acknowledged = set()
        self.port = None
        policy = options.get("offsetResetPolicy", "latest")
        container = {"name": "app", "command": [sys.executable, str(CONSUMER), bootstrap, name, policy, str(directory)]}
        pod = {"metadata": {"labels": {"app": "app"}}, "spec": {"containers": [container]}}
        deployment = {"replicas": 0, "selector": {"matchLabels": {"app": "app"}}, "template": pod}
        metadata = {"bootstrapServers": bootstrap, "consumerGroup": name, "topic": name} | options
        scaled = {"scaleTargetRef": {"name": "app"}, "pollingInterval": 1, "cooldownPeriod": 0, "maxReplicaCount": 2}
        scaled["triggers"] = [{"type": "kafka", "metadata": metadata}]
        objects = [("apps/v1", "Deployment", deployment), ("keda.sh/v1alpha1", "ScaledObject", scaled)]
        documents = [
            {"apiVersion": api, "kind": kind, "metadata": {"name": "app"}, "spec": spec} for api, kind, spec in objects
        ]
        (directory / "app.yaml").write_text("\n---\n".join(map(json.dumps, documents)))
        (directory / "consumed").touch()

    def take_over(self, **spec):
        """Adds `spec` to the ScaledObject, and replaces that with the output of `gantry init`."""
        path = self.directory / "app.yaml"
        deployment, scaled = map(json.loads, path.read_text().split("\n---\n"))
        scaled["spec"] |= spec
        path.write_text(json.dumps(scaled))
        done = self.gantry.run("init", "--watch=0s", "--from-scaled-object", path)
        assert done.returncode == 0, done.stderr
        path.write_text(f"{json.dumps(deployment)}\n---\n{done.stdout}")

    def running(self):
        self.port = ports.free(1)
        addresses = ["--bootstrap-server", self.bootstrap, "--http", f"127.0.0.1:{self.port}"]
        return self.gantry.server(self.port, "up", "-f", self.directory / "app.yaml", *addresses)

    def state(self):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/api/state", timeout=30) as response:
            return json.load(response)

    def wait_for_zero(self):
        eventually(lambda: {"lag": 0, "replicas": 0}.items() <= self.state()["totals"].items(), "zero replicas")

    def wait_for_consumer(self, partition):
        eventually((self.directory / f"reading-{partition}").exists, "running consumer")

    def write(self, partitions, count=40):
        """Returns the producer, which may still be sending."""

        def note(error, message):
            if not error:
                self.acknowledged.add(message.value())

        producer = Producer({"bootstrap.servers": self.bootstrap, "log_level": 0})
        for number in range(count):
            producer.produce(
                self.name, uuid.uuid4().hex, partition=partitions[number % len(partitions)], on_delivery=note
            )
        return producer

    def wait_until_consumed(self, producer):
        assert producer.flush(120) == 0
        eventually(lambda: self.acknowledged <= set((self.directory / "consumed").read_bytes().split()), "all records")


def add_an_empty_partition(broker, name):
    broker.backlog(name, [5], [5])
    results(broker.admin.create_partitions([NewPartitions(name, 2)]))
    eventually(lambda: len(broker.admin.list_topics(name, timeout=30).topics[name].partitions) == 2)
    return 1


def expire_the_commit(broker, name):
    broker.backlog(name, [10], [5])
    broker.delete_records(name, 10)
    return 0


def start_a_new_group(broker, name):
    broker.create_topic(name)
    return 0


def drain_a_transaction(broker, name):
    broker.create_topic(name)
    broker.begin_transaction(name, [5]).commit_transaction()
    broker.wait_for_end(name, 6)
    broker.commit(name, name, [5])
    return 0


@pytest.mark.parametrize(
    ("prepare", "options"),
    [
        (add_an_empty_partition, {}),
        pytest.param(add_an_empty_partition, {"activationLagThreshold": "5"}, marks=pytest.mark.long),
        pytest.param(expire_the_commit, {}, marks=pytest.mark.long),
        pytest.param(start_a_new_group, {}, marks=pytest.mark.long),
    ],
)
def test_a_consumer_runs_while_its_restart_would_skip_records(broker, gantry, name, tmp_path, prepare, options):
    partition = prepare(broker, name)
    workload = Workload(gantry, broker.bootstrap, name, tmp_path, **options)
    with workload.running():
        workload.wait_for_consumer(partition)
        workload.wait_until_consumed(workload.write([partition]))
        assert len(workload.acknowledged) == 40
        workload.wait_for_zero()


def test_a_takeover_of_an_idle_workload_skips_no_record(broker, gantry, name, tmp_path):
    partition = add_an_empty_partition(broker, name)
    workload = Workload(gantry, broker.bootstrap, name, tmp_path)
    workload.take_over(idleReplicaCount=0, minReplicaCount=1)
    with workload.running():
        workload.wait_for_consumer(partition)
        workload.wait_until_consumed(workload.write([partition]))
        assert len(workload.acknowledged) == 40


@pytest.mark.long
@pytest.mark.parametrize(
    ("prepare", "options"),
    [
        (drain_a_transaction, {}),
        (drain_a_transaction, {"excludePersistentLag": "true"}),
        (expire_the_commit, {"offsetResetPolicy": "earliest"}),
        (add_an_empty_partition, {"offsetResetPolicy": "earliest"}),
    ],
)
def test_no_record_is_skipped_after_scaling_to_zero(broker, gantry, name, tmp_path, prepare, options):
    partition = prepare(broker, name)
    workload = Workload(gantry, broker.bootstrap, name, tmp_path, **options)
    with workload.running():
        workload.wait_for_zero()
        workload.wait_until_consumed(workload.write([partition]))
        assert len(workload.acknowledged) == 40


@pytest.mark.long
@pytest.mark.seconds(1200)
def test_every_record_is_consumed_through_all_faults(cluster, gantry, name, tmp_path):
    name = group_at(2, name)
    cluster.direct.create_topic(name, 2, replica_assignment=[[2, 1], [1, 2]])
    workload = Workload(gantry, cluster.bootstrap, name, tmp_path, offsetResetPolicy="earliest")
    broker_faults = [cluster.silent_broker, cluster.slow_broker, cluster.dead_broker, cluster.outdated_broker]
    controller_faults = [cluster.silent_controller, cluster.slow_controller, cluster.dead_controller]

    def add_partition():
        results(cluster.direct.admin.create_partitions([NewPartitions(name, 3)]))
        eventually(lambda: len(cluster.metadata().topics[name].partitions) == 3)

    def recreate():
        cluster.direct.delete_topic(name)
        cluster.direct.create_topic(name, 3, replica_assignment=[[1], [2], [1]])

    with contextlib.ExitStack() as up:
        up.enter_context(workload.running())
        for fault in broker_faults + controller_faults:
            workload.wait_for_zero()
            with fault():
                producer = workload.write([0, 1])
                if fault == cluster.silent_broker:
                    up.close()
                    up.enter_context(workload.running())
                time.sleep(5)  # the length of the fault
            cluster.wait_until_healthy()
            workload.wait_until_consumed(producer)
        for change in (add_partition, lambda: cluster.move(name, [1]), recreate):
            workload.wait_for_zero()
            change()
            workload.wait_until_consumed(workload.write([0, 1, 2]))
        workload.wait_for_zero()
    assert len(workload.acknowledged) == 400
