"""If only a running consumer can settle a doubt, the trigger counts 1 and is active."""

import time

import pytest
from kafka_broker import Broker
from support.waiting import eventually, settles

DAY_MS = 86_400_000


def reading(trigger):
    return trigger.value(), trigger.active()


def test_a_group_without_members_commits_or_a_topic_starts_a_replica(broker, scaler, name):
    broker.backlog(name, [0])
    trigger = scaler.trigger(broker.bootstrap, name, topic="", offsetResetPolicy="earliest")
    assert reading(trigger) == (1, True)
    delay = scaler.trigger(broker.bootstrap, name, topic="", targetDelaySeconds="30")
    assert reading(delay) == (1, True)
    with broker.member(name):
        settles(lambda: reading(trigger), (0, False))
    broker.produce(name, [40])
    settles(lambda: reading(trigger), (40, True))


@pytest.mark.parametrize("topic_is_named", [True, False])
def test_a_topic_without_a_commit_is_remembered_from_the_assignment(broker, scaler, name, topic_is_named):
    refunds = f"{name}.refunds"
    broker.backlog(name, [5], [5])
    broker.create_topic(refunds)
    options = {"topic": name if topic_is_named else "", "offsetResetPolicy": "earliest"}
    trigger = scaler.trigger(broker.bootstrap, name, **options)
    with broker.member(name) as member:
        member.subscribe([name, refunds])
        eventually(lambda: member.poll(0.1) or len(member.assignment()) == 2)
        scaler.trigger(broker.bootstrap, name, targetDelaySeconds="30").value()  # It reads the members at once.
        assert reading(trigger) == (0, False)
    broker.produce(refunds, [40])
    settles(lambda: reading(trigger), (1 if topic_is_named else 40, True))


def test_an_abandoned_topic_keeps_no_replica(broker, scaler, name):
    abandoned = f"{name}.old"
    broker.backlog(name, [5], [5])
    broker.backlog(abandoned, [40])
    broker.commit(name, abandoned, [1])
    trigger = scaler.trigger(broker.bootstrap, name)
    with broker.member(name):
        assert [reading(trigger) for _ in range(5)] == [(0, False)] * 5


@pytest.mark.parametrize(
    ("protocol", "age_days", "options", "is_kept"),
    [
        ("consumer", 4, {}, True),
        ("consumer", 3, {}, False),
        ("classic", 4, {}, False),
        ("consumer", 4, {"dailyVisit": "false"}, False),
    ],
)
def test_a_replica_stays_while_only_a_member_keeps_the_offsets(
    broker, scaler, name, protocol, age_days, options, is_kept
):
    broker.create_topic(name)
    broker.produce(name, [1], timestamp=int(time.time() * 1000) - age_days * DAY_MS)
    trigger = scaler.trigger(broker.bootstrap, name, **options)
    with broker.member(name, {"group.protocol": protocol}):
        pass
    broker.commit(name, name, [1])
    assert reading(trigger) == (int(is_kept), is_kept)
    broker.produce(name, [1])
    broker.commit(name, name, [2])
    assert reading(trigger) == (0, False)


def test_visits_follow_the_brokers_retention(gantry, tmp_path, name):
    broker = Broker(tmp_path)
    broker.settings["offsets.retention.minutes"] = 1
    with broker, gantry.scaler() as scaler:
        broker.backlog(name, [5], [5])
        trigger = scaler.trigger(broker.bootstrap, name)
        for expected in [(0, False), (1, True), (0, False), (1, True)]:
            settles(lambda: reading(trigger), expected, timeout_s=55)
