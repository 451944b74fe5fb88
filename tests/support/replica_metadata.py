"""What an Apache broker holds beside its commit log: reads it, adds to it, and compares two readings."""

import json
import re

from .codes import (
    GET_ALL_CONSUMER_OFFSET,
    GET_ALL_MESSAGE_REQUEST_MODE,
    GET_ALL_SUBSCRIPTIONGROUP_CONFIG,
    GET_ALL_TOPIC_CONFIG,
    SET_MESSAGE_REQUEST_MODE,
    UPDATE_AND_CREATE_SUBSCRIPTIONGROUP,
    UPDATE_AND_CREATE_TOPIC,
    UPDATE_AND_GET_GROUP_FORBIDDEN,
    UPDATE_CONSUMER_OFFSET,
)

# No request can create these, so a broker of RocketMQ 5.3.3 that has dropped them lacks them until it restarts.
SYSTEM_TOPIC = re.compile(
    r"rmq_sys_.*|RMQ_SYS_.*|TBW102|SCHEDULE_TOPIC_XXXX|BenchmarkTest|SELF_TEST_TOPIC|OFFSET_MOVED_EVENT|broker-a"
    r"|DefaultCluster(_REPLY_TOPIC)?"
)


def _checked(cluster, broker, code, fields=None, body=None):
    response = cluster.call(broker, code, fields, json.dumps(body).encode() if body else b"")
    assert response.code == 0, f"request {code} to {broker.address}: {response.remark}"
    return response


def read(cluster, broker):
    """Returns {(kind, name, ...): value}."""

    def body(code):
        return json.loads(re.sub(rb"([{,]\s*)(\d+):", rb'\1"\2":', _checked(cluster, broker, code).body))

    groups = body(GET_ALL_SUBSCRIPTIONGROUP_CONFIG)
    held = {("topic", name): topic for name, topic in body(GET_ALL_TOPIC_CONFIG)["topicConfigTable"].items()}
    held |= {("group", name): group for name, group in groups["subscriptionGroupTable"].items()}
    for kind, table in (
        ("ban", groups.get("forbiddenTable", {})),
        ("mode", body(GET_ALL_MESSAGE_REQUEST_MODE)["messageRequestModeMap"]),
        ("offset", body(GET_ALL_CONSUMER_OFFSET)["offsetTable"]),
    ):
        held |= {(kind, outer, inner): value for outer, row in table.items() for inner, value in row.items()}
    return {key: value for key, value in held.items() if not SYSTEM_TOPIC.fullmatch(key[1].split("@")[0])}


def create_topic(cluster, broker, topic, queues=4, attributes=None):
    fields = {"topic": topic, "defaultTopic": "TBW102", "perm": "6", "topicFilterType": "SINGLE_TAG", "order": "false"}
    fields |= {"readQueueNums": str(queues), "writeQueueNums": str(queues)}
    _checked(cluster, broker, UPDATE_AND_CREATE_TOPIC, fields | ({"attributes": attributes} if attributes else {}))


def add(cluster, broker, number):
    """Adds one entry of every kind, and moves the offset of the first."""
    topic, group = f"topic-{number}", f"group-{number}"
    create_topic(cluster, broker, topic, 1 + number % 7, "+message.type=FIFO" if number % 2 else None)
    _checked(
        cluster, broker, UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, body={"groupName": group, "retryMaxTimes": 3 + number}
    )
    mode = {"topic": topic, "consumerGroup": group, "mode": "POP", "popShareQueueNum": 1 + number}
    _checked(cluster, broker, SET_MESSAGE_REQUEST_MODE, body=mode)
    _checked(cluster, broker, UPDATE_AND_GET_GROUP_FORBIDDEN, {"group": group, "topic": topic, "readable": "false"})
    for n in {0, number}:
        offset = {"topic": f"topic-{n}", "consumerGroup": f"group-{n}", "queueId": "0", "commitOffset": str(number + 1)}
        response = cluster.call(broker, UPDATE_CONSUMER_OFFSET, offset)
        assert response.code == 0 or n != number, response.remark  # An earlier switch may have lost the first topic.


def lost(before, after):
    return sorted(" ".join(key) for key, value in before.items() if after.get(key) != value)
