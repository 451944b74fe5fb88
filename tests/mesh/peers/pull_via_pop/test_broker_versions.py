"""Conversion on the oldest Apache broker that the manual allows, and on one of each later minor version."""

import pytest
from support import servers
from support.codes import GET_MAX_OFFSET, QUERY_CONSUMER_OFFSET

pytestmark = [pytest.mark.long, pytest.mark.seconds(300)]


@pytest.fixture(scope="module", params=["5.1.0", "5.1.4", "5.2.0", "5.3.3", "5.4.0", "5.5.1"])
def apache(request, tmp_path_factory):
    with servers.java_running(None, tmp_path_factory.mktemp("broker"), version=request.param) as server:
        yield server


def test_each_failed_message_is_retried_after_a_switch(new_group, apache):
    """It uses the broker's counts. A cold broker makes the producer repeat sends, and the consumer retry by itself."""
    group = new_group(apache)
    group.start("go", group.proxy(convert=False).address, retry_ms=1, start="first")
    group.wait_for_members(1)
    group.switch("pop")
    group.drain(group.send(100))

    def offset(code, topic, queue=0):
        return int(group.request(code, consumerGroup=group.name, topic=topic, queueId=queue).fields.get("offset", 0))

    retries = f"%RETRY%{group.name}"
    stored = sum(offset(GET_MAX_OFFSET, group.topic, queue) for queue in range(group.queues))
    group.wait(
        lambda: offset(QUERY_CONSUMER_OFFSET, retries) == offset(GET_MAX_OFFSET, retries) > 0, "acknowledgements"
    )
    group.wait(lambda: group.committed() == stored, "commits")
    assert len(group.history.of("failed")) == stored


def test_an_ordered_message_outlasts_the_invisible_time(new_group, apache):
    group = new_group(apache, queues=1)
    for _ in range(2):
        group.start(
            "go", group.proxy("--pull-via-pop-invisible=3s").address, mode="orderly", work_ms=9_000, start="first"
        )
    group.drain(group.send(2, ordered=True))
    assert group.history.repeats() == 0
    assert group.history.order_violations(group.sent) == []


def test_the_messages_of_a_killed_consumer_go_to_another(new_group, apache):
    group = new_group(apache)
    proxy = group.proxy()
    group.send(10)
    stuck = group.start("go", proxy.address, work_ms=600_000, start="first")
    group.wait(lambda: len(group.history.of("start")) == 10, "delivery")
    stuck.kill()
    group.start("go", proxy.address)
    group.drain()
    assert group.history.repeats() == 10


def test_a_group_on_rocketmq_5_0_keeps_pulling(new_group, tmp_path):
    patient = "brokerFastFailureEnable=false"  # A cold broker would reject sends that have waited for 200 ms.
    with servers.java_running(None, tmp_path / "broker", patient, version="5.0.0") as server:
        group = new_group(server)
        proxy = group.proxy()
        group.start("go", proxy.address, start="first")
        group.drain(group.send(10))
        assert "older than RocketMQ 5.1" in proxy.tail() and proxy.converted_consumers(group.name) == 0
        doctor = group.command("doctor", "--pull-via-pop", group.name, check=False, timeout_s=60)
        assert doctor.returncode == 1 and "older than RocketMQ 5.1" in doctor.stdout
        refused = group.command("group", "switch", group.name, "--to", "pop", check=False)
        assert refused.returncode != 0 and "older than RocketMQ 5.1" in refused.stderr
