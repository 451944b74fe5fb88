"""Unordered consumers: sharing, filters, retries and failures."""

import re
import signal

import pytest
from support import gantry, ports

from .matrix import peers

pytestmark = pytest.mark.seconds(240)


@peers("apache-java", clients=["java"])
@pytest.mark.parametrize("mode", ["push", pytest.param("lite", marks=pytest.mark.long)])
def test_eight_consumers_share_two_queues_through_two_proxies(new_group, client, mode):
    group = new_group()
    for _ in range(2):
        group.start(client, group.proxy().address, mode=mode, consumers=4, threads=1, work_ms=40)
    group.warm_up(8)
    group.drain(group.send(640))
    shares = sorted(group.history.shares().values())
    print("shares:", shares)
    assert len(shares) == 8  # How evenly they share depends on scheduling, so the simulation checks that.
    group.wait(lambda: group.committed() == len(group.sent), "real offsets on the broker")
    assert group.history.repeats() == 0


@peers("apache-go", clients=["java", "go", "4.9.8", "5.5.0"])
def test_filters_retries_and_dead_letters(new_group, client):
    group = new_group()
    group.send(20, "other", "--tag", "other")
    wanted = group.send(20, "m", "--tag", "wanted") - {"m-3"}
    group.start(client, group.proxy().address, tag="wanted", fail="m-3", retries=2)
    group.wait(lambda: group.dead_letters() == 1 and len(group.history.of("failed")) >= 3, "dead letter")
    group.drain(wanted)
    assert group.history.done == wanted
    assert [(e.attempt, e.topic) for e in group.history.of("failed")] == [(n, group.topic) for n in range(3)]


@peers("embedded-java", clients=["java", "4.9.8"])
def test_lite_pull_with_an_sql_filter(new_group, client):
    group = new_group()
    group.send(20, "other", "--tag", "other")
    wanted = group.send(500, "m", "--tag", "wanted")
    group.start(client, group.proxy().address, mode="lite", sql="TAGS = 'wanted'")
    group.drain(wanted)
    assert group.history.done == wanted


@peers("embedded-go")
def test_a_dead_consumers_messages_go_to_another_and_can_still_be_retried(new_group, client):
    group = new_group(queues=1)
    proxy = group.proxy("--pull-via-pop-invisible=10m")
    group.send(5, "m", "--size", 10_000)
    stuck = group.start(client, proxy.address, work_ms=600_000)
    group.wait(lambda: len(group.history.of("start")) == 5, "delivery")
    stuck.kill()
    group.start(client, proxy.address, fail="m-3", retries=2)
    group.wait(lambda: group.dead_letters() == 1 and len(group.history.of("failed")) >= 2, "dead letter")
    group.drain(group.sent - {"m-3"})
    assert [(e.attempt, e.topic) for e in group.history.of("failed")] == [(1, group.topic), (2, group.topic)]


@peers(clients=["go"])
def test_a_slow_consumer_is_renewed_and_a_paused_one_is_replaced(new_group, client):
    group = new_group(queues=1)
    proxy = group.proxy("--pull-via-pop-invisible=4s")
    slow = group.start(client, proxy.address, work_ms=9_000)
    # The second round outlasts the first one's receipts, so a wrong acknowledgement would show.
    for sequence in ("a", "b"):
        group.drain(group.send(3, sequence))
    assert (group.history.repeats(), group.redeliveries()) == (0, 0)
    group.send(3, "c")
    group.wait(lambda: len(group.history.of("start")) == 9, "delivery")
    slow.signal(signal.SIGSTOP)
    group.start(client, proxy.address)
    group.drain()


@peers()
def test_nothing_is_lost_when_the_proxy_is_killed(new_group, client):
    group = new_group()
    proxy = group.proxy("--pull-via-pop-invisible=5s")
    group.send(1_000)
    group.start(client, proxy.address, work_ms=50)
    group.wait(lambda: len(group.history.done) > 200, "progress")
    proxy.kill()
    proxy.start()
    group.drain()


@pytest.mark.parametrize("client", ["go", pytest.param("java", marks=pytest.mark.long)])
def test_two_brokers_with_ports_of_their_own(new_group, client, tmp_path):
    group = new_group()
    second = gantry.Broker(gantry.path(), tmp_path / "second", "--name", "broker-b")
    group.callback(second.stop)
    gantry.command("topic", "create", group.topic, "--queues", 2, "-n", second.namesrv)
    gantry.command("send", "-t", group.topic, "-c", 50, "--key", "b-{n}", "-n", second.namesrv)
    config = tmp_path / "proxy.yaml"
    config.write_text(f"clusters: {{a: '{group.server.namesrv}', b: '{second.namesrv}'}}")
    proxy = group.proxy("--config", config, *(f"--broker-port=broker-{name}={ports.free(1)}" for name in "ab"))
    for _ in range(2):
        group.start(client, proxy.address, work_ms=20)
    group.drain(group.send(50) | {f"b-{n}" for n in range(50)})
    assert group.history.repeats() == 0


def test_a_go_consumer_retries_a_message_that_it_cannot_send_back(new_group, client, binary, tmp_path):
    """The handler fails only after the broker has stopped, and after a rebalance, which must not drop the queue."""
    server, gate = gantry.Broker(binary, tmp_path / "broker"), tmp_path / "gate"
    try:
        group = new_group(server)
        group.send(1)
        proxy = group.proxy(convert=False)
        group.start(client, proxy.address, gate=gate, fail="m-0")
        group.wait(lambda: group.history.events, "delivery")
    finally:
        server.stop()
    with proxy:  # It stops while it holds an error back.
        failed_rebalance = re.compile(r'gantry_proxy_failures_total{.*request="GET_CONSUMER_LIST_BY_GROUP".*} [1-9]')
        group.wait(lambda: failed_rebalance.search(proxy.get("/metrics")), "a rebalance")
        gate.touch()
        group.wait(lambda: len(group.history.of("failed")) >= 2, "second attempt")


def test_doctor_names_only_the_groups_whose_client_can_lose_retries(new_group):
    groups = {client: new_group() for client in ("go", "java")}
    for client, group in groups.items():
        group.send(1)
        group.start(client, group.server.namesrv)
        group.wait(group.committed, "commit")
    lines = groups["go"].command("doctor", check=False, timeout_s=60).stdout.splitlines()
    (warning,) = (line for line in lines if "the Go client loses" in line)
    assert [client for client, group in groups.items() if group.name in warning] == ["go"]


def test_broadcasting_consumers_each_get_every_message(new_group, client):
    group = new_group()
    proxy = group.proxy()
    group.send(10)
    for _ in range(2):
        group.start(client, proxy.address, mode="broadcast")
    group.wait(lambda: list(group.history.shares().values()) == [10, 10], "two copies of each message")


def test_a_renamed_group_is_converted_under_its_new_name(new_group, client):
    group = new_group()
    group.send(10)
    proxy = group.proxy(f"--consumer-group=original={group.name}")
    group.start(client, proxy.address, group="original", fail="m-3", retries=1)
    group.drain(group.sent - {"m-3"})
    group.wait(group.dead_letters, "dead letter")


@peers(clients=["java"])
def test_seek_is_rejected_with_the_reason(new_group, client):
    group = new_group()
    proxy = group.proxy()
    group.send(10)
    group.start(client, proxy.address, mode="seek")
    group.wait(lambda: "cannot seek to offset 0" in proxy.tail(), "error in the log")


@peers("embedded-go")
def test_a_burst_of_long_jobs_goes_to_every_idle_consumer(new_group, client):
    group = new_group(queues=8)
    proxies = [group.proxy("--pull-via-pop-concurrency=1") for _ in range(2)]
    for proxy in proxies:
        for _ in range(4 if client == "go" else 1):
            group.start(client, proxy.address, threads=1, work_ms=4_000, **({} if client == "go" else {"consumers": 4}))
    for proxy in proxies:
        group.wait(lambda proxy=proxy: proxy.converted_groups()[group.name]["consumers"] == 4, "consumers")
    for burst in range(2):
        group.history.events.clear()
        group.drain(group.send(8, f"burst{burst}"))
        print("last start in ms:", max(e.time_us // 1000 - e.sent_ms for e in group.history.of("start")))
        assert sorted(group.history.shares().values()) == [1] * 8
        group.wait(lambda: not any(p.converted_groups()[group.name]["held_messages"] for p in proxies), "commits")
