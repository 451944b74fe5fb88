"""Consumers that stop taking messages while they stay connected, orderly groups, and what the proxy shows of them."""

import pytest
from support.codes import UPDATE_AND_CREATE_SUBSCRIPTIONGROUP

from .matrix import peers

pytestmark = pytest.mark.seconds(300)


@peers(clients=["java"])
def test_a_suspended_consumer_gives_back_what_the_proxy_popped_for_it(new_group, client):
    group = new_group(queues=4)
    proxy = group.proxy()
    suspended = group.start(client, proxy.address, mode="suspend", work_ms=3_000)
    # While a commit is due, pulls return early and their POPs keep waiting.
    group.send(8, "before")
    group.wait(lambda: len(group.history.of("start")) == 8, "delivery")
    suspended.write_line("")
    group.wait(lambda: "suspended" in suspended.out, "suspension")
    group.send(100)
    group.start("go", proxy.address)
    group.drain()
    assert group.history.repeats() == 0


@peers(clients=["java"])
def test_a_lite_consumer_that_stops_polling_keeps_only_what_it_has_polled(new_group, client):
    group = new_group(queues=1)
    proxy = group.proxy("--pull-via-pop-invisible=9s")
    group.send(1, "slow")
    group.start(client, proxy.address, mode="lite", work_ms=600_000)
    group.wait(lambda: group.history.of("start"), "delivery")
    others = group.send(10)
    group.wait(lambda: proxy.converted_groups()[group.name]["held_messages"] > 1, "prefetch")
    group.start("go", proxy.address)
    group.drain(others)
    group.wait(lambda: proxy.converted_groups()[group.name]["held_messages"] == 1, "acknowledgements")
    assert group.history.repeats() == 0 and "slow-0" not in group.history.done


@peers(clients=["java"])
def test_an_orderly_group_keeps_the_order_for_lite_consumers(new_group, client):
    group = new_group(queues=1)
    proxy = group.proxy("--pull-via-pop-orderly", group.name)
    group.start(client, proxy.address, mode="lite", consumers=3, work_ms=20)
    group.drain(group.send(150, ordered=True), timeout_s=150)
    assert group.history.order_violations(group.sent) == []
    assert group.history.repeats() == 0


def test_held_messages_are_shown(new_group, client):
    group = new_group(queues=1)
    proxy = group.proxy("--pull-via-pop-invisible=6s", "--pull-via-pop=idle")

    def metric(name, of=group.name):
        series = f'gantry_proxy_pop_{name}{{group="{of}"}} '
        return float(proxy.get("/metrics").split(series)[1].split()[0])

    group.send(5)
    stuck = group.start(client, proxy.address, work_ms=600_000)
    group.wait(lambda: metric("renewals_total") >= 5, "renewals")
    assert (metric("held_messages"), metric("consumers"), metric("held_messages", "idle")) == (5, 1, 0)
    assert metric("oldest_held_seconds") >= 3
    stuck.kill()
    group.start(client, proxy.address)
    group.drain()
    group.wait(lambda: proxy.converted_groups()[group.name]["held_messages"] == 0, "acknowledgements")
    assert [metric(f"{name}_total") for name in ("messages", "releases", "redeliveries")] == [10, 5, 5]
    assert proxy.converted_groups()[group.name]["oldest_held_ms"] is None


def test_doctor_checks_a_group_before_its_conversion(new_group, client):
    group = new_group()
    unknown = group.command("doctor", "--pull-via-pop", group.name, check=False)
    assert unknown.returncode == 1 and "no broker has offsets or consumers" in unknown.stdout
    group.start(client, group.server.namesrv)
    group.drain(group.send(3))
    assert "push consumer" in group.command("doctor", "--pull-via-pop", group.name).stdout
    group.request(UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, {"groupName": f"{group.name}_{group.topic}"})
    colliding = group.command("doctor", "--pull-via-pop", group.name, check=False)
    assert colliding.returncode == 1 and "enableRetryTopicV2" in colliding.stdout
