"""Switching, resets and redeliveries in each POP mode and reset mode of Apache's broker. One broker serves all."""

import json
import statistics
import time

import pytest
from support import servers, wire
from support.codes import GET_CONSUME_STATS, UPDATE_BROKER_CONFIG

pytestmark = [pytest.mark.long, pytest.mark.seconds(400)]
DEFAULTS = {"popConsumerKVServiceEnable": False, "enableRetryTopicV2": False, "useServerSideResetOffset": True}
pop_modes = pytest.mark.parametrize("rocksdb", [False, True], ids=["default", "rocksdb"])


@pytest.fixture(scope="module")
def apache(tmp_path_factory):
    directory = tmp_path_factory.mktemp("modes")
    with servers.java_running(None, directory, "popConsumerKVServiceInit=true", version="5.5.0") as server:
        yield server


@pytest.fixture
def group_with(apache, new_group):
    def create(rocksdb, queues=2, **settings):
        settings = DEFAULTS | {"popConsumerKVServiceEnable": rocksdb} | settings
        body = "".join(f"{name}={str(value).lower()}\n" for name, value in settings.items())
        assert wire.call(apache.broker, UPDATE_BROKER_CONFIG, {}, body.encode(), timeout_s=60).code == 0
        return new_group(apache, queues=queues)

    return create


def doctor(group):
    done = group.command("doctor", "--pull-via-pop", group.name, "-o", "json", check=False, timeout_s=60)
    return done.returncode, "\n".join(f"{row['state']}: {row['found']}" for row in json.loads(done.stdout))


def has_pulled(group, count):
    body = group.request(GET_CONSUME_STATS, consumerGroup=group.name, topic=group.topic).body.decode()
    return sum(int(part.split("}")[0].split(",")[0]) for part in body.split('"pullOffset":')[1:]) >= count


@pytest.mark.parametrize(("rocksdb", "backlog"), [(False, 600), (True, 600), (True, 4_000)])
def test_switching_on_delivers_what_the_last_consumer_had_only_prefetched(group_with, client, rocksdb, backlog):
    """With 600 messages the consumer prefetches all, and leaves long polls behind that the next message wakes."""
    group = group_with(rocksdb)
    group.send(backlog, "m", "--batch", 20)
    plain = group.start(client, group.server.namesrv, work_ms=3_000)
    group.wait(lambda: group.history.done and has_pulled(group, 600), "prefetch")
    plain.kill()
    assert len(group.history.done) < backlog
    group.start(client, group.proxy().address, work_ms=20)
    group.send(100, "later")
    group.drain(timeout_s=200)


def test_nothing_is_lost_when_proxy_and_consumer_are_killed_in_rocksdb_mode(group_with, client):
    group = group_with(rocksdb=True)
    proxy = group.proxy("--pull-via-pop-invisible=5s")
    group.send(1_000)
    consumer = group.start(client, proxy.address, work_ms=100)
    group.wait(lambda: len(group.history.done) > 200, "progress")
    proxy.kill()
    proxy.start()
    group.send(100, "later")
    group.wait(lambda: len(group.history.done) > 500, "progress after the restart", 120)
    consumer.kill()
    assert len(group.history.done) < 1_100
    group.start(client, proxy.address, work_ms=20)
    group.drain(timeout_s=200)


def test_switching_on_without_producers_waits_for_old_long_polls(group_with, client):
    group = group_with(rocksdb=True)
    group.send(400, "m", "--batch", 20)
    plain = group.start(client, group.server.namesrv, work_ms=3_000)
    group.wait(lambda: group.history.done and has_pulled(group, 400), "prefetch")
    plain.kill()
    proxy = group.proxy()
    group.start(client, proxy.address)
    group.drain(timeout_s=200)
    assert "waits up to 30 s" in proxy.tail()
    code, findings = doctor(group)
    assert code == 0 and "warning: RocksDB" in findings


@pop_modes
@pytest.mark.parametrize("second_names", [False, True], ids=["v1", "v2"])
def test_switching_off_leaves_nothing_behind_that_doctor_does_not_report(group_with, client, rocksdb, second_names):
    group = group_with(rocksdb, enableRetryTopicV2=second_names)
    proxy = group.proxy("--pull-via-pop-invisible=5s")
    group.send(10)
    stuck = group.start(client, proxy.address, work_ms=600_000)
    group.wait(lambda: len(group.history.of("start")) == 10, "delivery")
    stuck.kill()
    group.wait(lambda: "10 messages wait in %RETRY%" in doctor(group)[1], "redelivery to the POP retry topic")
    converted = group.start(client, proxy.address)
    group.drain()
    group.wait(lambda: proxy.converted_groups()[group.name]["held_messages"] == 0, "acknowledgements")
    group.wait(lambda: "messages wait" not in doctor(group)[1], "empty POP retry topic")
    converted.kill()
    group.send(50, "after")
    group.start(client, group.server.namesrv)
    group.drain()
    assert group.history.repeats() == 10


@pop_modes
@pytest.mark.parametrize("server_side", [True, False], ids=["by-broker", "by-client"])
def test_an_offset_reset_delivers_everything_again(group_with, client, rocksdb, server_side):
    group = group_with(rocksdb, useServerSideResetOffset=server_side)
    group.send(40)
    group.start(client, group.proxy().address)
    group.drain()
    group.wait(lambda: group.committed() == 40, "commit")
    group.history.done.clear()
    group.command("group", "reset", group.name, "--topic", group.topic, "--to", "earliest")
    group.drain()
    assert group.history.repeats() == 40


@pop_modes
def test_the_retries_of_a_group_with_a_colliding_name_stay_there(group_with, client, rocksdb):
    group, other = group_with(rocksdb), group_with(rocksdb)
    name = f"{group.name}_{group.topic}"
    other.command("topic", "create", f"%RETRY%{name}", "--queues", 1)
    proxy = group.proxy()
    group.send(4)
    group.start(client, proxy.address)
    group.drain()  # The other group comes after the conversion, which it would otherwise prevent.
    other.send(5, "other")
    other.start(client, other.server.namesrv, group=name, fail="other-3", retries=2)
    other.wait(lambda: len(other.history.of("failed")) >= 3, "retries")
    group.wait(lambda: "enableRetryTopicV2" in proxy.tail(), "warning")
    group.drain()
    assert group.history.done == group.sent
    code, findings = doctor(group)
    assert code == 1 and f"also a retry topic of group {name}" in findings
    assert "enableRetryTopicV2" in group.command("doctor", check=False, timeout_s=60).stdout


def test_no_message_sleeps_behind_the_topic_lock_of_rocksdb_mode(group_with, client):
    """A POP that loses the lock used to sleep until its poll ended, so the bound is far above any usual delay."""
    group = group_with(rocksdb=True, queues=4)
    proxy = group.proxy()
    for _ in range(3):
        group.start(client, proxy.address)
    group.warm_up(3)
    for burst in range(6):
        group.drain(group.send(40, f"burst{burst}"))
        time.sleep(0.5)
    delays_ms = [event.time_us / 1000 - event.sent_ms for event in group.history.of("start")]
    print("median and p90 in ms:", statistics.quantiles(delays_ms, n=10)[4::4])
    assert len(delays_ms) == 240
    assert statistics.quantiles(delays_ms, n=10)[8] < 1_500
