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
# The median of a healthy group's complete lags is much nearer, if it has this many.
BIAS_MAX, BIAS_READINGS_MIN = 0.1, 5
AGE_ERROR_S = 15
# The scaler reuses a reading for 2 s, and the exporter serves a cycle for a minute after its end.
READING_AGE_S = {"scaler": 5, "exporter": 75, "commands": 0}
REPORT_AGE_S = 30
# The scaler reads the topics that no trigger names at every second poll of the HPA.
UNNAMED_TOPIC_AGE_S = 30
# If a busy machine holds up the stand-ins for this long, a request can time out. The reading may then be incomplete.
STALL_S = {"scaler": 1, "exporter": 5, "commands": 1}
RECOVERY_S = 15
PUSH_ACTIVATION_S = 30
# By this time after the end of its last fault, a group has had a complete reading.
RECOVERED_AFTER_S = 80
# This many readings in a row make a state lasting. A server's must also take as long as the HPA's polls would.
LASTING = {"scaler": 4, "exporter": 5, "commands": 3}
LASTING_BACKLOG = 2
READINGS_APART_S = {"scaler": 14, "exporter": 14, "commands": 0}
# The share of the other groups' readings that a fault may make incomplete, and how many are needed to tell.
SPREAD_MAX, SPREAD_READINGS_MIN = 0.2, 20
BASELINE_S = 30
LOST = ("dead-broker", "silent-broker")


@dataclasses.dataclass(frozen=True, order=True)
class Finding:
    at: float
    kind: str
    reader: str
    subject: str  # A group, a broker, a fault or a request.
    text: str


def _recovered_at(fault):
    """The pause before a frozen pod is asked again doubles, so it can be as long as the freeze has been."""
    return fault.end + RECOVERY_S + (fault.end - fault.start if fault.kind == "frozen-pods" else 0)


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
        self.faults = [it for it in fleet.faults if it.start <= reading.end and self.since <= _recovered_at(it)]
        if has_old_reports:
            self.high += sum(self.held_by_frozen_members(it) for it in self.faults if it.kind == "frozen-pods")
        if self.may_keep_one_replica():
            self.high = max(self.high, 1)
        stalled_s = (end - start for start, end in stalls if start <= reading.end and self.since <= end)
        self.is_stalled = sum(stalled_s) >= STALL_S[reading.reader]
        is_concerned = self.is_stalled or any(fault.concerns(self.group) for fault in self.faults)
        self.is_healthy = not is_concerned and not permissions.lacks_a_right(fleet, reading.reader, self.group)
        self.lacks_a_broker = any(fleet.fault_of(name, reading.start) in LOST for name in self.group.brokers)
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

    def may_keep_one_replica(self):
        """The scaler counts 1 while its last reading of a topic that the trigger does not name has a backlog."""
        if self.reading.reader != "scaler" or len(self.group.trigger.topics) == len(self.group.topics):
            return False
        read_at = self.since - UNNAMED_TOPIC_AGE_S - (REPORT_AGE_S if self.group.uses_pop else 0)
        return self.group.lag(read_at) > 0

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
                # The value is a size. Such groups keep up with a steady load, so they need no more members.
                # gRPC clients report no handling time, so Gantry tries fewer of them until a backlog appears.
                is_low = replicas < (1 if self.group.client == "grpc" else self.group.busy_members * NEAR_BELOW)
                is_high = replicas > max(members + 1, members * NEAR_ABOVE)
            if reading.is_lower_bound:
                # The HPA does not see the mark, so the value must not move the size in the wrong direction.
                is_low, is_high = is_low and replicas < self.size, is_high and replicas > self.size
        elif reading.is_lower_bound:
            is_low = False
        if is_low or is_high:
            return "low" if is_low else "high"
        return "incomplete" if reading.is_lower_bound else "right"

    def relative_error(self):
        """From the nearest true value. None unless this is a complete lag, and the truth is not 0."""
        is_size = self.reading.reader == "scaler" and self.group.trigger.has_delay_target
        if is_size or self.verdict != "right" or self.low == 0:
            return None
        return self.reading.value / min(max(self.reading.value, self.low), self.high) - 1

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
    for series in _series(judged):
        findings += [*_lasting_states(series), *_bias(series), *_recovery(fleet, series)]
    findings += _spread(fleet, judged)
    return sorted([*findings, *_brokers(fleet, record), *_activations(fleet, record)])


def _value(one):
    if one.verdict not in ("low", "high"):
        return
    if one.reading.reader == "scaler" and one.group.trigger.has_delay_target:
        need = f"{len(one.group.members)} keep up, and {one.group.busy_members:.1f} are busy"
        yield one.finding("size", f"{one.replicas(one.reading.value)} replicas where {need}: ")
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


def _series(judged):
    series = collections.defaultdict(list)
    for one in judged:
        series[one.reading.reader, one.reading.group, one.reading.topics].append(one)
    return series.values()


def _lasting_states(series):
    reader = series[0].reading.reader
    for kind, count, holds in (
        ("unknown", LASTING[reader], lambda one: one.is_healthy and one.verdict == "incomplete"),
        ("active", LASTING[reader], lambda one: one.is_healthy and bool(one.reading.is_active) and one.high == 0),
        ("no-growth", LASTING_BACKLOG, Judged.ignores_a_backlog),
    ):
        for run in (list(run) for is_held, run in itertools.groupby(series, holds) if is_held):
            seconds = run[-1].reading.start - run[0].reading.start
            if len(run) >= count and seconds >= (count - 1) * READINGS_APART_S[reader]:
                yield run[count - 1].finding(kind, f"{len(run)} readings in a row, such as ")


def _bias(series):
    """An outage is judged apart: one of many brokers holds less than a single reading may be off by."""
    for readings in [one for one in series if one.is_healthy], [one for one in series if one.lacks_a_broker]:
        measured = [(error, one) for one in readings if (error := one.relative_error()) is not None]
        if len(measured) < BIAS_READINGS_MIN:
            continue
        error, middle = sorted(measured, key=lambda entry: entry[0])[len(measured) // 2]
        if abs(error) > BIAS_MAX:
            yield middle.finding("bias", f"the median of {len(measured)} readings is off by {error:+.0%}: ")


def _recovery(fleet, series):
    """The allowances of the other rules outlast the run for the exporter, and after frozen pods."""
    last = series[-1]
    ended = max((fault.end for fault in fleet.faults if fault.concerns(last.group)), default=math.inf)
    if last.reading.reader == "commands" or last.reading.start < ended + RECOVERED_AFTER_S:
        return
    later = [one for one in series if one.reading.start >= ended]
    is_excused = last.is_stalled or permissions.lacks_a_right(fleet, last.reading.reader, last.group)
    if not is_excused and all(one.verdict == "incomplete" for one in later):
        yield last.finding("unrecovered", f"{last.reading.start - ended:.0f} s after the fault's end, still ")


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
