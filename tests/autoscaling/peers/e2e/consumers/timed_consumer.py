"""A librdkafka consumer: BOOTSTRAP NAME DIRECTORY. harness/timed_workload.py describes the directory's files."""

import contextlib
import signal
import sys
import threading
import time
from pathlib import Path

from confluent_kafka import Consumer, KafkaException, TopicPartition


def main():
    bootstrap, name, directory = sys.argv[1], sys.argv[2], Path(sys.argv[3])
    stopped = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopped.set())
    settings = {"bootstrap.servers": bootstrap, "group.id": name, "auto.offset.reset": "earliest"}
    consumer = Consumer(settings | {"enable.auto.offset.store": False})
    consumer.subscribe([name])
    paused = {}  # by the file that blocks it
    with (directory / "handled").open("ab", buffering=0) as handled:
        while not stopped.is_set():
            for blocker in [one for one in paused if not one.exists()]:
                consumer.resume([paused.pop(blocker)])
            message = consumer.poll(0.5)
            if message is None or message.error():
                continue
            body = message.value().decode()
            if (blocker := directory / f"blocked-{body}").exists():
                paused[blocker] = TopicPartition(name, message.partition(), message.offset())
                consumer.pause([paused[blocker]])
                consumer.seek(paused[blocker])
                continue
            time.sleep(int((directory / "cost_ms").read_text()) / 1000)
            handled.write(f"{body} {time.time_ns() // 1_000_000}\n".encode())
            with contextlib.suppress(KafkaException):  # The partition has been revoked.
                consumer.store_offsets(message)
    consumer.close()


if __name__ == "__main__":
    main()
