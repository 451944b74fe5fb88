"""A stock Kafka consumer that prints what it handles, as Workers.java does: TOPIC,TOPIC SETTING=VALUE...

Each group of `group.id=A,B` gets a consumer. With `assign=N`, it assigns itself N partitions. With `recommit=true`, it
commits its positions every second, as Java's consumer does. With `idle=SECONDS`, it ends after that long without work.
"""

import math
import os
import signal
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, TopicPartition


def commit_again(consumer):
    try:
        if offsets := [one for one in consumer.committed(consumer.assignment(), 10) if one.offset >= 0]:
            positions = {(one.topic, one.partition): one for one in consumer.position(offsets) if one.offset >= 0}
            consumer.commit(offsets=[positions.get((one.topic, one.partition), one) for one in offsets])
    except KafkaException as error:
        print("a commit failed:", error, flush=True)


def consume(topics, settings, stopped):
    partitions, idle_s = int(settings.pop("assign", 0)), float(settings.pop("idle", math.inf))
    recommits = settings.pop("recommit", "") == "true"
    consumer = Consumer(settings)
    if partitions:
        consumer.assign([TopicPartition(topic, number) for topic in topics for number in range(partitions)])
    else:
        consumer.subscribe(topics)
    worked_at = committed_at = time.monotonic()
    while not stopped.is_set() and time.monotonic() - worked_at < idle_s:
        message = consumer.poll(0.2)
        if message is not None and not message.error():
            os.write(1, f"event done {os.getpid()} {message.value().decode()}\n".encode())
        if message is not None or not consumer.assignment():
            worked_at = time.monotonic()
        if recommits and time.monotonic() - committed_at > 1:
            commit_again(consumer)
            committed_at = time.monotonic()
    consumer.close()


def main():
    stopped = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopped.set())
    settings = dict(setting.split("=", 1) for setting in sys.argv[2:])
    threads = [
        threading.Thread(target=consume, args=(sys.argv[1].split(","), settings | {"group.id": group}, stopped))
        for group in settings["group.id"].split(",")
    ]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


if __name__ == "__main__":
    main()
