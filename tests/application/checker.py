"""Judges a ledger. The rules are the same for every event and every role: only the ledger's allowances differ."""

import bisect
import collections
import dataclasses
import itertools
import math

from support.order import overtakers

# What a message may wait without any event, on a machine that runs the whole cluster.
USUAL_WAIT_S = 4
# RocketMQ's default delays before each retry. A broker's scan for due POP retries takes up to reviveScanTime.
RETRY_DELAYS_S = (10, 30, 60, 120, 180, 240, 300)
RETRY_SCAN_S = 10
ORDERED_RETRY_DELAY_S = 1
# A broker checks a transaction that is 6 s old in its next pass, and makes one every 30 s.
TRANSACTION_CHECK_S = 36
TIMER_PRECISION_S = 1
BETWEEN_JOBS_S = 10


@dataclasses.dataclass(frozen=True, order=True)
class Finding:
    at: float
    kind: str
    subject: str  # A group, a producer or a procedure.
    text: str


@dataclasses.dataclass(frozen=True)
class Wait:
    """A message was due for a handler or an acknowledgement. `ended` is None while that has not come."""

    key: str
    due: float
    ended: float | None


def check(ledger):
    findings = [Finding(at, "failed", subject, text) for at, subject, text in ledger.problems]
    for group in ledger.groups.values():
        for rule in (_contents, _losses_and_pauses, _repeats, _order, _dead_letters):
            findings += rule(ledger, group)
    return sorted([*findings, *_sends(ledger), *_lags(ledger)])


def _owed_messages(ledger, group):
    for message in ledger.messages.values():
        is_visible = message.acknowledged_at is not None and message.style not in ("rollback", "open")
        if is_visible and group.subscribes_to(message) and message.sent_at >= ledger.consumes_from[group.name]:
            yield message


def _first_due(message, delivered_at):
    if not message.style.startswith("commit"):
        return message.acknowledged_at + message.delay_s
    # A commit is a one-way request. If it is lost, the broker's check makes the producer commit again.
    commits = [at for at in message.commits if delivered_at is None or at <= delivered_at]
    return max(commits, default=message.acknowledged_at + TRANSACTION_CHECK_S)


def _due_again(group, message, call):
    if call.end is None:
        return call.start + message.work_ms / 1000
    if group.is_ordered:
        return call.end + ORDERED_RETRY_DELAY_S
    return call.end + RETRY_DELAYS_S[min(call.retries, len(RETRY_DELAYS_S) - 1)] + RETRY_SCAN_S


def _waits_of_message(group, message, calls):
    due = _first_due(message, calls[0].start if calls else None)
    for call in calls:
        yield Wait(message.key, due, call.start)
        if call.outcome in ("done", "given-up"):
            return
        due = _due_again(group, message, call)
    yield Wait(message.key, due, None)


def _finished_calls_by_queue(ledger, group):
    queues = collections.defaultdict(list)
    for key, calls in ledger.calls[group.name].items():
        if key in ledger.messages and ledger.messages[key].queue is not None:
            queues[ledger.messages[key].queue] += [call for call in calls if call.end is not None]
    return queues


def waits_of_group(ledger, group):
    """In an ordered queue, a message is not due until the handler before it has returned."""
    queues = _finished_calls_by_queue(ledger, group) if group.is_ordered else {}
    for message in _owed_messages(ledger, group):
        for wait in _waits_of_message(group, message, ledger.calls[group.name].get(message.key, [])):
            others = (call for call in queues.get(message.queue, ()) if call.key != message.key)
            ends = [call.end for call in others if wait.ended is not None and call.end <= wait.ended]
            if wait.due < ledger.consumes_until.get(group.name, math.inf):
                yield Wait(wait.key, max([wait.due, *ends]), wait.ended)


def waits_of_producer(ledger, producer):
    """A rejected send waits until the producer gets its next acknowledgement."""
    messages = [message for message in ledger.messages.values() if message.producer == producer]
    acknowledgements = sorted(message.acknowledged_at for message in messages if message.acknowledged_at is not None)
    for message in messages:
        index = bisect.bisect_right(acknowledgements, message.sent_at)
        following = acknowledgements[index] if index < len(acknowledgements) else None
        yield Wait(message.key, message.sent_at, message.acknowledged_at or following)


def unexcused_s(ledger, subject, wait):
    """The part of a wait that no event explains."""
    ended = ledger.last_at if wait.ended is None else wait.ended
    seconds = ended - wait.due
    for allowance in ledger.allowances[subject]:
        overlap = min(ended, allowance.end + allowance.pause_s) - max(wait.due, allowance.start)
        seconds -= min(max(overlap, 0), allowance.pause_s)
    return seconds


def _contents(ledger, group):
    for key, calls in ledger.calls[group.name].items():
        message = ledger.messages.get(key)
        for call in calls:
            if message is None or not group.subscribes_to(message):
                yield Finding(call.start, "unexpected", group.name, f"{key} was not sent to this group")
            elif (call.topic, call.digest) != (message.topic, message.digest):
                yield Finding(call.start, "altered", group.name, f"{key} has topic {call.topic}, digest {call.digest}")
            elif call.start < _visible_from(message):
                yield Finding(call.start, "early", group.name, f"{key} ({message.style}) was not due")


def _visible_from(message):
    if message.style in ("commit", "commit-at-check", "rollback", "open"):
        return min(message.commits, default=math.inf)
    return message.sent_at + message.delay_s - TIMER_PRECISION_S


def _losses_and_pauses(ledger, group):
    usual_s = USUAL_WAIT_S + (BETWEEN_JOBS_S if group.client == "job" else 0)
    for wait in waits_of_group(ledger, group):
        message, excess_s = ledger.messages[wait.key], unexcused_s(ledger, group.name, wait)
        # A message that always fails is still between two retries when the run ends.
        is_retrying = message.fails == "always" and wait.key in ledger.calls[group.name] and excess_s <= usual_s
        if wait.ended is None and not is_retrying:
            count = len(ledger.calls[group.name].get(wait.key, ()))
            yield Finding(wait.due, "lost", group.name, f"{wait.key} ({message.style}) after {count} deliveries")
        elif excess_s > usual_s:
            text = f"{wait.key} ({message.style}) waited {wait.ended - wait.due:.1f} s, {excess_s:.1f} s unexplained"
            yield Finding(wait.due, "paused", group.name, text)


def _is_within(allowance, at):
    earliest = allowance.start - max(allowance.replay_s, USUAL_WAIT_S)  # Requests can be in flight at the start.
    return earliest <= at <= allowance.end + allowance.pause_s + USUAL_WAIT_S


def _undone_commits(ledger, group, key):
    """A job commits each message directly at the broker, so Gantry cannot have changed the order of its commits."""
    if group.client != "job" or not (message := ledger.messages.get(key)):
        return 0
    lowered = ledger.lowered_offsets[group.name]
    return sum(
        (topic, queue) == (message.topic, message.queue) and message.offset in undone
        for topic, queue, undone in lowered
    )


def _came_from_a_slave(ledger, group, call):
    """Only a direct client is excused. Gantry's proxy must not pop from a slave."""
    return group.client == "pop" and any(0 <= call.start - at < 1 for at in ledger.pops_at_slaves[group.name])


def _repeats(ledger, group):
    allowances = [allowance for allowance in ledger.allowances[group.name] if allowance.replay_s]
    for key, calls in ledger.calls[group.name].items():
        repeats_left = {allowance: allowance.repeats for allowance in allowances}
        for index, (earlier, call) in enumerate(itertools.pairwise(calls)):
            if earlier.outcome == "failed" and earlier.end <= call.start:
                continue
            if (group.name, key, earlier.retries) in ledger.busy_send_backs and call.retries == earlier.retries + 1:
                continue
            if index < _undone_commits(ledger, group, key) or _came_from_a_slave(ledger, group, call):
                continue
            # A producer's own retry stores a second copy, so the time of the send counts too.
            times = [before.start for before in calls[: index + 1]]
            times += [ledger.messages[key].sent_at] if key in ledger.messages else []
            unspent = (it for it in allowances if repeats_left[it] and call.start >= it.start)
            if excuse := next((it for it in unspent if any(_is_within(it, at) for at in times)), None):
                repeats_left[excuse] -= 1
            else:
                text = f"{key} at {call.pod}, {call.start - earlier.start:.1f} s after {earlier.pod}"
                yield Finding(call.start, "repeated", group.name, text)


def _order(ledger, group):
    if not group.is_ordered:
        return
    predecessors, newest = {}, {}
    for message in _owed_messages(ledger, group):
        if message.queue in newest:
            predecessors[message.key] = newest[message.queue]
        newest[message.queue] = message.key
    calls = list(itertools.chain(*ledger.calls[group.name].values()))
    starts = ((call.key, call.start) for call in calls)
    settlements = ((call.key, call.end) for call in calls if call.outcome == "done")
    for key, at in overtakers(predecessors, starts, settlements):
        yield Finding(at, "order", group.name, f"{key} started before {predecessors[key]} was done")
    allowances = [allowance for allowance in ledger.allowances[group.name] if allowance.overlaps]
    for finished in _finished_calls_by_queue(ledger, group).values():
        for first, second in itertools.pairwise(sorted(finished, key=lambda call: (call.start, call.end))):
            if second.start < first.end and not any(_is_within(allowance, second.start) for allowance in allowances):
                text = f"{second.pod} started {second.key} while {first.pod} handled {first.key}"
                yield Finding(second.start, "order", group.name, text)


def _dead_letters(ledger, group):
    calls = ledger.calls[group.name]
    given_up = {key for key in calls if any(call.outcome == "given-up" for call in calls[key])}
    for key in ledger.dead_letters[group.name] - given_up:
        yield Finding(ledger.last_at, "dead-lettered", group.name, f"no handler gave up {key}")
    for key in given_up - ledger.dead_letters[group.name]:
        yield Finding(calls[key][-1].start, "lost", group.name, f"{key} was given up, but is no dead letter")


def _sends(ledger):
    for producer in {message.producer for message in ledger.messages.values()}:
        for wait in waits_of_producer(ledger, producer):
            error, excess_s = ledger.messages[wait.key].error, unexcused_s(ledger, producer, wait)
            is_excused = any(_is_within(it, wait.due) for it in ledger.allowances[producer] if it.pause_s)
            if excess_s > USUAL_WAIT_S:
                text = f"{wait.key} found no broker for {(wait.ended or ledger.last_at) - wait.due:.1f} s"
                yield Finding(wait.due, "paused", producer, f"{text}, {excess_s:.1f} s unexplained")
            elif error and not is_excused and "broker_busy" not in error:  # Apache's response to a lack of CPU.
                yield Finding(wait.due, "rejected", producer, f"{wait.key}: {error}")


def true_lag(ledger, group):
    """Holds only while no message is in flight."""
    return sum(message.key not in ledger.calls[group.name] for message in _owed_messages(ledger, group))


def _expected_lag(ledger, group):
    """If the broker has undone a queue's last commit, the handled messages behind it are lag again."""
    unhandled = true_lag(ledger, group)
    undone = sum(len(offsets) for _, _, offsets in ledger.lowered_offsets[group.name])
    stored = ledger.uncommitted.get(group.name, unhandled)
    return stored if unhandled <= stored <= unhandled + undone else unhandled


def _lags(ledger):
    for at, reader, name, value in ledger.lags:
        if value != str(expected := _expected_lag(ledger, ledger.groups[name])):
            yield Finding(at, "lag", name, f"the {reader} reports {value}, and the ledger {expected}")
