"""The proxy lets no new group read a FIFO topic out of order, unless its operator has asked for that."""

import pytest
from support import gantry, grpc_servers

FORBIDDEN = 40300


@pytest.fixture(params=["embedded_proxied", "apache_proxied"])
def proxied(request):
    return request.getfixturevalue(request.param)


def first_status(client, topic, group):
    return next(client.start_receive(topic, group)).status


def test_a_new_group_is_rejected_until_it_is_ordered(proxied, connect):
    client, topic = connect(proxied), proxied.topic(message_type="FIFO")
    group = f"new-{topic}"
    client.send(topic, b"x", message_group="g")

    for status in first_status(client, topic, group), first_status(client, topic, group):
        assert (status.code, f"gantry group create {group} --ordered" in status.message) == (FORBIDDEN, True)

    gantry.command("group", "create", group, "--ordered", "--namesrv", proxied.namesrv)
    assert len(connect(proxied).collect(topic, group, 1)) == 1


def test_a_listed_group_reads_concurrently_and_then_goes_on_at_any_proxy(proxied, connect):
    topic = proxied.topic(message_type="FIFO")
    group = f"concurrent-{topic}"
    for _ in range(2):
        connect(proxied).send(topic, b"x", message_group="g")
    with grpc_servers.proxied(proxied, "--grpc-unordered", group) as chosen:
        assert len(connect(chosen).collect(topic, group, 2)) == 2
        assert "out of order" not in chosen.process.tail()

    client = connect(proxied)
    client.send(topic, b"y", message_group="another")
    assert [message.body for message in client.collect(topic, group, 1)] == [b"y"]


def test_the_refusal_names_a_canarys_own_group(embedded, connect):
    topic = embedded.topic(message_type="FIFO")
    with grpc_servers.proxied(embedded, "--consumer-group", f"app={embedded.group(topic)}") as server:
        assert f"gantry group create {topic} --ordered" in first_status(connect(server), topic, "app").message
