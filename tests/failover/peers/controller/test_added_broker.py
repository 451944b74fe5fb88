"""A second Apache broker joins a set whose old messages have expired, and both are then restarted."""

import contextlib
import os
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from support import acl, codes, gantry, java, ports, replica_cluster, replica_metadata, replicas, wire

pytestmark = [pytest.mark.long, pytest.mark.seconds(900)]
DELETE_EXPIRED_COMMITLOG = 329
SETTINGS = (
    *replica_cluster.RECOMMENDED,
    "minInSyncReplicas=1",
    "syncFromLastFile=true",
    "mappedFileSizeCommitLog=1048576",
    "cleanResourceInterval=1000",
)


class GrowingSet:
    def __init__(self, stack: contextlib.ExitStack, directory: Path) -> None:
        self._stack, self._directory = stack, directory
        self.controllers = stack.enter_context(contextlib.closing(replicas.Controllers(directory, "gantry", 1)))
        port = ports.free(1)
        self.namesrv = f"127.0.0.1:{port}"
        stack.callback(java.namesrv(directory / "namesrv", port, version=replica_cluster.NEWEST).kill)
        self.brokers: list[replicas.Replica] = []

    def add_broker(self) -> None:
        arguments = self._directory / f"broker-{len(self.brokers)}", self.namesrv, self.controllers.addresses
        self.brokers.append(replicas.Replica(*arguments, *SETTINGS, env={"ROCKETMQ_VERSION": replica_cluster.NEWEST}))
        self._stack.callback(self.brokers[-1].kill)
        self.brokers[-1].up()
        self.wait_for_sync()

    def wait_for_sync(self) -> None:
        def all_are_ready() -> bool:
            time.sleep(0.5)
            return all(self.run("ready", replicas.SET, "--broker", one.address).returncode == 0 for one in self.brokers)

        wire.wait_until(all_are_ready, 240, "every broker in sync")

    def state(self) -> dict:
        return replicas.state(self.controllers.addresses)

    def master(self) -> replicas.Replica:
        return replicas.by_address(self.brokers, self.state()["address"])

    def call(self, broker: replicas.Replica, code: int, fields: dict | None = None, body: bytes = b""):
        return wire.call(broker.address, code, {k: str(v) for k, v in (fields or {}).items()}, body, timeout_s=60)

    def send(self, topic: str, queue: int, count: int, body: bytes = b"m") -> None:
        master, fields = self.master(), acl.send_fields(topic) | {"e": queue}
        for _ in range(count):
            wire.wait_until(lambda: self.call(master, codes.SEND_MESSAGE_V2, fields, body).code == 0, 60, "a send")

    def offset(self, code: int, topic: str, queue: int = 0) -> int:
        fields = {"topic": topic, "queueId": queue, "consumerGroup": "g"}
        return int(self.call(self.master(), code, fields).fields["offset"])

    def commit(self, topic: str, offset: int) -> None:
        fields = {"consumerGroup": "g", "topic": topic, "queueId": 0, "commitOffset": offset}
        assert self.call(self.master(), codes.UPDATE_CONSUMER_OFFSET, fields).code == 0

    def run(self, *arguments: str) -> subprocess.CompletedProcess:
        where = "--endpoints", self.controllers.addresses
        return gantry.command("controller", *arguments, *where, timeout_s=200, check=False)

    def wait_for_alert(self, is_raised: bool, words: str = "end earlier") -> str:
        def status() -> str:
            done = self.run("status")
            return done.stdout + done.stderr

        wire.wait_until(lambda: time.sleep(1) or (words in status()) == is_raised, 120, "the alert to change")
        return status()


@pytest.fixture
def grown(peer, tmp_path: Path) -> Iterator[GrowingSet]:
    """Queue 0 of `mixed` has expired, and queue 1 is live. The new broker has not copied the messages of `old`."""
    with contextlib.ExitStack() as stack:
        brokers = GrowingSet(stack, tmp_path)
        brokers.add_broker()
        first = brokers.master()
        assert brokers.call(first, codes.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, body=b'{"groupName": "g"}').code == 0
        for topic, queues in ("mixed", 2), ("old", 1), ("filler", 1):
            replica_metadata.create_topic(brokers, first, topic, queues)
        brokers.send("mixed", 0, 100)
        brokers.commit("mixed", 100)
        brokers.send("filler", 0, 100, b"m" * 30_000)

        def has_expired() -> bool:
            os.utime(min((first.directory / "store/commitlog").iterdir()), (1, 1))
            brokers.call(first, DELETE_EXPIRED_COMMITLOG)
            time.sleep(2)
            return brokers.offset(codes.GET_MIN_OFFSET, "mixed") >= 100

        wire.wait_until(has_expired, 180, "expired messages")
        brokers.send("old", 0, 30)
        brokers.commit("old", 20)
        brokers.send("filler", 0, 50, b"m" * 30_000)
        brokers.send("mixed", 1, 5)
        brokers.add_broker()
        yield brokers


def test_the_alert_and_the_refusal_lead_to_restarts_that_lose_nothing(grown: GrowingSet) -> None:
    first, second = grown.brokers
    epoch = grown.state()["epoch"]
    status = grown.wait_for_alert(True)
    assert f'queues of 2 topics ("mixed", "old") end earlier on the slave {second.address}' in status
    assert "send one message to each queue" in status
    refused = grown.run("drain", "--broker", first.address)
    assert refused.returncode == 1
    assert 'idle queues of 2 topics ("mixed", "old") would begin again' in refused.stderr
    assert 'lacks old messages of 1 topic ("old")' in refused.stderr
    designation = {
        "clusterName": replicas.CLUSTER,
        "brokerName": replicas.SET,
        "brokerId": "2",
        "designateElect": "true",
    }
    as_mqadmin = wire.call(grown.controllers.addresses, codes.CONTROLLER_ELECT_MASTER, designation, timeout_s=60)
    assert "a switch could lose messages" in as_mqadmin.remark

    for topic, queues in ("mixed", 2), ("old", 1):
        gantry.command("send", "--namesrv", grown.namesrv, "--topic", topic, "--count", str(queues), "--tag", "repair")
    grown.wait_for_alert(False)
    refused = grown.run("elect", replicas.SET, "--broker-id", "2")
    assert (refused.returncode, "a group has not read" in refused.stderr) == (1, True)
    assert grown.state()["epoch"] == epoch

    grown.commit("old", 31)
    assert grown.run("drain", "--broker", first.address).returncode == 0
    first.terminate(120)
    first.start().up()
    grown.wait_for_sync()
    grown.send("mixed", 0, 30)
    assert grown.run("drain", "--broker", second.address).returncode == 0
    assert grown.master() is first
    assert grown.offset(codes.QUERY_CONSUMER_OFFSET, "mixed") == 100
    assert (grown.offset(codes.GET_MIN_OFFSET, "mixed"), grown.offset(codes.GET_MAX_OFFSET, "mixed")) == (100, 131)


@pytest.mark.parametrize("is_last_release", [False, True])
def test_an_accepted_loss_keeps_the_alert_and_a_stop_of_both_brokers_elects_neither(
    grown: GrowingSet, is_last_release: bool
) -> None:
    first, second = grown.brokers
    grown.wait_for_alert(True)
    binary = (
        subprocess.check_output([gantry.ROOT / "tools/released-binary"], text=True).strip()
        if is_last_release
        else gantry.path()
    )
    hook = ["controller", "drain", "--broker", first.address, "--endpoints", grown.controllers.addresses]
    done = subprocess.run(
        [binary, *hook, "--abort-on-loss=false"], capture_output=True, text=True, timeout=200, check=False
    )
    assert (done.returncode, "begin again at a lower offset on the new master" in done.stderr) == (0, True), done.stderr
    grown.wait_for_sync()
    grown.wait_for_alert(False)
    # The switch ends the old comparison at once, and the next one raises the new alert.
    status = grown.wait_for_alert(True, "end later")
    assert f'queues of 1 topic ("mixed") end later on the slave {first.address}' in status

    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda broker: broker.terminate(120), grown.brokers))
    assert (grown.state()["master"], grown.state()["in_sync"]) == (None, [1, 2])
    second.start().up()
    replicas.wait_for_state(grown.controllers.list, lambda state: state["address"] == second.address, 120, "a master")
