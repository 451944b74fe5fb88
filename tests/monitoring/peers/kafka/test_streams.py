"""A real Kafka Streams application with its default commit interval of 30 s, on both group protocols."""

import json
import os
import time

import pytest
from gantry_process import UNCACHED, scrape
from local_kafka import WORD_COUNT, background, wait_for_log
from support.waiting import eventually

pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]
THRESHOLD = 200


@pytest.fixture(params=["classic", "streams"])
def application(request, broker, name, tmp_path):
    broker.create_topic(name, 2)
    broker.create_topic(f"{name}.out")
    env = os.environ | {
        "KAFKA_BOOTSTRAP_SERVERS": broker.bootstrap,
        "INPUT_TOPIC": name,
        "OUTPUT_TOPIC": f"{name}.out",
        "RECORD_COST_MS": "0",
        "TMPDIR": str(tmp_path),
        "STREAMS_APPLICATION_ID": name,
        "STREAMS_GROUP_PROTOCOL": request.param,
        "STREAMS_COMMIT_INTERVAL_MS": "30000",
    }
    with background([WORD_COUNT, "app"], tmp_path / "app.log", env) as process:
        wait_for_log(process, tmp_path / "app.log", "state RUNNING")
        broker.produce(name, [1, 1], key="word")
        yield process


def test_a_healthy_application_stays_below_the_threshold_and_a_dead_one_does_not(broker, gantry, application, name):
    with gantry.scaler(UNCACHED | {"exporter": {"bootstrapServers": broker.bootstrap}}) as scaler:
        trigger = scaler.trigger(broker.bootstrap, name, topic="", offsetResetPolicy="earliest")
        raw = scaler.trigger(broker.bootstrap, name, commitIntervalSeconds="0")
        eventually(lambda: trigger.value() == 0, "first commit")
        broker.produce(name, [1, 1], key="word")
        eventually(lambda: trigger.value() == 0, "a commit that shows the application to be running")
        producer = broker.producer()
        values, raw_values = [], []
        for _ in range(65):
            broker.produce(name, [40, 40], producer, key="word")
            values.append(trigger.value())
            raw_values.append(raw.value())
            time.sleep(1)
        print(json.dumps({"counted": max(values), "raw": max(raw_values)}))
        assert max(values) < THRESHOLD
        assert max(raw_values) > 5 * THRESHOLD

        application.kill()
        broker.produce(name, [500, 500], producer, key="word")
        reading = gantry.lag(broker.bootstrap, name)
        assert reading["lag"] >= 1000
        assert reading["oldest_age_ms"] > 0
        eventually(lambda: trigger.value() == reading["lag"], "full lag after a missed commit")
        eventually(lambda: scrape(scaler.metrics_port).get(("kafka_consumergroup_lag_sum", name, name), 0) >= 1000)
