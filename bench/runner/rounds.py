"""Warms contenders up, and measures them in alternating rounds while nothing else uses the machine."""

import dataclasses
from collections.abc import Callable, Mapping, Sequence
from typing import Protocol

from .machine import Activity

Figures = dict[str, float | None]  # By metric. None is unknown. The key "failed" counts failed requests.
Measure = Callable[[], Figures]
Round = dict[str, Figures]  # By contender.

ROUNDS_MIN = 5
FOREIGN_CORES_MAX = 0.1
FOREIGN_SLACK_S = 0.05  # CPU time is counted in ticks, which would dominate a short round.
QUIET_WAIT_S = 30
DISTURBED_ROUNDS_MAX = 3  # Per comparison. One more ends the benchmark.
JIT_CORES_MAX = 0.05
IMPROVEMENT_MAX = 1.05
STEADY_RUNS = 2
WARM_UP_RUNS_MAX = 60  # At either limit the contender is measured anyway, and its table says that it was not steady.
WARM_UP_SECONDS_MAX = 300


class Observer(Protocol):
    def activity(self) -> Activity: ...
    def sleep(self, seconds: float) -> None: ...


class BusyMachine(Exception):
    def __init__(self, during: Activity) -> None:
        super().__init__(
            f"other processes use {during.foreign_cpu_s / during.elapsed_s:.2f} cores, and the limit is "
            f"{FOREIGN_CORES_MAX}. Stop them, or check that the benchmark works with --smoke."
        )


@dataclasses.dataclass(frozen=True)
class Metric:
    key: str
    label: str  # With the unit.
    higher_is_better: bool = False
    has_ratio: bool = True  # False for a figure so close to 0 that its ratio would only show noise.


@dataclasses.dataclass(frozen=True)
class Comparison:
    """One case of a table. Ratios divide the first contender's figure by each other's."""

    case: str
    metrics: list[Metric]
    contenders: list[str]
    rounds: list[Round]
    not_steady: list[str]


def is_busy(during: Activity) -> bool:
    return during.foreign_cpu_s > FOREIGN_CORES_MAX * during.elapsed_s + FOREIGN_SLACK_S


def wait_until_quiet(machine: Observer) -> None:
    for _ in range(QUIET_WAIT_S // 2):
        before = machine.activity()
        machine.sleep(2)
        during = machine.activity() - before
        if not is_busy(during):
            return
    raise BusyMachine(during)


def improves(value: float, earlier: Sequence[float], metric: Metric) -> bool:
    if metric.higher_is_better:
        return all(value > other * IMPROVEMENT_MAX for other in earlier)
    return all(value * IMPROVEMENT_MAX < other for other in earlier)


def warm_up(measure: Measure, metric: Metric, machine: Observer) -> bool:
    """Runs a contender until it is steady, and returns False if it does not get there.

    A run is steady if the JIT compilers were nearly idle, and the result is not clearly the best so far. The result
    alone is not enough: on a noisy machine, a JVM that is still compiling often has two slow runs in a row."""
    start = machine.activity()
    values: list[float] = []
    steady_runs = 0
    for _ in range(WARM_UP_RUNS_MAX):
        before = machine.activity()
        value = measure().get(metric.key)
        after = machine.activity()
        during = after - before
        steady = False
        if value is not None:
            steady = during.jit_cpu_s <= JIT_CORES_MAX * during.elapsed_s and not improves(value, values, metric)
            values.append(value)
        steady_runs = steady_runs + 1 if steady else 0
        if steady_runs == STEADY_RUNS:
            return True
        if (after - start).elapsed_s > WARM_UP_SECONDS_MAX:
            break
    return False


def order(names: Sequence[str], number: int) -> list[str]:
    """Each round starts with the next contender."""
    first = number % len(names)
    return [*names[first:], *names[:first]]


def alternate(contenders: Mapping[str, Measure], count: int, machine: Observer | None) -> list[Round]:
    """Measures `count` rounds. A round that other processes disturbed is repeated for all contenders.

    Without a `machine`, nothing is checked."""
    rounds: list[Round] = []
    disturbed = 0
    while len(rounds) < count:
        before = machine.activity() if machine else None
        figures = {name: contenders[name]() for name in order(list(contenders), len(rounds))}
        if machine and before and is_busy(during := machine.activity() - before):
            disturbed += 1
            if disturbed > DISTURBED_ROUNDS_MAX:
                raise BusyMachine(during)
            wait_until_quiet(machine)
        else:
            rounds.append(figures)
    return rounds
