"""Parts of responses in Java's JSON, whose maps can have objects and numbers as keys."""

import functools
import json
import struct

from support import gantry, wire

from .truth import OWN_TAG

MESSAGE_BYTES = 300
_RECORDINGS = gantry.ROOT / "tests/embedded_broker/peers/golden/frames"


def compact(value):
    return json.dumps(value, separators=(",", ":"))


def table(entries):
    return "{" + ",".join(entries) + "}"


def queue_key(topic, broker, queue_id):
    return f'{{"brokerName":"{broker}","queueId":{queue_id},"topic":"{topic}"}}'


@functools.cache
def recorded(code):
    """The body of an Apache server's or client's response to that request."""
    return wire.parse((_RECORDINGS / f"{code}_response_json.bin").read_bytes()).body.decode()


def subscription(group, topic):
    tags = [OWN_TAG] if group.is_filtered and topic in group.topics else []
    expression = {"expressionType": "TAG", "subString": "".join(tags) or "*", "tagsSet": tags}
    return {"topic": topic, "classFilterMode": False, "codeSet": [*map(ord, tags)], "subVersion": 1, **expression}


def subscribed_topics(group):
    """The group has an offset in each of their queues."""
    return group.topics if group.client == "grpc" else (*group.topics, group.retry_topic)


def message_record(topic, queue_id, offset, tag, stored_ms):
    host, properties, body = bytes(8), f"TAGS\1{tag}\2".encode(), b""
    rest = struct.pack(">Iiiiqqi", wire.MAGIC_V1, 0, queue_id, 0, offset, offset * MESSAGE_BYTES, 0)
    rest += struct.pack(">q8sq8siqi", stored_ms, host, stored_ms, host, 0, 0, len(body)) + body
    rest += bytes([len(topic)]) + topic.encode() + struct.pack(">h", len(properties)) + properties
    return struct.pack(">i", 4 + len(rest)) + rest
