"""One client fetches from more partitions than it keeps open, and so releases topics and opens them again."""

import contextlib
import time
from pathlib import Path

import pytest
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
