"""Lag as `gantry lag`, the scaler, the exporter and `gantry doctor` report it. All tests share one broker."""

import contextlib
import json
import os
import time

import confluent_kafka
import pytest
from confluent_kafka import ShareConsumer, TopicPartition
from confluent_kafka.admin import NewPartitions
from gantry_process import scrape
from kafka_broker import results
from local_kafka import free_ports
from support.waiting import eventually

EARLIEST = {"offsetResetPolicy": "earliest"}


def seconds_ago(seconds):
    return int((time.time() - seconds) * 1000)


def test_lag_has_the_fields_of_rocketmq(broker, gantry, name):
    broker.backlog(name, [10, 20, 0], [4, 20])
    reading = gantry.lag(broker.bootstrap, name, "-t", name)
    queues = reading.pop("queues")
    assert reading.pop("oldest_age_ms") > 0
    assert [reading.pop(key) for key in ("certainty", "lag_at_least", "missing")] == ["complete", 6, []]
    not_in_kafka = dict.fromkeys(["in_flight", "ready", "retry", "dlq"])
    assert reading == {"topic": name, "group": name, "lag": 6, "consumers": 0, "unknown": [], **not_in_kafka}
    assert [(q["broker_offset"], q["consumer_offset"], q["lag"]) for q in queues] == [
        (10, 4, 6),
        (20, 20, 0),
        (0, None, 0),
    ]


def test_without_a_topic_only_topics_with_commits_count(broker, gantry, name):
    current = f"{name}-totals-repartition"
    broker.backlog(name, [10], [7])
    broker.backlog(current, [20, 5])
    broker.commit(name, current, [0])
    broker.backlog(f"{name}-abandoned-repartition", [300])
    reading = gantry.lag(broker.bootstrap, name, "--offset-reset-policy", "latest")
    assert [(q["topic"], q["lag"]) for q in reading["queues"]] == [(name, 3), (current, 20), (current, 5)]
    assert "uncounted topic" in diagnose(gantry, broker, name)[1]


@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_a_live_group(broker, gantry, name, protocol):
    broker.backlog(name, [10])
    with broker.member(name, {"group.protocol": protocol}) as consumer:
        consumer.commit(offsets=[TopicPartition(name, 0, 3)], asynchronous=False)
        reading = gantry.lag(broker.bootstrap, name)
    assert reading["lag"] == 7
    assert reading["consumers"] == 1 or (protocol == "consumer" and "KIP-848" in reading["unknown"][0])


def test_a_drained_transactional_topic_scales_to_zero(broker, gantry, scaler, name):
    """kedacore/keda#5675"""
    broker.create_topic(name)
    broker.begin_transaction(name, [5]).commit_transaction()
    broker.begin_transaction(name, [5]).abort_transaction()
    broker.wait_for_end(name, 12)
    broker.commit(name, name, [5])
    trigger = scaler.trigger(broker.bootstrap, name)
    assert gantry.lag(broker.bootstrap, name)["lag"] == 0
    assert (trigger.value(), trigger.active()) == (0, False)
    broker.produce(name, [1])
    assert trigger.active() is True


@pytest.mark.parametrize("committed", [0, 2])
def test_records_in_an_open_transaction_count_until_it_aborts(broker, gantry, name, committed):
    broker.backlog(name, [0], [committed])
    producer = broker.begin_transaction(name, [5])
    reading = gantry.lag(broker.bootstrap, name)
    assert (reading["lag"], reading["unknown"]) == (5 - committed, [])
    producer.abort_transaction()
    eventually(lambda: gantry.lag(broker.bootstrap, name)["lag"] == 0)


@pytest.mark.parametrize("committed", [[], [10]])
def test_deleted_records_do_not_count(broker, scaler, name, committed):
    """kedacore/keda#7936 and #5274"""
    broker.backlog(name, [100], committed)
    trigger = scaler.trigger(broker.bootstrap, name, **EARLIEST)
    broker.delete_records(name, 60)
    assert trigger.value() == 40
    broker.delete_records(name, 100)
    assert (trigger.value(), trigger.active()) == (0, False)


@pytest.mark.parametrize(("policy", "value"), [("earliest", 0), ("latest", 2)])
def test_empty_partitions_without_a_commit_count_only_if_records_would_be_skipped(broker, scaler, name, policy, value):
    """kedacore/keda#3149"""
    broker.backlog(name, [5, 0, 0], [5])
    assert scaler.trigger(broker.bootstrap, name, offsetResetPolicy=policy).value() == value


@pytest.mark.parametrize(("policy", "lag", "value"), [("earliest", 30, 30), ("latest", 0, 2)])
def test_a_missing_commit_follows_the_options(broker, gantry, scaler, name, policy, lag, value):
    """seglo/kafka-lag-exporter#45 and kedacore/keda#4910"""
    broker.backlog(name, [10, 20])
    reading = gantry.lag(broker.bootstrap, name, "-t", name, "--offset-reset-policy", policy)
    assert reading["lag"] == lag
    assert all(q["never_committed"] and q["consumer_offset"] is None for q in reading["queues"])
    assert scaler.trigger(broker.bootstrap, name, offsetResetPolicy=policy).value() == value
    to_zero = scaler.trigger(broker.bootstrap, name, offsetResetPolicy=policy, scaleToZeroOnInvalidOffset="true")
    assert (to_zero.value(), to_zero.active()) == (0, False)


def test_a_commit_beyond_the_end_is_unknown_and_starts_a_replica(broker, gantry, scaler, name):
    """danielqsj/kafka_exporter#76"""
    broker.backlog(name, [5], [50])
    assert gantry.lag(broker.bootstrap, name)["lag"] is None
    for options in ({}, {"offsetResetPolicy": "earliest"}, {"targetDelaySeconds": "30"}):
        trigger = scaler.trigger(broker.bootstrap, name, **options)
        assert trigger.active() is True
        assert 1 <= trigger.value() <= 100_000  # One replica.


def test_the_age_is_that_of_the_oldest_waiting_record(broker, scaler, name):
    """seglo/kafka-lag-exporter#175"""
    broker.create_topic(name)
    broker.produce(name, [1], timestamp=seconds_ago(75 * 3600))
    broker.produce(name, [1000], timestamp=seconds_ago(600))
    broker.commit(name, name, [1])
    trigger = scaler.trigger(broker.bootstrap, name, lagSecondsThreshold="60")
    assert trigger.value() == 1000
    assert 600 <= trigger.value("lag-seconds") < 900


@pytest.mark.parametrize("codec", ["none", "gzip", "snappy", "lz4", "zstd"])
def test_the_age_of_records_larger_than_a_probes_fetch(broker, gantry, name, codec):
    broker.create_topic(name, 3)
    producer = broker.producer({"compression.type": codec})
    broker.produce(name, [2, 2, 2], producer, os.urandom(200_000).hex(), timestamp=seconds_ago(600))
    assert 600_000 <= gantry.lag(broker.bootstrap, name, "-t", name)["oldest_age_ms"] < 900_000


def test_a_deleted_group_starts_a_replica_or_follows_the_reset_policy(broker, scaler, name):
    broker.backlog(name, [10], [10])
    trigger = scaler.trigger(broker.bootstrap, name, **EARLIEST)
    assert trigger.value() == 0
    results(broker.admin.delete_consumer_groups([name]))
    assert trigger.value() == 10
    assert scaler.trigger(broker.bootstrap, name, topic="").value() == 1


def test_a_topic_that_is_deleted_recreated_and_extended(broker, scaler, name):
    broker.backlog(name, [10], [8])
    trigger = scaler.trigger(broker.bootstrap, name, lagSecondsThreshold="60", **EARLIEST)
    assert trigger.value() == 2
    broker.delete_topic(name)
    eventually(lambda: "does not exist" in str(trigger.value()))
    broker.backlog(name, [3, 4])  # fails if Gantry's requests made the broker create the topic
    eventually(lambda: "does not exist" not in str(trigger.value()))
    assert trigger.value() == 7
    results(broker.admin.create_partitions([NewPartitions(name, 3)]))
    eventually(lambda: len(broker.admin.list_topics(name, timeout=30).topics[name].partitions) == 3)
    broker.produce(name, [0, 0, 5], timestamp=seconds_ago(600))
    eventually(lambda: trigger.value() == 12)
    assert trigger.value("lag-seconds") >= 600


def test_records_since_the_last_commit_of_a_live_group_count_once_it_leaves_them_over(broker, scaler, name):
    broker.backlog(name, [0], [0])
    with broker.member(name) as consumer:
        trigger = scaler.trigger(broker.bootstrap, name, commitIntervalSeconds="300")
        assert trigger.value() == 0
        broker.produce(name, [500])
        assert (trigger.value(), trigger.active()) == (1, True)
        assert scaler.trigger(broker.bootstrap, name, commitIntervalSeconds="0").value() == 500
        consumer.commit(offsets=[TopicPartition(name, 0, 100)], asynchronous=False)
        eventually(lambda: trigger.value() == 400)


def test_the_exporter_uses_the_names_of_kafka_exporter(broker, gantry, name):
    broker.backlog(name, [10, 20], [4, 15])
    broker.delete_records(name, 2)
    odd_group = 'a "quoted" \\ name'
    broker.commit(odd_group, name, [9, 99])
    [port] = free_ports(1)
    with gantry.server(port, "exporter", "--bootstrap-server", broker.bootstrap, "--listen", f"127.0.0.1:{port}"):
        eventually(lambda: scrape(port)["gantry_kafka_up",])
        samples = scrape(port)
    expected = {
        ("kafka_brokers",): 1,
        ("kafka_broker_info", broker.bootstrap, "1"): 1,
        ("kafka_topic_partitions", name): 2,
        ("kafka_topic_partition_current_offset", "1", name): 20,
        ("kafka_topic_partition_oldest_offset", "0", name): 2,
        ("kafka_topic_partition_in_sync_replica", "0", name): 1,
        ("kafka_topic_partition_under_replicated_partition", "0", name): 0,
        ("kafka_consumergroup_current_offset", name, "0", name): 4,
        ("kafka_consumergroup_current_offset_sum", name, name): 19,
        ("kafka_consumergroup_lag", name, "1", name): 5,
        ("kafka_consumergroup_lag_sum", name, name): 11,
        ("kafka_consumergroup_members", name): 0,
        ("kafka_consumergroup_lag", odd_group, "0", name): 1,
        ("kafka_consumergroup_lag", odd_group, "1", name): None,
        ("kafka_consumergroup_lag_sum", odd_group, name): None,
    }
    assert {key: samples.get(key) for key in expected} == expected
    assert samples["gantry_kafka_consumergroup_lag_seconds", name, name] > 0


def test_the_exporter_has_no_lag_sample_for_a_missing_commit(broker, gantry, name):
    broker.backlog(name, [20, 20, 20], [20])
    with gantry.scaler({"exporter": {"bootstrapServers": broker.bootstrap}}) as scaler:
        eventually(lambda: scrape(scaler.metrics_port).get(("gantry_kafka_up",)))
        samples = scrape(scaler.metrics_port)
    assert {key: value for key, value in samples.items() if "_lag" in key[0] and name in key} == {
        ("kafka_consumergroup_lag", name, "0", name): 0,
        ("kafka_consumergroup_lag_sum", name, name): 0,
        ("gantry_kafka_consumergroup_lag_seconds", name, name): 0,
        ("gantry_kafka_consumergroup_lag_without_commit", name, name): 40,
    }


def test_a_share_group_is_refused(broker, gantry, name):
    broker.create_topic(name)
    with contextlib.closing(ShareConsumer({"bootstrap.servers": broker.bootstrap, "group.id": name})) as consumer:
        consumer.subscribe([name])
        eventually(lambda: broker.produce(name, [1]) or len(consumer.poll(1)), "shared record")
    assert "is a share group" in gantry.lag_error(broker.bootstrap, name, "-t", name)
    assert diagnose(gantry, broker, name, "-t", name) == (1, {f"group {name}"})
    with gantry.scaler({"exporter": {"bootstrapServers": broker.bootstrap}}) as scaler:
        assert "is a share group" in scaler.trigger(broker.bootstrap, name, **EARLIEST).active()
        eventually(lambda: scrape(scaler.metrics_port).get(("gantry_kafka_groups_unread",)) == 1)

    new = f"{name}-new"
    broker.backlog(new, [10])
    assert gantry.lag(broker.bootstrap, new, "-t", new)["lag"] == 10
    with broker.member(new, {"group.protocol": "consumer"}):
        assert gantry.lag(broker.bootstrap, new, "-t", new)["lag"] == 10


def test_a_group_whose_commits_advance_has_consumers(broker, scaler, name):
    """Flink assigns its partitions itself, so its group has no members."""
    broker.backlog(name, [0], [0])
    trigger = scaler.trigger(broker.bootstrap, name, commitIntervalSeconds="300", dailyVisit="false")
    assert trigger.value() == 0
    values = []
    for written in (100, 200, 300):
        broker.produce(name, [100])
        values.append(trigger.value())
        broker.commit(name, name, [written - 1])
        trigger.value()
    assert values == [100, 101, 1]


@pytest.mark.parametrize("timestamp", [lambda: int(time.time()), lambda: seconds_ago(-1800)], ids=["seconds", "future"])
def test_an_implausible_timestamp_makes_the_age_unknown(broker, gantry, scaler, name, timestamp):
    broker.create_topic(name, 2)
    broker.produce(name, [1], timestamp=timestamp())
    broker.commit(name, name, [0, 0])
    trigger = scaler.trigger(broker.bootstrap, name, lagSecondsThreshold="60")
    assert trigger.value() == 1
    assert "the age is unknown" in trigger.value("lag-seconds")
    assert diagnose(gantry, broker, name) == (0, {"record probe"})


def test_the_scaler_exports_the_same_series(broker, gantry, name):
    broker.backlog(name, [10], [4])
    with gantry.scaler({"exporter": {"bootstrapServers": broker.bootstrap, "interval": "1s"}}) as scaler:
        eventually(lambda: scrape(scaler.metrics_port).get(("kafka_consumergroup_lag_sum", name, name)) == 6)


def diagnose(gantry, broker, group, *arguments):
    """The exit code of `gantry doctor`, and the checks that are not ok."""
    done = gantry.run("doctor", "--bootstrap-server", broker.bootstrap, "-g", group, "-o", "json", *arguments)
    return done.returncode, {row["check"] for row in json.loads(done.stdout) if row["state"] != "ok"}


def test_doctor_fails_only_once_the_lag_is_unknown(broker, gantry, name):
    broker.backlog(name, [10, 10], [5, 5])
    assert diagnose(gantry, broker, name) == (0, set())
    broker.commit(name, name, [50])
    assert diagnose(gantry, broker, name) == (1, {f"lag in {name}"})


def test_doctor_warns_of_a_topic_that_the_group_has_left(broker, gantry, name):
    broker.backlog(name, [10, 10], [5, 5])
    broker.backlog(f"{name}.old", [900, 0])
    broker.commit(name, f"{name}.old", [0, 0])
    with broker.member(name):
        assert diagnose(gantry, broker, name) == (0, {"abandoned topic"})
        assert diagnose(gantry, broker, name, "-t", name) == (0, set())


def test_doctor_finds_the_traps(broker, gantry, name):
    broker.create_topic(name, 3, config={"cleanup.policy": "compact,delete"})
    broker.produce(name, [10, 2000, 1], key="k")
    broker.commit(name, name, [1, 0])
    broker.delete_records(name, 5)
    broker.backlog(f"{name}-totals-changelog", [10_001])
    with broker.member(name, {"group.instance.id": "a", "client.id": "app-StreamThread-1-consumer"}):
        code, checks = diagnose(gantry, broker, name, "--watch", "1ms")
    of_topics = {"compaction", "skew", "retention", "missing commits", "state"}
    assert (code, checks) == (
        0,
        of_topics | {"static membership", "leaving the group", "records-lag", "commit interval"},
    )


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["-t", "a b"], "--topic: a Kafka topic name"),
        (["--sasl", "NTLM"], "--sasl: expected"),
        (["--sasl", "PLAIN", "--username", "u"], "username and a password"),
        (["--username", "u"], "need --sasl"),
        (["--tls-ca", "missing.pem"], "missing.pem"),
        (["--tls-ca", __file__], "expected PEM"),
        (["--delayed"], "excludes"),
    ],
)
def test_wrong_usage(broker, gantry, arguments, message):
    done = gantry.run("lag", "--bootstrap-server", broker.bootstrap, "-g", "g", *arguments)
    assert done.returncode == 2
    assert message in done.stderr


def test_a_server_that_cannot_describe_groups_still_gives_the_lag(gantry, name):
    """librdkafka 2.0.2 aborted the process here."""
    mock = confluent_kafka.Producer({"test.mock.num.brokers": 1})
    for _ in range(5):
        mock.produce(name, b"word", partition=0)
    assert mock.flush(60) == 0
    [address] = (f"{one.host}:{one.port}" for one in mock.list_topics(timeout=30).brokers.values())
    consumer = confluent_kafka.Consumer({"bootstrap.servers": address, "group.id": name})
    consumer.commit(offsets=[confluent_kafka.TopicPartition(name, 0, 2)], asynchronous=False)
    consumer.close()
    with gantry.scaler() as scaler:
        assert scaler.trigger(address, name, offsetResetPolicy="earliest").value() == 3
