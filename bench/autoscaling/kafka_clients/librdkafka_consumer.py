"""A librdkafka consumer at its defaults, with the environment of PlainConsumer.java."""

import os
import signal
import threading
import time
from pathlib import Path

from confluent_kafka import Consumer


def main() -> None:
    stopping = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    consumer = Consumer(
        {
            "bootstrap.servers": os.environ["CONSUMER_BOOTSTRAP_SERVERS"],
            "group.id": os.environ["CONSUMER_GROUP_ID"],
            "auto.offset.reset": os.environ["CONSUMER_AUTO_OFFSET_RESET"],
        }
    )
    consumer.subscribe(os.environ["TOPICS"].split(","))
    print("state RUNNING", flush=True)
    with Path(os.environ["HANDLED"]).open("ab", buffering=0) as handled:
        while not stopping.is_set():
            record = consumer.poll(1)
            if record is not None and not record.error():
                handled.write(b"%s %d\n" % (record.value() or b"", time.time() * 1000))
                time.sleep(int(os.environ["RECORD_COST_MS"]) / 1000)
    consumer.close()


if __name__ == "__main__":
    main()
