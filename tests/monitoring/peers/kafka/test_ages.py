"""The age of each group's backlog, when many groups read one random log. One fetch may serve several of them."""

import random
import time

import pytest
from gantry_process import scrape
from local_kafka import free_ports
from support.waiting import eventually

GROUPS = 30
SECONDS_APART = 300


def write_random_log(broker, topic, chance):
    """Returns the log's end, and the timestamp at each offset whose record counts. The last transaction stays open."""
    plain, transactional = broker.producer(), broker.producer({"transactional.id": topic})
    transactional.init_transactions(60)
    timestamps, end, first_s = {}, 0, int(time.time()) - 1000 * SECONDS_APART
    for kind in [*chance.choices(["plain", "commit", "abort"], k=12), "open"]:
        producer = plain if kind == "plain" else transactional
        if kind != "plain":
            producer.begin_transaction()
        value = chance.randbytes(chance.choice([0, 10, 1_000, 40_000]))
        for _ in range(chance.randint(1, 20)):
            seconds = first_s + end * SECONDS_APART
            producer.produce(topic, value, partition=0, timestamp=seconds * 1000)
            if kind != "abort":
                timestamps[end] = seconds
            end += 1
        assert producer.flush(60) == 0
        if kind in ("commit", "abort"):
            getattr(producer, f"{kind}_transaction")()
            end += 1
        broker.wait_for_end(topic, end)
    return end, timestamps


@pytest.mark.parametrize("seed", range(3))
def test_each_group_has_the_age_of_its_own_next_record(broker, gantry, name, seed):
    chance = random.Random(seed)
    broker.create_topic(name)
    end, timestamps = write_random_log(broker, name, chance)
    expected = {}
    for offset in chance.sample(range(end), GROUPS):
        broker.commit(f"{name}-{offset}", name, [offset])
        expected[f"{name}-{offset}"] = timestamps[min(later for later in timestamps if later >= offset)]

    def oldest_records():
        samples = scrape(port)
        ages = {group: samples.get(("gantry_kafka_consumergroup_lag_seconds", group, name)) for group in expected}
        return None not in ages.values() and {group: time.time() - age for group, age in ages.items()}

    [port] = free_ports(1)
    with gantry.server(port, "exporter", "--bootstrap-server", broker.bootstrap, "--listen", f"127.0.0.1:{port}"):
        assert eventually(oldest_records) == pytest.approx(expected, abs=SECONDS_APART / 3)
