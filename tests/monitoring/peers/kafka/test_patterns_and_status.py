"""Topic lists and patterns, a group's status, and the exporter's optional series."""

import json

from gantry_process import scrape
from support import ports
from support.waiting import eventually


def test_lists_and_patterns_select_topics(broker, gantry, scaler, name):
    for suffix, records in {"eu": 1, "us": 10, "us-old": 100}.items():
        broker.backlog(f"{name}-{suffix}", [records])
    pattern = f"{name}-[a-z]+"
    assert gantry.lag(broker.bootstrap, name, "-t", f"{name}-eu,{name}-us-old")["lag"] == 101
    assert gantry.lag(broker.bootstrap, name, "--topic-pattern", pattern)["lag"] == 11
    assert "no topic" in gantry.lag_error(broker.bootstrap, name, "--topic-pattern", name)
    done = gantry.run(
        "doctor", "--bootstrap-server", broker.bootstrap, "-g", name, "--topic-pattern", pattern, "-o", "json"
    )
    checks = [row["check"] for row in json.loads(done.stdout)]
    assert [check for check in checks if check.startswith("lag in")] == [f"lag in {name}-eu", f"lag in {name}-us"]

    trigger = scaler.trigger(broker.bootstrap, name, topic="", topicPattern=pattern, offsetResetPolicy="earliest")
    eventually(lambda: trigger.value() == 11)
    broker.backlog(f"{name}-asia", [1000])
    eventually(lambda: trigger.value() == 1011)


def test_lag_prints_the_status_after_watching(broker, gantry, name):
    def status():
        return gantry.lag(broker.bootstrap, name, "--watch", "1s")["status"]

    broker.backlog(name, [10], [10])
    assert status() == "ok"
    broker.produce(name, [1])
    assert status() == "stopped"
    with broker.member(name):
        assert status() == "stalled"


def test_the_exporter_has_statuses_and_optional_partition_details(broker, gantry, name):
    broker.backlog(name, [10], [4])
    port = ports.free(1)
    options = ["--interval", "500ms", "--status-window", "1s", "--partition-details", "--listen", f"127.0.0.1:{port}"]
    with gantry.server(port, "exporter", "--bootstrap-server", broker.bootstrap, *options):
        eventually(lambda: ("gantry_kafka_consumergroup_status", name, "stopped") in scrape(port))
        assert scrape(port)["gantry_kafka_consumergroup_partition_lag_seconds", name, "0", name] >= 1
        with broker.member(name, {"client.id": 'a "b"'}):
            owner = ("gantry_kafka_consumergroup_partition_owner", "127.0.0.1", 'a "b"', name, "0", name)
            eventually(lambda: {owner, ("gantry_kafka_consumergroup_status", name, "stalled")} <= scrape(port).keys())
