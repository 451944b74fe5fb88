"""What consumers and proxies respond when a broker forwards GET_CONSUMER_RUNNING_INFO to them."""

import functools
import json
import re

from support import codes

from .bodies import compact, queue_key, recorded, subscribed_topics, subscription, table
from .truth import THREADS


def process_of(member):
    """A proxy responds for all its clients."""
    return member.partition("@gantry-")[2].partition("-")[0] or member


def report(group, member, at, now_ms, covers_group):
    """With `covers_group`, a proxy also reports for its other members of the group."""
    if group.client == "grpc":
        return _proxy_report(group, member, at, covers_group)
    return _java_report(group, group.members_at(at).index(member), at, now_ms)


def _pop_table(group, held, queue_id, now_ms):
    return table(
        f'{queue_key(topic, broker, queue_id)}:{{"droped":false,"lastPopTimestamp":{now_ms},"waitAckCount":{count}}}'
        for topic in group.topics
        for broker, count in held.items()
    )


def _held_text(group, held, at):
    age_ms = int(group.age_s(at) * 1000)
    return "".join(f"{topic} {broker} 0 {held[broker]} 0 0 {age_ms} " for topic in group.topics for broker in held)


def _held_at_proxy(group, member, at):
    return {broker: count for broker, count in group.held(group.members_at(at).index(member), at).items() if count}


def _proxy_report(group, member, at, covers_group):
    held = _held_at_proxy(group, member, at)
    properties = {"PROP_CONSUME_TYPE": "CONSUME_POP", "gantryHeld": _held_text(group, held, at)}
    for other in group.members_at(at) if covers_group else ():
        if other != member and process_of(other) == process_of(member):
            properties[f"gantryHeld:{other}"] = _held_text(group, _held_at_proxy(group, other, at), at)
    rest = compact({"mqTable": {}, "properties": properties, "statusTable": {}, "subscriptionSet": []})
    return f'{{"mqPopTable":{_pop_table(group, held, 0, 0)},{rest[1:]}'


@functools.cache
def _java_settings(group):
    (text,) = re.findall(r'"properties":(.*),"statusTable"', recorded(codes.GET_CONSUMER_RUNNING_INFO))
    properties = json.loads(text) | {"PROP_THREADPOOL_CORE_SIZE": str(THREADS), "consumerGroup": group.name}
    subscriptions = [subscription(group, topic) for topic in subscribed_topics(group)]
    return compact({"properties": properties, "subscriptionSet": subscriptions})[1:-1]


def _assigned_queues(group, index):
    numbers = range(index, group.queues, len(group.members))
    return [(group.brokers[n // group.queues_per_broker], n % group.queues_per_broker) for n in numbers]


def _pull_table(group, index, at, now_ms):
    committed, count = group.committed_offset(at), group.delivered(at) - group.finished(at)
    first, last = (committed, group.queue.offset_of(group.delivered(at) - 1, at)) if count else (0, 0)
    state = {"cachedMsgCount": count, "cachedMsgMinOffset": first, "cachedMsgMaxOffset": last, "droped": False}
    text = compact(state | {"commitOffset": committed, "lastConsumeTimestamp": now_ms, "lastPullTimestamp": now_ms})
    queues = _assigned_queues(group, index)
    return table(f"{queue_key(topic, *queue)}:{text}" for topic in group.topics for queue in queues)


def _java_report(group, index, at, now_ms):
    rate = group.delivery_rate(at - group.hold_s) * group.queue_share(index)
    status = dict.fromkeys(("consumeFailedMsgs", "consumeFailedTPS", "pullRT", "pullTPS"), 0)
    status |= {"consumeOKTPS": rate, "consumeRT": 1000 * group.handling_s if rate else 0}
    popped = _pop_table(group, group.held(index, at), -1, now_ms) if group.uses_pop else "{}"
    pulled = "{}" if group.uses_pop else _pull_table(group, index, at, now_ms)
    statuses = compact(dict.fromkeys(group.topics, status))
    return f'{{"mqPopTable":{popped},"mqTable":{pulled},{_java_settings(group)},"statusTable":{statuses}}}'
