"""Consumer groups for the tests of `gantry init` and `gantry doctor -f`, and readers of their output."""

import contextlib
import json
import time
import uuid

import yaml

from . import gantry, wire
from .codes import GET_ROUTEINFO_BY_TOPIC, HEART_BEAT, UPDATE_CONSUMER_OFFSET


class Group(contextlib.ExitStack):
    """A group whose consumers only send a heartbeat. `server` has the addresses `namesrv` and `broker`."""

    def __init__(self, server):
        super().__init__()
        self.server = server
        self.name = f"group-{uuid.uuid4().hex[:8]}"

    def run(self, *arguments, **options):
        return gantry.command(*arguments, "--namesrv", self.server.namesrv, **options)

    def topic(self, queues=4, name=None):
        name = name or f"topic-{uuid.uuid4().hex[:8]}"
        self.run("topic", "create", name, "--queues", queues)
        wire.wait_until(
            lambda: wire.call(self.server.namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": name}).code == 0, 30, "route"
        )
        return name

    def join(self, subscriptions, kind="TAG", client_id=None, **settings):
        """`subscriptions` maps topics to filters. Returns the connection; closing it ends the membership."""
        version = time.time_ns() // 1000
        consumer = {
            "groupName": self.name,
            "consumeType": "CONSUME_PASSIVELY",
            "messageModel": "CLUSTERING",
            "consumeFromWhere": "CONSUME_FROM_LAST_OFFSET",
            "subscriptionDataSet": [
                {"topic": topic, "subString": text, "subVersion": version, "expressionType": kind}
                for topic, text in subscriptions.items()
            ],
            **settings,
        }
        body = {"clientID": client_id or f"10.0.0.1@{version}", "producerDataSet": [], "consumerDataSet": [consumer]}
        connection = self.enter_context(wire.Connection(self.server.broker))
        assert connection.call(HEART_BEAT, body=json.dumps(body).encode()).code == 0
        return connection

    def commit(self, topic, offset=0):
        fields = {"consumerGroup": self.name, "topic": topic, "queueId": "0", "commitOffset": str(offset)}
        assert wire.call(self.server.broker, UPDATE_CONSUMER_OFFSET, fields).code == 0

    def init(self, *arguments, watch="0s", **options):
        return self.run("init", "-g", self.name, "--deployment", "worker", "--watch", watch, *arguments, **options)


def spec_of(done):
    assert done.returncode == 0, done.stderr
    return yaml.safe_load(done.stdout)["spec"]


def trigger_of(done):
    return spec_of(done)["triggers"][0]["metadata"]


def comment_on(done, key):
    """The comment beside a key of the manifest."""
    (line,) = (line for line in done.stdout.splitlines() if line.strip().startswith(f"{key}:"))
    return line.rpartition(" # ")[2]


def doctor(path, manifest, *arguments):
    """Checks a manifest. Returns the exit code, and the findings as lines of `state check: found (advice)`."""
    path.write_text(manifest if isinstance(manifest, str) else yaml.safe_dump(manifest))
    done = gantry.command("doctor", "-f", path, "-o", "json", *arguments, check=False, timeout_s=90)
    assert done.stdout, done.stderr
    lines = ("{state} {check}: {found} ({advice})".format(**finding) for finding in json.loads(done.stdout))
    return done.returncode, "\n".join(lines)
