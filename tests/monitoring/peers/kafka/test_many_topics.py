"""One client fetches from more partitions than it keeps open, and so releases topics and opens them again."""

import contextlib
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from gantry_process import scrape
from support.usage import peak_memory_bytes
from test_list_of_kafka_groups import listed

TOPICS, PARTITIONS = 12, 40
HOUR_MS = 3_600_000


def sockets_of(pid):
    sockets = set()
    for descriptor in Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            sockets.add(str(descriptor.readlink()))
    return {one for one in sockets if one.startswith("socket:")}


def test_every_age_is_right_and_the_connections_last(broker, gantry, name):
    names = [f"{name}-{number}" for number in range(TOPICS)]
    now_ms, producer, rounds = int(time.time()) * 1000, broker.producer(), 4
    for number, topic in enumerate(names):
        broker.create_topic(topic, PARTITIONS)
        for offset in range(rounds):
            broker.produce(topic, [1] * PARTITIONS, producer, timestamp=now_ms - (number + rounds - offset) * HOUR_MS)
        broker.commit(topic, topic, [0] * PARTITIONS)
    groups = listed(gantry, broker.bootstrap, "--topic-pattern", f"{name}-.*")["groups"]
    hours = {group["group"]: round(group["oldest_age_ms"] / HOUR_MS) for group in groups if group["topics"]}
    assert hours == {topic: number + rounds for number, topic in enumerate(names)}

    with gantry.scaler() as scaler:
        triggers = [scaler.trigger(broker.bootstrap, topic, lagSecondsThreshold="100000") for topic in names]
        sockets = []
        for offset in range(rounds):
            for number, (topic, trigger) in enumerate(zip(names, triggers, strict=True)):
                broker.commit(topic, topic, [offset] * PARTITIONS)
                assert trigger.value("lag-seconds") == pytest.approx((number + rounds - offset) * 3600, abs=600)
            sockets.append(sockets_of(scaler.pid))
        assert sockets[-1] == sockets[1]


@pytest.mark.long
@pytest.mark.seconds(1200)
def test_2000_delay_targets_of_48_partitions_fit_into_the_charts_memory(broker, gantry, name, monkeypatch):
    """The peak resident size is a stricter judge than a container's limit, which lets the kernel drop mapped files."""
    topics = [f"{name}.orders.fulfilment.events-{number}" for number in range(100)]
    groups = {f"{name}.fulfilment-service-{number}": topics[number % len(topics)] for number in range(2000)}
    producer = broker.producer()
    for topic in topics:
        broker.create_topic(topic, 48)
        broker.produce(topic, [20] * 48, producer)
    for number, (group, topic) in enumerate(groups.items()):
        broker.commit(group, topic, [number // len(topics)] * 48)

    monkeypatch.setitem(gantry.env, "GANTRY_MEMORY_LIMIT_MIB", "256")
    with gantry.scaler({}) as scaler, ThreadPoolExecutor(32) as pool:
        triggers = [
            scaler.trigger(broker.bootstrap, group, topic=topic, targetDelaySeconds="60")
            for group, topic in groups.items()
        ]
        for _ in range(20):
            next_poll = time.monotonic() + 15
            values = list(pool.map(lambda trigger: trigger.value(), triggers))
            time.sleep(max(0, next_poll - time.monotonic()))
        assert [value for value in values if isinstance(value, str)] == []
        waits = [key for key in scrape(scaler.metrics_port) if key[0] == "gantry_scaler_trigger_wait_seconds"]
        assert len(waits) == len(groups)
        peak_mib = peak_memory_bytes(scaler.pid) >> 20
        print(f"peak: {peak_mib} MiB")
        assert 0 < peak_mib < 256
