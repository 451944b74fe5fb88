"""What the cluster shows overrides what a trigger remembers, with Apache's brokers and stock Java consumers."""

import contextlib
import json
import time
import types

import pytest
from lag_brokers import Broker, registered
from support import gantry, grpc_servers, wire, wrong_clock
from support.codes import UPDATE_AND_CREATE_SUBSCRIPTIONGROUP
from support.scaler_calls import Scaler
from support.waiting import eventually, settles
from support.workers import Group

pytestmark = pytest.mark.seconds(400)


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with grpc_servers.two_apache_brokers(tmp_path_factory.mktemp("outdated")) as brokers:
        yield brokers


@pytest.fixture
def first(server):
    return Broker(server.namesrv, server.brokers["broker-a"], None)


@pytest.fixture
def group(server, first, tmp_path):
    """Its topic has two queues, at broker-a."""
    topic = f"orders-{tmp_path.name}"
    first.update_topic(topic)
    with Group(types.SimpleNamespace(namesrv=server.namesrv, broker=first.address), tmp_path, topic=topic) as made:
        yield made


@pytest.fixture
def clock(tmp_path):
    path = tmp_path / "clock"
    path.write_text("+0")
    return path


@contextlib.contextmanager
def trigger_of(group, env=None, **options):
    """Yields a function that returns the value and the activity, with further options."""
    names = {"nameServers": group.server.namesrv, "topic": group.topic, "consumerGroup": group.name}
    with Scaler(env=env) as scaler:

        def read(**further):
            metadata = names | {"lagThreshold": 100_000} | options | further
            return scaler.value("workers", metadata), scaler.active("workers", metadata)

        yield read


def step_until_visited(read, clock):
    """A visit that was missed comes within half a day. Returns the clock's minute, or None if there is none."""
    for minute in (1440, 1440 + 721):
        clock.write_text(f"+{minute}m")
        time.sleep(2)  # The clock's file is cached.
        if read()[1]:
            return minute
    return None


def start_busy_consumer(group, **options):
    """It finishes no message, so they all stay in the lag."""
    process = group.start("java", group.server.namesrv, start="first", hang=".*", **options)
    group.wait_for_members(1)
    return process


def test_the_members_filter_replaces_a_written_one_and_outlasts_them(group):
    consumer = start_busy_consumer(group, tag="created||cancelled")
    group.send(60, "new", "--tag", "cancelled")
    group.send(7, "other", "--tag", "shipped")
    with trigger_of(group) as read:
        settles(lambda: read(tagFilter="created"), (60, True))
        settles(lambda: read(tagFilter="*"), (67, True))
        consumer.kill()
        arguments = "lag", "-n", group.server.namesrv, "-t", group.topic, "-g", group.name
        settles(lambda: gantry.document(*arguments)["consumers"], 0)
        settles(read, (60, True))
    with trigger_of(group) as read:
        settles(read, (67, True))


def test_a_filtered_group_sleeps_on_a_busy_topic_until_its_visit(group, clock):
    consumer = group.start("java", group.server.namesrv, start="first", tag="paid")
    group.drain(group.send(4, "paid", "--tag", "paid"))
    with trigger_of(group, wrong_clock.from_file(clock)) as read:
        settles(read, (0, False))
        consumer.stop()
        group.send(500, "other", "--tag", "shipped")
        settles(lambda: read(tagFilter="*"), (500, True))
        settles(read, (0, False))
        assert read(dailyVisit="false") == (0, False)
        minute = step_until_visited(read, clock)
        assert read() == (1, True)
        assert read(dailyVisit="false") == (0, False)
        clock.write_text(f"+{minute + 11}m")
        settles(read, (0, False))


def test_a_group_that_is_switched_off_gets_no_visit(group, first, clock):
    first.commit(group.topic, group.name)
    settings = {"groupName": group.name, "consumeEnable": False}
    assert wire.call(first.address, UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, {}, json.dumps(settings).encode()).code == 0
    with trigger_of(group, wrong_clock.from_file(clock)) as read:
        settles(read, (0, False))
        assert step_until_visited(read, clock) is None


def test_a_new_queue_makes_a_visit_due(group, first):
    first.commit(group.topic, group.name)
    with trigger_of(group) as read:
        settles(read, (0, False))
        gantry.command("topic", "create", group.topic, "--queues", 4, "-n", group.server.namesrv)
        settles(read, (1, True))


def test_a_new_group_commits_before_its_first_match_arrives(group):
    group.send(10, "other", "--tag", "shipped")
    with trigger_of(group, tagFilter="paid") as read:
        settles(read, (2, True))
        group.start("java", group.server.namesrv, tag="paid")
        settles(read, (0, False))


def test_a_backlog_in_an_unnamed_topic_keeps_one_replica(group, first):
    refunds = f"{group.topic}-refunds"
    first.update_topic(refunds)
    first.commit(group.topic, group.name)
    consumer = group.start("java", group.server.namesrv, start="first", also=refunds)
    group.wait_for_members(1)
    with trigger_of(group) as read:
        settles(read, (0, False))
        consumer.stop()
        first.send(refunds, 50)
        settles(read, (1, True))
        assert read(topic=refunds) == (50, True)
        settles(read, (0, False))  # Another trigger of the namespace now names the topic.


def test_pop_overrides_the_mode_classic(group, first):
    first.commit(group.topic, group.name)
    first.switch_to_pop(group.topic, group.name)
    start_busy_consumer(group, mode="pop")
    group.send(30)
    group.wait(lambda: group.history.events, "delivery")
    with trigger_of(group, mode="classic", lagThreshold=5) as read:
        settles(read, (30, True))


def test_a_broker_that_the_list_lacks_is_remembered(server, group, first):
    """The last test, because it stops a broker."""
    second = Broker(server.namesrv, server.brokers["broker-b"], server.process)
    second.update_topic(group.topic)
    for broker in (first, second):
        broker.commit(group.topic, group.name)
    second.send(group.topic, 296)
    with trigger_of(group, expectedBrokers="broker-a") as read:
        settles(read, (296, True))
        second.process.kill()
        settles(lambda: second.address in registered(server.namesrv), False)
        eventually(lambda: "it held the topic and is gone" in str(read()[0]))
