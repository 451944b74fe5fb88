"""Runs a stock push consumer over a backlog, and counts what it repeats."""

import collections
import time

from . import grpc_calls, grpc_clients, wire
from .process import Process

TOPIC_STATS, MESSAGE_GROUPS = 202, 8


def backlog(server, messages, fifo=False):
    """A new topic with that many messages, and a group that gives up after three retries."""
    topic = server.topic(message_type="FIFO" if fifo else "NORMAL", queues=8 if fifo else 4)
    client = grpc_calls.Client(server.endpoint)
    for n in range(messages):
        key = n % MESSAGE_GROUPS
        client.send(topic, b"%d %d" % (key, n), **({"message_group": f"g{key}"} if fifo else {}))
    client.close()
    return topic, server.group(retryMaxTimes=3, consumeMessageOrderly=fifo)


def start(endpoint, topic, group, seconds, home):
    command = grpc_clients.java_command("5.2.0", grpc_clients.SOURCES / "Push.java", home)
    return Process([*command, endpoint, topic, group, round(seconds * 1000)])


def bodies(consumer, event):
    return [tuple(map(int, line.split()[1:])) for line in list(consumer.out) if line.startswith(f"{event} ")]


def wait_for(consumer, messages, timeout_s):
    consumer.wait_for(lambda _: len(set(bodies(consumer, "ended"))) >= messages, timeout_s, f"{messages} messages")


def count(consumer, server, group, quiet_s):
    """Waits `quiet_s` for late duplicates. A step backwards matters only in a FIFO group."""
    time.sleep(quiet_s)
    began, last, backwards = bodies(consumer, "began"), collections.defaultdict(int), 0
    for key, n in began:
        backwards += n < last[key]
        last[key] = n
    stats = [
        wire.call(address, TOPIC_STATS, {"topic": f"%DLQ%{group}"}, b"", 30) for address in server.brokers.values()
    ]
    has_dead_letters = any(response.code == 0 and b'"maxOffset":0' not in response.body for response in stats)
    return {"duplicates": len(began) - len(set(began)), "backwards": backwards, "dead_letters": has_dead_letters}
