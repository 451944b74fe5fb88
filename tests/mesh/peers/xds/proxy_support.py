"""An xDS-driven proxy as a test server, with embedded brokers and a minimal producer."""

import json

from control_plane import http_get, wait_until
from support import gantry, ports, wire
from support.codes import GET_MAX_OFFSET, GET_ROUTEINFO_BY_TOPIC, SEND_MESSAGE_V2, UPDATE_AND_CREATE_TOPIC
from support.process import Process

OK, SYSTEM_BUSY, UNAVAILABLE, TOPIC_NOT_EXIST = 0, 2, 14, 17
READ_ONLY, READ_WRITE = 4, 6
QUEUES = 4


def send_fields(topic, broker, queue=0, key="key"):
    fields = {"a": "producers", "b": topic, "c": "TBW102", "d": QUEUES, "e": queue, "f": 0, "g": 0, "h": 0, "n": broker}
    return {name: str(value) for name, value in fields.items()} | {"i": f"KEYS\x01{key}\x02"}


def create_topic(address, topic, perm=READ_WRITE):
    queues = {"readQueueNums": str(QUEUES), "writeQueueNums": str(QUEUES), "perm": str(perm)}
    fields = {"topic": topic, "defaultTopic": "TBW102", "topicFilterType": "SINGLE_TAG", "order": "false"}
    assert wire.call(address, UPDATE_AND_CREATE_TOPIC, fields | queues, timeout_s=30).code == OK


def stored_messages(address, topic):
    requests = ({"topic": topic, "queueId": str(queue)} for queue in range(QUEUES))
    return sum(
        int(wire.call(address, GET_MAX_OFFSET, fields, timeout_s=30).fields.get("offset", 0)) for fields in requests
    )


class Broker(gantry.Broker):
    def __init__(self, cleanup, directory, name):
        super().__init__(gantry.path(), directory / name, "--name", name)
        self.name = name
        cleanup.callback(self.kill)

    def create(self, topic, perm=READ_WRITE):
        create_topic(self.broker, topic, perm)

    def stored(self, topic):
        return stored_messages(self.broker, topic)

    def keys(self, topic):
        count = self.stored(topic)
        command = ["consume", "-n", self.namesrv, "--topic", topic, "--group", "audit", "--count", count]
        return [message["key"] for message in gantry.lines(*command, timeout_s=60)] if count else []


class XdsProxy:
    def __init__(self, cleanup, *arguments, ready=True):
        self.address, self.admin = ports.free_address(), ports.free_address()
        listen = ["--listen", self.address, "--admin-listen", self.admin]
        self.process = Process([gantry.path(), "proxy", *listen, *arguments])
        cleanup.callback(self.stop)
        wait_until(lambda: self.is_ready() or not ready, "proxy")

    def stop(self):
        code = self.process.stop(30)
        print(self.process.tail())
        assert code == 0

    def restart(self):
        self.process.kill()
        self.process = Process(self.process.command)
        wait_until(self.is_ready, "proxy")

    def is_ready(self):
        return http_get(self.admin, "/ready")[0] == 200

    def dump(self):
        return json.loads(http_get(self.admin, "/config_dump")[1])["xds"]

    def topic(self, name):
        return next((topic for topic in self.dump()["topics"] if topic["topic"] == name), {})

    def lookup(self, topic):
        return wire.call(self.address, GET_ROUTEINFO_BY_TOPIC, {"topic": topic}, timeout_s=30)

    def queues(self, topic):
        """Broker name to (read queues, write queues), as clients see them."""
        route = json.loads(self.lookup(topic).body or "{}")
        return {q["brokerName"]: (q["readQueueNums"], q["writeQueueNums"]) for q in route.get("queueDatas", [])}

    def wait_for_queues(self, topic, **expected):
        wait_until(lambda: self.queues(topic) == expected, f"queues {expected} of {topic}")

    def send(self, topic, broker):
        return wire.call(self.address, SEND_MESSAGE_V2, send_fields(topic, broker), b"body", timeout_s=30)


def restart(plane):
    """Kills a ControlPlane if it is running, and starts it on the same ports."""
    plane.process.kill()
    plane.process = Process(plane.process.command)
    wait_until(lambda: plane.get("/ready")[0] == 200, "control plane")
