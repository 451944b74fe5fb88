"""`gantry group switch`, and rolling --pull-via-pop out and back, under running consumers."""

import concurrent.futures
import re
import signal
import subprocess
import time
import types

import pytest
from support import acl, gantry, grpc_servers, ports, servers, wire
from support.codes import GET_CONSUMER_LIST_BY_GROUP, POP_MESSAGE, QUERY_CONSUMER_OFFSET, SEND_MESSAGE
from support.process import Process
from support.rolling_proxies import RollingProxies

from .matrix import peers

pytestmark = pytest.mark.seconds(300)
QUICK = {"embedded-go-push", "embedded-go-orderly", "apache-java-push"}
CLIENTS = {"go": ("push", "orderly", "pull"), "java": ("push", "orderly", "lite"), "4.9.8": ("push", "orderly")}
CASES = [
    pytest.param(broker, client, mode, marks=() if f"{broker}-{client}-{mode}" in QUICK else pytest.mark.long)
    for broker in ("embedded", "apache")
    for client, modes in CLIENTS.items()
    for mode in modes
]


def converted(proxies, group):
    return sum(proxy.converted_consumers(group.name) for proxy in proxies)


def send_and_wait_for_delivery(group, mode, name):
    before = len(group.history.of("start"))
    for sequence in range(4):
        group.send(40 if mode == "push" else 4, f"{name}s{sequence}", ordered=mode == "orderly")
    group.wait(lambda: len(group.history.of("start")) > before, "delivery")


def switch_back_and_forth(group, proxies, client, mode="push", **options):
    for proxy in proxies:
        group.start(client, proxy.address, mode=mode, work_ms=200, start="first", **options)
    group.wait_for_members(2)
    group.switch("pop")  # A pull group repeats messages when its second member joins, so counting starts here.
    for number, target in enumerate(("pull", "pop", "pull")):
        send_and_wait_for_delivery(group, mode, f"r{number}")
        assert group.switch(target) == {"group": group.name, "mode": target, "consumers": 2}
        send_and_wait_for_delivery(group, mode, f"a{number}")
        group.wait(lambda pop=target == "pop": all(bool(converted([one], group)) == pop for one in proxies), target)
    group.drain()
    print("longest pause in s:", group.history.longest_pause_s())
    assert (group.history.repeats(), group.redeliveries()) == (0, 0), group.history.repeated_starts()
    if mode == "orderly":
        assert group.history.order_violations(group.sent) == []


@pytest.mark.parametrize(("broker", "client", "mode"), CASES)
def test_a_switch_in_either_direction_loses_and_repeats_nothing(new_group, client, mode):
    group = new_group(queues=4)
    switch_back_and_forth(group, [group.proxy(convert=False) for _ in range(2)], client, mode)


@pytest.mark.parametrize("broker", ["embedded", pytest.param("apache", marks=pytest.mark.long)])
def test_gantry_consume_can_be_switched(new_group):
    group = new_group(queues=4)
    command = gantry.path(), "consume", "--namesrv", group.proxy(convert=False).address, "-t", group.topic
    consumers = [Process([*command, "-g", group.name, "-o", "json"]) for _ in range(2)]
    for consumer in consumers:
        group.callback(consumer.kill)
    group.wait_for_members(2)

    def received():
        return [key for one in consumers for key in re.findall(r"\bround\d-\d+", "\n".join(one.out))]

    for number, target in enumerate(("pop", "pull", "pop")):
        assert group.switch(target)["consumers"] == 2
        group.send(40, f"round{number}")
        group.wait(lambda: set(received()) == group.sent, "delivery")
    assert len(received()) == len(group.sent)


@pytest.fixture(scope="class")
def two_brokers(tmp_path_factory):
    with grpc_servers.two_apache_brokers(tmp_path_factory.mktemp("brokers")) as two:
        yield types.SimpleNamespace(namesrv=two.namesrv, broker=two.brokers["broker-a"], brokers=two.brokers)


def proxy_with_broker_ports(group, convert=False):
    first = ports.free(6)  # The range must end below the VIP channel of the next port.
    return group.proxy(f"--broker-ports={first}-{first + 3}", convert=convert)


@pytest.mark.long
class TestBrokerPorts:
    @pytest.mark.parametrize("client", ["go", "java"])
    def test_a_switch_with_two_brokers_on_ports_of_their_own(self, new_group, client, two_brokers):
        group = new_group(two_brokers)
        proxies = [proxy_with_broker_ports(group) for _ in range(2)]
        switch_back_and_forth(group, proxies, client)
        assert not [line for proxy in proxies for line in proxy.tail().splitlines() if "keeps its queues" in line]

    @pytest.mark.parametrize("broker_name", ["broker-a", "broker-b"])
    def test_messages_held_on_any_brokers_port_are_lag_and_stop_a_switch(self, new_group, two_brokers, broker_name):
        group = new_group(two_brokers)
        group.start("go", proxy_with_broker_ports(group, convert=True).address, work_ms=600_000, start="first")
        fields = {"topic": group.topic, "queueId": "0", "producerGroup": "p", "defaultTopic": "TBW102", "flag": "0"}
        fields |= {"defaultTopicQueueNums": "1", "sysFlag": "0", "bornTimestamp": "0", "properties": "KEYS\x01m-0\x02"}
        assert wire.call(two_brokers.brokers[broker_name], SEND_MESSAGE, fields, b"body").code == 0
        group.wait(lambda: group.history.of("start"), "delivery")

        reading = group.lag()
        assert (reading["lag"], reading["in_flight"]) == (1, 1)
        refused = group.command("group", "switch", group.name, "--to", "pull", "--timeout", "3s", check=False)
        assert "has not committed its messages in time" in refused.stderr


@pytest.mark.long
def test_in_rocksdb_mode_only_a_stopped_group_is_switched(new_group, client, tmp_path):
    settings = ("popConsumerKVServiceInit=true", "popConsumerKVServiceEnable=true")
    with servers.java_running(None, tmp_path / "rocksdb", *settings, version="5.5.1") as server:
        group = new_group(server, queues=4)
        proxy = group.proxy(convert=False)
        consumer = group.start(client, proxy.address, start="first")
        group.drain(group.send(100, "pulled"))
        refused = group.command("group", "switch", group.name, "--to", "pop", check=False)
        assert "stop the consumers" in refused.stderr
        consumer.stop()
        group.wait(
            lambda: group.request(GET_CONSUMER_LIST_BY_GROUP, consumerGroup=group.name).code != 0, "an empty group"
        )
        group.switch("pop")
        group.start(client, proxy.address)
        group.drain(group.send(100, "popped"))
        assert converted([proxy], group) == 1


@pytest.mark.long
@pytest.mark.parametrize("client", ["java"])
def test_a_switch_of_consumers_that_sign_their_requests(new_group, java_acl_server, client, tmp_path):
    group = new_group(java_acl_server, queues=4, admin=acl.ADMIN)
    user = ":".join(acl.ADMIN)
    (tmp_path / "users").write_text(user)
    proxies = [group.proxy("--pull-via-pop-credentials", tmp_path / "users", convert=False) for _ in range(2)]
    switch_back_and_forth(group, proxies, client, user=user)


@peers("embedded-go", brokers=("embedded", "newest"))
def test_the_others_are_served_while_a_slow_consumer_drains(new_group, client):
    group = new_group(queues=2)
    proxy = group.proxy(convert=False)
    slow, healthy = (group.start(client, proxy.address, work_ms=ms, start="first") for ms in (5_000, 20))
    group.warm_up(2)
    backlog = group.send(240, "backlog")  # 30 s of work for the slow one.

    def done_by(process):
        return [event for event in group.history.of("done") if event.consumer.split("/")[0] == str(process.pid)]

    group.wait(lambda: done_by(slow), "prefetching")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        switch = pool.submit(group.switch, "pop")
        while not concurrent.futures.wait([switch], timeout=1).done:
            group.send(4, f"during{len(group.sent)}")
        assert switch.result()["mode"] == "pop"
    group.drain()
    drained_us = max(event.time_us for event in done_by(slow) if event.key in backlog)
    served = [event for event in done_by(healthy) if event.key not in backlog and event.time_us < drained_us]
    print("longest wait in ms:", max((event.time_us // 1000 - event.sent_ms for event in served), default=None))
    assert len(served) >= 8
    assert group.history.repeats() == 0


def test_a_proxy_that_starts_later_follows_the_switch_and_not_its_flags(new_group, client):
    group = new_group()
    first = group.start(client, group.proxy().address)
    group.drain(group.send(10, "pop"))
    group.switch("pull")
    first.stop()
    later = group.proxy()
    group.start(client, later.address)
    group.drain(group.send(10, "pull"))
    assert converted([later], group) == 0
    assert group.history.repeats() == 0


def test_a_switch_whose_command_is_killed_is_undone(new_group, client):
    group = new_group()
    proxy = group.proxy(convert=False)
    group.start(client, proxy.address, work_ms=3_000)
    group.send(2, "held")
    group.wait(lambda: len(group.history.of("start")) == 2, "delivery")
    arguments = ["group", "switch", group.name, "--to", "pop", "--namesrv", group.server.namesrv]
    with subprocess.Popen([gantry.path(), *arguments]) as command:
        record = {"consumerGroup": group.name, "topic": f"%RETRY%{group.name}", "queueId": 1023}
        group.wait(lambda: group.request(QUERY_CONSUMER_OFFSET, **record).code == 0, "start of the switch")
        command.send_signal(signal.SIGKILL)
    group.drain(group.send(2, "later"))
    assert converted([proxy], group) == 0
    group.switch("pop")
    group.drain(group.send(2, "again"))
    group.wait(lambda: converted([proxy], group) == 1, "the new mode on the dashboard")
    assert group.history.repeats() == 0


def test_a_switch_that_cannot_drain_or_reach_a_consumer_changes_nothing(new_group, client):
    group = new_group()
    proxy = group.proxy()
    group.start(client, proxy.address, work_ms=5_000)
    group.send(1, "slow")
    group.wait(lambda: group.history.of("start"), "delivery")
    slow = group.command("group", "switch", group.name, "--to", "pull", "--timeout", "1s", check=False)
    assert "has not committed its messages in time" in slow.stderr
    assert "The group keeps its mode" in slow.stderr
    record = group.request(QUERY_CONSUMER_OFFSET, consumerGroup=group.name, topic=f"%RETRY%{group.name}", queueId=1023)
    assert int(record.fields["offset"]) // 4 % 4 == 0  # The phase is serving, so nobody waits for the record to expire.
    group.send(1, "next")
    group.wait(lambda: len(group.history.of("start")) == 2, "delivery")
    group.wait(lambda: converted([proxy], group) == 1, "the old mode on the dashboard")

    group.start(client, group.server.namesrv)
    group.wait_for_members(2)
    direct = group.command("group", "switch", group.name, "--to", "pull", check=False)
    assert direct.returncode != 0
    assert "is not behind a proxy" in direct.stderr


@peers("embedded-go")
def test_messages_left_in_the_pop_retry_topic_return_to_the_group(new_group, client):
    group = new_group(queues=1)
    proxies = RollingProxies(group)
    group.start(client, proxies.address)
    group.drain(group.send(3, "before"))
    # Stopped proxies and consumers leave such messages: they are popped, and return after the group has gone.
    consumer = group.processes[-1]
    consumer.signal(signal.SIGSTOP)
    proxies.current.signal(signal.SIGSTOP)
    left = group.send(3, "left")
    pop = {"consumerGroup": group.name, "topic": group.topic, "queueId": 0, "maxMsgNums": 3, "pollTime": 1_000}
    popped = group.request(POP_MESSAGE, **pop, invisibleTime=15_000, bornTime=int(time.time() * 1000), initMode=0)
    assert len(list(wire.records(popped.body))) == 3
    proxies.current.signal(signal.SIGCONT)
    consumer.signal(signal.SIGCONT)
    group.switch("pull")
    group.drain(group.send(3, "after"))
    group.drain(left, timeout_s=90)
    assert {event.topic for event in group.history.of("done")} == {group.topic}
    assert group.history.repeats() == 0


@peers("embedded-go")
@pytest.mark.parametrize("mode", ["push", pytest.param("orderly", marks=pytest.mark.long)])
def test_rolling_the_flag_out_and_back_changes_no_running_groups_mode(new_group, client, mode):
    group = new_group(queues=4)
    proxies = RollingProxies(group, convert=False)
    for _ in range(2):
        group.start(client, proxies.address, mode=mode, work_ms=100, start="first")
    send_and_wait_for_delivery(group, mode, "before")
    proxies.restart(convert=True)
    group.wait(lambda: "it has consumers that are pulling" in proxies.current.tail(), "the reason in the log")
    group.drain(group.send(8, "listed"), timeout_s=120)
    assert (group.mode(), converted(proxies.all[1:], group)) == ("unset", 0)

    group.wait_for_members(2)
    group.switch("pop")
    proxies.wait_for_consumers(2)
    group.history.events.clear()
    send_and_wait_for_delivery(group, mode, "during")
    proxies.restart(convert=False)
    proxies.wait_for_consumers(2)
    send_and_wait_for_delivery(group, mode, "after")
    group.drain(timeout_s=120)
    group.wait(lambda: group.committed() == len(group.sent), "real offsets on the broker")
    assert group.history.repeats() == 0, group.history.repeated_starts()
