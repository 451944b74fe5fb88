"""A message loses no attempt, retry or commit that its application has not given up."""

import json
import uuid

from support import gantry, waiting
from support.grpc_calls import OK, duration

INVALID_TRANSACTION_ID = 40008


def run(server, *arguments, **options):
    return gantry.command(*arguments, "--namesrv", server.namesrv, timeout_s=120, **options)


def lag(server, topic, group, *keys):
    reading = json.loads(run(server, "lag", "--topic", topic, "--group", group, "-o", "json").stdout)
    return [reading[key] for key in keys]


def fail(client, group, message, delay_s=0.01):
    response = client.settle("ChangeInvisibleDuration", group, message, invisible_duration=duration(delay_s))
    assert response.status.code == OK


def start_poll(client, topic, group):
    """Returns once the poll waits at the broker, because a later send takes the same connections."""
    poll = client.start_receive(topic, group, wait_s=20)
    for _ in range(3):
        client.send(f"{topic}-other", b"x")
    return poll


def cancel_polls(client, topic, group):
    assert client.receive(topic, group, wait_s=0.01) == []
    for _ in range(20):
        start_poll(client, topic, group).cancel()
    client.send(f"{topic}-other", b"x")


def test_cancelled_receives_take_no_message(embedded, connect):
    client, topic, group = connect(embedded), embedded.topic(queues=1), embedded.group(retryMaxTimes=0)
    client.send(topic, b"first")  # The broker reports what is ready only in a queue from which the group has received.
    client.collect(topic, group, 1)
    cancel_polls(client, topic, group)
    client.send(topic, b"once")
    assert lag(embedded, topic, group, "ready", "in_flight") == [1, 0]
    (message,) = client.collect(topic, group, 1)
    assert message.system_properties.delivery_attempt == 1


def test_through_the_proxy_a_live_receive_comes_before_cancelled_ones(embedded_proxied, connect):
    server = embedded_proxied
    client, topic, group = connect(server), server.topic(), server.group(retryMaxTimes=0)
    cancel_polls(client, topic, group)
    poll = start_poll(client, topic, group)
    client.send(topic, b"once")
    assert [it.message.body for it in poll if it.HasField("message")] == [b"once"]


def test_a_group_that_reads_dead_letters_has_all_its_attempts(embedded, connect):
    client, topic = connect(embedded), embedded.topic()
    first, reader = embedded.group(uuid.uuid4().hex.ljust(250, "g"), retryMaxTimes=2), embedded.group(retryMaxTimes=2)
    client.send(topic, b"x")
    for source, group in (topic, first), (f"%DLQ%{first}", reader):
        for attempt in 1, 2, 3:
            (message,) = client.collect(source, group, 1, acknowledge=False, timeout_s=20)
            assert message.system_properties.delivery_attempt == attempt
            fail(client, group, message)
        waiting.settles(lambda of=(source, group): lag(embedded, *of, "lag", "retry", "dlq"), [0, 0, 1])


def test_a_fifo_groups_messages_in_flight_are_not_ready(embedded, connect):
    client, topic, group = connect(embedded), embedded.topic(), embedded.group(consumeMessageOrderly=True)
    for _ in range(20):
        client.send(topic, b"x", message_group="g")
    assert len(client.receive(topic, group, batch_size=5)) == 5
    assert lag(embedded, topic, group, "lag", "in_flight", "ready") == [20, 5, 15]


def test_a_commit_after_a_check_succeeds_or_says_why_not(embedded, connect):
    client, topic, group = connect(embedded), embedded.topic(), embedded.group()
    commands = client.telemetry(client_type="PRODUCER", publishing={"topics": [{"name": topic}]})
    next(commands)
    sent = {it: client.send(topic, it.encode(), message_type="TRANSACTION") for it in ("COMMIT", "ROLLBACK")}
    for _ in sent:
        outcome = next(commands).recover_orphaned_transaction_command.message.body.decode()
        assert client.end(topic, sent[outcome], outcome).code == OK
    assert client.end(topic, sent["COMMIT"]).code == OK
    refused = client.end(topic, sent["ROLLBACK"])
    assert refused.code == INVALID_TRANSACTION_ID
    assert "already rolled back: a transaction check has settled it" in refused.message
    assert [message.body for message in client.receive(topic, group)] == [b"COMMIT"]


def test_making_a_group_ordered_is_refused_while_retries_wait_and_doctor_finds_them(server, connect):
    client, topic, group = connect(server), server.topic(), server.group()

    def make_ordered(*options):
        done = run(server, "group", "create", group, "--ordered", *options, check=False)
        assert (done.returncode != 0) == ("--force" in done.stderr)
        return done.stderr

    def findings():
        done = run(server, "doctor", "-o", "json", check=False)
        return [it for it in json.loads(done.stdout) if it["check"] == f"group {group} retries"]

    assert make_ordered() == ""
    run(server, "group", "create", group, "--unordered")
    for _ in range(10):
        client.send(topic, b"x", message_group="g")
    held = client.collect(topic, group, 10, acknowledge=False)
    is_embedded = len(server.brokers) == 1
    assert (f"10 messages of group {group}" if is_embedded else "do not report every message") in make_ordered()
    run(server, "group", "create", group, "--unordered")
    for message in held:
        fail(client, group, message, 1)
    waiting.settles(lambda: lag(server, topic, group, "retry"), [10], timeout_s=60)
    assert findings() == []

    assert f"10 retries wait for group {group}" in make_ordered()
    assert findings() == []
    assert make_ordered("--force") == ""
    (finding,) = findings()
    assert (finding["state"], finding["found"].startswith("10 are stranded")) == ("failed", True)

    run(server, "group", "create", group, "--unordered")  # As the finding advises.
    connect(server).collect(topic, group, 10)
    waiting.settles(lambda: lag(server, topic, group, "retry"), [0], timeout_s=60)
    assert "retries wait" not in make_ordered()
    assert findings() == []
