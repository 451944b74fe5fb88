"""After a planned switch between Apache brokers, the new master holds what the old one held, and nothing else."""

import contextlib
import json
import os
import shutil
import struct
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from support import acl, codes, gantry, java, ports, replica_cluster, replica_metadata, replicas, wire

pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]
RESET_OFFSET, DELETE_EXPIRED_COMMITLOG = 222, 329


class Pair:
    """Two brokers, or one for each of `names`, with the recommended settings, under one controller."""

    def __init__(self, stack, directory, *settings, names="ab"):
        self.controllers = stack.enter_context(contextlib.closing(replicas.Controllers(directory, "gantry", 1)))
        port = ports.free(1)
        self.namesrv = f"127.0.0.1:{port}"
        stack.callback(java.namesrv(directory / "namesrv", port, version=replica_cluster.NEWEST).kill)
        self.brokers = []
        for name in names:
            arguments = (
                directory / name,
                self.namesrv,
                self.controllers.addresses,
                *replica_cluster.RECOMMENDED,
                *settings,
            )
            self.brokers.append(replicas.Replica(*arguments, env={"ROCKETMQ_VERSION": replica_cluster.NEWEST}))
            stack.callback(self.brokers[-1].kill)
        self.find_master()

    def find_master(self):
        state, _ = replicas.wait_for_state(
            self.controllers.list, lambda s: s["master"] and len(s["in_sync"]) == len(self.brokers), 180, "all in sync"
        )
        self.master, self.slave, *_ = sorted(
            (one.up() for one in self.brokers), key=lambda one: one.address != state["address"]
        )

    def call(self, broker, code, fields=None, body=b""):
        return wire.call(broker.address, code, {k: str(v) for k, v in (fields or {}).items()}, body, timeout_s=60)

    def change(self, code, body=b"", **fields):
        response = self.call(self.master, code, fields, body)
        assert response.code == 0, response.remark
        return response

    def try_send(self, topic, body=b"m"):
        fields = {"producerGroup": "p", "defaultTopic": "TBW102", "defaultTopicQueueNums": 1, "queueId": 0, "flag": 0}
        fields |= {"topic": topic, "sysFlag": 0, "bornTimestamp": 1, "properties": "KEYS\x01k\x02"}
        return self.call(self.master, codes.SEND_MESSAGE, fields, body).code

    def send(self, topic, count, body=b"m"):
        for _ in range(count):
            wire.wait_until(lambda: self.try_send(topic, body) == 0, 60, "a send")

    def switch(self, check=True):
        options = (
            "--broker-id",
            replica_cluster.ReplicaCluster.id_of(self.slave),
            "--endpoints",
            self.controllers.addresses,
        )
        done = gantry.command("controller", "elect", replicas.SET, "--wait", *options, timeout_s=200, check=check)
        self.find_master()
        return done

    def doctor(self):
        return gantry.command("doctor", "--controllers", self.controllers.addresses, timeout_s=120, check=False)


@pytest.fixture(scope="module")
def pair(peer, tmp_path_factory):
    with contextlib.ExitStack() as stack:
        yield Pair(stack, tmp_path_factory.mktemp("pair"))


def test_a_topic_that_was_deleted_only_on_the_master_stops_the_switch_until_it_is_deleted_everywhere(pair):
    replica_metadata.create_topic(pair, pair.master, "again", 1)
    pair.send("again", 100)
    pair.change(codes.DELETE_TOPIC_IN_BROKER, topic="again")
    replica_metadata.create_topic(pair, pair.master, "again", 1)
    master = pair.master
    for more in 30, 100:  # The new queue is first shorter than the deleted one, and then longer.
        pair.send("again", more)
        refused = pair.switch(check=False)
        assert 'holds deleted messages in 1 topic ("again")' in refused.stderr
        assert (refused.returncode, pair.master) == (1, master)
    doctor = pair.doctor()
    assert doctor.returncode == 1
    assert "gantry topic delete" in doctor.stdout

    gantry.command("topic", "delete", "again", "--namesrv", pair.namesrv)
    replica_metadata.create_topic(pair, pair.master, "again", 1)
    pair.send("again", 30)
    end = pair.change(codes.GET_MAX_OFFSET, topic="again", queueId=0).fields["offset"]
    pair.switch()
    assert int(end) <= int(pair.change(codes.GET_MAX_OFFSET, topic="again", queueId=0).fields["offset"]) < 100
    assert "every slave has its master's" in pair.doctor().stdout


def test_deletions_lifted_bans_and_old_resets_do_not_come_back(pair):
    for number in range(4):
        replica_metadata.add(pair, pair.master, number)
    pair.send("topic-0", 20)
    queue = {"topic": "topic-0", "queueId": 0}
    pair.change(RESET_OFFSET, group="group-0", offset=10, timestamp=-1, isForce="true", **queue)
    pair.switch()

    pair.change(codes.UPDATE_CONSUMER_OFFSET, consumerGroup="group-0", commitOffset=20, **queue)
    pair.change(codes.UPDATE_AND_GET_GROUP_FORBIDDEN, group="group-1", topic="topic-1", readable="true")
    pair.change(codes.DELETE_SUBSCRIPTIONGROUP, groupName="group-2", cleanOffset="true")
    pair.change(codes.DELETE_TOPIC_IN_BROKER, topic="topic-3")
    before = replica_metadata.read(pair, pair.master)
    pair.switch()
    # Only removing its whole group would remove the offset in the deleted topic.
    assert replica_metadata.read(pair, pair.master) == before | {("offset", "topic-3@group-3", "0"): 4}
    assert pair.change(codes.QUERY_CONSUMER_OFFSET, consumerGroup="group-0", **queue).fields["offset"] == "20"


def test_the_successor_keeps_every_offset_at_each_moment_of_a_switch(pair):
    def offsets_on(broker):
        return sum(key[0] == "offset" and key[1].startswith("kept@") for key in replica_metadata.read(pair, broker))

    for topic, queues in ("kept", 16), ("dropped", 1):
        replica_metadata.create_topic(pair, pair.master, topic, queues)
        for group in (f"team-{number}" for number in range(200)):
            pair.change(codes.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, json.dumps({"groupName": group}).encode())
            for queue in range(queues):
                pair.change(
                    codes.UPDATE_CONSUMER_OFFSET, consumerGroup=group, topic=topic, queueId=queue, commitOffset=0
                )
    successor, last = pair.slave, ("offset", "dropped@team-199", "0")
    wire.wait_until(lambda: time.sleep(1) or last in replica_metadata.read(pair, successor), 120, "the slave's copy")
    pair.change(codes.DELETE_TOPIC_IN_BROKER, topic="dropped")
    counts = set()
    with ThreadPoolExecutor() as pool:
        switching = pool.submit(pair.switch)
        while not switching.done():
            counts.add(offsets_on(successor))
    assert (switching.result().returncode, counts) == (0, {3200})


def test_a_busy_topic_stops_no_switch(pair):
    replica_metadata.create_topic(pair, pair.master, "busy", 16)
    batch = struct.pack(">5ich", 23, 0, 0, 0, 1, b"m", 0) * 100
    sent = 0
    with ThreadPoolExecutor() as pool:
        switching = pool.submit(lambda: [pair.switch().returncode for _ in range(6)])
        while not switching.done():
            fields = acl.send_fields("busy") | {"e": sent % 16, "m": "true"}
            sent += pair.call(pair.master, codes.SEND_BATCH_MESSAGE, fields, batch).code == 0
    assert switching.result() == [0] * 6
    assert sent > 16


def test_a_hung_slave_that_the_master_cannot_do_without_fails_both_forms_of_doctor(pair):
    replica_metadata.create_topic(pair, pair.master, "stalled", 1)
    pair.send("stalled", 1)
    pair.slave.suspend()
    try:
        assert pair.try_send("stalled") != 0
        by_name_server = gantry.command("doctor", "--namesrv", pair.namesrv, timeout_s=200, check=False)
        for doctor in by_name_server, pair.doctor():
            assert doctor.returncode == 1
            assert "the confirm offset of broker-a stands still" in doctor.stdout
        assert len(replicas.state(pair.controllers.addresses)["in_sync"]) == 2
    finally:
        pair.slave.resume()
    pair.send("stalled", 1)


def test_a_table_of_groups_that_exceeds_one_frame_is_carried_over(pair):
    def groups_of(broker):
        page = pair.call(broker, codes.GET_ALL_SUBSCRIPTIONGROUP_CONFIG, {"groupSeq": 0, "maxGroupNum": 1})
        return int(page.fields["totalGroupNum"])

    groups = [{"groupName": f"one-of-many-groups-{number}"} for number in range(45_000)]
    pair.change(codes.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST, json.dumps({"groupConfigList": groups}).encode())
    wire.wait_until(lambda: time.sleep(1) or groups_of(pair.slave) > len(groups), 120, "the slave's copy")
    pair.change(codes.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, b'{"groupName": "zz-on-the-last-page"}')
    count = groups_of(pair.master)
    assert "unknown" not in pair.switch().stderr
    assert groups_of(pair.master) == count


def offset(pair, code, topic):
    return int(pair.change(code, topic=topic, queueId=0, consumerGroup="g").fields["offset"])


def start_with_a_replaced_disk(stack, directory, names):
    """The slave's store is replaced after all messages of the topics `idle` and `repaired` have expired."""
    pair = Pair(stack, directory, "mappedFileSizeCommitLog=1048576", "cleanResourceInterval=1000", names=names)
    pair.change(codes.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, b'{"groupName": "g"}')
    for topic in "idle", "repaired", "filler":
        replica_metadata.create_topic(pair, pair.master, topic, 1)
        pair.send(topic, 100, b"m" * (30_000 if topic == "filler" else 1))
        pair.change(codes.UPDATE_CONSUMER_OFFSET, consumerGroup="g", topic=topic, queueId=0, commitOffset=100)

    def has_expired():
        os.utime(min((pair.master.directory / "store/commitlog").iterdir()), (1, 1))
        pair.change(DELETE_EXPIRED_COMMITLOG)
        time.sleep(2)
        return offset(pair, codes.GET_MIN_OFFSET, "idle") >= 100

    wire.wait_until(has_expired, 180, "expired messages")
    pair.slave.kill()
    shutil.rmtree(pair.slave.directory / "store")
    pair.slave.start().up()
    pair.find_master()
    return pair


def test_a_drain_chooses_the_slave_with_a_replaced_disk_last(peer, tmp_path):
    with contextlib.ExitStack() as stack:
        trio = start_with_a_replaced_disk(stack, tmp_path, "abc")
        master, rebuilt = trio.master, trio.slave
        assert trio.call(rebuilt, codes.UPDATE_BROKER_CONFIG, body=b"brokerElectionPriority=1").code == 0
        where = "--endpoints", trio.controllers.addresses
        time.sleep(3)  # A heartbeat carries the priority.
        assert trio.doctor().returncode == 1
        drained = gantry.command("controller", "drain", "--broker", master.address, *where, timeout_s=200)
        assert f"switching to broker 4 at {rebuilt.address}" in drained.stderr
        trio.find_master()
        assert trio.master not in (master, rebuilt)
        assert offset(trio, codes.GET_MAX_OFFSET, "idle") >= 100


def test_idle_queues_on_a_replaced_disk_fail_doctor_and_skip_no_message_after_a_switch(peer, tmp_path):
    with contextlib.ExitStack() as stack:
        pair = start_with_a_replaced_disk(stack, tmp_path, "ab")
        pair.send("repaired", 1)
        doctor = pair.doctor()
        assert doctor.returncode == 1
        assert 'queues of 1 topic ("idle") end too early' in doctor.stdout
        assert "every broker is in sync" in doctor.stdout, "its former ID is superseded"

        assert 'idle queues of 1 topic ("idle") begin again' in pair.switch().stderr
        pair.send("idle", 30)
        assert offset(pair, codes.QUERY_CONSUMER_OFFSET, "repaired") == 100
        wire.wait_until(
            lambda: (
                offset(pair, codes.GET_MAX_OFFSET, "idle") - offset(pair, codes.QUERY_CONSUMER_OFFSET, "idle") >= 30
            ),
            10,
            "30 unread messages",
        )
