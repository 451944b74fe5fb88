"""The cluster's true state, as a function of the seconds since the start of the run. No message is stored."""

import bisect
import dataclasses
import functools
import itertools
import math

OWN_TAG, OTHER_TAG = "A", "B"
OLD_MESSAGES = 100  # Every queue began with these, long ago, and its group has consumed them.
LONG_AGO_S = -3600
SLOW_SHARE = 0.2
THREADS = 20
UTILIZATION = 0.6  # Of the busiest member's threads, while messages arrive.


class Queue:
    """The group's own messages arrive at `rate` from `start` to `end`, and are numbered from 0.

    `bursts` has the time and the size of each run of messages with another tag between them."""

    def __init__(self, rate, start, end, bursts=()):
        self.rate, self.start, self.end = rate, start, end
        bursts = sorted(bursts)
        self._times = [at for at, _ in bursts]
        self._own_before = [self.arrived(at) for at in self._times]
        self._others_before = [0, *itertools.accumulate(size for _, size in bursts)]
        self._offsets = [own + others for own, others in zip(self._own_before, self._others_before, strict=False)]

    def arrived(self, at):
        return OLD_MESSAGES + int(self.rate * max(0, min(at, self.end) - self.start))

    def arrival_time(self, number):
        return LONG_AGO_S if number < OLD_MESSAGES else self.start + (number + 1 - OLD_MESSAGES) / self.rate

    def end_offset(self, at):
        return self.arrived(at) + self._others_before[bisect.bisect_right(self._times, at)]

    def offset_of(self, number, at):
        """The end offset if that message has not arrived yet."""
        return min(number + self._others_before[bisect.bisect_right(self._own_before, number)], self.end_offset(at))

    def message(self, offset):
        """Its tag, and the time at which it was stored."""
        bursts = bisect.bisect_right(self._offsets, offset)
        number = offset - self._others_before[bursts]
        if bursts and number < self._own_before[bursts - 1]:
            return OTHER_TAG, self._times[bursts - 1]
        return OWN_TAG, self.arrival_time(number)

    def tags(self, begin, end):
        """Yields (tag, range of offsets) for each run of equal tags."""
        for index in range(max(0, bisect.bisect_right(self._offsets, begin) - 1), len(self._offsets)):
            if (first := self._offsets[index]) >= end:
                break
            last = self._own_before[index] + self._others_before[index + 1]
            yield OWN_TAG, range(begin, first)
            yield OTHER_TAG, range(max(begin, first), min(last, end))
            begin = max(begin, last)
        yield OWN_TAG, range(begin, end)


@dataclasses.dataclass(frozen=True)
class Trigger:
    topics: tuple
    threshold: int
    has_delay_target: bool = False


@dataclasses.dataclass(eq=False)
class Group:
    """A consumer group with topics of its own. All their queues are alike."""

    name: str
    client: str  # push, pop (Java's push consumer in POP mode), or grpc (behind Gantry's proxies)
    members: tuple  # The client IDs. A group without any has been scaled to zero.
    topics: tuple
    brokers: tuple
    queues_per_broker: int
    queue: Queue
    wait_s: float  # A message is delivered this long after it has arrived,
    hold_s: float  # and finished this much later.
    is_filtered: bool = False
    trigger: Trigger | None = None
    slows_at: float = math.inf  # From then on, its members consume only a part of what arrives.
    replaced_at: tuple = ()  # In a rolling deployment, when each member's successor takes its place and its messages.

    @functools.cached_property
    def retry_topic(self):
        return f"%RETRY%{self.name}"

    @property
    def uses_pop(self):
        return self.client != "push"

    @property
    def queues(self):
        """Of one topic."""
        return len(self.brokers) * self.queues_per_broker

    def members_at(self, at):
        replaced = bisect.bisect_right(self.replaced_at, at)
        successors = (it.replace("198.18.", "198.20.").replace("pod-", "next-pod-") for it in self.members[:replaced])
        return (*successors, *self.members[replaced:])

    def queue_share(self, member):
        """How many queues of one topic the member with this index serves."""
        if self.uses_pop:
            return self.queues / len(self.members)
        return len(range(member, self.queues, len(self.members)))

    @property
    def handling_s(self):
        return min(UTILIZATION * THREADS / (self.queue.rate * self.queue_share(0) * len(self.topics)), self.hold_s)

    @property
    def busy_members(self):
        """The fewest that could handle the arrivals."""
        return self.queue.rate * self.queues * len(self.topics) * self.handling_s / THREADS

    def delivered(self, at):
        wait_s = self.wait_s + max(0, at - self.slows_at) * (1 - SLOW_SHARE)
        return self.queue.arrived(at - wait_s) if self.members else OLD_MESSAGES

    def finished(self, at):
        return self.delivered(at - self.hold_s)

    def delivery_rate(self, at):
        """Of one queue, over the last minute, as brokers and clients compute it."""
        return (self.delivered(at) - self.delivered(at - 60)) / 60

    def pull_offset(self, at):
        """A group that is behind has not yet skipped the other tags after its last message."""
        is_behind = (delivered := self.delivered(at)) < self.queue.arrived(at)
        return self.queue.offset_of(delivered - 1, at) + 1 if is_behind else self.queue.end_offset(at)

    def committed_offset(self, at):
        """An Apache broker commits for a POP group when it delivers, so this offset hides what the members hold."""
        return self.pull_offset(at) if self.uses_pop else self.queue.offset_of(self.finished(at), at)

    def lag(self, at):
        """The unfinished messages of one topic."""
        return (self.queue.arrived(at) - self.finished(at)) * self.queues

    def undelivered(self, at):
        return (self.queue.arrived(at) - self.delivered(at)) * self.queues

    def age_s(self, at):
        return at - self.queue.arrival_time(self.finished(at)) if self.lag(at) else 0

    def held(self, member, at):
        """What the POP member with this index holds of one topic, by broker. The messages are dealt out in turn."""
        each = (self.delivered(at) - self.finished(at)) * self.queues_per_broker
        dealt = [math.ceil((each * number - member) / len(self.members)) for number in range(len(self.brokers) + 1)]
        return {broker: dealt[number + 1] - dealt[number] for number, broker in enumerate(self.brokers)}


@dataclasses.dataclass(frozen=True)
class Fault:
    kind: str  # dead-broker, silent-broker, slow-broker, frozen-pods or rolling-deployment
    start: float
    end: float
    subjects: frozenset  # Names of brokers, or client IDs.

    def concerns(self, group):
        return not self.subjects.isdisjoint((*group.brokers, *group.members))


@dataclasses.dataclass
class Fleet:
    brokers: tuple
    groups: dict
    faults: tuple = ()
    round_trip_s: float = 0
    clock_error_s: float = 0  # How far the cluster's clocks are ahead of Gantry's.
    has_acl: bool = False
    has_old_proxies: bool = False  # They report for one member at a time.

    @property
    def scaled_groups(self):
        return [group for group in self.groups.values() if group.trigger]

    def fault_of(self, subject, at):
        """The kind of fault that a broker or a member has, or None."""
        return next((it.kind for it in self.faults if it.start <= at < it.end and subject in it.subjects), None)
