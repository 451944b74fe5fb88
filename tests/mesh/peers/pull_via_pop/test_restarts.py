"""A graceful restart of the proxy repeats nothing, keeps the order, and does not wait for heartbeats."""

import signal

import pytest
from support.rolling_proxies import RollingProxies

pytestmark = pytest.mark.seconds(300)
QUICK = {"embedded-go-push", "embedded-go-orderly", "embedded-java-push"}
CLIENTS = {"go": ("push", "orderly", "pull"), "java": ("push", "orderly", "lite"), "4.9.8": ("push", "orderly")}
CASES = [
    pytest.param(broker, client, mode, marks=() if f"{broker}-{client}-{mode}" in QUICK else pytest.mark.long)
    for broker in ("embedded", "apache")
    for client, modes in CLIENTS.items()
    for mode in modes
]


def load(group, mode, name):
    """Sends about four seconds of work for two consumers whose handlers take 500 ms."""
    if mode == "orderly":
        for sequence in range(4):
            group.send(3, f"{name}s{sequence}", ordered=True)
    else:
        group.send(160 if mode == "push" else 12, name)


@pytest.mark.parametrize(("broker", "client", "mode"), CASES)
def test_a_rolling_restart_repeats_nothing(new_group, client, mode):
    group = new_group(queues=4)
    proxies = RollingProxies(group)
    for _ in range(2):
        group.start(client, proxies.address, mode=mode, work_ms=500)
    proxies.wait_for_consumers(2)
    for restart in range(3):
        before = len(group.history.of("start"))
        load(group, mode, f"r{restart}")
        group.wait(lambda before=before: len(group.history.of("start")) > before, "delivery")
        proxies.restart()
        proxies.wait_for_consumers(2)
    group.drain()
    group.wait(lambda: proxies.current.converted_groups()[group.name]["held_messages"] == 0, "acknowledgements")
    print("longest pause in s:", group.history.longest_pause_s())
    assert (group.history.repeats(), group.redeliveries()) == (0, 0)
    if mode == "orderly":
        assert group.history.order_violations(group.sent) == []


def test_a_go_consumer_is_served_before_its_next_heartbeat(new_group, client):
    """The first proxy keeps the client's membership until the client registers again, and exits then."""
    group = new_group()
    proxies = RollingProxies(group)
    # The client sends a heartbeat after one second, while it processes these, and the next one after 31.
    group.start(client, proxies.address, work_ms=2_000)
    group.drain(group.send(4, "before"))
    proxies.restart()
    group.drain(group.send(4, "after"))
    assert proxies.all[0].runs()


def test_a_single_proxy_waits_for_the_commits_before_it_stops(new_group, client):
    group = new_group()
    proxy = group.proxy()
    group.send(10)
    group.start(client, proxy.address, work_ms=1_000)
    group.wait(lambda: len(group.history.of("start")) == 10, "delivery")
    proxy.signal(signal.SIGTERM)
    group.wait(lambda: not proxy.runs(), "exit of the proxy")
    assert group.history.done == group.sent
    assert group.committed() == 10


def test_a_handler_that_outlasts_the_drain_is_reported_and_repeated(new_group, client):
    group = new_group()
    proxy = group.proxy()
    group.send(1)
    group.start(client, proxy.address, work_ms=600_000)
    group.wait(lambda: group.history.of("start"), "delivery")
    proxy.signal(signal.SIGTERM)
    group.wait(lambda: not proxy.runs(), "exit of the proxy")
    assert "has not committed all of its messages" in proxy.tail()
    group.start(client, group.proxy().address)
    group.drain()
