"""A real Kafka broker, and the client operations that put it into the states that tests need."""

import contextlib
import re

from confluent_kafka import Consumer, ConsumerGroupTopicPartitions, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic, OffsetSpec
from local_kafka import KAFKA, background, free_ports, wait_for_log
from support.waiting import eventually


def results(futures):
    return [future.result() for future in futures.values()]


def until_accepted(request):
    """Repeats an admin request while a new topic or coordinator is still loading."""

    def attempt():
        try:
            return results(request())
        except KafkaException as error:
            raise OSError(error) from error

    return eventually(attempt, "successful admin request")


@contextlib.contextmanager
def closing_together(consumers):
    """Closes the members of one group after all have left it.

    librdkafka's close can block for good if it finds a new assignment, which another member's departure causes."""

    def have_left():
        for consumer in consumers:
            consumer.poll(0.05)
        return not any(consumer.assignment() for consumer in consumers)

    try:
        yield consumers
    finally:
        for consumer in consumers:
            consumer.unsubscribe()
        eventually(have_left, "revocation")
        for consumer in consumers:
            consumer.close()


class Broker:
    def __init__(self, directory):
        directory.mkdir(exist_ok=True)
        self.directory = directory
        self.port, self.controller_port = free_ports(2)
        self.bootstrap = f"127.0.0.1:{self.port}"
        self.settings = {}
        self._client = {"bootstrap.servers": self.bootstrap, "log_level": 0, "allow.auto.create.topics": False}
        self._running = contextlib.ExitStack()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *exception):
        self.kill()

    def start(self, wait=True):
        log = self.directory / "broker.log"
        settings = [f"{key}={value}" for key, value in self.settings.items()]
        command = [KAFKA, "broker", self.directory, str(self.port), str(self.controller_port), *settings]
        self.process = self._running.enter_context(background(command, log))
        if wait:
            wait_for_log(self.process, log, "Kafka Server started")
        self.reconnect()

    def reconnect(self):
        self.admin = AdminClient(self._client)

    def join(self, other):
        """Before the first start: gives this node the cluster id of one that is running."""
        cluster = re.search(r"cluster\.id=.*", (other.directory / "data/meta.properties").read_text())[0]
        (self.directory / "data").mkdir()
        (self.directory / "data/meta.properties").write_text(
            f"version=1\nnode.id={self.settings['node.id']}\n{cluster}\n"
        )

    def kill(self):
        self._running.close()

    def create_topic(self, topic, partitions=1, **options):
        results(self.admin.create_topics([NewTopic(topic, partitions, **options)]))
        ends = {TopicPartition(topic, partition): OffsetSpec.latest() for partition in range(partitions)}

        def list_offsets():
            self.reconnect()  # a client would remember that the topic was missing
            return self.admin.list_offsets(ends)

        eventually(lambda: topic in self.admin.list_topics(timeout=30).topics)
        until_accepted(list_offsets)

    def delete_topic(self, topic):
        results(self.admin.delete_topics([topic]))
        eventually(lambda: topic not in self.admin.list_topics(timeout=30).topics)

    def producer(self, settings=None):
        return Producer(self._client | (settings or {}))

    def produce(self, topic, counts, producer=None, value=b"word", **record):
        """Writes counts[i] records to partition i."""
        producer = self.producer() if producer is None else producer
        producer.list_topics(topic, timeout=30)  # spares the first record a wait for the metadata
        for partition, count in enumerate(counts):
            for _ in range(count):
                producer.produce(topic, value, partition=partition, **record)
        assert producer.flush(60) == 0

    def begin_transaction(self, topic, counts):
        producer = self.producer({"transactional.id": topic})
        producer.init_transactions(60)
        producer.begin_transaction()
        self.produce(topic, counts, producer)
        return producer

    def wait_for_end(self, topic, offset):
        """Transaction markers are written after the transaction has been acknowledged."""
        end = {TopicPartition(topic, 0): OffsetSpec.latest()}
        eventually(lambda: results(self.admin.list_offsets(end))[0].offset == offset)

    def commit(self, group, topic, offsets):
        """Commits offsets[i] in partition i."""
        request = ConsumerGroupTopicPartitions(group, [TopicPartition(topic, *entry) for entry in enumerate(offsets)])

        def is_committed():
            [result] = until_accepted(lambda: self.admin.alter_consumer_group_offsets([request], request_timeout=30))
            return not any(partition.error for partition in result.topic_partitions)

        eventually(is_committed, "commit")

    def backlog(self, name, produced, committed=()):
        """Creates a topic and a group, both called `name`."""
        self.create_topic(name, len(produced))
        self.produce(name, produced)
        if committed:
            self.commit(name, name, committed)

    def delete_records(self, topic, before):
        results(self.admin.delete_records([TopicPartition(topic, 0, before)]))

    @contextlib.contextmanager
    def member(self, name, settings=None):
        """A consumer in group `name` that reads topic `name`. By default it commits only when told to."""
        defaults = {"group.id": name, "auto.offset.reset": "earliest", "enable.auto.commit": False}
        consumer = Consumer(self._client | defaults | (settings or {}))
        consumer.subscribe([name])

        def is_assigned():
            consumer.poll(0.1)
            return consumer.assignment()

        with contextlib.closing(consumer):
            eventually(is_assigned, "assignment")
            yield consumer
