"""A Deployment of real consumers whose handler can be slowed or blocked, and which records each message's true wait.

A message's body is its number. The consumers share a directory:
  cost_ms          the time that a message takes
  blocked-NUMBER   that message hangs while this file exists
  handled          a line for each handled message: its number and the Unix time in milliseconds
"""

import subprocess
import sys
import time

from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic
from support import gantry, java, wire

from .binaries import HERE

SEND_MESSAGE = 10


class RocketmqTopic:
    """A topic and a group of the same name."""

    def __init__(self, cluster, name, queues, consumer="TimedConsumer", arguments=()):
        gantry.command("topic", "create", name, "--queues", queues, "--namesrv", cluster.namesrv)
        cluster.group(name)
        self.name, self._broker = name, cluster.broker
        self.options = {"nameServers": cluster.namesrv}
        self.flags = ["--namesrv", cluster.namesrv]
        source = HERE / f"consumers/{consumer}.java"
        self._arguments = arguments
        built = subprocess.check_output([java.SCRIPT, "compile", source], text=True).strip()
        self._java = ["java", "-Xmx64m", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-XX:TieredStopAtLevel=1"]
        self._program = ["-cp", f"{built}/classes:{built}/lib/*", source.stem, cluster.namesrv, name]

    def consumer_command(self, directory):
        return [*self._java, f"-Duser.home={directory}", *self._program, str(directory), *self._arguments]

    def send(self, body, queue):
        fields = {"producerGroup": "timed", "topic": self.name, "queueId": str(queue), "sysFlag": "0", "flag": "0"}
        fields |= {"defaultTopic": "TBW102", "defaultTopicQueueNums": "8", "properties": ""}
        fields |= {"bornTimestamp": str(time.time_ns() // 1_000_000)}
        # A busy broker rejects sends.
        wire.wait_until(lambda: wire.call(self._broker, SEND_MESSAGE, fields, body).code == 0, 30, "a stored message")


class KafkaTopic:
    """A topic and a group of the same name."""

    def __init__(self, bootstrap, name, queues):
        admin = AdminClient({"bootstrap.servers": bootstrap})
        admin.create_topics([NewTopic(name, queues, 1)])[name].result(120)
        self.name, self._bootstrap = name, bootstrap
        self.options = {"source": "kafka", "bootstrapServers": bootstrap, "commitIntervalSeconds": "5"}
        self.flags = ["--bootstrap-server", bootstrap]
        self._producer = Producer({"bootstrap.servers": bootstrap, "log_level": 2})

    def consumer_command(self, directory):
        return [sys.executable, str(HERE / "consumers/timed_consumer.py"), self._bootstrap, self.name, str(directory)]

    def send(self, body, queue):
        self._producer.produce(self.name, body, partition=queue)
        self._producer.poll(0)


class TimedWorkload:
    """The Deployment has the topic's name. Its namespace needs a Kubelet."""

    def __init__(self, plane, namespace, topic, directory, *, replicas, cost_ms):
        directory.mkdir()
        self.topic, self.directory = topic, directory
        self.sent = []  # (Unix time, queue) by the message's number
        self._api = plane.api
        self._path = f"/apis/apps/v1/namespaces/{namespace}/deployments/{topic.name}"
        self.set_cost(cost_ms)
        (directory / "handled").touch()
        labels = {"app": topic.name}
        container = {"name": "consumer", "image": "fake", "command": topic.consumer_command(directory)}
        template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
        # The Kubelet has no probes, so minReadySeconds paces a rolling deployment.
        spec = {"replicas": replicas, "minReadySeconds": 15, "selector": {"matchLabels": labels}, "template": template}
        self._api.request("POST", self._path.rsplit("/", 1)[0], {"metadata": {"name": topic.name}, "spec": spec})

    def replicas(self):
        return self._api.get(self._path)["spec"]["replicas"]

    def set_cost(self, cost_ms):
        (self.directory / "cost_ms.new").write_text(str(cost_ms))
        (self.directory / "cost_ms.new").replace(self.directory / "cost_ms")

    def send(self, queue, hangs=False, cost_ms=None):
        """`cost_ms` is for PoolConsumer, which takes it from the body."""
        number = len(self.sent)
        if hangs:
            (self.directory / f"blocked-{number}").touch()
        self.sent.append((time.time(), queue))
        self.topic.send((str(number) if cost_ms is None else f"{number} {cost_ms}").encode(), queue)

    def unblock(self):
        for blocker in self.directory.glob("blocked-*"):
            blocker.unlink()

    def redeploy(self):
        annotations = {"kubectl.kubernetes.io/restartedAt": str(time.time())}
        self._api.merge(self._path, {"spec": {"template": {"metadata": {"annotations": annotations}}}})

    def handled(self):
        """The Unix time at which each message was first handled, by its number."""
        first = {}
        for line in (self.directory / "handled").read_text().splitlines():
            number, at_ms = map(int, line.split())
            first.setdefault(number, at_ms / 1000)
        return first
