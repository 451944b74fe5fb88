"""Triggers outlast the releases that rename, abandon or delete a group's topics."""

import contextlib
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

import yaml
from confluent_kafka import Consumer
from gantry_process import Gantry, KafkaTriggers, scrape
from kafka_broker import Broker, closing_together
from support.init_groups import doctor, spec_of, trigger_of
from support.waiting import eventually


def init(gantry: Gantry, broker: Broker, group: str, *flags: str) -> subprocess.CompletedProcess:
    target = ["-g", group, "--deployment=worker", "--watch=0s", *flags]
    return gantry.run("init", "--bootstrap-server", broker.bootstrap, *target)


def as_threshold(done: subprocess.CompletedProcess) -> dict[str, str]:
    """The trigger that `init` wrote, changed so that its value is the lag."""
    left_out = ("targetDelaySeconds", "consumersPerReplica")
    options = {key: value for key, value in trigger_of(done).items() if key not in left_out}
    return options | {"lagThreshold": "100000", "commitIntervalSeconds": "0"}


@contextlib.contextmanager
def members(broker: Broker, group: str, subscriptions: dict[str, list[str]]) -> Iterator[None]:
    """Joins with a member for each client ID. They commit nothing."""
    settings = {"bootstrap.servers": broker.bootstrap, "group.id": group, "enable.auto.commit": False}
    with closing_together([Consumer(settings | {"client.id": client}) for client in subscriptions]) as consumers:
        for consumer, topics in zip(consumers, subscriptions.values(), strict=True):
            consumer.subscribe(topics)

        def is_stable() -> bool:
            for consumer in consumers:
                consumer.poll(0.05)
            described = broker.admin.describe_consumer_groups([group])[group].exception() is None
            found = described and broker.admin.describe_consumer_groups([group])[group].result()
            return bool(found) and found.state.name == "STABLE" and len(found.members) == len(consumers)

        eventually(is_stable, "assignment")
        yield


def test_a_release_renames_the_repartition_topic(gantry: Gantry, broker: Broker, scaler: KafkaTriggers, name: str):
    old, new, foreign = (f"{name}-{part}-repartition" for part in ("STORE-03", "STORE-05", "v2-STORE-03"))
    broker.backlog(name, [10], [7])
    for topic, records in {old: 20, new: 300, foreign: 4000}.items():
        broker.backlog(topic, [records])
    broker.commit(name, old, [0])
    with members(broker, name, {"first": [name, old]}):
        done = init(gantry, broker, name)
        assert trigger_of(done)["topic"] == name and "STORE" not in done.stdout
        trigger = scaler.trigger(broker.bootstrap, name, **as_threshold(done))
        assert trigger.value() == 23
    with members(broker, name, {"second": [name, new]}):
        eventually(lambda: trigger.value() == 303, "the new topic's backlog, without the abandoned one")
    assert trigger.value() == 303, "also without members"
    assert scaler.trigger(broker.bootstrap, name, offsetResetPolicy="earliest").value() == 3, "without the option"
    broker.delete_topic(old)
    assert trigger.value() == 303


def test_a_takeover_adds_no_list_and_counts_no_abandoned_topic(
    gantry: Gantry, broker: Broker, scaler: KafkaTriggers, name: str, tmp_path: Path
):
    broker.backlog(name, [10], [7])
    broker.backlog(f"{name}.old", [20])
    broker.commit(name, f"{name}.old", [0])
    keda = {"type": "kafka", "metadata": {"bootstrapServers": broker.bootstrap, "consumerGroup": name}}
    spec = {"scaleTargetRef": {"name": "worker"}, "triggers": [keda]}
    manifest = {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": {"name": "old"}, "spec": spec}
    (tmp_path / "old.yaml").write_text(yaml.safe_dump(manifest))
    with members(broker, name, {"only": [name]}):
        done = gantry.run("init", "--watch=0s", "--from-scaled-object", tmp_path / "old.yaml")
        assert "topic" not in trigger_of(done)
        assert scaler.trigger(broker.bootstrap, name, **as_threshold(done) | {"topic": ""}).value() == 3


def test_a_group_whose_topic_is_newer_than_the_metadata_is_not_called_empty(
    broker: Broker, scaler: KafkaTriggers, name: str
):
    """Each reading renews the cached metadata just before the next topic is created."""
    for group in (f"{name}.{n}" for n in range(8)):
        broker.backlog(group, [10], [7])
        assert scaler.trigger(broker.bootstrap, group, topic="").value() == 3


def test_a_missing_topic_leaves_a_lower_bound_until_it_is_retired(
    gantry: Gantry, broker: Broker, scaler: KafkaTriggers, name: str, tmp_path: Path
):
    gone = f"{name}.gone"
    broker.backlog(name, [100] * 4, [0] * 4)
    broker.backlog(gone, [1])
    broker.commit(name, gone, [1])
    manifest = init(gantry, broker, name).stdout
    broker.delete_topic(gone)
    options = {"topic": f"{name},{gone}", "lagThreshold": "100", "commitIntervalSeconds": "0"}
    trigger = scaler.trigger(broker.bootstrap, name, **options)
    with members(broker, name, {"only": [name]}):
        eventually(lambda: trigger.value() == 400, "growth")
        assert any("lower_bound" in key[0] and "topic" in key for key in scrape(scaler.metrics_port))
    broker.commit(name, name, [100] * 4)
    assert "retired.topics" in trigger.value() and isinstance(trigger.active(), str)
    code, findings = doctor(tmp_path / "object.yaml", manifest)
    assert code == 1 and "retired.topics" in findings, findings

    with gantry.scaler(retired={"topics": [gone, name, "typo@elsewhere:9092"]}) as informed:
        for sizing in ({}, {"targetDelaySeconds": "60"}):
            for topics in (options["topic"], gone):
                trigger = informed.trigger(broker.bootstrap, name, **options | sizing | {"topic": topics})
                eventually(lambda trigger=trigger: (trigger.value(), trigger.active()) == (0, False), "an idle trigger")
        for topics in ("typo", f"{name},typo"):
            assert "topic typo does not exist" in informed.trigger(broker.bootstrap, name, topic=topics).value()
        broker.produce(name, [5])
        assert informed.trigger(broker.bootstrap, name, **options).value() == 5, (
            "a retired topic counts while it exists"
        )


def test_init_counts_the_main_listeners_members_beside_retry_listeners(gantry: Gantry, broker: Broker, name: str):
    broker.backlog(name, [1] * 12, [1] * 12)
    for suffix in ("-retry", "-dlt"):
        broker.create_topic(name + suffix)
    topics = [name] * 3 + [f"{name}-retry"] * 3 + [f"{name}-dlt"] * 3
    with members(broker, name, {f"consumer-{name}-{n}": [topic] for n, topic in enumerate(topics, 1)}):
        for flags, expected in {(): ("3", 4), ("--replicas=1",): ("3", 4), ("--replicas=3",): ("1", 12)}.items():
            done = init(gantry, broker, name, *flags)
            assert (trigger_of(done)["consumersPerReplica"], spec_of(done)["maxReplicaCount"]) == expected, flags


def test_a_marker_before_the_first_record_has_not_waited(broker: Broker, scaler: KafkaTriggers, name: str):
    broker.create_topic(name)
    producer = broker.begin_transaction(name, [1])
    producer.commit_transaction(60)
    broker.wait_for_end(name, 2)
    broker.commit(name, name, [1])
    trigger = scaler.trigger(broker.bootstrap, name, targetDelaySeconds="4", commitIntervalSeconds="1")
    began = time.monotonic()
    while time.monotonic() - began < 12:
        assert trigger.value() == 0
    quiet_until = time.monotonic()
    trigger.value()
    producer.begin_transaction()
    broker.produce(name, [1], producer)
    producer.commit_transaction(60)
    eventually(lambda: trigger.value() > 0, "the record")
    (wait_s,) = (
        value for key, value in scrape(scaler.metrics_port).items() if "trigger_wait" in key[0] and name in key
    )
    assert wait_s <= time.monotonic() - quiet_until
