"""A Deployment of stock Java consumers (consumers/PoolConsumer.java), which records each message's true wait.

A message's body is its number and its handling time in milliseconds. For each message, the consumers append a line to
the file `handled`: its number and the Unix time in milliseconds.
"""

import math
import subprocess
import time

from support import gantry, java, wire
from support.codes import SEND_MESSAGE

from .binaries import HERE


class RocketmqTopic:
    """A topic and a group of the same name."""

    def __init__(self, cluster, name, queues, connections):
        gantry.command("topic", "create", name, "--queues", queues, "--namesrv", cluster.namesrv)
        cluster.group(name)
        self.name, self._broker = name, cluster.broker
        self.options = {"nameServers": cluster.namesrv}
        self.flags = ["--namesrv", cluster.namesrv]
        source = HERE / "consumers/PoolConsumer.java"
        self._connections = connections
        built = subprocess.check_output([java.SCRIPT, "compile", source], text=True).strip()
        self._java = ["java", "-Xmx64m", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-XX:TieredStopAtLevel=1"]
        self._program = ["-cp", f"{built}/classes:{built}/lib/*", source.stem, cluster.namesrv, name]

    def consumer_command(self, directory):
        return [*self._java, f"-Duser.home={directory}", *self._program, str(directory), str(self._connections)]

    def send(self, body, queue):
        fields = {"producerGroup": "timed", "topic": self.name, "queueId": str(queue), "sysFlag": "0", "flag": "0"}
        fields |= {"defaultTopic": "TBW102", "defaultTopicQueueNums": "8", "properties": ""}
        fields |= {"bornTimestamp": str(time.time_ns() // 1_000_000)}
        # A busy broker rejects sends.
        wire.wait_until(lambda: wire.call(self._broker, SEND_MESSAGE, fields, body).code == 0, 30, "a stored message")


class TimedWorkload:
    """The Deployment has the topic's name. Its namespace needs a Kubelet."""

    def __init__(self, plane, namespace, topic, directory, *, replicas):
        directory.mkdir()
        self.topic, self.directory = topic, directory
        self.sent = []  # (Unix time, queue) by the message's number
        self._api = plane.api
        self._path = f"/apis/apps/v1/namespaces/{namespace}/deployments/{topic.name}"
        (directory / "handled").touch()
        labels = {"app": topic.name}
        container = {"name": "consumer", "image": "fake", "command": topic.consumer_command(directory)}
        template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
        spec = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
        self._api.request("POST", self._path.rsplit("/", 1)[0], {"metadata": {"name": topic.name}, "spec": spec})

    def replicas(self):
        return self._api.get(self._path)["spec"]["replicas"]

    def send(self, queue, cost_ms):
        number = len(self.sent)
        self.sent.append((time.time(), queue))
        self.topic.send(f"{number} {cost_ms}".encode(), queue)

    def handled(self):
        """The Unix time at which each message was first handled, by its number."""
        first = {}
        for line in (self.directory / "handled").read_text().splitlines():
            number, at_ms = map(int, line.split())
            first.setdefault(number, at_ms / 1000)
        return first

    def waits_s(self, since):
        """The waits of the messages that were sent since that Unix time. An unhandled message's is infinite."""
        began = self.handled()
        return [began.get(number, math.inf) - at for number, (at, _) in enumerate(self.sent) if at >= since]
