"""The window does not stop a Go consumer whose handlers are free."""

import pytest

from .matrix import peers

pytestmark = pytest.mark.seconds(240)
WIDENED = "gantry_proxy_pop_widened_windows_total"


@peers("embedded-go", clients=["go"])
def test_a_topic_of_long_jobs_does_not_block_another(new_group, client):
    group, quick = new_group(), new_group()
    proxy = group.proxy()
    group.send(200, "slow")
    group.start(client, proxy.address, call_ms=600_000, also=quick.topic, start="first")
    group.wait(lambda: len(group.history.of("start")) == 20, "busy handlers")
    group.drain(quick.send(300, "quick"))
    group.wait(lambda: proxy.metric("gantry_proxy_pop_held_messages") == 31, "the window and one probe")
    assert proxy.metric(WIDENED) == 0


@peers(clients=["go"])
def test_good_messages_pass_those_whose_handlers_panicked(new_group, client):
    group = new_group(queues=4)
    proxy = group.proxy()
    group.start(client, proxy.address, panic="poison", start="first")
    group.drain(group.send(4, "before"))
    group.send(40, "poison")
    group.drain(group.send(100, "good"), timeout_s=150)
    assert proxy.metric(WIDENED) >= 1
    assert "look for handlers that panic" in proxy.tail()
    assert group.history.repeats() == 0
