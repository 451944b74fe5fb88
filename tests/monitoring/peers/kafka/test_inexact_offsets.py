"""A delay target is not misled by offsets that are no work."""

import time

import pytest
from confluent_kafka import TopicPartition
from gantry_process import scrape
from support import api_server
from support.waiting import eventually

THRESHOLD = 1000


@pytest.mark.parametrize("in_transactions", [False, True])
def test_transaction_markers_ask_for_no_replicas(broker, scaler, name, in_transactions):
    broker.create_topic(name, 6)
    with broker.member(name):
        producer = broker.producer({"transactional.id": name} if in_transactions else {})
        if in_transactions:
            producer.init_transactions(60)
        for _ in range(15):
            if in_transactions:
                producer.begin_transaction()
            broker.produce(name, [1] * 6, producer)
            if in_transactions:
                producer.commit_transaction(60)
        broker.wait_for_end(name, 30 if in_transactions else 15)
        # A replica handles 36 records within the target, so it can take two partitions.
        options = {"targetDelaySeconds": 360, "replicaCapacity": 0.1, "commitIntervalSeconds": 0}
        options |= {"lagThreshold": THRESHOLD, "offsetResetPolicy": "earliest"}
        assert scaler.trigger(broker.bootstrap, name, **options).value() == 3 * THRESHOLD


def test_an_open_transaction_asks_for_no_replicas_until_it_commits(broker, gantry, name, tmp_path):
    broker.backlog(name, [1] * 6, [1] * 6)
    options = {"targetDelaySeconds": 10, "replicaCapacity": 1, "commitIntervalSeconds": 0, "lagThreshold": THRESHOLD}
    with (
        api_server.serving_default_window(tmp_path, name) as kubeconfig,
        gantry.scaler(flags=["--kubeconfig", kubeconfig]) as scaler,
        broker.member(name),
    ):
        producer = broker.begin_transaction(name, [100] * 6)
        trigger = scaler.trigger(broker.bootstrap, name, detectBottleneck="false", **options)
        eventually(lambda: trigger.value() == THRESHOLD, "one replica")
        producer.commit_transaction(60)
        eventually(lambda: trigger.value() == 6 * THRESHOLD, "a replica for each partition")


@pytest.mark.parametrize(("committed", "warns"), [([4, 4, 4], True), ([4, 4, 5], False), ([1, 2, 4], False)])
def test_doctor_names_a_commit_that_is_one_too_low(broker, gantry, name, committed, warns):
    broker.create_topic(name, 3)
    broker.produce(name, [5] * 3, timestamp=round(1000 * (time.time() - 600)))
    broker.commit(name, name, committed)
    with broker.member(name):
        findings = gantry.run("doctor", "--bootstrap-server", broker.bootstrap, "-g", name).stdout
    assert ("commit that offset plus 1" in " ".join(findings.split())) == warns, findings


@pytest.mark.long
def test_a_commit_that_is_one_too_low_leaves_nothing_waiting(broker, gantry, name):
    broker.backlog(name, [5] * 3, [4] * 3)
    with broker.member(name) as consumer, gantry.scaler() as scaler:
        trigger = scaler.trigger(broker.bootstrap, name, targetDelaySeconds=60, commitIntervalSeconds=1)

        def wait_s():
            trigger.value()
            return next((v for key, v in scrape(scaler.metrics_port).items() if "trigger_wait_seconds" in key[0]), None)

        assert wait_s() > 0
        broker.produce(name, [1] * 3)
        consumer.commit(offsets=[TopicPartition(name, partition, 5) for partition in range(3)], asynchronous=False)
        eventually(lambda: wait_s() > 5, "a record that seems to wait")
        eventually(lambda: wait_s() == 0, "no wait")


def test_processing_selects_a_known_adapter(broker, scaler, name):
    broker.backlog(name, [5], [2])
    assert scaler.trigger(broker.bootstrap, name, processing="parallel").value() == 3
    assert "serial" in scaler.trigger(broker.bootstrap, name, processing="pool").value()
