"""`gantry lag` without a group or a topic, on RocketMQ."""

import concurrent.futures
import contextlib
import re
import time

import pytest
from lag_brokers import Broker, start_apache, start_embedded
from request_relay import start_behind_relay
from support import gantry
from support.codes import (
    GET_ALL_CONSUMER_OFFSET,
    GET_ALL_SUBSCRIPTIONGROUP_CONFIG,
    GET_CONSUME_STATS,
    GET_TOPIC_STATS_INFO,
)
from support.reporting_members import Member
from support.waiting import eventually, settles


def listed(namesrv, *options):
    return {group["group"]: group for group in gantry.document("lag", "-n", namesrv, *options)["groups"]}


def lags(namesrv, *options):
    return {name: group["lag"] for name, group in listed(namesrv, *options).items()}


@pytest.fixture(scope="module", params=[start_embedded, start_apache], ids=["gantry", "java"])
def shop(request, tmp_path_factory):
    """`auditor` has the smallest backlog and the oldest message."""
    with contextlib.ExitStack() as stack:
        broker = request.param(stack, tmp_path_factory.mktemp("shop"))
        for topic, count in ("audit", 2), ("mails", 300), ("payments", 300):
            broker.update_topic(topic)
            broker.send(topic, count, TAGS="a")
            time.sleep(0.5)  # The waits are read one after the other, and must differ by more than that takes.
        broker.commit("audit", "auditor")
        broker.commit("mails", "mailer", (10, 10))
        broker.commit("payments", "mailer", (10, 10))
        broker.commit("payments", "billing", (150, 150))
        broker.commit("payments", "unused", ())
        settles(lambda: lags(broker.namesrv)["mailer"], 560)
        yield broker


def test_every_group_is_listed_with_the_longest_wait_first(shop):
    document = gantry.document("lag", "-n", shop.namesrv)
    rows = [(it["group"], it["lag"], it["consumers"]) for it in document["groups"]]
    assert rows[:3] == [("auditor", 2, 0), ("mailer", 560, 0), ("billing", 0, 0)]
    assert [row[:2] for row in rows[3:]] == [("unused", None)]
    assert (document["lag"], document["certainty"], document["unknown"]) == (562, "complete", [])
    table = gantry.command("lag", "-n", shop.namesrv).stdout
    assert re.search(r"(?m)^mailer +560 +\S+s +0 +0 +no consumers +mails,payments$", table), table
    assert re.search(r"(?m)^unused .* no topics", table), table


def test_a_group_alone_covers_all_its_topics(shop):
    for topics in [], ["-t", "mails,payments"]:
        document = gantry.document("lag", "-n", shop.namesrv, "-g", "mailer", *topics)
        [group] = document["groups"]
        assert (document["lag"], group["lag"]) == (560, 560)
        assert {it["topic"]: it["lag"] for it in group["topics"]} == {"mails": 280, "payments": 280}
    table = gantry.command("lag", "-n", shop.namesrv, "-g", "mailer").stdout
    assert re.findall(r"(?m)^(\S+) +(\d+) ", table) == [("mails", "280"), ("payments", "280"), ("(total)", "560")]
    assert lags(shop.namesrv, "-g", "mailer", "--tag-filter", "b") == {"mailer": 0}


def test_topics_alone_narrow_the_list(shop):
    assert lags(shop.namesrv, "-t", "payments") == {"mailer": 280, "billing": 0}
    assert lags(shop.namesrv, "-t", "audit,mails") == {"auditor": 2, "mailer": 280}


def test_groups_are_included_and_excluded_by_name(shop):
    assert lags(shop.namesrv, "--include-groups", "^(mailer|billing)$") == {"mailer": 560, "billing": 0}
    assert gantry.document("lag", "-n", shop.namesrv, "--exclude-groups", "mail")["lag"] == 2


def test_a_group_that_never_committed_is_marked(shop):
    table = gantry.command("lag", "-n", shop.namesrv, "-g", "auditor", "-t", "audit,mails").stdout
    assert "never committed in mails" in table, table


@pytest.mark.parametrize(
    ("options", "code", "message"),
    [
        (["--exclude-groups", "("], 2, "--exclude-groups"),
        (["-t", "mials"], 1, "topic mials does not exist"),
        (["-g", "mailer", "-t", "mails,mials"], 1, "mials"),
        (["-g", "mialer"], 1, "group mialer has no committed offsets"),
        (["-t", "mails,,audit"], 2, "is no topic"),
        (["-g", "mailer", "-t", ""], 2, "the name is empty"),
        (["-g", ""], 2, "--group"),
        (["--tag-filter", "a"], 2, "requires --group"),
        (["-g", "mailer", "--delayed"], 2, "a single --topic"),
    ],
)
def test_a_mistake_is_named_and_creates_no_group(shop, options, code, message):
    done = gantry.command("lag", "-n", shop.namesrv, *options, check=False)
    assert (done.returncode, done.stdout) == (code, "")
    assert message in done.stderr
    assert set(listed(shop.namesrv)) == {"auditor", "mailer", "billing", "unused"}


@pytest.mark.parametrize("options", [[], ["-g", "workers"], ["-g", "workers", "-t", "jobs"]])
def test_watching_gives_the_rates_and_the_time_to_catch_up(stack, tmp_path, options):
    process, relay = start_behind_relay(stack, tmp_path, "a")
    broker = Broker(process.namesrv, process.broker, process)
    gantry.command("topic", "create", "jobs", "--queues", 2, "-n", process.namesrv)
    broker.send("jobs", 100)
    broker.commit("jobs", "workers")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        watching = pool.submit(gantry.document, "lag", "-n", process.namesrv, "--watch", "5s", *options)
        eventually(lambda: relay.counts[GET_CONSUME_STATS])
        time.sleep(1)
        broker.send("jobs", 20)
        broker.commit("jobs", "workers", (30, 30))
    row = watching.result().get("groups", [watching.result()])[0]
    seconds = 20 / row["in_per_second"]
    assert seconds >= 4.99
    assert row["lag"] == 60
    assert row["out_per_second"] * seconds == pytest.approx(60, rel=0.01)
    assert row["catch_up_seconds"] == pytest.approx(1.5 * seconds, rel=0.01)


@pytest.fixture
def two_brokers(stack, tmp_path):
    """`both` has 20 messages left on each broker. Only the second has the topic `second-only`, with 5 for `split`."""
    (first, _), (second, relay) = (start_behind_relay(stack, tmp_path, name) for name in "ab")
    for process, own_topic in (first, "first-only"), (second, "second-only"):
        broker = Broker(process.namesrv, process.broker, process)
        for topic, group, count in ("orders", "both", 20), (own_topic, "split", 5):
            gantry.command("topic", "create", topic, "--queues", 2, "-n", process.namesrv)
            broker.send(topic, count)
            broker.commit(topic, group)
    stack.callback(Member(first, 0, "orders", ["both"], None).close)
    return f"{first.namesrv};{second.namesrv}", relay


@pytest.mark.parametrize("fault", ["error", "silent"])
def test_a_failing_broker_gives_lower_bounds(two_brokers, fault):
    namesrv, relay = two_brokers
    assert lags(namesrv) == {"both": 40, "split": 10}
    assert listed(namesrv)["both"]["consumers"] == 1
    relay.faults = dict.fromkeys(range(1000), fault) if fault == "silent" else {GET_TOPIC_STATS_INFO: fault}
    for options in [], ["-g", "split"]:
        groups = listed(namesrv, *options)
        assert (groups["split"]["lag"], groups["split"]["lag_at_least"]) == (None, 5)
        assert groups["split"]["unknown"]
    table = gantry.command("lag", "-n", namesrv).stdout
    assert re.search(r"(?m)^both +>=20 ", table), table
    assert ("groups may be missing: b was not read" in table) == (fault == "silent")


def test_a_group_whose_topics_cannot_be_read_is_not_complete(two_brokers):
    namesrv, relay = two_brokers
    relay.faults = dict.fromkeys([GET_ALL_CONSUMER_OFFSET, GET_CONSUME_STATS], "error")
    assert lags(namesrv) == {"both": None, "split": None}
    relay.faults = {GET_ALL_SUBSCRIPTIONGROUP_CONFIG: "denied"}
    document = gantry.document("lag", "-n", namesrv)
    assert (document["lag"], document["lag_at_least"]) == (None, 50)
    assert document["unknown"] == ["b did not list all its groups"]
