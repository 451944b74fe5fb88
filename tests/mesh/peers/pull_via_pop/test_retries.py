"""A slow retry does not hold up the retries behind it."""

import pytest
from support.codes import QUERY_CONSUMER_OFFSET

from .matrix import peers

pytestmark = pytest.mark.seconds(240)
COUNT = 190
SLOW = COUNT // 19


def committed_retries(group):
    response = group.request(QUERY_CONSUMER_OFFSET, consumerGroup=group.name, topic=f"%RETRY%{group.name}", queueId=0)
    return int(response.fields.get("offset", 0))


@peers("embedded-go", brokers=("embedded", "apache", "newest"))
def test_retries_pass_hanging_ones_and_a_successor_gets_those(new_group, client):
    group = new_group()
    proxy = group.proxy()
    group.send(COUNT)
    hanging = group.start(client, proxy.address, retry_ms=600_000, start="first")
    group.wait(lambda: len(group.history.done) == COUNT - SLOW, "the quick retries")
    assert committed_retries(group) < 32
    hanging.kill()
    group.start(client, proxy.address)
    group.drain()
    group.wait(lambda: committed_retries(group) == COUNT, "the acknowledgement of every retry")


@peers("embedded-go", brokers=("embedded", "apache", "newest"), clients=["go"])
def test_competing_consumers_process_each_retry_once(new_group, client):
    group = new_group()
    for _ in range(3):
        group.start(client, group.proxy().address, retry_ms=2_000, start="first")
    group.drain(group.send(COUNT))
    group.wait(lambda: committed_retries(group) == COUNT, "the acknowledgement of every retry")
    assert len(group.history.of("done")) == COUNT
