"""Messages that consumers hold count as lag, although Apache's brokers have committed their offsets."""

import signal

import pytest
from support import gantry, grpc_servers, waiting
from support.codes import POP_MESSAGE
from support.grpc_calls import OK, duration


def lag(server, topic, group):
    return gantry.document("lag", "--namesrv", server.namesrv, "--topic", topic, "--group", group)


def settles(server, topic, group, **expected):
    """Brokers commit an offset a moment after the POP."""
    waiting.settles(
        lambda: {key: value for key, value in lag(server, topic, group).items() if key in expected},
        expected,
        timeout_s=30,
    )


def hold(server, client, topic, group, count, **options):
    held = []
    while len(held) < count:
        for name in server.brokers:
            held += client.receive(topic, group, push_from=(name, -1), wait_s=0.2, **options)
    return held


@pytest.mark.parametrize("fifo", [False, True])
def test_a_push_consumers_messages_are_lag_until_they_are_acknowledged(server, client, fifo):
    topic, group = server.topic(), server.group(consumeMessageOrderly=fifo)
    for _ in range(12):
        client.send(topic, b"x", **({"message_group": "g"} if fifo else {}))
    held = hold(server, client, topic, group, 12)
    assert [client.ack(group, message).code for message in held[:5]] == [OK] * 5
    settles(server, topic, group, lag=7, in_flight=7, consumers=1, estimates=[])
    assert lag(server, topic, group)["oldest_age_ms"] > 0
    assert [client.ack(group, message).code for message in held[5:]] == [OK] * 7
    settles(server, topic, group, lag=0, in_flight=0)


def test_a_simple_consumers_messages_and_retries_count(apache_proxied, connect):
    server, client = apache_proxied, connect(apache_proxied)
    topic, group = server.topic(), server.group()
    for _ in range(3):
        client.send(topic, b"x")
    failed, *_ = client.collect(topic, group, 3, acknowledge=False, invisible_s=600)
    settles(server, topic, group, lag=3, in_flight=3, retry=0)
    assert client.settle("ChangeInvisibleDuration", group, failed, invisible_duration=duration(1)).status.code == OK
    client.collect(topic, group, 1, acknowledge=False, invisible_s=600)
    settles(server, topic, group, lag=2, in_flight=2, retry=1)


def test_two_proxies_add_up_and_an_unresponsive_one_is_not_zero(apache_proxied, connect):
    server = apache_proxied
    topic, group, client = server.topic(), server.group(), connect(server)
    with grpc_servers.proxied(server) as other:
        twin = connect(other)
        twin.metadata = client.metadata
        for caller in client, twin:
            for _ in range(4):
                client.send(topic, b"x")
            held = hold(server, caller, topic, group, 4)
        assert client.ack(group, held[0]).code == OK
        settles(server, topic, group, lag=7, consumers=1)
        other.process.signal(signal.SIGSTOP)
        reading = lag(server, topic, group)
        other.process.signal(signal.SIGCONT)
    assert (reading["lag"], reading["certainty"], len(reading["estimates"])) == (4, "lower_bound", 1)


def test_init_and_doctor_warn_only_where_nobody_counts(apache_proxied, connect, tmp_path):
    server, client = apache_proxied, connect(apache_proxied)
    topic, counted, uncounted = server.topic(), server.group(), server.group()
    for _ in range(4):
        client.send(topic, b"x")
    hold(server, client, topic, counted, 4)
    pop = {"topic": topic, "consumerGroup": uncounted, "queueId": "-1", "maxMsgNums": "32", "invisibleTime": "600000"}
    server.admin(
        POP_MESSAGE, pop | {"pollTime": "0", "bornTime": str(2**62), "initMode": "0"}
    )  # As Apache's proxy does.
    settles(server, topic, uncounted, lag=0, in_flight=None)
    findings = gantry.command("doctor", "--namesrv", server.namesrv, timeout_s=120).stdout
    assert (f"{uncounted} in flight" in findings, f"{counted} in flight" in findings) == (True, False)
    done = gantry.command("init", "--namesrv", server.namesrv, "-g", uncounted, "--deployment", "app", "--watch", "0s")
    for group in counted, uncounted:
        manifest = tmp_path / f"{group}.yaml"
        manifest.write_text(done.stdout.replace(uncounted, group))
        findings = gantry.command("doctor", "-f", manifest, timeout_s=120).stdout
        assert ("the lag omits the messages" in findings) == (group == uncounted), findings
