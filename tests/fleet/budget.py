"""Judges the requests of a run by the rates in docs/monitoring/requests.md, summed over the brokers."""

import collections

from support import codes

from .broker import BUILT_IN_GROUPS, Broker
from .checker import Finding
from .record import READERS

CYCLE_S = 15
REFRESH_S = 30
LONG_POLL_S = 25
UNNAMED_TOPIC_S = 25
POLLS_PER_S = 2
SHORT_LIST_BYTES, LIST_BYTES_PER_TRIGGER = 12_500, 500  # Only such a list of groups is read around each long poll.
SCANS_PER_READING = 64
SCAN_BYTES = 1024 * 80  # One request covers up to 1,024 index entries.
REPORTS_AT_BROKER_MAX, REPORTS_AT_PROCESS_MAX = 2, 1
# The page gives usual rates. A reading repeats the requests whose responses contradict each other or time out.
MARGIN = 1.5
# Responses have codes of their own, and come later in the file.
NAMES = {code: name for name, code in reversed(vars(codes).items()) if name.isupper()}


def _times(count, requests):
    return collections.Counter({code: count * each for code, each in requests.items()})


def _scans(group):
    return dict.fromkeys((codes.QUERY_CONSUME_QUEUE, codes.PULL_MESSAGE), SCANS_PER_READING * group.is_filtered)


def _reading(group):
    """Of one topic."""
    at_broker = {
        codes.GET_TOPIC_STATS_INFO: 5,
        codes.GET_CONSUME_STATS: 1,
        codes.GET_CONSUMER_CONNECTION_LIST: 1,
        codes.QUERY_CONSUME_TIME_SPAN: 1,
        codes.QUERY_CONSUMER_OFFSET: 1,
        codes.QUERY_SUBSCRIPTION_BY_CONSUMER: 3,
    }
    requests = _times(len(group.brokers), at_broker | _scans(group))
    requests[codes.GET_ROUTEINFO_BY_TOPIC] = len(group.topics) + 1
    requests[codes.GET_CONSUMER_RUNNING_INFO] = len(group.members) if group.uses_pop else min(16, len(group.members))
    return requests


def _first_reading(group):
    """What it adds: the check of all offsets before a Java consumer is asked, and the members' first reports."""
    requests = _times(len(group.brokers), {codes.GET_CONSUME_STATS: len(group.topics), codes.QUERY_CONSUMER_OFFSET: 1})
    requests[codes.GET_CONSUMER_CONNECTION_LIST] = 1
    requests[codes.GET_CONSUMER_RUNNING_INFO] = min(16, len(group.members))
    return requests


def _refresh(fleet):
    lists = codes.GET_ALL_MESSAGE_REQUEST_MODE, codes.GET_ALL_SUBSCRIPTIONGROUP_CONFIG, codes.GET_MIN_OFFSET
    return _times(len(fleet.brokers), dict.fromkeys(lists, 1))


def _start(groups):
    """A server's first readings run together, and each fetches what none of them has cached yet."""
    requests = collections.Counter()
    for group in groups:
        modes = {codes.GET_ALL_MESSAGE_REQUEST_MODE: len(group.brokers), codes.GET_BROKER_CLUSTER_INFO: 1}
        requests += _times(len(group.topics), _first_reading(group) + collections.Counter(modes))
    return requests


def _push_activation(fleet, record, group):
    """Of one topic. The scaler waits with a notification or with pulls, and polls while a broker is unavailable."""
    wait = {codes.NOTIFICATION: 1, codes.GET_ALL_SUBSCRIPTIONGROUP_CONFIG: 2, codes.QUERY_CONSUMER_OFFSET: 1}
    wait |= {codes.GET_CONSUME_STATS: 1, codes.PULL_MESSAGE: group.queues_per_broker}
    waits = record.seconds / LONG_POLL_S + 1
    outage_s = sum(fault.end - fault.start for fault in fleet.faults if fault.concerns(group))
    rounds = waits + outage_s * POLLS_PER_S
    reading = _reading(group) + collections.Counter({codes.GET_BROKER_CLUSTER_INFO: 1})
    return _times(rounds * len(group.brokers), wait) + _times(rounds, reading)


def _of_scaler(fleet, record):
    allowed = _times(record.seconds / REFRESH_S + 1, _refresh(fleet)) + _start(fleet.scaled_groups)
    for reading in (it for it in record.readings if it.reader == "scaler"):
        calls = 2 if reading.end - reading.start > 2 else 1  # KEDA's second call reuses a reading for 2 s.
        allowed += _times(calls * len(reading.topics), _reading(fleet.groups[reading.group]))
        allowed[codes.GET_BROKER_CLUSTER_INFO] += len(reading.topics)
    for group in (it for it in fleet.scaled_groups if it.members):  # They show which topics the trigger omits.
        unnamed = len(group.topics) - len(group.trigger.topics)
        allowed += _times(unnamed * (record.seconds / UNNAMED_TOPIC_S + 1), _reading(group))
    for group in (it for it in fleet.scaled_groups if not it.members):
        allowed += _times(len(group.trigger.topics), _push_activation(fleet, record, group))
    return allowed


def _of_commands(fleet, record):
    allowed = collections.Counter()
    for group in (fleet.groups[it.group] for it in record.readings if it.reader == "commands"):
        allowed += _reading(group) + _first_reading(group) + _refresh(fleet)
        allowed[codes.GET_BROKER_CLUSTER_INFO] += 1
    return allowed


def _of_exporter(fleet, record):
    lists = codes.GET_ALL_TOPIC_CONFIG, codes.GET_ALL_CONSUMER_OFFSET, codes.GET_ALL_PRODUCER_INFO
    of_group = {codes.GET_CONSUME_STATS: 1, codes.GET_CONSUMER_CONNECTION_LIST: 1, codes.GET_TOPIC_STATS_INFO: 1}
    of_pair = {codes.GET_TOPIC_STATS_INFO: 1, codes.QUERY_CONSUME_TIME_SPAN: 1, codes.QUERY_SUBSCRIPTION_BY_CONSUMER: 3}
    cycle = _times(len(fleet.brokers), dict.fromkeys((*lists, codes.GET_BROKER_RUNTIME_INFO), 1))
    cycle += _times(len(fleet.brokers) * len(BUILT_IN_GROUPS), of_group)
    cycle += _refresh(fleet) + _times(CYCLE_S / REFRESH_S, _refresh(fleet))
    cycle[codes.GET_BROKER_CLUSTER_INFO] = 1
    cycle[codes.GET_CONSUMER_RUNNING_INFO] = min(1000, sum(len(group.members) for group in fleet.groups.values()))
    for group in fleet.groups.values():
        cycle += _times(len(group.brokers), of_group)
        cycle += _times(len(group.brokers) * len(group.topics), of_pair | _scans(group))
        if group.uses_pop:  # It is also read as the scaler reads it.
            cycle += _times(len(group.topics), _reading(group))
        if any(fault.subjects <= set(fleet.brokers) for fault in fleet.faults):
            cycle[codes.GET_ROUTEINFO_BY_TOPIC] += len(group.topics)  # They show what an unread broker holds.
    return _times(record.seconds / CYCLE_S + 1, cycle) + _start(fleet.groups.values())


def allowed_requests(fleet, record):
    """By reader, and then by request code."""
    budgets = {"scaler": _of_scaler, "exporter": _of_exporter, "commands": _of_commands}
    return {reader: _times(MARGIN, budgets[reader](fleet, record)) for reader in READERS}


def _allowed_bytes(fleet, record, requests):
    """Of the responses whose size does not follow from the group that is read."""
    lists = sum(len(Broker(name, fleet, 0).group_list) + 500 for name in fleet.brokers)
    allowed = {(it, codes.QUERY_CONSUME_QUEUE): requests[it][codes.QUERY_CONSUME_QUEUE] * SCAN_BYTES for it in READERS}
    code, idle = codes.GET_ALL_SUBSCRIPTIONGROUP_CONFIG, sum(not it.members for it in fleet.scaled_groups)
    short_lists = requests["scaler"][code] * (SHORT_LIST_BYTES + LIST_BYTES_PER_TRIGGER * idle)
    allowed["scaler", code] = MARGIN * (record.seconds / REFRESH_S + 1) * lists + short_lists
    return allowed


def _reports_in_flight(fleet, record):
    """Each command is a process of its own, so the limits apply only to the servers."""
    in_flight = collections.defaultdict(list)
    for request in sorted(record.report_requests, key=lambda request: request.start):
        if request.reader == "commands" or fleet.fault_of(request.broker, request.end) == "dead-broker":
            continue
        for place, limit in ((request.broker, REPORTS_AT_BROKER_MAX), (request.process, REPORTS_AT_PROCESS_MAX)):
            ends = in_flight[request.reader, place]
            ends[:] = [*(end for end in ends if end > request.start), request.end]
            if len(ends) > limit:
                yield Finding(request.start, "reports", request.reader, place, f"{len(ends)} requests were in flight")


def check(fleet, record):
    findings, requests = list(_reports_in_flight(fleet, record)), allowed_requests(fleet, record)
    limits = {(reader, code): requests[reader][code] for reader, code in record.requests}
    for kind, used, allowed in (
        ("requests", record.requests, limits),
        ("bytes", record.bytes, _allowed_bytes(fleet, record, requests)),
    ):
        for (reader, code), limit in allowed.items():
            if used[reader, code] > limit:
                text = f"{used[reader, code]:,} instead of at most {limit:,.0f}"
                findings.append(Finding(record.seconds, kind, reader, NAMES.get(code, str(code)), text))
    return findings
