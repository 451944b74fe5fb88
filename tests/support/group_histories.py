"""Generated histories of consumer groups, in the series of the three exporters that `gantry survey` reads."""

import dataclasses
import itertools
import json
import math
from collections.abc import Callable, Iterator, Sequence

TICK_S, SCRAPE_S, DAY_S = 10, 60, 86400
EXPORTERS = ("kafka", "gantry", "apache")
BASE_OFFSET = 80_000_000


@dataclasses.dataclass
class History:
    """Each list has a value for each scrape. The offsets are sums over the queues."""

    group: str
    topic: str
    queues: int
    produced: list[float]
    committed: list[float]
    members: list[int]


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


@dataclasses.dataclass
class Recorder:
    """Writes what Prometheus would have scraped from one exporter until `end_s`."""

    exporter: str
    end_s: int
    labels: dict[str, str] = dataclasses.field(default_factory=lambda: {"job": "exporter", "instance": "a:9308"})
    is_scraped: Callable[[int], bool] = lambda _: True  # by the number of the scrape

    def series(self, name: str, labels: dict[str, str], values: Sequence[float]) -> Iterator[str]:
        pairs = ",".join(f"{key}={json.dumps(value)}" for key, value in (labels | self.labels).items())
        start_s = self.end_s - (len(values) - 1) * SCRAPE_S
        for number, value in enumerate(values):
            if self.is_scraped(number):
                yield f"{name}{{{pairs}}} {int(value)} {start_s + number * SCRAPE_S}\n"

    def _parts(self, name: str, labels: dict[str, str], sums: Sequence[float], queues: int) -> Iterator[str]:
        if self.exporter == "kafka":
            parts = [{"partition": str(number)} for number in range(queues)]
        else:
            parts = [{"cluster": "DefaultCluster", "broker": name} for name in ("broker-a", "broker-b")]
        for number, part in enumerate(parts):
            yield from self.series(name, labels | part, [(total + number) // len(parts) for total in sums])

    def topic(self, history: History) -> Iterator[str]:
        name = {
            "kafka": "kafka_topic_partition_current_offset",
            "gantry": "gantry_rocketmq_topic_produced_messages_total",
            "apache": "rocketmq_producer_offset",
        }[self.exporter]
        labels = {"topic": history.topic}
        yield from self._parts(name, labels, history.produced, history.queues)
        if self.exporter == "gantry":
            yield from self._parts("gantry_rocketmq_topic_queues", labels, [history.queues] * len(history.produced), 0)

    def group(self, history: History, with_members: bool = True) -> Iterator[str]:
        committed, lag, members = {
            "kafka": (
                "kafka_consumergroup_current_offset",
                "kafka_consumergroup_lag_sum",
                "kafka_consumergroup_members",
            ),
            "gantry": (
                "gantry_rocketmq_group_consumed_messages_total",
                "gantry_rocketmq_group_lag_messages",
                "gantry_rocketmq_group_consumers",
            ),
            "apache": ("rocketmq_consumer_offset", "rocketmq_group_diff", "rocketmq_group_count"),
        }[self.exporter]
        group = {"consumergroup" if self.exporter == "kafka" else "group": history.group}
        pair = group | {"topic": history.topic}
        yield from self._parts(committed, pair, history.committed, history.queues)
        cluster = {"cluster": "DefaultCluster"} if self.exporter == "gantry" else {}
        lags = [end - done for end, done in zip(history.produced, history.committed, strict=True)]
        yield from self.series(lag, pair | cluster, lags)
        if with_members:
            addresses = {"caddr": "10.0.0.1:4000", "localaddr": "10.0.0.1@1"} if self.exporter == "apache" else {}
            yield from self.series(members, group | cluster | addresses, history.members)

    def record(self, *histories: History) -> Iterator[str]:
        for history in histories:
            yield from self.topic(history)
            yield from self.group(history)
