"""Modelled readers with one fault each must fail the checker on drawn fleets, however its excuses grow."""

import dataclasses
import functools
from collections.abc import Callable

import pytest

from . import checker, plan
from .record import Reading, Record
from .truth import OLD_MESSAGES, Fleet, Group

FAILING_SHARE_MIN = 0.9  # Of the runs in which a reader differs from the right one.
SEEDS = range(1, 13)
GROUPS_MAX = 24  # More would only take longer, and give a fault more chances to be found.


def lost_share(fleet: Fleet, group: Group, at: float) -> float:
    lost = [name for name in group.brokers if fleet.fault_of(name, at) in checker.LOST]
    return len(lost) / len(group.brokers)


def has_recovered(fleet: Fleet, group: Group, at: float) -> bool:
    return any(fault.concerns(group) and at >= fault.end for fault in fleet.faults)


def has_frozen_pods(fleet: Fleet, at: float) -> bool:
    return any(fault.kind == "frozen-pods" and fault.start <= at < fault.end for fault in fleet.faults)


@dataclasses.dataclass(frozen=True)
class Reader:
    """`lag` returns that of one topic, or None for unknown. `size` returns a delay target's replicas."""

    lag: Callable[[Fleet, Group, float], float | None] = lambda fleet, group, at: group.lag(at)
    size: Callable[[Group], int] = lambda group: len(group.members)


WRONG = {
    "omits held POP messages": Reader(lambda _, group, at: group.undelivered(at) if group.uses_pop else group.lag(at)),
    "counts held POP messages twice": Reader(
        lambda _, group, at: 2 * group.lag(at) - group.undelivered(at) if group.uses_pop else group.lag(at)
    ),
    "counts other tags": Reader(
        lambda _, group, at: max(
            group.lag(at), (group.queue.end_offset(at) - group.committed_offset(at)) * group.queues
        )
    ),
    "reads 1 beside frozen pods": Reader(
        lambda fleet, group, at: (
            min(1, group.lag(at)) if group.uses_pop and has_frozen_pods(fleet, at) else group.lag(at)
        )
    ),
    "omits a lost broker without a mark": Reader(
        lambda fleet, group, at: group.lag(at) * (1 - lost_share(fleet, group, at))
    ),
    "is a quarter too low": Reader(lambda _, group, at: group.lag(at) * 3 / 4),
    "is a third too high": Reader(lambda _, group, at: group.lag(at) * 4 / 3),
    "stays unknown after a fault": Reader(
        lambda fleet, group, at: None if has_recovered(fleet, group, at) else group.lag(at)
    ),
    "sizes every delay target at one replica": Reader(size=lambda _: 1),
}


def record_of(fleet: Fleet, reader: Reader) -> Record:
    record = Record(seconds=plan.RUN_S)
    for group in fleet.scaled_groups:
        trigger = group.trigger
        if not group.members:
            record.activations[group.name] = group.queue.arrival_time(OLD_MESSAGES) + 1
        for at in (*range(0, plan.RUN_S, 15), *range(4, plan.RUN_S, 30)):
            lag = reader.lag(fleet, group, at)
            value = lag and lag * len(trigger.topics)
            if trigger.has_delay_target and lag is not None:
                value = trigger.threshold * reader.size(group)
            is_active = None if lag is None else lag > 0
            record.readings.append(Reading("scaler", group.name, trigger.topics, at, at, value, is_active=is_active))
        for at in range(10, plan.RUN_S, 15):
            lag = reader.lag(fleet, group, at)
            record.readings.append(Reading("exporter", group.name, group.topics[:1], at, at, lag))
    return record


@functools.cache
def right_runs() -> list[tuple[Fleet, Record]]:
    shapes = [(seed, plan.draw_shape(seed)) for seed in SEEDS] + [(1, shape) for shape in plan.SCENARIOS.values()]
    fleets = [plan.draw_fleet(seed, dataclasses.replace(it, groups=min(it.groups, GROUPS_MAX))) for seed, it in shapes]
    return [(fleet, record_of(fleet, Reader())) for fleet in fleets]


def test_the_right_reader_passes() -> None:
    assert [finding for fleet, record in right_runs() for finding in checker.check(fleet, record)] == []


@pytest.mark.parametrize("name", WRONG)
def test_a_wrong_reader_fails(name: str) -> None:
    records = [(fleet, record_of(fleet, WRONG[name]), right) for fleet, right in right_runs()]
    has_failed = [bool(checker.check(fleet, record)) for fleet, record, right in records if record != right]
    print(f"{sum(has_failed)} of {len(has_failed)} runs fail")
    assert len(has_failed) >= 5
    assert sum(has_failed) >= FAILING_SHARE_MIN * len(has_failed)
