"""Missing evidence can grow a workload, and never shrinks it. See triggers/lower_bound.h."""

import contextlib
import json
import re
import signal
import urllib.request

import pytest
from lag_readers import Readers
from support import acl, gantry, grpc_servers
from support.codes import SET_MESSAGE_REQUEST_MODE
from support.reporting_members import Member
from support.scaler_calls import Scaler
from support.waiting import eventually, settles
from support.workers import Group


def missing(scaler, group):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://{scaler.metrics}/metrics", timeout=30) as response:
        return re.findall(rf'_lower_bound{{.*group="{group}".*missing="(\w+)"}} 1', response.read().decode())


@pytest.mark.parametrize("options", [{}, {"targetDelaySeconds": 10, "replicaCapacity": 1}], ids=["threshold", "delay"])
def test_the_other_brokers_backlog_grows_a_workload_and_otherwise_the_trigger_fails(stack, tmp_path, options):
    healthy, lost = brokers = [gantry.Broker(gantry.path(), tmp_path / name, "--name", name) for name in "ab"]
    namesrv = f"{healthy.namesrv};{lost.namesrv}"
    for broker in brokers:
        stack.callback(broker.kill)
    gantry.command("topic", "create", "orders", "--queues", 8, "-n", namesrv)
    for number in range(2):
        stack.enter_context(contextlib.closing(Member(healthy, number, "orders", ["billing"], queue=number)))
    scaler, readers = stack.enter_context(Scaler()), Readers(stack, namesrv)
    trigger = {"nameServers": namesrv, "topic": "orders", "consumerGroup": "billing", "lagThreshold": 10, **options}
    assert scaler.value("billing", trigger) <= 20
    settles(lambda: readers.exporter("lag_messages", group="billing"), 0)

    lost.kill()
    eventually(lambda: "is unknown: b: " in str(scaler.value("billing", trigger)))
    assert scaler.active("billing", trigger) is not False
    gantry.command("send", "-t", "orders", "-c", 70, "-n", healthy.namesrv)
    eventually(lambda: not isinstance(value := scaler.value("billing", trigger), str) and value > 20)
    assert scaler.active("billing", trigger) is True
    assert missing(scaler, "billing") == ["broker"]
    assert "the lag is a lower bound: b: " in gantry.command("explain", "--http", scaler.dashboard).stdout
    reading = readers.cli("orders", "billing", expectedBrokers="a,b")
    assert (reading["lag"], reading["certainty"], reading["lag_at_least"]) == (None, "lower_bound", 70)
    settles(lambda: readers.exporter("lag_lower_bound_messages", group="billing", missing="broker"), 70)
    assert readers.exporter("lag_messages", group="billing") is None


class PopGroup(Group):
    """Four Java POP consumers that also subscribe to an empty topic, and a trigger with rights for only the first."""

    def __init__(self, server, directory, scaler, wildcard):
        super().__init__(server, directory, admin=acl.ADMIN)
        self.scaler, self.other = scaler, f"config-{self.name}"
        self._create_topic(self.other, 2)
        self.command("group", "create", self.name)
        for topic in (self.topic, self.other):
            mode = {"topic": topic, "consumerGroup": self.name, "mode": "POP"}
            assert self.request(SET_MESSAGE_REQUEST_MODE, mode).code == 0
        users = grpc_servers.Server("", server.namesrv, {"a": server.broker}, credentials=acl.ADMIN)
        rights = acl.entry(f"Topic:{self.topic}", "Get"), acl.entry(f"Group:{self.name}{wildcard}", "Get")
        self.key = acl.create_user(users, self.name, *rights)
        self.trigger = {"nameServers": server.namesrv, "topic": self.topic, "consumerGroup": self.name}
        self.trigger |= {"lagThreshold": 1000, "accessKeyFromEnv": self.key[0], "secretKeyFromEnv": self.key[1]}
        # Without the wildcard, the POP retry topics are denied, and only they show that the other topic is popped.
        self.trigger["includeRetry"] = "true" if wildcard else "false"

    def start_members(self):
        options = {"mode": "pop", "also": self.other, "consumers": 4, "work_ms": 25_000, "user": ":".join(acl.ADMIN)}
        return self.start("java", self.server.namesrv, **options)

    def read(self):
        value = self.scaler.value(self.name, self.trigger)
        return value, missing(self.scaler, self.name), self.scaler.active(self.name, self.trigger)


@pytest.mark.long
@pytest.mark.seconds(600)
def test_java_pop_consumers_with_the_rights_for_one_of_their_topics(stack, tmp_path, java_acl_server):
    scaler = stack.enter_context(Scaler())
    counted, denied, frozen = groups = [
        stack.enter_context(PopGroup(java_acl_server, tmp_path, scaler, wildcard)) for wildcard in ("*", "", "*")
    ]
    processes = [group.start_members() for group in groups]
    for group in counted, frozen:
        settles(group.read, (0, [], False), timeout_s=180)
    denied.wait_for_members(4)
    processes[-1].signal(signal.SIGSTOP)
    for group in groups:
        group.send(20)

    def healthy_reading():
        assert not isinstance(frozen.read()[0], str), "a late report must not set off a fallback"
        return counted.read()

    settles(healthy_reading, (20, [], True))
    settles(denied.read, (4000, ["permission"], True))
    assert f"Get on Topic:{denied.other}" in " ".join(
        gantry.command("explain", "--http", scaler.dashboard).stdout.split()
    )
    keys = "--access-key", denied.key[0], "--secret-key", denied.key[1]
    where = "-n", java_acl_server.namesrv, "-t", denied.topic, "-g", denied.name
    reading = json.loads(gantry.command("lag", *where, *keys, "-o", "json").stdout)
    assert (reading["lag"], reading["missing"][0]["cause"]) == (None, "permission")
    counted.drain()
    settles(healthy_reading, (0, [], False))
    settles(frozen.read, (4000, ["reports"], True))
