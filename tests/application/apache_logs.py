"""Reads the logs of Apache's brokers and clients: the evidence of four known races, and the count of requests."""

import collections
import datetime
import re

from . import promises

_BUSY_SEND_BACK = re.compile(
    r"Failed to send message back, consumerGroup=([^,]+),.*? reconsumeTimes=(\d+),.*?\bKEYS=([\w-]+).*\n"
    r".*\[TIMEOUT_CLEAN_QUEUE\]broker busy"
)
_LOWERED_OFFSET = re.compile(
    r"offset less than store.* key=(\S+)@(\S+), queueId=(\d+), requestOffset=(\d+), storeOffset=(\d+)"
)
_POP_AT_SLAVE = re.compile(r"put ck to store fail.*? cid=([^,]+),.*? reviveTime=(\d+),.*SERVICE_NOT_AVAILABLE")
_STALE_SUBSCRIPTION = re.compile(r"the subscription is not latest, group=(\S+),")
_SKIPPED_HEARTBEAT = "lock heartBeat, but failed"


def _lines(directory, pattern):
    for path in sorted(directory.glob(pattern)):
        yield from path.read_text(errors="replace").splitlines()


def _time_of(line):
    """Apache's logs are in GMT+8 on every machine."""
    return datetime.datetime.fromisoformat(f"{line[:23]}+08:00").timestamp()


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


def add_skipped_heartbeats(directory, ledger):
    """After a rebalance, a Java client skips its heartbeat if another is in flight. Its pulls fail until the next."""
    for path in directory.glob("*/logs/**/rocketmq_client.log"):
        skipped_at, failures = None, collections.defaultdict(list)
        for line in _lines(path.parent, path.name):
            if _SKIPPED_HEARTBEAT in line:
                skipped_at = _time_of(line)
            elif skipped_at and (found := _STALE_SUBSCRIPTION.search(line)):
                if _time_of(line) < skipped_at + promises.HEARTBEAT_S:
                    failures[found[1], skipped_at].append(_time_of(line))
        for (group, _), times in failures.items():
            ledger.add("skipped-heartbeat", group=group, first_failure=times[0], last_failure=times[-1])


def count_requests(directory):
    """Of all clients and roles, at all brokers."""
    lines = _lines(directory, "broker-*/logs/rocketmqlogs/broker_traffic.log")
    tables = (line.partition("RequestCode Distribution:")[2] for line in lines)
    return sum(int(count) for table in tables for count in re.findall(r"\d+:(\d+)", table))


def add_busy_send_backs(directory, ledger):
    """If a busy broker rejects a failed message, Java's client sends it to the retry topic, also after its last try."""
    for log in directory.glob("*/logs/rocketmqlogs/rocketmq_client.log"):
        for group, retries, key in _BUSY_SEND_BACK.findall(log.read_text(errors="replace")):
            ledger.add("busy-send-back", group=group, key=key, retries=retries)
