"""Every way out of POP delivers the pending messages, is refused, or reports them."""

import json
import signal
import time

import pytest
from support import gantry, ports, wire
from support.codes import HEART_BEAT, POP_MESSAGE, PULL_MESSAGE, QUERY_CONSUMER_OFFSET

from .matrix import peers

pytestmark = pytest.mark.seconds(280)
APACHE = ("apache", "newest")  # The embedded broker would hide the losses.


def leave_messages(group, count, switches_off=True):
    """Leaves messages in the POP retry topic, as a converted consumer does when it stops."""
    keys = group.send(count, "left")
    proxy = group.proxy()
    consumer = group.start("go", proxy.address, work_ms=600_000)
    group.wait(lambda: len(group.history.of("start")) == count, "delivery")
    consumer.stop()
    group.wait(lambda: group.redeliveries() == count and group.committed() == count, "the POP retries")
    proxy.kill()
    if switches_off:
        group.switch("pull")
    group.history.events.clear()
    return keys


def retry_lag(group):
    return group.lag()["retry"]


@peers("apache-go", brokers=APACHE)
def test_a_new_consumer_behind_a_new_plain_proxy_gets_the_pop_retries(new_group, client):
    group = new_group(queues=4)
    leave_messages(group, 12)
    assert retry_lag(group) == 12
    group.start(client, group.proxy(convert=False).address)
    group.drain(timeout_s=100)
    assert ({event.topic for event in group.history.events}, group.history.repeats()) == ({group.topic}, 0)


@peers(brokers=["newest"])
def test_replacing_sidecars_without_the_flag_loses_nothing(new_group, client):
    group = new_group(queues=4)

    def start_pair(convert):
        proxy = group.proxy(convert=convert)
        return proxy, group.start(client, proxy.address, work_ms=5_000, start="first")

    for number, (proxy, consumer) in enumerate([start_pair(True) for _ in range(2)]):
        group.drain(group.send(20, f"before{number}"))
        keys = group.send(60, f"during{number}")
        group.wait(lambda keys=keys: keys & {event.key for event in group.history.events}, "delivery")
        consumer.stop()
        proxy.signal(signal.SIGTERM)
        start_pair(False)
    group.drain(timeout_s=120)
    print(len(group.sent), "sent,", group.redeliveries(), "POP retries")
    assert group.redeliveries() > 0


@peers(brokers=["newest"], clients=["java"])
@pytest.mark.parametrize(("mode", "reason"), [("lite", "read no retry topic"), ("orderly", "are orderly")])
def test_pop_retries_that_a_consumer_cannot_get_are_reported(new_group, client, mode, reason):
    group = new_group()
    leave_messages(group, 4)
    proxy = group.proxy(convert=False)
    group.start(client, proxy.address, mode=mode)
    group.wait(lambda: reason in proxy.tail(), "warning", 100)
    assert (retry_lag(group), group.dead_letters()) == (4, 0)


@peers(brokers=["newest"], clients=["go"])
@pytest.mark.parametrize("sign", ["grpc_member", "popping"])
def test_a_group_that_uses_pop_keeps_its_retries(new_group, client, sign):
    group = new_group()
    leave_messages(group, 20)
    pop = {"consumerGroup": group.name, "topic": group.topic, "queueId": -1, "maxMsgNums": 1, "pollTime": 0}
    member = {"groupName": group.name, "consumeType": "CONSUME_POP", "messageModel": "CLUSTERING"}
    with wire.Connection(group.server.broker) as connection:
        if sign == "grpc_member":
            heartbeat = {"clientID": "z@gantry-0-1", "consumerDataSet": [member]}
            assert connection.call(HEART_BEAT, {}, json.dumps(heartbeat).encode()).code == 0
        group.start(client, group.proxy(convert=False).address)
        for _ in range(15):
            if sign == "popping":
                group.request(POP_MESSAGE, **pop, invisibleTime=600_000, bornTime=0, initMode=0)
            time.sleep(3)
        assert group.history.events == []
    group.wait(lambda: group.history.done, "delivery once nobody pops", 100)


@peers("apache-go", brokers=APACHE)
def test_a_redelivery_that_fails_is_stored_under_its_own_topic(new_group, client):
    group = new_group()
    leave_messages(group, 1, switches_off=False)
    group.start(client, group.proxy().address, fail="left-0", retries=2)
    group.wait(group.dead_letters, "dead letter")
    pull = {"consumerGroup": "reader", "queueId": 0, "queueOffset": 0, "maxMsgNums": 32, "sysFlag": 4}
    pull |= {"subscription": "*", "subVersion": 0, "commitOffset": 0, "suspendTimeoutMillis": 0}
    for prefix in ("%RETRY%", "%DLQ%"):
        (record,) = wire.records(group.request(PULL_MESSAGE, topic=prefix + group.name, **pull).body)
        assert f"RETRY_TOPIC\x01{group.topic}".encode() in wire.properties(record).split(b"\x02")
    assert [event.attempt for event in group.history.of("failed")] == [1, 2]


@peers("embedded-go", brokers=("embedded", "newest"), clients=["go"])
def test_the_mode_follows_a_group_to_another_cluster(new_group, client, tmp_path):
    group = new_group()
    first = group.start(client, group.proxy(convert=False).address)
    group.wait_for_members(1)
    group.switch("pop")
    first.stop()
    second = gantry.Broker(gantry.path(), tmp_path / "second", "--name", "broker-b")
    group.callback(second.stop)
    for topic in (group.topic, f"%RETRY%{group.name}"):
        gantry.command("topic", "create", topic, "--queues", 1, "-n", second.namesrv)
    config = tmp_path / "proxy.yaml"
    config.write_text(f"clusters: {{a: '{group.server.namesrv}', b: '{second.namesrv}'}}")
    broker_ports = (f"--broker-port=broker-{name}={ports.free(1)}" for name in "ab")
    both = group.proxy("--config", config, *broker_ports, convert=False)
    moving = group.start(client, both.address)
    record = {"consumerGroup": group.name, "topic": f"%RETRY%{group.name}", "queueId": "1023"}
    group.wait(lambda: wire.call(second.broker, QUERY_CONSUMER_OFFSET, record).code == 0, "the copied record")
    refused = group.command("group", "switch", group.name, "--to", "pull", check=False)
    assert "the name servers of all its clusters" in refused.stderr
    moving.stop()

    group.server = second
    last = group.proxy(convert=False)
    group.start(client, last.address)
    group.drain(group.send(5))
    group.wait(lambda: last.converted_consumers(group.name) == 1, "a converted consumer")
