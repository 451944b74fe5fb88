"""A producer and a simple consumer of the stock Python client, which carry on after errors.

usage: traffic.py ENDPOINT TOPIC GROUP. Prints `sent KEY` for each acknowledged send and `got KEY` for each delivery.
A line on standard input stops the producer, which then prints `stopped`."""

import itertools
import select
import sys
import threading
import time

import rocketmq as mq

endpoint, topic, group = sys.argv[1:]
config = mq.ClientConfiguration(endpoint, mq.Credentials())


def report(line: str) -> None:
    sys.stdout.write(line + "\n")
    sys.stdout.flush()


def produce() -> None:
    for number in itertools.count():
        if select.select([sys.stdin], [], [], 0.05)[0]:
            break
        message = mq.Message()
        message.topic, message.body, message.keys = topic, b"body", f"grpc-{number}"
        try:
            producer.send(message)
            report(f"sent grpc-{number}")
        except Exception as error:
            report(f"failed to send: {error!r}")
    report("stopped")


producer = mq.Producer(config, (topic,))
producer.startup()
consumer = mq.SimpleConsumer(config, group, {topic: mq.FilterExpression()}, await_duration=5)
consumer.startup()
threading.Thread(target=produce, daemon=True).start()
while True:
    try:
        for received in consumer.receive(32, 20) or ():
            report(f"got {','.join(received.keys)}")
            consumer.ack(received)
    except Exception as error:
        report(f"failed to consume: {error!r}")
        time.sleep(0.5)
