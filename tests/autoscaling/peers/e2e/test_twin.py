"""A workload that may reach zero handles every message that a twin with one permanent replica handles, and repeats no
more. Its trigger comes from `gantry init` or from the manual. TWIN_SEED draws the events' order and moments."""

import concurrent.futures
import contextlib
import json
import os
import random
import re
import subprocess
import sys
import time
import uuid
from pathlib import Path

import pytest
import yaml
from confluent_kafka import TopicPartition
from confluent_kafka.admin import NewPartitions, OffsetSpec
from harness.daemon import wait_until
from harness.kubelet import Kubelet
from harness.scaler import Scaler
from harness.twins import Twins, holds_within
from kafka_broker import Broker, results
from support import gantry, grpc_servers, init_groups, java, wire, workers, wrong_clock
from support.codes import GET_ROUTEINFO_BY_TOPIC, SEND_MESSAGE, SET_MESSAGE_REQUEST_MODE, UPDATE_AND_CREATE_TOPIC
from test_three_commands import java_environment

pytestmark = [pytest.mark.long, pytest.mark.seconds(2400), pytest.mark.usefixtures("keda")]
SEED = int(os.environ.get("TWIN_SEED") or random.randrange(1_000_000))


def trigger_in_manual(page):
    text = (gantry.ROOT / "docs/autoscaling" / page).read_text()
    block = next(block for block in re.findall(r"```yaml\n(.*?)```", text, re.DOTALL) if "scalerAddress" in block)
    document = yaml.safe_load(block)
    return document.get("spec", document)["triggers"][0]["metadata"]


def trigger_of_init(twins, *connection):
    arguments = ["-g", twins.name, "--deployment", twins.name, "--min-replicas", "0", "--watch", "2s", *connection]
    return init_groups.trigger_of(gantry.command("init", *arguments, timeout_s=120))


class RocketmqTwins(Twins):
    quiet_s = 100  # A new POP group reports after about a minute.

    def __init__(self, *arguments, server, clock, written_by):
        super().__init__(*arguments)
        self.server, self.clock, self.written_by = server, clock, written_by
        self.first_topic = f"{self.name}-orders"
        self.options = {"topic": self.first_topic, "tag": "t0", "mode": "push"}
        self.queues = {}  # Their number, by topic and broker.
        self.set_queues(self.first_topic, "broker-a", 2)
        self.newest = [(self.first_topic, "broker-a", queue) for queue in range(2)]
        self.newest_tag = "t0"

    def command(self, group):
        options = self.options | {"namesrv": self.server.namesrv, "group": group, "threads": 1, "work_ms": 300}
        words = (f"-{key}={value}" for key, value in options.items())
        return [java.SCRIPT, "run", self.directory / f"home-{group}", workers.JAVA_SOURCE, *words]

    def trigger(self):
        if self.written_by == "init":
            return trigger_of_init(self, "--namesrv", self.server.namesrv)
        names = {"nameServers": self.server.namesrv, "topic": self.first_topic, "consumerGroup": self.name}
        return trigger_in_manual("keda.md") | names

    def write(self, keys):
        fields = {"producerGroup": "test", "defaultTopic": "TBW102", "defaultTopicQueueNums": "2", "flag": "0"}
        for number, key in enumerate(keys):
            topic, broker, queue = self.newest[number % len(self.newest)]
            fields |= {"topic": topic, "queueId": str(queue), "sysFlag": "0", "bornTimestamp": "1"}
            fields["properties"] = f"KEYS\1{key}\2TAGS\1{self.newest_tag}\2"
            assert wire.call(self.server.brokers[broker], SEND_MESSAGE, fields, b"body", 60).code == 0

    def set_queues(self, topic, broker, count):
        """Later messages go to the added queues."""
        fields = {"topic": topic, "defaultTopic": "TBW102", "topicFilterType": "SINGLE_TAG", "order": "false"}
        fields |= {"readQueueNums": str(count), "writeQueueNums": str(count), "perm": "6"}
        assert wire.call(self.server.brokers[broker], UPDATE_AND_CREATE_TOPIC, fields, timeout_s=60).code == 0
        route = GET_ROUTEINFO_BY_TOPIC, {"topic": topic}
        wait_until(lambda: broker.encode() in wire.call(self.server.namesrv, *route).body, 60, "route")
        self.newest = [(topic, broker, queue) for queue in range(self.queues.get((topic, broker), 0), count)]
        self.queues[topic, broker] = count

    def tag(self):
        self.newest_tag = f"t{uuid.uuid4().hex[:4]}"
        self.newest = [(self.first_topic, "broker-a", queue) for queue in range(2)]
        self.options["tag"] += f"||{self.newest_tag}"
        self.release()

    def topic(self):
        self.options["also"] = f"{self.name}-refunds"
        self.set_queues(self.options["also"], "broker-a", 2)
        self.release()

    def queue(self):
        self.set_queues(self.first_topic, "broker-a", self.queues[self.first_topic, "broker-a"] + 2)

    def broker(self):
        self.set_queues(self.first_topic, "broker-b", 2)
        if self.options["mode"] == "pop":
            self.set_pop_mode("broker-b")

    def set_pop_mode(self, broker):
        for group in (self.name, self.twin):
            body = {"topic": self.first_topic, "consumerGroup": group, "mode": "POP", "popShareQueueNum": -1}
            request = SET_MESSAGE_REQUEST_MODE, {}, json.dumps(body).encode()
            assert wire.call(self.server.brokers[broker], *request, 60).code == 0

    def pop(self):
        for topic, broker in self.queues:
            if topic == self.first_topic:
                self.set_pop_mode(broker)
        self.newest = [(self.first_topic, "broker-a", queue) for queue in range(2)]
        self.options["mode"] = "pop"
        self.release()

    def settle(self):
        time.sleep(10)  # The twin's old pod leaves, or it would skip a new tag.

    def catch_up(self, event, is_complete):
        """Only a running consumer shows a new subscription, so that may wait for the daily visit."""
        if event not in (("tag", True), ("topic", True)):
            holds_within(is_complete, 2 * self.patience_s)
        elif not holds_within(is_complete, 15):
            for minute in (1440, 1440 + 721):  # A visit that was missed comes within half a day.
                self.clock.write_text(f"+{minute}m")
                if holds_within(is_complete, self.patience_s / 2):
                    break
            self.clock.write_text("+0")


class KafkaTwins(Twins):
    def __init__(self, *arguments, broker, written_by, policy, protocol):
        super().__init__(*arguments)
        self.kafka, self.written_by, self.policy, self.protocol = broker, written_by, policy, protocol
        self.retention_s = 60 * broker.settings["offsets.retention.minutes"]
        self.patience_s = 40 + self.retention_s / 3
        self.quiet_s = 120 if written_by == "init" else 30  # A delay target follows the arrivals of the last minute.
        self.topics = [f"{self.name}-orders"]
        self.partitions = 2
        broker.create_topic(self.topics[0], 2)
        self.newest = [(self.topics[0], 0), (self.topics[0], 1)]

    def command(self, group):
        settings = {"bootstrap.servers": self.kafka.bootstrap, "group.id": group, "auto.offset.reset": self.policy}
        settings |= {"group.protocol": self.protocol, "topic.metadata.refresh.interval.ms": 2000}
        worker = Path(__file__).parent / "consumers/kafka_worker.py"
        return [sys.executable, worker, ",".join(self.topics), *(f"{key}={value}" for key, value in settings.items())]

    def trigger(self):
        if self.written_by == "init":
            return trigger_of_init(self, "--bootstrap-server", self.kafka.bootstrap)
        metadata = trigger_in_manual("kafka-trigger.md") | {"offsetResetPolicy": self.policy, "topic": self.topics[0]}
        if self.written_by == "manual, without a topic":
            del metadata["topic"]
        return metadata | {"bootstrapServers": self.kafka.bootstrap, "consumerGroup": self.name}

    def write(self, keys):
        producer = self.kafka.producer()
        for number, key in enumerate(keys):
            topic, partition = self.newest[number % len(self.newest)]
            producer.produce(topic, key, partition=partition)
        assert producer.flush(60) == 0

    def topic(self):
        self.topics.append(f"{self.name}-refunds")
        self.kafka.create_topic(self.topics[-1], 2)
        self.newest = [(self.topics[-1], 0), (self.topics[-1], 1)]
        self.release()

    def partition(self):
        self.partitions += 1
        admin = self.kafka.admin
        results(admin.create_partitions([NewPartitions(self.topics[0], self.partitions)]))
        self.newest = [(self.topics[0], self.partitions - 1)]

    def expiry(self):
        time.sleep(self.retention_s + 15)

    def truncation(self):
        """Both groups are left with commits beyond the log's end, as after a restore."""
        was_paused = self.is_paused
        self.pause(0)
        self.deployment(self.twin).scale(0)
        wait_until(lambda: not self.pods(self.name) and not self.pods(self.twin), 120, "stopped consumers")
        self.newest = [(self.topics[0], 0)]
        admin = self.kafka.admin
        (end,) = results(admin.list_offsets({TopicPartition(self.topics[0], 0): OffsetSpec.latest()}))
        for group in (self.name, self.twin):
            self.kafka.commit(group, self.topics[0], [end.offset + 200])
        self.deployment(self.twin).scale(1)
        self.pause(1 if was_paused else None)

    def settle(self):
        time.sleep(20)  # Under `latest`, the twin skips what arrives before it has its new assignment.


@pytest.fixture
def compare(plane, binary, names, service_names, tmp_path):
    """Takes (make, events) for each application, runs them side by side, and checks every outcome."""
    namespace = plane.namespace(f"twins-{uuid.uuid4().hex[:8]}", runs_pods=True)
    with contextlib.ExitStack() as stack:
        stack.callback(Kubelet(plane, namespace, tmp_path, env=java_environment()).stop)
        stack.callback(plane.api.kubectl, "delete", "namespace", namespace, "--wait=false")

        def place(name, env=None):
            service = next(service_names)
            scaler = Scaler(binary, tmp_path / name, names, *service, kubeconfig=plane.kubeconfig, env=env).start()
            stack.callback(scaler.kill)
            return plane, namespace, tmp_path, name, scaler

        def follow(twins, events):
            twins.start()
            outcomes = []
            for event in events:
                outcomes.append(twins.go_through(*event))
                print(twins.name, outcomes[-1], flush=True)
            return outcomes

        def run(plans):
            print(f"TWIN_SEED={SEED}")
            with concurrent.futures.ThreadPoolExecutor(len(plans)) as pool:
                runs = [pool.submit(follow, *plan) for plan in plans]
            outcomes = [outcome for run in runs for outcome in run.result()]
            assert [outcome for outcome in outcomes if outcome.missing or outcome.extra_repeats] == []
            assert any(outcome.slept for outcome in outcomes)

        run.place = place
        yield run


def drawn(events, name):
    """Two orders of the events. Each happens at zero in one of them, and while running in the other."""
    draw = random.Random(f"{SEED} {name}")
    at_zero = {event: draw.random() < 0.5 for event in events}
    return [[(event, at_zero[event] == side) for event in draw.sample(events, len(events))] for side in (True, False)]


def test_rocketmq(compare, tmp_path):
    assert java.setup() is None
    subprocess.run([java.SCRIPT, "compile", workers.JAVA_SOURCE], check=True)
    orders = drawn(["tag", "topic", "queue", "broker", "pop", "restart"], "rocketmq")
    with grpc_servers.two_apache_brokers(tmp_path) as server:
        plans = []
        for written_by, events in zip(("init", "manual"), orders, strict=True):
            clock = tmp_path / f"{written_by}.clock"
            clock.write_text("+0")
            place = compare.place(written_by, wrong_clock.from_file(clock))
            plans.append((RocketmqTwins(*place, server=server, clock=clock, written_by=written_by), events))
        compare(plans)


@pytest.mark.parametrize(
    ("retention_minutes", "kinds"),
    [(1, ["expiry", "restart"]), (5, ["topic", "partition", "truncation", "restart"])],
    ids=["expiring offsets", "other events"],
)
def test_kafka(compare, tmp_path, retention_minutes, kinds):
    broker = Broker(tmp_path / "broker")
    broker.settings = {"offsets.retention.minutes": retention_minutes, "offsets.retention.check.interval.ms": 1000}
    applications = [
        ("init", "latest", "classic"),
        ("manual", "earliest", "classic"),
        ("manual, without a topic", "earliest", "consumer"),
        ("manual", "latest", "consumer"),
    ]
    orders = drawn(kinds, "classic") + drawn(kinds, "consumer")
    with broker:
        plans = []
        for number, ((written_by, policy, protocol), events) in enumerate(zip(applications, orders, strict=True)):
            # Under `latest`, nothing can save the first records of a topic that no consumer has subscribed to yet.
            events = [(event, at_zero and (event, policy) != ("topic", "latest")) for event, at_zero in events]
            place = compare.place(f"{protocol}-{policy}-{number}")
            twins = KafkaTwins(*place, broker=broker, written_by=written_by, policy=policy, protocol=protocol)
            plans.append((twins, events))
        compare(plans)
