"""Each rule finds its fault in written readings, and accepts the nearest harmless case."""

import dataclasses
import itertools
import math
import random

import pytest
from support import codes

from . import budget, checker, plan
from .record import Reading, Record, ReportRequest
from .truth import OLD_MESSAGES, OWN_TAG, Fault, Fleet, Group, Queue, Trigger

BROKERS = ("a", "b", "c", "d")
DEAD = Fault("dead-broker", 0, math.inf, frozenset("a"))
RETURNED = Fault("dead-broker", 0, 5, frozenset("a"))
ELSEWHERE = Fault("frozen-pods", 20, math.inf, frozenset(["a pod of another group"]))
# Four members hold 40 messages, which ask for two replicas.
BUSY = Group(
    "g", "pop", tuple("wxyz"), ("t",), BROKERS, 1, Queue(1, -600, math.inf), 0, 10, trigger=Trigger(("t",), 20)
)
BEHIND = dataclasses.replace(BUSY, wait_s=90)
SLOWING = dataclasses.replace(BUSY, slows_at=-10)  # 32 messages wait, and the members hold 8 instead of 40.
IDLE = dataclasses.replace(BUSY, queue=Queue(1, math.inf, 0))
SIZED = dataclasses.replace(BUSY, trigger=Trigger(("t",), 20, has_delay_target=True))
STOPPED = dataclasses.replace(BUSY, queue=Queue(1, -600, -55))
PARTLY_NAMED = dataclasses.replace(STOPPED, topics=("t", "u"))
WAKING = dataclasses.replace(BUSY, members=(), queue=Queue(1, 50, math.inf))


def said(*values, reader="scaler", apart_s=15, **details):
    times = itertools.count(0, apart_s)
    return {"readings": [Reading(reader, "g", ("t",), at := next(times), at, it, **details) for it in values]}


def at_least(*values, **details):
    return said(*values, is_lower_bound=True, **details)


def reports(*places):
    return {"report_requests": [ReportRequest("scaler", broker, process, at, at + 1) for broker, process, at in places]}


NEVER_KNOWN = said(*[None] * 4)
CASES = {
    "near": (BUSY, (), said(40, 35, 50), ""),
    "low": (BUSY, (), said(4), "low"),
    "high": (BUSY, (), said(80), "high"),
    "old reports beside new offsets": (SLOWING, (), said(72), ""),
    "more than old reports explain": (SLOWING, (), said(110), "high"),
    "a command has no old reports": (SLOWING, (), said(72, reader="commands"), "high"),
    "one replica for an unnamed topic's recent backlog": (PARTLY_NAMED, (), said(1), ""),
    "more than one for that backlog": (PARTLY_NAMED, (), said(2), "high"),
    "one long after that backlog": (PARTLY_NAMED, (), said(0, 0, 0, 1), "high"),
    "one without an unnamed topic": (STOPPED, (), said(1), "high"),
    "no fault excuses a wrong value": (BUSY, (DEAD,), said(4), "low"),
    "a bound that keeps the size": (BUSY, (), at_least(80), ""),
    "a bound that shrinks": (BUSY, (), at_least(4), "low"),
    "a bound that grows without need": (BUSY, (), at_least(100), "high"),
    "an exported bound": (BUSY, (), at_least(4, reader="exporter"), ""),
    "an exported bound above the truth": (BUSY, (), at_least(80, reader="exporter"), "high"),
    "unknown for a while": (BUSY, (), said(None, None, None, 40, None), ""),
    "stays unknown": (BUSY, (), NEVER_KNOWN, "unknown"),
    "unknown briefly, to two pollers": (BUSY, (), said(*[None] * 4, apart_s=10), ""),
    "recovers": (BUSY, (RETURNED,), said(*[None] * 6, 40, reader="exporter"), ""),
    "does not recover": (BUSY, (RETURNED,), said(*[None] * 7, reader="exporter"), "unrecovered"),
    "sometimes a quarter too low": (BUSY, (), said(30, 40, 30, 40, 42), ""),
    "mostly a quarter too low": (BUSY, (), said(30, 40, 30, 30, 42), "bias"),
    "stays a bound": (BUSY, (), at_least(80, 80, 80, 80), "unknown"),
    "unknown in its own fault": (BUSY, (DEAD,), NEVER_KNOWN, ""),
    "unknown in another group's fault": (BUSY, (ELSEWHERE,), NEVER_KNOWN, "unknown"),
    "unknown on a stalled machine": (BUSY, (), NEVER_KNOWN | {"stalls": [(14, 16)]}, ""),
    "often unknown in another group's fault": (BUSY, (ELSEWHERE,), said(40, *[40, None] * 12), "spread"),
    "as often as before it": (BUSY, (ELSEWHERE,), said(*[40, None] * 12), ""),
    "busy and inactive": (BUSY, (DEAD,), said(None, is_active=False), "inactive"),
    "idle and inactive": (IDLE, (), said(0, 0, 0, 0, is_active=False), ""),
    "idle and active": (IDLE, (), said(0, 0, 0, 0, is_active=True), "active"),
    "a known backlog adds nothing": (BEHIND, (DEAD,), NEVER_KNOWN, "no-growth"),
    "a known backlog adds replicas": (BEHIND, (DEAD,), at_least(270, 270, 270), ""),
    "the replicas have been added before": (BEHIND, (DEAD,), said(400, None, None, None), ""),
    "a bound takes them back": (BEHIND, (DEAD,), at_least(400, 200), "low"),
    "a delay target keeps its size": (SIZED, (), said(60, 80, 100), ""),
    "a delay target shrinks to its work": (SIZED, (), said(40), ""),
    "a delay target shrinks below its work": (SIZED, (), said(20), "size"),
    "a delay target doubles": (SIZED, (), said(160), "size"),
    "right age": (BEHIND, (), said(400, age_s=100), ""),
    "age by another clock": (BEHIND, (), said(400, age_s=400), "age"),
    "a healthy broker is down": (BUSY, (DEAD,), {"brokers_down": [(9, "a"), (9, "b")]}, "down"),
    "woken": (WAKING, (), {"activations": {"g": 52}}, ""),
    "woken early": (WAKING, (), {"activations": {"g": 40}}, "active"),
    "never woken": (WAKING, (), {}, "inactive"),
    "reports in turn": (BUSY, (), reports(("a", "x", 0), ("a", "y", 0), ("a", "x", 1)), ""),
    "three reports at a broker": (BUSY, (), reports(("a", "x", 0), ("a", "y", 0), ("a", "z", 0)), "reports"),
    "two reports at a process": (BUSY, (), reports(("a", "x", 0), ("b", "x", 0)), "reports"),
}


@pytest.mark.parametrize("case", CASES)
def test_findings(case):
    group, faults, entries, expected = CASES[case]
    fleet, record = Fleet(BROKERS, {"g": group}, faults), Record(seconds=165, **entries)
    assert " ".join(finding.kind for finding in checker.check(fleet, record) + budget.check(fleet, record)) == expected


@pytest.mark.parametrize(
    "code, count, size, expected",
    [
        (codes.GET_TOPIC_STATS_INFO, 20, 9000, []),
        (codes.GET_TOPIC_STATS_INFO, 40, 9000, ["requests"]),
        (codes.UPDATE_CONSUMER_OFFSET, 1, 100, ["requests"]),
        (codes.GET_ALL_SUBSCRIPTIONGROUP_CONFIG, 4, 4000, []),
        (codes.GET_ALL_SUBSCRIPTIONGROUP_CONFIG, 4, 400_000, ["bytes"]),
    ],
)
def test_the_budget_of_one_reading(code, count, size, expected):
    record = Record(seconds=1, **said(40))
    record.requests["scaler", code], record.bytes["scaler", code] = count, size
    assert [finding.kind for finding in budget.check(Fleet(BROKERS, {"g": BUSY}), record)] == expected


@pytest.mark.parametrize("seed", range(20))
def test_a_queue_agrees_with_a_list_of_its_messages(seed):
    choices = random.Random(seed)
    bursts = [(choices.uniform(-5, 25), choices.randint(1, 30)) for _ in range(choices.randint(0, 8))]
    queue = Queue(2, 0, 20, bursts)
    own = [(OWN_TAG, queue.arrival_time(number)) for number in range(OLD_MESSAGES + 40)]
    stored = sorted(own + [("B", at) for at, size in bursts for _ in range(size)], key=lambda message: message[1])
    assert [queue.message(offset) for offset in range(queue.end_offset(30))] == stored
    assert [stored[queue.offset_of(number, 30)] for number in range(len(own))] == own
    begin, end = sorted(choices.sample(range(OLD_MESSAGES, len(stored)), 2))
    tags = [(offset, tag) for tag, offsets in queue.tags(begin, end) for offset in offsets]
    assert tags == [(offset, stored[offset][0]) for offset in range(begin, end)]


def test_the_members_of_a_pop_group_hold_what_its_offsets_hide():
    for group in plan.draw_fleet(1, plan.Shape(brokers=5, groups=40, clients=("pop",), filtered_share=0)).scaled_groups:
        held = sum(sum(group.held(member, 90).values()) for member in range(len(group.members)))
        assert held + (group.queue.end_offset(90) - group.committed_offset(90)) * group.queues == group.lag(90)


def test_seeds_draw_the_largest_cluster_and_every_fault():
    shapes = [plan.draw_shape(seed) for seed in range(300)]
    assert (16, 80, 400) in {(it.brokers, it.round_trip_ms, it.groups) for it in shapes}
    faults = {fault for shape in shapes for fault in shape.faults}
    assert faults == {*plan.BROKER_FAULTS, "frozen-pods", "wrong-clock", "other-tag", "rolling-deployment"}
    assert (
        max(fault.end for seed in range(30) for fault in plan.draw_fleet(seed, shapes[seed]).faults) <= plan.RUN_S - 90
    )
