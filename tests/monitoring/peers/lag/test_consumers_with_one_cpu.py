"""Readers do not block a Java consumer that has one CPU and queues without offsets. See rocketmq/report_safety.h."""

import pytest
from lag_readers import Readers
from support import servers
from support.codes import SET_MESSAGE_REQUEST_MODE
from support.waiting import eventually
from support.workers import Group

BROKERS = ["embedded", pytest.param("apache", marks=pytest.mark.long)]


@pytest.fixture
def group(request, broker, binary, stack, tmp_path, monkeypatch):
    if broker == "apache":
        server = request.getfixturevalue("java_server")
    else:
        server = stack.enter_context(servers.gantry_running(None, binary, tmp_path))
    monkeypatch.setenv("JAVA_TOOL_OPTIONS", "-XX:ActiveProcessorCount=1")
    return stack.enter_context(Group(server, tmp_path, queues=8))


def read_while_one_queue_gets_messages(group, stack, collections):
    group.drain(group.send(1, "first", "--sharding-key", "one"))
    readers = Readers(stack, group.server.namesrv)
    for number in range(collections):
        assert "lag" in readers.cli(group.topic, group.name)
        assert readers.scaler(group.topic, group.name, targetDelaySeconds=30) is not None, readers.scaler_error
        eventually(lambda number=number: (readers.cycles() or 0) > number)
        group.drain(group.send(1, f"n{number}", "--sharding-key", "one"))
    return readers


def stalls(group):
    log = next(group.directory.rglob("rocketmq_client.log")).read_text()
    return log.count("fetchConsumeOffsetFromBroker exception")


@pytest.mark.parametrize("broker", BROKERS)
def test_a_lite_pull_consumer_with_empty_queues_is_not_blocked(group, stack):
    group.start("java", group.server.namesrv, mode="lite")
    read_while_one_queue_gets_messages(group, stack, 3)
    assert stalls(group) == 0


@pytest.mark.long
@pytest.mark.parametrize("broker", BROKERS)
@pytest.mark.parametrize("is_converted", [False, True], ids=["direct", "converted"])
def test_a_push_consumer_reports_once_it_has_offsets(group, stack, is_converted):
    group.start("java", group.proxy().address if is_converted else group.server.namesrv)
    readers = read_while_one_queue_gets_messages(group, stack, 3)
    eventually(lambda: readers.series("gantry_rocketmq_client_consume_seconds", group=group.name) is not None)
    assert stalls(group) == 0


@pytest.mark.long
@pytest.mark.parametrize("broker", ["apache"])
def test_a_pop_consumer_is_not_blocked_by_the_count_of_its_messages(group, stack):
    group.request(SET_MESSAGE_REQUEST_MODE, {"topic": group.topic, "consumerGroup": group.name, "mode": "POP"})
    group.start("java", group.server.namesrv, mode="pop")
    group.drain(group.send(8))
    readers = Readers(stack, group.server.namesrv)

    def reports():
        readers.scaler(group.topic, group.name)
        return readers.series("gantry_rocketmq_client_consume_seconds", group=group.name) is not None

    eventually(reports)
    assert stalls(group) == 0
