"""`gantry topic` and `gantry group` set what gRPC clients need, on both brokers."""

import pytest
from support import gantry, wire
from support.codes import GET_SUBSCRIPTIONGROUP_CONFIG, SUBSCRIPTION_GROUP_NOT_EXIST


def run(server, *arguments):
    return gantry.document(*arguments, "--namesrv", server.namesrv)


def told(client, topic, group):
    subscription = {"group": {"name": group}, "subscriptions": [{"topic": {"name": topic}}]}
    return next(client.telemetry(client_type="PUSH_CONSUMER", subscription=subscription)).settings


def test_a_topics_type_changes_and_its_queues_stay(server, client):
    topic = server.topic(queues=3)
    run(server, "topic", "update", topic, "--type", "FIFO")
    brokers = run(server, "topic", "describe", topic)["brokers"]
    assert [(it["type"], it["write_queues"]) for it in brokers] == [("FIFO", 3)] * len(server.brokers)
    assert client.try_send(topic, b"normal").status.code == 40014


def test_a_groups_settings_reach_its_consumers_and_survive_other_changes(server, connect):
    topic = server.topic()
    options = "--ordered", "--retries", 3, "--retry-backoff", "2s,1m,3", "--consume-timeout", "5m"
    assert run(server, "group", "create", topic, *options)["created"]
    settings = told(connect(server, language="JAVA"), topic, topic)
    backoff = settings.backoff_policy.exponential_backoff
    assert (settings.subscription.fifo, settings.backoff_policy.max_attempts) == (True, 4)
    assert (backoff.initial.seconds, backoff.max.seconds, backoff.multiplier) == (2, 60, 3)

    assert not run(server, "group", "create", "--retry-delays", "1s,7s", topic)["created"]
    assert [it.seconds for it in told(connect(server), topic, topic).backoff_policy.customized_backoff.next] == [1, 7]
    assert run(server, "group", "describe", topic)["settings"] == {
        "ordered": True,
        "retry_max_times": 3,
        "retry_policy": {"delays_ms": [1000, 7000]},
        "consume_timeout_minutes": 5,
    }
    run(server, "group", "create", topic, "--unordered")
    for address in server.brokers.values():
        assert (
            b'"consumeMessageOrderly":false' in wire.call(address, GET_SUBSCRIPTIONGROUP_CONFIG, {"group": topic}).body
        )


@pytest.mark.parametrize(
    ("options", "text"),
    [
        ("--retry-backoff 1s", "FIRST,MAX"),
        ("--retry-backoff 1m,1s", "FIRST,MAX"),
        ("--retry-delays 5", "--retry-delays"),
        ("--retry-delays 13h", "1ms to 12h"),
        ("--consume-timeout 90s", "whole minutes"),
        ("--lite-mode all", "needs --lite-parent"),
    ],
)
def test_a_bad_setting_creates_nothing(embedded, options, text):
    done = gantry.command("group", "create", "unmade", *options.split(), "--namesrv", embedded.namesrv, check=False)
    assert (done.returncode, text in done.stderr) == (2, True), done.stderr
    assert (
        wire.call(embedded.brokers["broker-a"], GET_SUBSCRIPTIONGROUP_CONFIG, {"group": "unmade"}).code
        == SUBSCRIPTION_GROUP_NOT_EXIST
    )


def test_a_broker_without_lite_topics_says_so(apache_proxied):
    done = gantry.command(
        "group", "create", "old", "--lite-parent", "t", "--namesrv", apache_proxied.namesrv, check=False
    )
    assert (done.returncode, "lite" in done.stderr) == (1, True), done.stderr
