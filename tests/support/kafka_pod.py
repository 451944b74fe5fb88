"""A pod's Kafka consumers: kafka_pod.py BOOTSTRAP GROUP:TOPIC[:CLIENT_ID]... Each argument is one member."""

import sys
import threading

from confluent_kafka import Consumer


def consume(bootstrap, group, topic, client_id="rdkafka"):
    settings = {"bootstrap.servers": bootstrap, "group.id": group, "client.id": client_id, "log_level": 0}
    consumer = Consumer(settings | {"auto.offset.reset": "earliest", "auto.commit.interval.ms": 2000})
    consumer.subscribe([topic])
    while True:
        consumer.poll(5)


if __name__ == "__main__":
    for member in sys.argv[2:]:
        threading.Thread(target=consume, args=(sys.argv[1], *member.split(":"))).start()
