"""A stock Kafka consumer that prints what it handles, as Workers.java does: TOPIC,TOPIC SETTING=VALUE..."""

import os
import signal
import sys
import threading

from confluent_kafka import Consumer


def main():
    stopped = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopped.set())
    consumer = Consumer(dict(setting.split("=", 1) for setting in sys.argv[2:]))
    consumer.subscribe(sys.argv[1].split(","))
    while not stopped.is_set():
        message = consumer.poll(0.2)
        if message is not None and not message.error():
            print("event done", os.getpid(), message.value().decode(), flush=True)
    consumer.close()


if __name__ == "__main__":
    main()
