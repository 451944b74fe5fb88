"""A replica is kept only where it can settle the doubt, and a ScaledJob runs one job for it."""

import contextlib
import time

import pytest
import yaml
from confluent_kafka import Consumer, TopicPartition
from kafka_broker import Broker
from support import api_server
from support.init_groups import doctor
from support.scaler_calls import Scaler
from support.shifted_clock import ShiftedClock
from support.waiting import eventually, settles

OLD_MS = int(time.time() * 1000) - 5 * 86_400_000
EARLIEST = {"offsetResetPolicy": "earliest"}


def reading(trigger):
    return trigger.value(), trigger.active()


@contextlib.contextmanager
def scaler_of(gantry, directory, name, replicas=None, **spec):
    """Without replicas, no ScaledObject has that name, so it is a ScaledJob's."""
    scaled_object = {
        "metadata": {"namespace": "tests", "name": name},
        "spec": {"scaleTargetRef": {"name": name}} | spec,
    }
    status = {"currentReplicas": replicas, "conditions": [{"type": "AbleToScale", "status": "True"}]}
    hpa = {"metadata": {"namespace": "tests", "name": f"keda-hpa-{name}"}, "status": status}
    with (
        api_server.serving(directory, [] if replicas is None else [scaled_object], hpas=[hpa]) as kubeconfig,
        gantry.scaler(flags=["--kubeconfig", kubeconfig]) as scaler,
    ):
        yield scaler


@pytest.fixture(scope="module")
def forgetful(tmp_path_factory):
    """A visit is due every 20 s."""
    broker = Broker(tmp_path_factory.mktemp("forgetful"))
    broker.settings["offsets.retention.minutes"] = 1
    with broker:
        yield broker


def create_classic_group(broker, name):
    broker.backlog(name, [5], [5])
    with broker.member(name):
        pass


def test_a_visit_gives_a_job_one_poll(gantry, forgetful, tmp_path, name):
    create_classic_group(forgetful, name)
    with scaler_of(gantry, tmp_path, name) as scaler:
        trigger = scaler.trigger(forgetful.bootstrap, name)
        for _ in range(2):
            settles(lambda: reading(trigger), (1, True), timeout_s=55)
            assert [reading(trigger) for _ in range(5)] == [(0, False)] * 5


@pytest.mark.parametrize(("target", "expected"), [("100", (3, True)), ("2", (0, False))])
def test_a_visit_passes_a_formula_that_then_asks_for_one_replica(gantry, forgetful, tmp_path, name, target, expected):
    create_classic_group(forgetful, name)
    modifiers = {"formula": "orders", "target": target, "activationTarget": "2"}
    with scaler_of(gantry, tmp_path, name, 0, advanced={"scalingModifiers": modifiers}, triggers=[{}]) as scaler:
        trigger, seen, until = scaler.trigger(forgetful.bootstrap, name), set(), time.monotonic() + 30
        while time.monotonic() < until and (3, True) not in seen:
            seen.add(reading(trigger))
    assert max(seen) == expected


def test_a_standby_gets_no_visit_while_the_group_runs(gantry, forgetful, tmp_path, name):
    forgetful.backlog(name, [5], [5])
    with forgetful.member(name) as member, scaler_of(gantry, tmp_path, name, 0) as scaler:
        trigger, until = scaler.trigger(forgetful.bootstrap, name), time.monotonic() + 30
        while time.monotonic() < until:
            member.poll(0.1)
            assert reading(trigger) == (0, False)


def test_consumers_that_call_assign_keep_a_replica_once_their_commit_may_be_old(broker, scaler, name):
    broker.create_topic(name)
    broker.produce(name, [1], timestamp=OLD_MS)
    with contextlib.closing(Consumer({"bootstrap.servers": broker.bootstrap, "group.id": name})) as consumer:
        consumer.assign([TopicPartition(name, 0, 0)])
        consumer.commit(eventually(lambda: consumer.poll(1)), asynchronous=False)
        trigger = scaler.trigger(broker.bootstrap, name, **EARLIEST)
        assert reading(trigger) == (1, True)
        broker.produce(name, [1])
        consumer.commit(eventually(lambda: consumer.poll(1)), asynchronous=False)
        assert reading(trigger) == (0, False)


@pytest.mark.parametrize(("policy", "is_kept"), [("earliest", False), ("latest", True)])
@pytest.mark.parametrize("records", [0, 3], ids=["unused", "deleted"])
def test_a_partition_without_records_keeps_a_replica_only_under_latest(broker, scaler, name, records, policy, is_kept):
    broker.backlog(name, [records, 4])
    broker.delete_records(name, records)
    with broker.member(name, {"group.protocol": "consumer"}):
        pass
    broker.commit(name, name, [records, 4])
    assert reading(scaler.trigger(broker.bootstrap, name, offsetResetPolicy=policy)) == (int(is_kept), is_kept)


def test_the_topic_of_a_service_in_the_same_group_starts_no_worker(gantry, broker, tmp_path, name):
    other = f"{name}.service"
    broker.backlog(name, [5], [5])
    broker.backlog(other, [40])
    with broker.member(other, {"group.id": name}), scaler_of(gantry, tmp_path, name, 0) as scaler:
        trigger = scaler.trigger(broker.bootstrap, name, **EARLIEST)
        assert [reading(trigger) for _ in range(10)] == [(0, False)] * 10


@pytest.mark.parametrize(("replicas", "expected"), [(None, 1), (0, 3)], ids=["job", "deployment"])
def test_one_job_at_a_time_waits_for_the_first_commits(gantry, broker, tmp_path, name, replicas, expected):
    broker.create_topic(name, 3)
    with scaler_of(gantry, tmp_path, name, replicas) as scaler:
        settles(lambda: reading(scaler.trigger(broker.bootstrap, name, lagThreshold="1")), (expected, True))


def manifest_of(broker, name, kind, spec):
    options = {"scalerAddress": "gantry-scaler:6000", "source": "kafka", "bootstrapServers": broker.bootstrap}
    trigger = {"type": "external", "name": "orders", "metadata": options | {"topic": name, "consumerGroup": name}}
    head = {"apiVersion": "keda.sh/v1alpha1", "kind": kind, "metadata": {"name": "worker"}}
    return yaml.safe_load(yaml.safe_dump(head | {"spec": spec | {"triggers": [trigger]}}))


def test_doctor_names_what_no_replica_can_settle(broker, tmp_path, name):
    def findings(kind, spec):
        return doctor(tmp_path / "object.yaml", manifest_of(broker, name, kind, spec))[1]

    broker.create_topic(name)
    pod = {"restartPolicy": "Never", "containers": [{"name": "app", "image": "app", "command": ["app"]}]}
    assert "auto.offset.reset to earliest" in findings("ScaledJob", {"jobTargetRef": {"template": {"spec": pod}}})

    broker.produce(name, [1], timestamp=OLD_MS)
    broker.commit(name, name, [1])
    for target, has_visit in (("100", True), ("2", False)):
        advanced = {"scalingModifiers": {"formula": "orders", "target": target, "activationTarget": "2"}}
        text = findings("ScaledObject", {"scaleTargetRef": {"name": "worker"}, "advanced": advanced})
        assert "only a commit renews" in text
        assert ("There is no daily visit" not in text) == has_visit


def test_a_removed_topic_counts_as_empty_after_an_hour(broker, tmp_path, name):
    broker.backlog(name, [5], [5])
    clock = ShiftedClock(tmp_path)
    trigger = {"source": "kafka", "bootstrapServers": broker.bootstrap, "consumerGroup": name, "dailyVisit": "false"}
    trigger["topic"] = f"{name},removed"
    with Scaler(env=clock.environment) as scaler:
        eventually(lambda: "removed does not exist" in str(scaler.value(name, trigger)))
        clock.set(61 * 60)
        settles(lambda: (scaler.value(name, trigger), scaler.active(name, trigger)), (0, False))
