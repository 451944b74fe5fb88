"""What the lag reader and the scaler see of a converted group."""

import pytest
from support.codes import SET_MESSAGE_REQUEST_MODE
from support.scaler_calls import Scaler

from .matrix import peers


@pytest.mark.parametrize("broker", ["apache"])
@pytest.mark.parametrize("client", ["java"])
@pytest.mark.parametrize("mode", ["push", "pop"], ids=["converted", "native"])
@pytest.mark.seconds(150)
def test_messages_in_progress_are_lag(new_group, client, mode):
    group = new_group()
    if mode == "pop":
        group.request(SET_MESSAGE_REQUEST_MODE, {"topic": group.topic, "consumerGroup": group.name, "mode": "POP"})
    group.send(6)
    group.start(client, group.proxy().address if mode == "push" else group.server.namesrv, mode=mode, work_ms=600_000)

    def is_counted():
        reading = group.lag()
        return (reading["mode"], reading["lag"], reading["in_flight"]) == ("pop", 6, 6)

    group.wait(lambda: group.committed() == 6, "the POP of all messages")
    group.wait(is_counted, "lag of 6")


def held_and_ready(reading):
    return reading["in_flight"], reading["ready"]


def wanted_replicas(scaler, group):
    metadata = {"nameServers": group.server.namesrv, "topic": group.topic, "consumerGroup": group.name}
    return scaler.value(group.name, metadata | {"lagThreshold": 10}) / 10


@peers("embedded-go", "embedded-java")
@pytest.mark.parametrize(("mode", "replicas"), [("push", 10), ("orderly", 2)])
@pytest.mark.seconds(150)
def test_only_an_unordered_group_can_use_more_replicas_than_queues(new_group, client, mode, replicas):
    group = new_group(queues=2)
    group.send(100)
    group.start(client, group.proxy().address, mode=mode, work_ms=600_000)
    group.wait(lambda: len(group.history.of("start")) >= 2, "delivery")
    assert group.lag()["mode"] == "pop"
    with Scaler() as scaler:
        group.wait(lambda: wanted_replicas(scaler, group) == replicas, f"a metric for {replicas} replicas")


@peers("embedded-go")
@pytest.mark.seconds(200)
def test_a_group_that_was_switched_off_is_classic_again(new_group, client):
    group = new_group(queues=2)
    converted = group.start(client, group.proxy().address)
    group.drain(group.send(10, "during"))
    group.wait(lambda: group.committed() == 10 and group.lag()["mode"] == "pop", "commits by POP")
    with Scaler() as scaler:
        assert wanted_replicas(scaler, group) == 0
        converted.stop()
        plain = group.start(client, group.server.namesrv)
        group.drain(group.send(50, "after"))
        group.wait(lambda: group.lag()["lag"] == 0, "commits")
        # The Go client cannot report from 10 to 20 s after its start, which is when it first commits. Until it does,
        # the group may still use POP, and hold any number of messages.
        assert held_and_ready(group.lag()) in ((0, 0), (None, None))
        classic = group.wait(lambda: (now := group.lag())["mode"] == "classic" and now, "the classic mode")
        assert held_and_ready(classic) == (0, 0)
        plain.stop()
        group.start(client, group.server.namesrv, work_ms=600_000)
        group.send(100, "backlog")
        group.wait(lambda: group.lag()["lag"] == 100 and wanted_replicas(scaler, group) == 2, "the queue cap")
