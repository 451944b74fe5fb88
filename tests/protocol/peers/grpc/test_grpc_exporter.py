"""The exporter reports the same lag as `gantry lag` where the offsets do not show it: held messages and lite groups."""

import urllib.request

import pytest
from prometheus_client.parser import text_string_to_metric_families
from support import gantry, ports, wire
from support.grpc_calls import OK, duration
from support.process import Process
from test_grpc_lite import Consumer, lite_group, send

PREFIX, SUFFIX = "gantry_rocketmq_group_", "_messages"


@pytest.fixture
def server(request):
    return request.getfixturevalue(request.param)


@pytest.fixture
def both_report(server):
    listen = ports.free_address()
    exporter = Process([gantry.path(), "exporter", "-n", server.namesrv, "--listen", listen, "--interval", "500ms"])

    def exported(group):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{listen}/metrics", timeout=30) as response:
            families = text_string_to_metric_families(response.read().decode())
        samples = [sample for family in families for sample in family.samples if sample.labels.get("group") == group]
        return {sample.name.removeprefix(PREFIX).removesuffix(SUFFIX): sample.value for sample in samples}

    def check(topic, group, **expected):
        seen = []

        def agree():
            readings = gantry.document("lag", "-n", server.namesrv, "-t", topic, "-g", group), exported(group)
            seen[:] = [{name: reading.get(name) for name in expected} for reading in readings]
            return seen == [expected, expected]

        try:
            wire.wait_until(agree, 60, "agreement")
        except AssertionError:
            assert seen == [expected, expected]

    yield check
    exporter.stop()


@pytest.mark.parametrize("server", ["apache_proxied"], indirect=True)
def test_held_messages_and_held_retries(server, connect, both_report):
    client, topic, group = connect(server), server.topic(), server.group()
    for _ in range(3):
        client.send(topic, b"x")
    failed, done, _ = client.collect(topic, group, 3, acknowledge=False, invisible_s=600)
    both_report(topic, group, lag=3, in_flight=3, retry=0)
    assert client.ack(group, done).code == OK
    assert client.settle("ChangeInvisibleDuration", group, failed, invisible_duration=duration(1)).status.code == OK
    client.collect(topic, group, 1, acknowledge=False, invisible_s=600)
    both_report(topic, group, lag=1, in_flight=1, retry=1)


@pytest.mark.parametrize(
    "server", ["embedded", pytest.param("apache55_proxied", marks=pytest.mark.long)], indirect=True
)
def test_a_lite_group(server, connect, both_report):
    name, producer = lite_group(server), connect(server)
    consumer = Consumer(server, connect(server), name)
    consumer.sync("PARTIAL_ADD", "a", "b")
    send(producer, name, "a0", "b0", "x0", "x1")
    consumer.take(2)
    send(producer, name, "a1", "a2", "b1")
    both_report(name, name, lag=3)
    consumer.take(3)
    both_report(name, name, lag=0)
