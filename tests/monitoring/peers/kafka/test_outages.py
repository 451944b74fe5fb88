"""While brokers fail, a trigger has the right value or an error. It is never zero (kedacore/keda#4098)."""

import signal

import pytest
from gantry_process import UNCACHED, scrape
from kafka_broker import Broker
from support.waiting import eventually

IMPATIENT = UNCACHED | {"requestTimeout": "2s", "readingTimeout": "10s"}


def wait_for_value(trigger, expected):
    def is_known():
        value = trigger.value()
        assert value == expected or isinstance(value, str)
        return value == expected

    eventually(is_known, f"lag of {expected}")


def test_a_new_broker_that_is_killed_and_restarted(gantry, tmp_path, name):
    broker = Broker(tmp_path)
    broker.settings = {"broker.session.timeout.ms": 4000, "broker.heartbeat.interval.ms": 500}  # a quicker restart
    exporter = {"exporter": {"bootstrapServers": broker.bootstrap, "interval": "1s"}}
    series = ("kafka_consumergroup_lag_sum", name, name)
    with broker:
        broker.backlog(name, [10])
        assert gantry.lag(broker.bootstrap, name, "-t", name)["lag"] == 10  # there is no coordinator yet
        broker.commit(name, name, [4])
        with gantry.scaler(IMPATIENT | exporter) as scaler:
            trigger = scaler.trigger(broker.bootstrap, name)
            wait_for_value(trigger, 6)
            eventually(lambda: series in scrape(scaler.metrics_port))
            broker.kill()
            assert "no response from Kafka" in trigger.value()
            assert "no response from Kafka" in trigger.active()
            assert "Connection refused" in gantry.lag_error(broker.bootstrap, name)
            eventually(lambda: series not in scrape(scaler.metrics_port))
            broker.start(wait=False)
            wait_for_value(trigger, 6)
            eventually(lambda: scrape(scaler.metrics_port).get(series) == 6)


@pytest.mark.long
def test_a_broker_that_hangs(gantry, tmp_path, name):
    with Broker(tmp_path) as broker, gantry.scaler(IMPATIENT) as scaler:
        broker.backlog(name, [10], [4])
        trigger = scaler.trigger(broker.bootstrap, name)
        for _ in range(3):
            broker.process.send_signal(signal.SIGCONT)
            wait_for_value(trigger, 6)
            broker.process.send_signal(signal.SIGSTOP)
            eventually(lambda: "no response from Kafka" in str(trigger.value()))


def second_broker(first, directory):
    broker = Broker(directory)
    broker.controller_port = first.controller_port
    broker.settings = first.settings | {
        "process.roles": "broker",
        "node.id": 2,
        "listeners": f"PLAINTEXT://{broker.bootstrap}",
    }
    broker.join(first)
    return broker


@pytest.mark.long
@pytest.mark.parametrize("stop", [signal.SIGTERM, signal.SIGKILL])
def test_leaders_and_coordinators_move_to_the_other_broker(gantry, tmp_path, stop):
    first = Broker(tmp_path / "first")
    first.settings = {"offsets.topic.replication.factor": 2}
    with first, second_broker(first, tmp_path / "second") as second, gantry.scaler(IMPATIENT) as scaler:
        for topic, replicas in {"replicated": [[1, 2], [2, 1]], "single": [[1], [2]]}.items():
            first.create_topic(topic, 2, replica_assignment=replicas)
            first.produce(topic, [10, 10])
        triggers = []
        for group in "abcd":  # one in each partition of the offsets topic
            first.commit(group, "replicated", [4, 4])
            triggers.append(scaler.trigger(first.bootstrap, group, topic="replicated"))
            wait_for_value(triggers[-1], 12)
        second.process.send_signal(stop)
        while second.process.poll() is None:
            for trigger in triggers:
                wait_for_value(trigger, 12)
        for trigger in triggers:
            wait_for_value(trigger, 12)
        partial = scaler.trigger(first.bootstrap, "single", offsetResetPolicy="earliest")
        eventually(lambda: "partition 1: the partition has no leader" in partial.value())
        assert partial.active() is True


@pytest.mark.long
def test_the_other_partitions_grow_a_workload_while_one_is_offline(gantry, tmp_path, name):
    with Broker(tmp_path / "first") as first, gantry.scaler(IMPATIENT) as scaler:
        first.backlog("earlier", [1], [1])  # The groups' coordinator is then the first broker.
        with second_broker(first, tmp_path / "second") as second:
            first.create_topic(name, 4, replica_assignment=[[1], [1], [1], [2]])
            first.commit(name, name, [0] * 4)
            second.process.terminate()
            second.process.wait(60)
        options = {"lagThreshold": "10", "commitIntervalSeconds": "0"}
        delay = {"targetDelaySeconds": "10", "replicaCapacity": "1"}
        triggers = [scaler.trigger(first.bootstrap, name, **options, **more) for more in ({}, delay)]
        with first.member(name):
            for trigger in triggers:
                eventually(lambda trigger=trigger: "partition 3" in str(trigger.value()))
            first.produce(name, [10, 10, 10])
            wait_for_value(triggers[0], 30)
            eventually(lambda: not isinstance(value := triggers[1].value(), str) and value > 10)
            reading = gantry.lag(first.bootstrap, name, "-t", name)
        assert (reading["lag"], reading["lag_at_least"], reading["missing"][0]["cause"]) == (None, 30, "partition")
