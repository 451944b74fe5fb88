"""Generated histories of consumer groups, in the series of the exporters that `gantry survey` reads."""

import bisect
import dataclasses
import itertools
import math
import random
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from support.prometheus_server import Series

TICK_S, SCRAPE_S, DAY_S = 10, 60, 86400
BASE_OFFSET = 80_000_000

TARGET_S = 60
ROCKETMQ_BROKERS = ("broker-a", "broker-b")


class Names(NamedTuple):
    produced: str
    committed: str
    members: str
    lag: str
    group: str = "group"
    topic: str = "topic"
    part: str = "partition"


EXPORTERS = {
    "kafka": Names(
        "kafka_topic_partition_current_offset",
        "kafka_consumergroup_current_offset",
        "kafka_consumergroup_members",
        "kafka_consumergroup_lag_sum",
        "consumergroup",
    ),
    "gantry": Names(
        "gantry_rocketmq_topic_produced_messages_total",
        "gantry_rocketmq_group_consumed_messages_total",
        "gantry_rocketmq_group_consumers",
        "gantry_rocketmq_group_lag_messages",
        part="broker",
    ),
    "apache": Names(
        "rocketmq_producer_offset",
        "rocketmq_consumer_offset",
        "rocketmq_group_count",
        "rocketmq_group_diff",
        part="broker",
    ),
    "kminion": Names(
        "kminion_kafka_topic_partition_high_water_mark",
        "kminion_kafka_consumer_group_topic_offset_sum",
        "kminion_kafka_consumer_group_members",
        "kminion_kafka_consumer_group_topic_lag",
        "group_id",
        "topic_name",
        "partition_id",
    ),
    "lag-exporter": Names(
        "kafka_partition_latest_offset",
        "kafka_consumergroup_group_offset",
        "",
        "kafka_consumergroup_group_topic_sum_lag",
    ),
    "otel": Names(
        "kafka_partition_current_offset_ratio",
        "kafka_consumer_group_offset_ratio",
        "kafka_consumer_group_members",
        "kafka_consumer_group_lag_sum_ratio",
    ),
    "otel-plain": Names(
        "kafka_partition_current_offset",
        "kafka_consumer_group_offset",
        "kafka_consumer_group_members",
        "kafka_consumer_group_lag_sum",
    ),
    "otel-dotted": Names(
        "kafka.partition.current_offset",
        "kafka.consumer_group.offset",
        "kafka.consumer_group.members",
        "kafka.consumer_group.lag_sum",
    ),
    "redpanda": Names(
        "redpanda_kafka_max_offset",
        "redpanda_kafka_consumer_group_committed_offset",
        "redpanda_kafka_consumer_group_consumers",
        "",
        "redpanda_group",
        "redpanda_topic",
        "redpanda_partition",
    ),
}


@dataclasses.dataclass
class Queue:
    """Each list has a value for each scrape. A commit is -1 while there is none."""

    produced: list[float]
    committed: list[float]


@dataclasses.dataclass
class History:
    """Each list has a value for each scrape. The offsets are sums over the queues."""

    group: str
    topic: str
    queues: int
    produced: list[float]
    committed: list[float]
    members: list[int]
    uneven_queues: list[Queue] = dataclasses.field(default_factory=list)  # if any, they replace the sums

    def each_queue(self) -> list[Queue]:
        return self.uneven_queues or [
            Queue(*([(total + n) // self.queues for total in sums] for sums in (self.produced, self.committed)))
            for n in range(self.queues)
        ]


def daily_wave(peak: float) -> Callable[[int], float]:
    return lambda second: peak * (0.55 - 0.45 * math.cos(second / DAY_S * 2 * math.pi))


def rates_of(rate: Callable[[int], float], days: float) -> list[float]:
    return [rate(second) for second in range(0, round(days * DAY_S), TICK_S)]


def fixed_group(group: str, rates: Sequence[float], members: int, capacity: float, queues: int = 12) -> History:
    """A group of a fixed size on a topic of its own. `rates` has the arrivals a second for each tick."""
    produced = list(itertools.accumulate((rate * TICK_S for rate in rates), initial=BASE_OFFSET))
    most = min(members, queues) * capacity * TICK_S
    consumed = list(itertools.accumulate(produced, lambda done, arrived: min(arrived, done + most)))
    # Commits trail the work by half a tick.
    committed = [(before + now) / 2 for before, now in itertools.pairwise([consumed[0], *consumed])]
    stride = SCRAPE_S // TICK_S
    scrapes = len(produced[::stride])
    return History(group, f"{group}-in", queues, produced[::stride], committed[::stride], [members] * scrapes)


def _at(values: Sequence[float], second: float) -> float:
    """Interpolates values that are one tick apart."""
    tick, part = divmod(second / TICK_S, 1)
    before = values[int(tick)]
    return before + part * (values[min(len(values) - 1, int(tick) + 1)] - before)


def collection_times(cycle_s: float, length_s: int) -> list[float]:
    """The seconds at which an exporter with its own clock reads the offsets. Its cycle varies a little."""
    rng, times = random.Random(cycle_s), [0.0]
    while times[-1] < length_s:
        times.append(times[-1] + cycle_s + rng.uniform(-0.5, 0.5))
    return times


@dataclasses.dataclass
class AssignedGroup:
    """A group of a fixed size whose members each read their own queues, and cannot help each other."""

    rates: Sequence[float]  # arrivals a second, for each tick
    members: int
    capacity: float
    queues: int
    hot_share: float = 0  # of the messages go to the first queue; the rest is spread evenly
    speed: Callable[[int], float] = lambda _: 1  # of all members, by the second
    commit_s: float = 5

    def __post_init__(self) -> None:
        self.shares = [(1 - self.hot_share) / self.queues + self.hot_share * (n == 0) for n in range(self.queues)]
        owners = [n % self.members for n in range(self.queues)]
        loads = [sum(s for s, o in zip(self.shares, owners, strict=True) if o == owner) for owner in owners]
        self.loads = [round(load, 9) for load in loads]  # for each queue, the share of its member
        self.arrived = list(itertools.accumulate((rate * TICK_S for rate in self.rates), initial=0.0))
        # How far in the topic's arrivals a member with that share has come at each tick.
        self.progress = {load: self._progress(load) for load in set(self.loads)}

    def _progress(self, load: float) -> list[float]:
        done, most = [0.0], self.capacity * TICK_S / load
        for tick, arrived in enumerate(self.arrived[1:]):
            done.append(min(arrived, done[-1] + most * self.speed(tick * TICK_S)))
        return done

    def late_share(self) -> float:
        """Of the messages, those that waited longer than the target."""

        def late(done: list[float]) -> float:
            ticks = zip(itertools.pairwise(self.arrived), done[1 + TARGET_S // TICK_S :], strict=False)
            return sum(max(0, end - max(start, handled)) for (start, end), handled in ticks)

        by_load = {load: late(done) for load, done in self.progress.items()}
        return sum(s * by_load[load] for s, load in zip(self.shares, self.loads, strict=True)) / self.arrived[-1]

    def _commits(self, done: list[float], seconds: Sequence[float]) -> list[float]:
        # A client's timer runs a little late, so its commits drift against the scrapes.
        period_s = self.commit_s * 1.003
        return [_at(done, second // period_s * period_s) for second in seconds]

    def history(self, group: str, collected_at: Sequence[float] = ()) -> History:
        """Each scrape shows the last of these collections, or without any the offsets of its own moment."""
        seconds: Sequence[float] = range(0, len(self.arrived) * TICK_S, SCRAPE_S)
        if collected_at:
            seconds = [collected_at[bisect.bisect_right(collected_at, second) - 1] for second in seconds]
        produced = [_at(self.arrived, second) for second in seconds]
        commits = {load: self._commits(done, seconds) for load, done in self.progress.items()}
        queues = [
            Queue(*([(BASE_OFFSET + share * total) // 1 for total in sums] for sums in (produced, commits[load])))
            for share, load in zip(self.shares, self.loads, strict=True)
        ]
        return History(group, f"{group}-in", self.queues, [], [], [self.members] * len(produced), queues)


def _sums(lists: Sequence[Sequence[float]]) -> list[float]:
    return [sum(values) for values in zip(*lists, strict=True)]


def _lags(queue: Queue) -> list[float]:
    return [max(0, end - done) * (done >= 0) for end, done in zip(queue.produced, queue.committed, strict=True)]


@dataclasses.dataclass
class Recorder:
    """Gives what Prometheus would have scraped from one exporter until `end_s`."""

    exporter: str
    end_s: int
    labels: dict[str, str] = dataclasses.field(default_factory=lambda: {"job": "exporter", "instance": "a:9308"})
    is_scraped: Callable[[int], bool] = lambda _: True  # by the number of the scrape; a miss leaves no marker
    cycle: int = 1  # scrapes from one of the exporter's collections to the next
    expires: bool = False  # Its series vanish between them, instead of repeating their values.

    @property
    def names(self) -> Names:
        return EXPORTERS[self.exporter]

    @property
    def is_kafka(self) -> bool:
        return self.names.part != "broker"

    def series(self, name: str, labels: dict[str, str], values: Sequence[float | None]) -> Series:
        """A value is None while the exporter does not serve the series."""
        start_s, was_served = self.end_s - (len(values) - 1) * SCRAPE_S, False
        samples: list[tuple[int, float | None]] = []
        for number in filter(self.is_scraped, range(len(values))):
            age = number % self.cycle
            value = None if age and self.expires else values[number - age]
            if value is not None or was_served:
                samples.append((start_s + number * SCRAPE_S, value))
            was_served = value is not None
        own = {f"exported_{key}" if key in self.labels else key: value for key, value in labels.items()}
        return Series(name, own | self.labels, samples)

    def _parts(self, queues: list[Queue]) -> Iterator[tuple[dict[str, str], Queue]]:
        if self.is_kafka:
            yield from (({self.names.part: str(number)}, queue) for number, queue in enumerate(queues))
            return
        for number, broker in enumerate(ROCKETMQ_BROKERS):
            own = queues[number :: len(ROCKETMQ_BROKERS)]
            sums = Queue(_sums([queue.produced for queue in own]), _sums([queue.committed for queue in own]))
            yield {"cluster": "DefaultCluster", "broker": broker}, sums

    def _at_broker(self, number: int) -> Recorder:
        return dataclasses.replace(self, labels=self.labels | {"instance": f"broker-{number}:9644"})

    def _of_group(self, name: str, labels: dict[str, str], values: Sequence[float | None]) -> Iterator[Series]:
        if self.exporter != "redpanda":
            yield self.series(name, labels, values)
            return
        # Only the group's coordinator serves these, and another broker takes over halfway.
        half = len(values) // 2
        yield self._at_broker(0).series(name, labels, [*values[:half], *[None] * (len(values) - half)])
        yield self._at_broker(1).series(name, labels, [*[None] * half, *values[half:]])

    def topic(self, history: History) -> Iterator[Series]:
        scrapes = len(history.members)
        for number, (part, queue) in enumerate(self._parts(history.each_queue())):
            labels = {self.names.topic: history.topic} | part
            if self.exporter == "redpanda":
                for replica in (number % 3, (number + 1) % 3):
                    labels["redpanda_namespace"] = "kafka"
                    yield self._at_broker(replica).series(self.names.produced, labels, queue.produced)
            else:
                yield self.series(self.names.produced, labels, queue.produced)
            if self.exporter == "gantry":
                count = len(range(number, history.queues, len(ROCKETMQ_BROKERS)))
                yield self.series("gantry_rocketmq_topic_queues", labels, [count] * scrapes)

    def _commits_by_member(self, labels: dict[str, str], history: History, queue: Queue) -> Iterator[Series]:
        """Every member has a new ID after a daily restart."""
        owners = [
            f"consumer-{int(labels['partition']) % count}-{scrape // 1440}" if count else "unknown"
            for scrape, count in enumerate(history.members)
        ]
        commits = [math.nan if commit < 0 else commit for commit in queue.committed]
        for owner in dict.fromkeys(owners):
            values = [commit if one == owner else None for one, commit in zip(owners, commits, strict=True)]
            member = {"consumer_id": owner, "client_id": owner, "member_host": owner}
            yield self.series(self.names.committed, labels | member, values)

    def _commits(self, pair: dict[str, str], history: History, queues: list[Queue]) -> Iterator[Series]:
        if self.exporter == "kminion":
            sums = _sums([[max(0, commit) for commit in queue.committed] for queue in queues])
            yield self.series(self.names.committed, pair, sums)
        for part, queue in self._parts(queues):
            if self.exporter == "kminion":
                yield self.series("kminion_kafka_consumer_group_topic_partition_lag", pair | part, _lags(queue))
            elif self.exporter == "lag-exporter":
                yield from self._commits_by_member(pair | part, history, queue)
            else:
                commits = [None if c < 0 and self.exporter == "redpanda" else c for c in queue.committed]
                yield from self._of_group(self.names.committed, pair | part, commits)

    def group(self, history: History, with_members: bool = True) -> Iterator[Series]:
        names, queues = self.names, history.each_queue()
        group = {names.group: history.group}
        pair = group | {names.topic: history.topic}
        yield from self._commits(pair, history, queues)
        cluster = {"cluster": "DefaultCluster"} if self.exporter == "gantry" else {}
        if names.lag:
            yield self.series(names.lag, pair | cluster, _sums([_lags(queue) for queue in queues]))
        if with_members and names.members:
            addresses = {"caddr": "10.0.0.1:4000", "localaddr": "10.0.0.1@1"} if self.exporter == "apache" else {}
            yield from self._of_group(names.members, group | cluster | addresses, history.members)

    def record(self, *histories: History) -> Iterator[Series]:
        for history in histories:
            yield from self.topic(history)
            yield from self.group(history)
