"""Sends and consumes lite and priority messages with the stock Python client, and prints each delivery until killed.

usage: lite.py ENDPOINT PARENT PRIORITY_TOPIC. Each topic has a group of its name. The last message of s0 fails once."""

import sys

import rocketmq as mq

config = mq.ClientConfiguration(sys.argv[1], mq.Credentials())
parent, priorities = sys.argv[2:]


def message(topic, body, **fields):
    result = mq.Message()
    for name, value in {"topic": topic, "body": body.encode(), **fields}.items():
        setattr(result, name, value)
    return result


def report(*fields):
    sys.stdout.write(f"got {' '.join(map(str, fields))}\n")
    sys.stdout.flush()


class Listener(mq.MessageListener):
    def consume(self, got):
        report(got.lite_topic, got.body.decode())
        fails = (got.lite_topic, got.body, got.delivery_attempt) == ("s0", b"2", 1)
        return mq.ConsumeResult.FAILURE if fails else mq.ConsumeResult.SUCCESS


producer = mq.Producer(config, (parent, priorities))
producer.startup()
push = mq.LitePushConsumer(config, parent, parent, Listener())
push.startup()
simple = mq.LiteSimpleConsumer(parent, config, parent)
simple.startup()
for lite in range(5):
    if lite < 4:
        (push if lite < 2 else simple).subscribe_lite(f"s{lite}")
    for i in range(3):
        producer.send(message(parent, str(i), lite_topic=f"s{lite}"))
producer.send(message(priorities, "x", priority=5))
ordinary = mq.SimpleConsumer(config, priorities, {priorities: mq.FilterExpression()})
ordinary.startup()
while not (batch := ordinary.receive(16, 60)):
    pass
report("priority", batch[0].priority)
while True:
    for received in simple.receive(16, 60):
        simple.ack(received)
        report(received.lite_topic, received.body.decode())
