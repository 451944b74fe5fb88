"""Orderly consumers under faults, judged by the history checker."""

import re
import signal
import time

import pytest
from support import gantry, ports, wire
from support.codes import (
    ACK_MESSAGE,
    GET_MAX_OFFSET,
    GET_ROUTEINFO_BY_TOPIC,
    POLLING_TIMEOUT,
    POP_MESSAGE,
    UNREGISTER_CLIENT,
)
from support.faulty_link import FaultyLink

from .matrix import peers

pytestmark = pytest.mark.seconds(280)


def proxy_behind(group, link, *options):
    group.callback(link.close)
    proxy = group.proxy("--advertise", link.address, *options)
    link.target = proxy.address
    return proxy


def wait_until_working(group, process):
    """Returns just after the process has started a message. Sends more if the topic runs empty."""
    seen = len(process.out)

    def has_started():
        if group.sent <= group.history.done:
            group.send(20, f"more{len(group.sent)}", ordered=True)
        return len(process.out) > seen and process.out[-1].startswith("event start")

    group.wait(has_started, "message in progress")


@peers("apache-go")
@pytest.mark.parametrize("end", ["stop", pytest.param("kill", marks=pytest.mark.long)])
def test_another_consumer_takes_over(new_group, client, end):
    group = new_group(queues=1)
    first, second = (group.proxy("--pull-via-pop-invisible=10m") for _ in range(2))
    group.send(50, ordered=True)
    stuck = group.start(client, first.address, mode="orderly", work_ms=600_000)
    group.wait(lambda: group.history.events, "delivery")
    for _ in range(2):
        group.start(client, second.address, mode="orderly", work_ms=5)
    stuck.signal(signal.SIGTERM if end == "stop" else signal.SIGKILL)
    # A queue that is kept for its consumer moves after 40 s.
    group.wait(lambda: group.history.done, "takeover", 70 if end == "kill" else 35)
    group.drain()
    assert group.history.order_violations(group.sent) == []
    assert group.history.repeats() == 1


def assert_each_ran_once_in_order(group):
    group.drain(timeout_s=150)
    events = sorted(group.history.events, key=lambda event: event.time_us)
    assert [(e.kind, e.key) for e in events] == [
        (kind, key) for key in sorted(group.sent) for kind in ("start", "done")
    ]


@peers("apache-java", brokers=("apache", "newest", "embedded"))
@pytest.mark.parametrize(
    ("fault", "work_s"),
    [("reset", 8), *(pytest.param(fault, 55, marks=pytest.mark.long) for fault in ("other_proxy", "killed_proxy"))],
)
def test_a_consumer_that_reconnects_keeps_its_queue(new_group, client, fault, work_s):
    """The longer handlers outlast the lock, so the next proxy must renew it."""
    group = new_group(queues=1)
    link = FaultyLink()
    proxy = proxy_behind(group, link)
    group.send(2, ordered=True)
    other = group.proxy()
    group.start(client, link.address, mode="orderly", work_ms=work_s * 1000)
    group.wait(lambda: group.history.events, "delivery")
    if fault != "reset":
        link.target = group.proxy("--advertise", link.address).address
    if fault == "killed_proxy":
        proxy.kill()
    link.disconnect()
    group.start("go", other.address, mode="orderly")
    assert_each_ran_once_in_order(group)


@pytest.mark.long
def test_a_consumer_keeps_its_queue_when_the_broker_restarts(new_group, client, binary, tmp_path):
    addresses = {"namesrv_port": ports.free(1), "broker_port": ports.free(1)}
    server = gantry.Broker(binary, tmp_path / "broker", **addresses)
    try:
        group = new_group(server, queues=1)
        group.send(2, ordered=True)
        group.start(client, group.proxy().address, mode="orderly", work_ms=25_000)
        group.wait(lambda: group.history.events, "delivery")
        group.start(client, group.proxy().address, mode="orderly")
        time.sleep(6)  # Orderly consumers start to pull after 3 s.
        server.stop()
        server = gantry.Broker(binary, tmp_path / "broker", **addresses)
        assert_each_ran_once_in_order(group)
    finally:
        server.stop()


@peers()
def test_order_holds_while_consumers_and_proxies_are_killed_paused_and_cut_off(new_group, client):
    group = new_group(queues=1)
    link = FaultyLink()
    proxy = proxy_behind(group, link, "--pull-via-pop-invisible=4s")
    survivor = group.start(client, group.proxy("--pull-via-pop-invisible=4s").address, mode="orderly", work_ms=100)
    victim = group.start(client, link.address, mode="orderly", work_ms=200)
    group.send(150, ordered=True)
    faults = [
        (lambda: victim.signal(signal.SIGSTOP), lambda: victim.signal(signal.SIGCONT)),
        (lambda: proxy.signal(signal.SIGSTOP), lambda: proxy.signal(signal.SIGCONT)),
        (link.is_up.clear, link.is_up.set),
        (proxy.kill, proxy.start),
        (victim.kill, lambda: None),
    ]
    for inject, heal in faults:
        wait_until_working(group, victim)
        inject()
        # The replaced consumer's late commit arrives while a later message is in progress.
        for _ in range(3):
            wait_until_working(group, survivor)
        heal()
    group.drain()
    print(len(group.sent), "messages,", group.history.repeats(), "repeats")
    assert group.history.order_violations(group.sent) == []
    assert 1 <= group.history.repeats() <= 2 * len(faults)


def test_the_checker_catches_acknowledgement_on_delivery(new_group, client):
    def commit_everything_pulled(data):
        return re.sub(rb'("commitOffset":")\d{19}([^}]*"queueOffset":")(\d{19})', rb"\1\3\2\3", data)

    group = new_group(queues=1)
    link = FaultyLink(commit_everything_pulled)
    proxy_behind(group, link)
    group.send(3, ordered=True)
    stuck = group.start(client, link.address, mode="orderly", work_ms=600_000)
    group.wait(lambda: group.committed() == 3, "premature acknowledgements")
    stuck.kill()
    group.command("send", "-t", group.topic, "--key", "m-3")
    group.start(client, group.proxy().address, mode="orderly")
    group.drain({"m-3"})
    violations = "\n".join(group.history.order_violations(group.sent))
    assert "m-0 was lost" in violations and "started m-3 before m-2 was done" in violations


@peers()
def test_a_failing_message_blocks_its_queue_until_it_is_dead_lettered(new_group, client):
    group = new_group(queues=1)
    proxy = group.proxy()
    for _ in range(2):
        group.start(client, proxy.address, mode="orderly", fail="m-3", retries=2)
    group.drain(group.send(10, ordered=True) - {"m-3"})
    group.wait(lambda: group.dead_letters() == 1, "dead letter")
    assert group.history.order_violations(group.sent, dead_letters={"m-3"}) == []


@peers("apache-raw", "embedded-raw", clients=["raw"])
@pytest.mark.parametrize("end", ["unregister", "disconnect"])
def test_a_native_orderly_pop_consumer_is_replaced_only_if_it_has_left(new_group, end):
    group = new_group(queues=1)
    proxy = group.proxy()
    group.send(4, ordered=True)
    group.wait(
        lambda: group.request(GET_MAX_OFFSET, topic=group.topic, queueId=0).fields["offset"] == "4", "stored messages"
    )
    queue = {"consumerGroup": group.name, "topic": group.topic, "queueId": "0"}
    name = re.search(r'"brokerName":"(.*?)"', wire.call(proxy.address, GET_ROUTEINFO_BY_TOPIC, queue).body.decode())[1]
    pop = {**queue, "bname": name, "order": "true", "maxMsgNums": "2", "invisibleTime": "600000", "initMode": "0"}
    pop |= {"bornTime": "0", "pollTime": "60000"}  # Longer than the timeout below: the release must wake the poll.
    with wire.Connection(proxy.address, timeout_s=15) as successor:
        with wire.Connection(proxy.address) as holder:
            held = holder.call(POP_MESSAGE, pop)
            assert successor.call(POP_MESSAGE, pop | {"pollTime": "200"}).code == POLLING_TIMEOUT
            if end == "unregister":
                successor.socket.sendall(wire.request(POP_MESSAGE, pop))
                holder.call(UNREGISTER_CLIENT, {"clientID": "holder", "consumerGroup": group.name})
        if end == "disconnect":
            assert successor.call(POP_MESSAGE, pop | {"pollTime": "2000"}).code == POLLING_TIMEOUT
            return
        disconnected = time.monotonic()
        assert successor.receive().fields["msgOffsetInfo"] == held.fields["msgOffsetInfo"] == "0 0 0,1"
        print(f"takeover: {(time.monotonic() - disconnected) * 1000:.0f} ms")
        receipt = f"0 {held.fields['popTime']} 600000 999 0 {name} 0 0"
        assert wire.call(proxy.address, ACK_MESSAGE, {**queue, "extraInfo": receipt, "offset": "0"}).code == 0
        assert group.committed() == 0
