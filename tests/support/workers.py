"""A topic and a consumer group with their proxies and stock consumers, for tests and benchmarks of --pull-via-pop."""

import contextlib
import json
import urllib.request
import uuid

from . import gantry, golang, java, ports, wire
from .codes import GET_CONSUMER_LIST_BY_GROUP, GET_MAX_OFFSET, GET_ROUTEINFO_BY_TOPIC, QUERY_CONSUMER_OFFSET
from .history import History
from .process import Process

JAVA_SOURCE = golang.HERE.parent / "rocketmq" / "Workers.java"
MODE_QUEUE, TERMS_QUEUE = 1023, 1022


class Proxy(gantry.Proxy):
    """A proxy that can take over the address of a stopped one."""

    def __init__(self, namesrv, options, address, executable=None):
        self.address = address or ports.free_address()
        self.admin = ports.free_address()
        listen = ["--listen", self.address, "--admin-listen", self.admin]
        self._command = [executable or gantry.path(), "proxy", "--namesrv", namesrv, *listen, *options]
        self.start()

    def get(self, path):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{self.admin}{path}", timeout=30) as response:
            return response.read().decode()

    def metric(self, name):
        """The sum of its series."""
        lines = self.get("/metrics").splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith((name + "{", name + " ")))

    def converted_groups(self):
        """The dashboard's rows, by group."""
        return {row["group"]: row for row in json.loads(self.get("/api/proxy")).get("pull_via_pop", [])}

    def converted_consumers(self, group):
        return self.converted_groups().get(group, {}).get("consumers", 0)

    @property
    def pid(self):
        return self._process.pid


class Group(contextlib.ExitStack):
    """`server` has the addresses `namesrv` and `broker`. `admin` is a pair of ACL keys. Exiting stops all processes."""

    def __init__(self, server, directory, queues=2, admin=None, topic=None):
        """With `topic`, the group reads a topic that exists."""
        super().__init__()
        self.server, self.directory, self.queues, self.admin = server, directory, queues, admin
        self.name, self.topic = (f"{stem}-{uuid.uuid4().hex[:8]}" for stem in ("group", "topic"))
        self.history = History()
        self.sent = set()
        self.processes = []
        # Clients would otherwise take up to 50 s to discover the retry topic.
        self._create_topic(f"%RETRY%{self.name}", 1)
        if topic:
            self.topic = topic
        else:
            self._create_topic(self.topic, queues)

    def _create_topic(self, topic, queues):
        self.command("topic", "create", topic, "--queues", queues)
        self.wait(
            lambda: wire.call(self.server.namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": topic}).code == 0,
            f"route of {topic}",
        )

    def command(self, *arguments, **options):
        keys = ["--access-key", self.admin[0], "--secret-key", self.admin[1]] if self.admin else []
        return gantry.command(*arguments, "--namesrv", self.server.namesrv, *keys, **options)

    def request(self, code, body=None, **fields):
        encoded = json.dumps(body).encode() if body else b""
        fields = {name: str(value) for name, value in fields.items()}
        return wire.call(self.server.broker, code, fields, encoded, credentials=self.admin)

    def send(self, count, sequence="m", *options, ordered=False):
        options += ("--sharding-key", sequence) if ordered else ()
        self.command("send", "-t", self.topic, "-c", count, "--key", sequence + "-{n}", *options, timeout_s=120)
        keys = {f"{sequence}-{number}" for number in range(count)}
        self.sent |= keys
        return keys

    def proxy(self, *options, convert=True, address=None, executable=None):
        """With `convert`, it lists the group, and declares it unordered unless an option makes it orderly."""
        if convert:
            is_orderly = "--pull-via-pop-orderly" in options
            options += ("--pull-via-pop", self.name, *(() if is_orderly else ("--pull-via-pop-unordered", self.name)))
        proxy = Proxy(self.server.namesrv, options, address, executable)
        self.callback(proxy.kill)
        self.processes.append(proxy)
        return proxy

    def switch(self, mode, *options):
        """Without options, a switch to POP declares the group unordered."""
        options = options or (("--unordered",) if mode == "pop" else ())
        done = self.command("group", "switch", self.name, "--to", mode, *options, "-o", "json", timeout_s=180)
        return json.loads(done.stdout)

    def record(self, queue=MODE_QUEUE):
        """What the broker has stored as the group's mode, or as its terms. 0 if it has nothing."""
        fields = {"consumerGroup": self.name, "topic": f"%RETRY%{self.name}", "queueId": queue}
        return int(self.request(QUERY_CONSUMER_OFFSET, **fields, setZeroIfNotFound="false").fields.get("offset", 0))

    def mode(self):
        return ("unset", "pull", "pop")[self.record() % 4]

    def wait_for_members(self, count):
        def listed():
            response = self.request(GET_CONSUMER_LIST_BY_GROUP, consumerGroup=self.name)
            return response.code == 0 and len(set(json.loads(response.body)["consumerIdList"])) == count

        self.wait(listed, f"{count} members")

    def start(self, client, address, **options):
        """Starts consumers. `client` is go, java or a Java client's version.

        Both take mode (push, orderly), tag, work_ms, threads, retries, user, fail (the key of a message that always
        fails), retry_ms (every message fails once, and each 19th retry takes this long), hang (keys whose
        handlers never return, separated by |), start (first, last, or a time in Unix seconds), also (a second topic),
        batch (messages for each call) and call_ms (replaces work_ms for the first topic, for a call of any size).
        Go adds the options panic (a prefix of keys) and gate (a file for which each handler waits), and the modes
        broadcast, pull and suspend (for 8 s). Java adds the modes lite, seek, assign, pop and suspend (after a line
        on its input), and the options sql, consumers (in one JVM), first_work_ms (of the first of those) and ip (the
        start of the client ID)."""
        options = {"namesrv": address, "topic": self.topic, "group": self.name, **options}
        arguments = [f"-{name}={value}" for name, value in options.items()]
        home = self.directory / f"{self.name}-{len(self.processes)}"
        if client == "go":
            process = Process([golang.build("workers"), *arguments], env={"HOME": str(home)}, on_line=self.history.read)
        else:
            version = None if client == "java" else client
            process = java.program(
                JAVA_SOURCE, home, *arguments, version=version, stdin=True, on_line=self.history.read
            )
        self.callback(process.kill)
        self.processes.append(process)
        process.wait_for(lambda _: "ready" in process.out, 90, "start of the consumers")
        return process

    def wait(self, condition, what, timeout_s=70):
        try:
            return wire.wait_until(condition, timeout_s, what)
        except AssertionError as error:
            logs = "\n".join(process.tail() for process in self.processes)
            raise AssertionError(f"{error}; {len(self.history.done)} of {len(self.sent)} done\n{logs}") from None

    def drain(self, keys=None, timeout_s=70):
        self.wait(lambda: (keys or self.sent) <= self.history.done, "consumption of every message", timeout_s)

    def warm_up(self, consumers):
        """Sends messages until so many consumers have processed one, then clears the events."""

        def all_active():
            self.drain(self.send(2 * consumers, f"warm{len(self.sent)}"))
            return len(self.history.shares()) >= consumers

        self.wait(all_active, f"{consumers} active consumers")
        self.history.events.clear()

    def committed(self):
        """The sum of the group's offsets on the broker."""
        responses = (
            self.request(QUERY_CONSUMER_OFFSET, consumerGroup=self.name, topic=self.topic, queueId=q)
            for q in range(self.queues)
        )
        return sum(int(response.fields.get("offset", 0)) for response in responses)

    def lag(self):
        return json.loads(self.command("lag", "--topic", self.topic, "--group", self.name, "-o", "json").stdout)

    def dead_letters(self):
        return int(self.request(GET_MAX_OFFSET, topic=f"%DLQ%{self.name}", queueId=0).fields.get("offset", 0))

    def redeliveries(self):
        return int(
            self.request(GET_MAX_OFFSET, topic=f"%RETRY%{self.name}_{self.topic}", queueId=0).fields.get("offset", 0)
        )
