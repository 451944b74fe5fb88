"""Judges the readings of a run by the truth. The rules are the same for every cluster and every fault."""

import collections
import dataclasses
import itertools
import math
import statistics

from . import permissions
from .truth import OLD_MESSAGES

# A value is near the truth if it is within these factors of a true value of the time that it may describe.
NEAR_BELOW, NEAR_ABOVE = 0.7, 1.4
AGE_ERROR_S = 15
# The scaler reuses a reading for 2 s, and the exporter serves a cycle for a minute after its end.
READING_AGE_S = {"scaler": 5, "exporter": 75, "commands": 0}
REPORT_AGE_S = 30
# If a busy machine holds up the stand-ins for this long, a request can time out. The reading may then be incomplete.
STALL_S = {"scaler": 1, "exporter": 5, "commands": 1}
RECOVERY_S = 15
PUSH_ACTIVATION_S = 30
# This many readings in a row make a state lasting. Those of the servers are 15 s apart.
LASTING = {"scaler": 4, "exporter": 5, "commands": 3}
LASTING_BACKLOG = 2
# The share of the other groups' readings that a fault may make incomplete, and how many are needed to tell.
SPREAD_MAX, SPREAD_READINGS_MIN = 0.2, 20
BASELINE_S = 30


@dataclasses.dataclass(frozen=True, order=True)
class Finding:
    at: float
    kind: str
    reader: str
    subject: str  # A group, a broker, a fault or a request.
    text: str


class Judged:
    """A reading beside the truth."""

    def __init__(self, fleet, reading, stalls, requested):
        self.reading, self.group = reading, fleet.groups[reading.group]
        self.size = max(len(self.group.members), requested)  # An HPA would have added what the scaler last requested.
        self.since = reading.start - READING_AGE_S[reading.reader]
        has_old_reports = self.group.uses_pop and reading.reader != "commands"
        self.low, self.high = self.true_range(self.lag, self.since - (REPORT_AGE_S if has_old_reports else 0))
        if has_old_reports:
            self.high = max(self.high, self.lag_with_oldest_reports(), self.lag_among_other_tags())
        self.faults = [it for it in fleet.faults if it.start <= reading.end and self.since <= it.end + RECOVERY_S]
        if has_old_reports:
            self.high += sum(map(self.held_by_frozen_members, self.faults))
        stalled_s = (end - start for start, end in stalls if start <= reading.end and self.since <= end)
        self.is_stalled = sum(stalled_s) >= STALL_S[reading.reader]
        is_concerned = self.is_stalled or any(fault.concerns(self.group) for fault in self.faults)
        self.is_healthy = not is_concerned and not permissions.lacks_a_right(fleet, reading.reader, self.group)
        self.verdict = self._verdict()

    def lag(self, at):
        return self.group.lag(at) * len(self.reading.topics)

    def lag_with_oldest_reports(self):
        """New offsets do not show whether the members still hold what they reported, so all of it counts."""
        reported_at = self.since - REPORT_AGE_S
        held = self.group.lag(reported_at) - self.group.undelivered(reported_at)
        return (self.group.undelivered(self.reading.end) + held) * len(self.reading.topics)

    def held_by_frozen_members(self, fault):
        """The truth lets them finish these messages, but a frozen pod still holds what it last reported."""
        frozen = [number for number, member in enumerate(self.group.members) if member in fault.subjects]
        held = (sum(self.group.held(number, fault.start - REPORT_AGE_S).values()) for number in frozen)
        return sum(held) * len(self.reading.topics)

    def lag_among_other_tags(self):
        """While the broker still reports a delivery rate, a sample cannot rule out one message of each topic."""
        may_hide_one = self.group.is_filtered and self.group.delivery_rate(self.since - REPORT_AGE_S) > 0
        return len(self.reading.topics) if may_hide_one else 0

    def true_range(self, truth, since):
        """Every load only rises or only falls, so the two ends of the period have the extremes."""
        return sorted((truth(since), truth(self.reading.end)))

    def replicas(self, value):
        return math.ceil(value / self.group.trigger.threshold)

    def _verdict(self):
        """One of right, incomplete, low and high."""
        reading, members = self.reading, len(self.group.members)
        if reading.value is None:
            return "incomplete"
        is_low, is_high = reading.value < self.low * NEAR_BELOW, reading.value > self.high * NEAR_ABOVE
        if reading.reader == "scaler":
            replicas = self.replicas(reading.value)
            if self.group.trigger.has_delay_target:
                # The value is a size. Such groups keep up with a steady load, so they need members, but no more.
                is_low, is_high = replicas == 0, replicas > max(members + 1, members * NEAR_ABOVE)
            if reading.is_lower_bound:
                # The HPA does not see the mark, so the value must not move the size in the wrong direction.
                is_low, is_high = is_low and replicas < self.size, is_high and replicas > self.size
        elif reading.is_lower_bound:
            is_low = False
        if is_low or is_high:
            return "low" if is_low else "high"
        return "incomplete" if reading.is_lower_bound else "right"

    def ignores_a_backlog(self):
        """Whether the scaler adds no replica, although the offsets of the healthy brokers need 1.5 times the size."""
        group, reading = self.group, self.reading
        if reading.reader != "scaler" or not group.members or self.is_stalled:
            return False
        healthy = [name for name in group.brokers if not any(name in fault.subjects for fault in self.faults)]
        backlog = group.undelivered(self.since) * len(reading.topics) * len(healthy) / len(group.brokers)
        return backlog > 1.5 * self.size * group.trigger.threshold and self.replicas(reading.value or 0) <= self.size

    def finding(self, kind, text):
        reading = self.reading
        value = "unknown" if reading.value is None else f"{'at least ' * reading.is_lower_bound}{reading.value:g}"
        truth = self.low if self.low == self.high else f"{self.low} to {self.high}"
        remark = f" ({reading.remark[:200]})" if reading.remark else ""
        return Finding(
            reading.start, kind, reading.reader, reading.group, f"{text}{value} for a lag of {truth}{remark}"
        )


def judge(fleet, record):
    judged, requested = [], collections.Counter()
    for reading in sorted(record.readings, key=lambda reading: reading.start):
        judged.append(one := Judged(fleet, reading, record.stalls, requested[reading.group]))
        if reading.reader == "scaler" and reading.value is not None:
            requested[reading.group] = one.replicas(reading.value)
    return judged


def stalled_share(fleet, record):
    """Of the scaler's readings. The rules on unknown values do not apply to those."""
    return statistics.fmean(one.is_stalled for one in judge(fleet, record) if one.reading.reader == "scaler")


def check(fleet, record):
    judged = judge(fleet, record)
    findings = [finding for one in judged for rule in (_value, _activity, _age) for finding in rule(one)]
    findings += [*_lasting_states(judged), *_spread(fleet, judged)]
    return sorted([*findings, *_brokers(fleet, record), *_activations(fleet, record)])


def _value(one):
    if one.verdict not in ("low", "high"):
        return
    if one.reading.reader == "scaler" and one.group.trigger.has_delay_target:
        yield one.finding(
            "size", f"{one.replicas(one.reading.value)} replicas where {len(one.group.members)} keep up: "
        )
    else:
        yield one.finding(one.verdict, "")


def _activity(one):
    """An old report cannot excuse this: it would scale a busy group to zero."""
    if one.reading.is_active is False and one.true_range(one.lag, one.since)[0] > 0:
        yield one.finding("inactive", "")


def _age(one):
    """Java's POP consumers do not report the age of what they hold."""
    if (age_s := one.reading.age_s) is None or one.verdict != "right":
        return
    low, high = one.true_range(one.group.age_s, one.since)
    if age_s > high + AGE_ERROR_S or age_s < low - AGE_ERROR_S - (one.group.hold_s if one.group.uses_pop else 0):
        yield one.finding("age", f"an age of {age_s:.0f} s instead of {high:.0f} s, with ")


def _lasting_states(judged):
    series = collections.defaultdict(list)
    for one in judged:
        series[one.reading.reader, one.reading.group, one.reading.topics].append(one)
    for (reader, *_), readings in series.items():
        for kind, count, holds in (
            ("unknown", LASTING[reader], lambda one: one.is_healthy and one.verdict == "incomplete"),
            ("active", LASTING[reader], lambda one: one.is_healthy and bool(one.reading.is_active) and one.high == 0),
            ("no-growth", LASTING_BACKLOG, Judged.ignores_a_backlog),
        ):
            for is_held, run in itertools.groupby(readings, holds):
                if is_held and len(run := list(run)) >= count:
                    yield run[count - 1].finding(kind, f"{len(run)} readings in a row, such as ")


def _spread(fleet, judged):
    """A fault must not make other groups unknown, not even now and then."""
    for fault, reader in itertools.product(fleet.faults, LASTING):
        others = [one for one in judged if one.reading.reader == reader and one.is_healthy]
        others = [one for one in others if not fault.concerns(one.group)]
        before = [one.verdict != "right" for one in others if 0 < fault.start - one.reading.end < BASELINE_S]
        during = [one.verdict != "right" for one in others if fault.start <= one.reading.start < fault.end]
        if not before or len(during) < SPREAD_READINGS_MIN:
            continue
        if (share := statistics.fmean(during)) > (usual := statistics.fmean(before)) + SPREAD_MAX:
            text = f"{share:.0%} of the other groups' readings were incomplete or wrong, and {usual:.0%} before"
            yield Finding(fault.start, "spread", reader, fault.kind, text)


def _brokers(fleet, record):
    for at, broker in record.brokers_down:
        if not any(
            broker in it.subjects and it.start <= at <= it.end + READING_AGE_S["exporter"] for it in fleet.faults
        ):
            yield Finding(at, "down", "exporter", broker, "it has responded to every request")


def _activations(fleet, record):
    for group in fleet.scaled_groups:
        if group.members:
            continue
        due, pushed = group.queue.arrival_time(OLD_MESSAGES), record.activations.get(group.name, math.inf)
        is_concerned = any(it.concerns(group) and it.start <= due + PUSH_ACTIVATION_S for it in fleet.faults)
        if pushed < due:
            yield Finding(pushed, "active", "scaler", group.name, "an activation was pushed before the first message")
        elif min(pushed, record.seconds) > due + PUSH_ACTIVATION_S and not is_concerned:
            yield Finding(due, "inactive", "scaler", group.name, f"no activation was pushed in {PUSH_ACTIVATION_S} s")
