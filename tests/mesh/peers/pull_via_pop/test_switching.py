"""Switching a group on and off, the virtual offset guard, and `gantry doctor`."""

import json
import subprocess

import pytest
from support import gantry, wire
from support.codes import HEART_BEAT, LITE_PULL_MESSAGE, PULL_MESSAGE, QUERY_CONSUMER_OFFSET, UPDATE_CONSUMER_OFFSET

from .matrix import peers

pytestmark = pytest.mark.seconds(240)
VIRTUAL = str(2**60)


def diagnosis(group):
    findings = json.loads(group.command("doctor", "-o", "json", check=False, timeout_s=60).stdout)
    return " ".join(f"{row['state']}: {row['found']}" for row in findings if row["check"] == f"group {group.name}")


@peers(clients=["java"])
def test_a_group_continues_from_its_offsets_when_switched_on_and_off(new_group, client):
    group = new_group()
    proxy = group.proxy(convert=False)
    for sequence, convert in (("before", False), ("during", True), ("after", False), ("again", True)):
        if sequence != "before":
            group.switch("pop" if convert else "pull")
        group.send(40, sequence)
        consumer = group.start(client, proxy.address)
        group.drain()
        group.wait(lambda: group.committed() == len(group.sent), "commit")
        assert proxy.converted_consumers(group.name) == convert
        consumer.stop()
    assert group.history.repeats() == 0


@peers(clients=["java"])
def test_replacing_a_killed_proxy_keeps_the_mode_whatever_the_flags_say(new_group, client):
    group = new_group()
    plain = group.proxy(convert=False)
    group.start(client, plain.address)
    group.drain(group.send(20, "before"))
    plain.kill()
    listing = group.proxy(address=plain.address)
    group.drain(group.send(20, "listed"))
    group.wait(lambda: "it has consumers that are pulling" in listing.tail(), "the reason in the log")
    group.wait_for_members(1)
    group.switch("pop")
    group.wait(lambda: diagnosis(group).startswith("ok: 1 of 1"), "conversion")
    group.drain(group.send(20, "during"))
    listing.kill()
    plain.start()
    group.drain(group.send(20, "after"), timeout_s=120)
    assert plain.converted_consumers(group.name) == 1
    group.wait(lambda: group.committed() == 80, "real offsets on the broker")


def test_no_proxy_forwards_a_virtual_offset(new_group):
    group = new_group(queues=1)
    group.send(3)
    queue = {"consumerGroup": group.name, "topic": group.topic, "queueId": "0"}
    pull = {"queueOffset": "0", "commitOffset": "0", "maxMsgNums": "1", "sysFlag": "5", "subscription": "*"}
    pull |= {**queue, "suspendTimeoutMillis": "0", "subVersion": "0"}
    plain, converting = group.proxy(convert=False), group.proxy()
    for proxy, code, fields in [
        (plain, 15, {**queue, "commitOffset": VIRTUAL}),
        (plain, 11, {**pull, "queueOffset": VIRTUAL}),
        (plain, 361, {**pull, "commitOffset": VIRTUAL}),
        (converting, 11, {**pull, "commitOffset": VIRTUAL}),
    ]:
        assert "sent a virtual offset" in wire.call(proxy.address, code, fields).remark
    assert wire.call(converting.address, UPDATE_CONSUMER_OFFSET, {**queue, "commitOffset": VIRTUAL}).code == 0
    assert (
        wire.call(converting.address, QUERY_CONSUMER_OFFSET, queue).fields["offset"] == "0"
    )  # Tools see the real offset.

    group.request(UPDATE_CONSUMER_OFFSET, **queue, commitOffset=VIRTUAL)
    assert "has stored a virtual offset" in diagnosis(group)


def test_a_consumer_that_read_its_offset_before_its_first_heartbeat_is_converted(new_group):
    group = new_group(queues=1)
    group.send(1)
    queue = {"consumerGroup": group.name, "topic": group.topic, "queueId": "0"}
    heartbeat = {"clientID": "c", "consumerDataSet": [{"groupName": group.name, "consumeType": "CONSUME_ACTIVELY"}]}
    with wire.Connection(group.proxy().address) as connection:
        pull = {**queue, "queueOffset": connection.call(QUERY_CONSUMER_OFFSET, queue).fields["offset"]}
        assert connection.call(HEART_BEAT, {}, json.dumps(heartbeat).encode()).code == 0
        assert int(connection.call(LITE_PULL_MESSAGE, pull).fields["nextBeginOffset"]) >= int(VIRTUAL)
        assert "cannot seek" in connection.call(LITE_PULL_MESSAGE, pull).remark


@pytest.mark.parametrize(("model", "is_converted"), [("CLUSTERING", True), ("BROADCASTING", False)])
def test_a_consumer_that_was_moved_before_its_first_pull_is_known_by_its_report(new_group, model, is_converted):
    group = new_group(queues=1)
    group.send(1)
    group.switch("pop")
    pull = {"consumerGroup": group.name, "topic": group.topic, "queueId": "0", "queueOffset": "0", "maxMsgNums": "1"}
    pull |= {"sysFlag": "4", "subscription": "*", "subVersion": "0", "commitOffset": "0", "suspendTimeoutMillis": "0"}
    report = json.dumps({"properties": {"PROP_CONSUME_TYPE": "CONSUME_PASSIVELY", "messageModel": model}}).encode()
    with wire.Connection(group.proxy().address) as connection:
        connection.socket.sendall(wire.request(PULL_MESSAGE, pull))
        connection.socket.sendall(wire.request(0, body=report, flag=1, opaque=connection.next_frame().opaque))
        assert (int(connection.receive().fields["nextBeginOffset"]) >= int(VIRTUAL)) == is_converted


@peers("embedded-go")
def test_doctor_reports_a_half_converted_group(new_group, client, tmp_path):
    group = new_group()
    config = tmp_path / "proxy.yaml"
    config.write_text(f"pullViaPop: [{group.name}]\n")
    group.start(client, group.proxy("--config", config, convert=False).address)
    group.drain(group.send(10))
    group.wait(lambda: diagnosis(group) == "ok: 1 of 1 consumers pull via POP", "converted group")
    group.start(client, group.server.namesrv)
    group.wait(lambda: diagnosis(group).startswith("failed: half converted: 1 of 2"), "half-converted group")


@peers(clients=["go"])
def test_a_running_group_can_be_reset(new_group, client):
    group = new_group()
    group.start(client, group.proxy().address)
    group.drain(group.send(10))
    group.command("group", "reset", group.name, "--topic", group.topic, "--to", "earliest")
    group.wait(lambda: group.history.repeats() == 10, "second delivery")


@pytest.mark.long
def test_the_example_scales_past_the_queue_count_and_loses_nothing(binary, tmp_path):
    report = tmp_path / "report.json"
    command = [gantry.ROOT / "examples/pull-via-pop/run", "--duration", "70s", "--report", report]
    subprocess.run(command, check=True, timeout=120)
    verdict = json.loads(report.read_text())["verdict"]
    assert (verdict["max_replicas"], verdict["final_replicas"], verdict["lost"]) == (16, 0, 0)
