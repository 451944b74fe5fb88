"""The proxy, `gantry group switch` and `gantry doctor` refuse the same conversions, and no message is harmed."""

import signal

import pytest

from .matrix import peers

pytestmark = pytest.mark.seconds(240)


def listing_proxy(group):
    return group.proxy("--pull-via-pop", group.name, convert=False)


def wait_for_objection(group, proxy, reason, timeout_s=70):
    series = f'gantry_proxy_pop_objections{{group="{group.name}",reason="{reason}"}} 1'
    group.wait(lambda: series in proxy.get("/metrics"), f"the objection {reason}", timeout_s)


def assert_switch_refuses(group, text, *options):
    refused = group.command("group", "switch", group.name, "--to", "pop", *options, check=False, timeout_s=120)
    assert refused.returncode != 0 and text in refused.stderr and "--force" in refused.stderr, refused.stderr
    assert group.mode() == "unset"


def assert_doctor_fails(group, text):
    def fails():
        done = group.command("doctor", "--pull-via-pop", group.name, check=False, timeout_s=60)
        return done.returncode == 1 and text in done.stdout

    group.wait(fails, "the finding")


def start_with_both_addresses(group, client, proxy, **options):
    """The client chooses an address at random, so it is started until it has chosen the proxy."""
    for _ in range(16):
        consumer = group.start(client, f"{proxy.address};{group.server.namesrv}", **options)
        try:
            wait_for_objection(group, proxy, "name_servers", timeout_s=8)
        except AssertionError:
            consumer.stop()
        else:
            return consumer
    raise AssertionError("no consumer started on the proxy")


@peers("apache-java", clients=["java"])
def test_a_consumer_that_also_lists_a_name_server_keeps_pulling_and_skips_nothing(new_group, client):
    group = new_group(queues=4)
    proxy = listing_proxy(group)
    start_with_both_addresses(group, client, proxy, work_ms=50, threads=4, start="first")
    group.send(1_000, "m", "--batch", 20)
    group.wait(lambda: len(group.history.done) >= 100, "progress")
    assert group.mode() == "unset"
    proxy.signal(signal.SIGTERM)
    group.drain(timeout_s=150)
    assert_doctor_fails(group, "lists the name server")


@peers("embedded-java", clients=["java"])
def test_a_list_of_proxies_is_converted(new_group, client):
    group = new_group()
    proxies = listing_proxy(group), listing_proxy(group)
    group.start(client, ";".join(proxy.address for proxy in proxies), start="first")
    group.drain(group.send(10))
    assert group.mode() == "pop"


@peers("apache-java", clients=["java"])
def test_consumers_that_assign_the_same_queues_each_get_every_message(new_group, client):
    group = new_group()
    proxy = group.proxy()
    group.start(client, proxy.address, mode="assign", consumers=2, start="first")
    wait_for_objection(group, proxy, "assign")
    group.send(400, "m", "--batch", 20)
    group.wait(lambda: list(group.history.shares().values()) == [400, 400], "two copies of each message")
    assert_switch_refuses(group, "uses assign()", "--unordered")
    assert_doctor_fails(group, "uses assign()")


@peers("apache-java", clients=["java"])
def test_lite_pull_consumers_keep_their_order_until_it_is_declared_unneeded(new_group, client):
    group = new_group()
    proxy = listing_proxy(group)
    group.start(client, proxy.address, mode="lite", consumers=2, work_ms=5, start="first")
    wait_for_objection(group, proxy, "order")
    group.wait_for_members(2)
    for sequence in "abcd":
        group.send(100, sequence, ordered=True)
    group.drain()
    assert group.history.order_violations(group.sent) == []
    assert_switch_refuses(group, "--orderly or --unordered")
    group.switch("pop", "--unordered")
    group.drain(group.send(10, "after"))
    group.wait(lambda: proxy.converted_consumers(group.name) == 2, "converted consumers")


@peers("apache-go", clients=["go"])
def test_a_group_whose_redeliveries_would_reach_another_keeps_pulling(new_group, client):
    group, other = new_group(), new_group()
    other.name = f"{group.name}_{group.topic}"
    other.start(client, other.server.namesrv, start="first")
    other.drain(other.send(2, "other"))
    other.wait(lambda: other.committed() == 2, "commits")

    proxy = listing_proxy(group)
    group.send(10)
    stuck = group.start(client, proxy.address, work_ms=600_000, start="first")
    group.wait(lambda: len(group.history.of("start")) == 10, "delivery")
    wait_for_objection(group, proxy, "retry_topic")
    assert_switch_refuses(group, f"a retry topic of group {other.name}")
    assert_doctor_fails(group, f"a retry topic of group {other.name}")
    for process in (proxy, stuck):
        process.kill()
    group.start(client, listing_proxy(group).address, start="first")
    group.drain()
    assert (group.redeliveries(), other.history.done) == (0, other.sent)


@peers("apache-java", clients=["java"])
def test_a_later_member_that_fails_the_check_is_refused_until_the_group_allows_it(new_group, client):
    group = new_group()
    first = group.start("go", listing_proxy(group).address, start="first")
    group.drain(group.send(4, "before"))
    proxy = group.proxy(convert=False)
    lite = group.start(client, proxy.address, mode="lite")
    wait_for_objection(group, proxy, "order")
    group.drain(group.send(40, "refused"))
    assert not any(name.startswith(f"{lite.pid}/") for name in group.history.shares())
    assert "--pull-via-pop-unordered" in proxy.tail()
    group.switch("pop", "--unordered")
    first.stop()
    group.drain(group.send(10, "allowed"))
    assert proxy.metric("gantry_proxy_pop_objections") == 0
