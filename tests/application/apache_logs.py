"""Reads the logs of Apache's brokers and clients: the evidence of six known races, and the count of requests."""

import collections
import dataclasses
import datetime
import math
import pathlib
import re

from . import promises, workload
from .ledger import Ledger

_BUSY_SEND_BACK = re.compile(
    r"Failed to send message back, consumerGroup=([^,]+),.*? reconsumeTimes=(\d+),.*?\bKEYS=([\w-]+).*\n"
    r".*\[TIMEOUT_CLEAN_QUEUE\]broker busy"
)
_BUSY_RESPONSES = re.compile(r"ResponseCode Distribution: .*[{ ]2:")
_LOWERED_OFFSET = re.compile(
    r"offset less than store.* key=(\S+)@(\S+), queueId=(\d+), requestOffset=(\d+), storeOffset=(\d+)"
)
_POP_AT_SLAVE = re.compile(r"put ck to store fail.*? cid=([^,]+),.*? reviveTime=(\d+),.*SERVICE_NOT_AVAILABLE")
_STALE_SUBSCRIPTION = re.compile(r"the subscription is not latest, group=(\S+),")
_SKIPPED_HEARTBEAT = "lock heartBeat, but failed"
_NEW_VERSION = re.compile(r"subscription changed, group: (\S+) OLD: .*? topic=([^,]+),.*?Version=(\d+).*Version=(\d+)")
# Netty writes "!" between the addresses of a closed connection.
_CLOSED_MEMBER = re.compile(r"new consumer connected, group: (\S+) .* ! R:.*lastUpdateTimestamp=(\d+)")
_REBALANCE = re.compile(r"result changed\..* group=(\S+), topic=[^%\s]+,.* cidAllSize=(\d+), \w+Size=(\d+)")


@dataclasses.dataclass(frozen=True, order=True)
class Rebalance:
    at: float
    group: str
    members: int
    queues: int  # Those that this client took.


def _lines(directory, pattern):
    for path in sorted(directory.glob(pattern)):
        yield from path.read_text(errors="replace").splitlines()


def _time_of(line):
    """Apache's logs are in GMT+8 on every machine."""
    day, time, _ = line.split(maxsplit=2)
    return datetime.datetime.fromisoformat(f"{day} {time}+08:00").timestamp()


def add_lowered_offsets(directory, ledger):
    """Commits are one-way requests, and a broker's thread pool can apply two of them in the wrong order."""
    for line in _lines(directory, "broker-*/logs/rocketmqlogs/broker.log"):
        if found := _LOWERED_OFFSET.search(line):
            topic, group, queue, to, before = found.groups()
            ledger.add("lowered-offset", topic=topic, group=group, queue=queue, to=to, before=before)


def add_pops_at_slaves(directory, ledger):
    """Until its next route, a Java client pops from a master that has returned as a slave.

    The slave serves it, but stores no acknowledgement, and each copy of the master's offsets replays the messages.
    """
    for line in _lines(directory, "broker-*/logs/rocketmqlogs/pop.log"):
        if found := _POP_AT_SLAVE.search(line):
            ledger.add("pop-at-slave", group=found[1], popped_at=int(found[2]) / 1000 - promises.POP_INVISIBLE_S)


def _overwritten_heartbeats(log):
    """The groups and times at which two heartbeats replaced the same version, and the broker kept the older one.

    A version is the client's time in milliseconds.
    """
    successors = collections.defaultdict(set)
    for group, topic, old, new in _NEW_VERSION.findall(log):
        successors[group, topic, int(old)].add(int(new))
    for (group, topic, _), versions in successors.items():
        if min(versions) < max(versions) and (group, topic, min(versions)) in successors:
            yield group, max(versions) / 1000


def add_lost_heartbeats(directory, ledger):
    """After a rebalance, a Java client's pulls fail until the broker has the new version of its subscription.

    That takes until the next heartbeat if the client skips one because another is in flight, or if the broker
    overwrites it with that of another member.
    """
    overwritten = collections.defaultdict(list)
    for path in directory.glob("broker-*/logs/rocketmqlogs/broker.log"):
        for group, at in _overwritten_heartbeats(path.read_text(errors="replace")):
            overwritten[group].append(at)
    for path in directory.glob("*/logs/**/rocketmq_client.log"):
        skipped, failures = [], collections.defaultdict(list)
        for line in _lines(path.parent, path.name):
            if _SKIPPED_HEARTBEAT in line:
                skipped.append(_time_of(line))
            elif found := _STALE_SUBSCRIPTION.search(line):
                group, failed_at = found[1], _time_of(line)
                lost_at = max((at for at in skipped + overwritten[group] if at <= failed_at), default=-math.inf)
                if failed_at < lost_at + promises.HEARTBEAT_S:
                    failures[group, lost_at].append(failed_at)
        for (group, _), times in failures.items():
            ledger.add("lost-heartbeat", group=group, first_failure=times[0], last_failure=times[-1])


def rebalances(directory: pathlib.Path) -> list[Rebalance]:
    """Of all Java clients, oldest first, and without those of retry topics."""
    lines = _lines(directory, "*/logs/**/rocketmq_client.log")
    matches = ((line, found) for line in lines if (found := _REBALANCE.search(line)))
    return sorted(Rebalance(_time_of(line), found[1], int(found[2]), int(found[3])) for line, found in matches)


def add_closed_members(directory: pathlib.Path, ledger: Ledger) -> None:
    """A slow broker can handle a heartbeat after the client has timed out and closed that connection.

    The connection then counts as a member until it expires, and the queues of that member have no consumer. The pause
    begins when a client counts more members than there are pods. Only a direct client is excused, because a proxy
    could have closed the connection.
    """
    lines = _lines(directory, "broker-*/logs/rocketmqlogs/broker.log")
    registrations = sorted((int(found[2]) / 1000, found[1]) for found in map(_CLOSED_MEMBER.search, lines) if found)
    counted, excused_until = rebalances(directory), collections.defaultdict(float)
    for registered_at, name in registrations:
        group = ledger.groups.get(name)
        if group is None or group.deployment not in ("direct", "monolith") or group.uses_grpc:
            continue
        expires_at = registered_at + promises.MEMBER_EXPIRY_S
        too_many = (it.at for it in counted if it.group == name and it.members > workload.PODS[group.deployment])
        if times := [at for at in too_many if registered_at <= at <= expires_at]:
            start, excused_until[name] = max(times[0], excused_until[name]), expires_at + promises.REBALANCE_S
            ledger.add("closed-member", at=registered_at, group=name, start=start, end=excused_until[name])


def count_requests(directory):
    """Of all clients and roles, at all brokers."""
    lines = _lines(directory, "broker-*/logs/rocketmqlogs/broker_traffic.log")
    tables = (line.partition("RequestCode Distribution:")[2] for line in lines)
    return sum(int(count) for table in tables for count in re.findall(r"\d+:(\d+)", table))


def add_busy_send_backs(directory, ledger):
    """If a busy broker rejects a failed message, the client tries it again, also after its last try.

    Java's client logs the rejection. The proxy withholds it from Go's client, which would drop the message, so the
    evidence there is the broker's count of busy responses. It is logged each second, without milliseconds.
    """
    for log in directory.glob("*/logs/rocketmqlogs/rocketmq_client.log"):
        for group, retries, key in _BUSY_SEND_BACK.findall(log.read_text(errors="replace")):
            ledger.add("busy-send-back", group=group, key=key, retries=retries)
    lines = _lines(directory, "broker-*/logs/rocketmqlogs/broker_traffic.log")
    busy_at = [_time_of(line) for line in lines if _BUSY_RESPONSES.search(line)]
    for group in (group for group in ledger.groups.values() if group.deployment == "go"):
        for key, calls in ledger.calls[group.name].items():
            for call in calls:
                if call.outcome == "given-up" and any(-1 < at - call.end < 2 for at in busy_at):
                    ledger.add("busy-send-back", group=group.name, key=key, retries=call.retries)
