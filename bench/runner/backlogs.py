"""Creates many topics and lagging groups on a RocketMQ broker, with pipelined requests."""

import itertools
import json
import time
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from support import wire
from support.codes import (
    SEND_MESSAGE_V2,
    UPDATE_AND_CREATE_SUBSCRIPTIONGROUP,
    UPDATE_AND_CREATE_TOPIC,
    UPDATE_CONSUMER_OFFSET,
)

IN_FLIGHT = 32


def call_all(connection: Any, code: int, requests: Iterable[tuple[dict[str, object], bytes]]) -> None:
    frames = (wire.request(code, {name: str(it) for name, it in fields.items()}, body) for fields, body in requests)
    while batch := list(itertools.islice(frames, IN_FLIGHT)):
        connection.socket.sendall(b"".join(batch))
        for _ in batch:
            if (response := connection.receive()).code != 0:
                raise RuntimeError(f"request {code} failed: {response.remark}")


def create(
    address: str, topics: list[str], queue_count: int, messages: int, offsets: Mapping[tuple[str, str], Sequence[int]]
) -> None:
    """Each queue gets `messages`. `offsets` has the commit in each queue, by group and topic."""
    groups = sorted({group for group, _ in offsets})
    # Apache's exporter and mqadmin leave out groups without a retry topic.
    queues = dict.fromkeys(topics, queue_count) | {f"%RETRY%{group}": 1 for group in groups}
    topic: dict[str, object] = {"defaultTopic": "TBW102", "perm": 6, "topicFilterType": "SINGLE_TAG", "order": "false"}
    send: dict[str, object] = {
        "a": "bench",
        "c": "TBW102",
        "d": queue_count,
        "f": 0,
        "g": time.time_ns() // 10**6,
        "h": 0,
    }
    created = (topic | {"topic": name, "readQueueNums": n, "writeQueueNums": n} for name, n in queues.items())
    sends = (send | {"b": name, "e": n % queue_count} for name in topics for n in range(queue_count * messages))
    commits = [
        {"consumerGroup": group, "topic": name, "queueId": queue, "commitOffset": offset}
        for (group, name), committed in offsets.items()
        for queue, offset in enumerate(committed)
    ]
    with wire.Connection(address, 120) as connection:
        call_all(connection, UPDATE_AND_CREATE_TOPIC, ((fields, b"") for fields in created))
        call_all(
            connection,
            UPDATE_AND_CREATE_SUBSCRIPTIONGROUP,
            (({}, json.dumps({"groupName": group}).encode()) for group in groups),
        )
        call_all(connection, SEND_MESSAGE_V2, ((fields, bytes(100)) for fields in sends))
        # Apache's broker can lose one of a group's first commits to a topic, if they are in flight together.
        call_all(connection, UPDATE_CONSUMER_OFFSET, ((dict(fields), b"") for fields in commits * 2))
