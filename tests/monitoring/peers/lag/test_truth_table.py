"""The truth table of docs/monitoring/lag.md. One broker and one client JVM hold each backlog in its own topic."""

import collections
import contextlib
import dataclasses
import re
import time

import lag_brokers
import pytest
from lag_readers import FLAGS, Readers
from stock_clients import Clients
from support import java
from support.codes import DELETE_TOPIC_IN_BROKER
from support.waiting import settles

SENT = 12
IDLE = "idle"  # A group at zero replicas, with offset 0 in every topic.


@dataclasses.dataclass
class Kind:
    send: dict = dataclasses.field(default_factory=dict)
    lag: int = SENT
    mqadmin: int = SENT
    delayed: int = 0
    filter: dict = dataclasses.field(default_factory=dict)
    consumers: tuple = ("push", "pull", "pop")
    members: int = 1


KINDS = {
    "sync": Kind(),
    "async": Kind({"how": "async"}),
    "one-way": Kind({"how": "oneway"}),
    "batch": Kind({"how": "batch"}),
    "ordered": Kind({"how": "ordered"}, consumers=("orderly", "pull", "pop")),
    "level-pending": Kind({"level": 18}, lag=0, mqadmin=0, delayed=SENT),
    "level-due": Kind({"level": 1}),
    "timer-pending": Kind({"timer_s": 3600}, lag=0, mqadmin=0, delayed=SENT),
    "timer-due": Kind({"timer_s": 1}),
    "tag": Kind(lag=4, filter={"tagFilter": "A || C"}),
    "tag-no-match": Kind(lag=0, filter={"tagFilter": "C"}),
    "sql": Kind(lag=3, filter={"sqlFilter": "n > 7 AND TAGS = 'B'"}),
    "sql-no-match": Kind(lag=0, filter={"sqlFilter": "n > 99"}),
    "open": Kind({"how": "transaction", "outcome": "UNKNOW"}, lag=0, mqadmin=0),
    "committed": Kind({"how": "transaction", "outcome": "COMMIT_MESSAGE"}),
    "rolled-back": Kind({"how": "transaction", "outcome": "ROLLBACK_MESSAGE"}, lag=0, mqadmin=0),
    "appender": Kind({"how": "appender"}),
    "openmessaging": Kind({"how": "openmessaging"}, consumers=("openmessaging", "pull", "pop")),
    "parallel": Kind({"how": "parallel"}, members=2),
}
FILTERED = [name for name, kind in KINDS.items() if kind.filter]
PARTLY_MATCHING = ("tag", "sql")  # Without a match, a consumer has nothing to stall on and commits the end offset.
STRATEGIES = ("average", "circle", "hash", "config", "room", "nearby")
BROKERS = ["embedded", "5.3.3", *(pytest.param(name, marks=pytest.mark.long) for name in ("4.9.7", "5.5.0", "dledger"))]


class Table:
    def __init__(self, stack, directory, name):
        self.name = name
        self.has_pop_and_timers = not name.startswith("4.")
        if name == "embedded":
            self.broker = lag_brokers.start_embedded(stack, directory)
        elif name == "dledger":
            self.broker = lag_brokers.start_dledger(stack, directory)
        else:
            settings = (f"brokerName={lag_brokers.NAME}", "enableLmq=true", "enableMultiDispatch=true")
            self.broker = lag_brokers.start_apache(stack, directory, *settings, version=name)
        self.clients = Clients(stack, directory, self.broker.namesrv)
        self._send()
        self._start_special_consumers()
        for topic, kind in KINDS.items():
            for how in self.consumers_of(topic):
                self.consume(topic, f"{topic}-{how}", how, kind.members, **kind.filter)
        flags = [f"{FLAGS[key]}={t}@{IDLE}={text}" for t in FILTERED for key, text in KINDS[t].filter.items()]
        self.readers = Readers(stack, self.broker.namesrv, "--no-client-details", *flags)
        self._directory = directory

    def consumers_of(self, topic):
        if self.has_pop_and_timers:
            return KINDS[topic].consumers
        # The lite pull consumer of client 5 receives nothing from RocketMQ 4.
        return ["legacy-pull" if how == "pull" else how for how in KINDS[topic].consumers if how != "pop"]

    def _send(self):
        for topic, kind in KINDS.items():
            self.broker.update_topic(topic)
            self.broker.commit(topic, IDLE)
            self.clients.send(topic, SENT, **kind.send)
        self.broker.update_topic(f"%RETRY%{IDLE}", 1)  # mqadmin finds a group's brokers by this topic.
        self.broker.update_topic("large")
        for _ in range(8):
            self.clients.send("large", 999, "batch")

    def consume(self, topic, group, how="push", members=1, **options):
        self.broker.commit(topic, group)
        if how == "pop":
            self.broker.switch_to_pop(topic, group)
        for member in range(members):
            self.clients.consume(topic, group, how, member=member, **options)

    def _start_special_consumers(self):
        self.consume("sync", "retrying", fail_level=1)
        self.consume("sync", "rejecting", fail_level=-1)
        self.clients.consume("sync", "broadcasting", "broadcast")
        for topic in PARTLY_MATCHING:
            self.consume(topic, f"{topic}-stalled", stall_from=0, **KINDS[topic].filter)
        for strategy in STRATEGIES:
            self.consume("ordered", strategy, members=2, strategy=strategy, stall_from=8)
        self.broker.commit("large", IDLE)
        if self.has_pop_and_timers:
            self.consume("large", "popping", "pop", stall_from=0)
            self.broker.pop("sync", "expiring", SENT, invisible_ms=1000)
            self.broker.pop("large", "proxied", 1, invisible_ms=3_600_000, tags="A")

    def mqadmin(self, group):
        """The Diff column of consumerProgress, summed by topic."""
        arguments = ("consumerProgress", "-n", self.broker.namesrv, "-g", group)
        output = java.mqadmin(self._directory, *arguments, version=None if self.has_pop_and_timers else self.name)
        diffs = collections.Counter()
        for topic, diff in re.findall(rf"^(\S+) +{lag_brokers.NAME}(?: +\d+){{3}} +(\d+)", output, re.MULTILINE):
            diffs[topic] += int(diff)
        return dict(diffs)

    def require_version_5(self):
        if not self.has_pop_and_timers:
            pytest.skip("RocketMQ 4 has neither POP nor timers")


@pytest.fixture(scope="module", params=BROKERS)
def table(request, tmp_path_factory):
    with contextlib.ExitStack() as stack:
        yield Table(stack, tmp_path_factory.mktemp("table"), request.param)


@pytest.fixture(params=KINDS)
def topic(request, table):
    if request.param.startswith("timer"):
        table.require_version_5()
    return request.param


def test_backlog_without_consumers(table, topic):
    kind = KINDS[topic]
    table.readers.expect(kind.lag, topic, IDLE, **kind.filter)
    settles(lambda: table.readers.cli(topic, IDLE, **kind.filter).get("estimates"), [])
    if kind.delayed:
        settles(lambda: table.readers.scaler(topic, IDLE, includeDelayed="true"), kind.delayed)


def test_mqadmin_without_consumers(table):
    expected = {name: kind.mqadmin for name, kind in KINDS.items() if table.has_pop_and_timers or "timer" not in name}
    settles(lambda: {name: diff for name, diff in table.mqadmin(IDLE).items() if name in expected}, expected)


@pytest.mark.parametrize("name", PARTLY_MATCHING)
def test_filter_of_connected_consumers_needs_no_option(table, name):
    table.readers.expect(KINDS[name].lag, name, f"{name}-stalled")
    settles(lambda: table.readers.scaler(name, f"{name}-stalled", mode="classic", tagFilter="*"), SENT)


def test_age_is_that_of_the_oldest_match(table):
    table.broker.update_topic("aged")
    table.broker.commit("aged", IDLE)
    table.broker.send("aged", 2, TAGS="B")
    settles(lambda: (table.readers.cli("aged", IDLE).get("oldest_age_ms") or 0) > 500, True)
    settles(lambda: table.readers.cli("aged", IDLE, tagFilter="A").get("oldest_age_ms"), 0)
    settles(lambda: table.readers.active("aged", IDLE, tagFilter="A"), False)
    sent_at = time.time()
    table.broker.send("aged", 1, TAGS="A")
    settles(lambda: table.readers.active("aged", IDLE, tagFilter="A"), True)
    assert 0 < table.readers.cli("aged", IDLE, tagFilter="A")["oldest_age_ms"] <= (time.time() - sent_at) * 1000 + 1


def test_large_filtered_backlog_is_a_marked_estimate(table):
    for option in ({"tagFilter": "B"}, {"sqlFilter": "TAGS = 'B'"}):
        settles(lambda option=option: table.readers.scaler("large", IDLE, **option), pytest.approx(5328, rel=0.05))
    reason = f"{lag_brokers.NAME}: the filter was applied to a part of the backlog"
    settles(lambda: table.readers.cli("large", IDLE, sqlFilter="TAGS = 'B'").get("estimates"), [reason])
    settles(lambda: table.readers.cli("large", IDLE, tagFilter="B").get("lag"), 5328)
    settles(lambda: table.readers.scaler("large", IDLE, sqlFilter="n = 998"), 8)


def test_shrinking_topic(table):
    table.broker.update_topic("shrinking", 8)
    table.broker.send("shrinking", 80, queues=8)
    table.broker.commit("shrinking", IDLE, [10] * 4 + [1] * 4)
    table.broker.update_topic("shrinking", read=8, write=4)
    table.readers.expect(36, "shrinking", IDLE)
    settles(lambda: (table.readers.cli("shrinking", IDLE).get("oldest_age_ms") or 0) > 0, True)
    settles(lambda: (table.readers.scaler("shrinking", IDLE, "lag-seconds", lagSecondsThreshold=5) or 0) > 0, True)
    settles(lambda: (table.readers.exporter("lag_seconds", topic="shrinking") or 0) > 0, True)
    table.broker.update_topic("shrinking", 4)
    table.readers.expect(0, "shrinking", IDLE)


@pytest.mark.long
def test_recreated_topic_is_scanned_again(table):
    for tag, lag in (("B", 0), ("A", SENT)):
        table.broker.update_topic("recreated")
        table.broker.send("recreated", SENT, TAGS=tag)
        settles(lambda: table.readers.cli("recreated", IDLE).get("lag"), SENT)
        settles(lambda: table.readers.scaler("recreated", IDLE, tagFilter="A"), lag)
        settles(lambda: table.readers.scaler("recreated", IDLE, sqlFilter="TAGS = 'A'"), lag)
        table.broker.request(DELETE_TOPIC_IN_BROKER, topic="recreated")


def test_topic_listed_twice_counts_once(table):
    settles(lambda: table.readers.scaler("sync,sync", IDLE), SENT)


def test_light_queue(table):
    if table.name == "dledger":
        assert "enableLmq" in table.readers.cli("%LMQ%dev1", IDLE)["error"]
        return
    table.broker.update_topic("parent")
    table.broker.send("parent", 3, INNER_MULTI_DISPATCH="%LMQ%dev2")
    table.broker.send("parent", 7, INNER_MULTI_DISPATCH="%LMQ%dev1")
    settles(lambda: table.readers.cli("%LMQ%dev1", "%LMQ%devices").get("lag"), 7)
    table.broker.commit("%LMQ%dev1", "%LMQ%devices", [2])
    settles(lambda: table.readers.scaler("%LMQ%dev1", "%LMQ%devices"), 5)


def test_consumers_receive_exactly_the_backlog(table, topic):
    for how in table.consumers_of(topic):
        group = f"{topic}-{how}"
        table.readers.expect(0, topic, group)
        settles(lambda group=group: table.clients.received(group), KINDS[topic].lag)
        settles(lambda group=group: table.readers.cli(topic, group).get("mode"), "pop" if how == "pop" else "classic")


@pytest.mark.parametrize("strategy", STRATEGIES)
def test_allocation_strategy(table, strategy):
    table.readers.expect(4, "ordered", strategy)
    settles(lambda: table.readers.cli("ordered", strategy).get("consumers"), 2)
    settles(lambda: table.readers.scaler("ordered", strategy, lagThreshold=1), 2)


def test_broadcasting_group_has_no_lag(table):
    settles(lambda: table.clients.received("broadcasting"), SENT)
    settles(lambda: table.readers.exporter("consumers", group="broadcasting"), 1)
    table.readers.expect(None, "sync", "broadcasting", mode="classic")
    assert "the group broadcasts" in table.readers.scaler_error
    settles(lambda: table.readers.cli("sync", "broadcasting").get("mode"), "broadcast")
    assert table.readers.exporter("lag_seconds", group="broadcasting") is None
    assert table.readers.series("rocketmq_group_get_latency_by_storetime", group="broadcasting") is None


def test_pop_consumer_lifts_the_queue_cap(table):
    table.require_version_5()
    # Apache brokers do not count the few hundred messages that the stalled consumer has prefetched.
    settles(lambda: table.readers.scaler("large", "popping", lagThreshold=10), pytest.approx(7992, abs=600))
    settles(lambda: table.readers.scaler("large", IDLE, lagThreshold=10), 20)


def exporter_differences(table, topic, group):
    """The figures on which the exporter disagrees with `gantry lag`, which uses the scaler's reader."""
    reading = table.readers.cli(topic, group)
    exported = {
        name: table.readers.exporter(f"{name}_messages", topic=topic, group=group)
        for name in ("lag", "in_flight", "ready")
    }
    for name, metric in {"retry": "retry_messages", "dlq": "dead_letter_messages", "consumers": "consumers"}.items():
        exported[name] = table.readers.exporter(metric, group=group)
    return {name: (value, reading[name]) for name, value in exported.items() if value != reading[name]}


@pytest.mark.parametrize(
    ("name", "group"),
    [
        *(("sync", group) for group in (IDLE, "sync-push", "sync-pull", "retrying", "rejecting")),
        *((name, f"{name}-stalled") for name in PARTLY_MATCHING),
        ("ordered", "average"),
        ("parallel", "parallel-push"),
        ("large", IDLE),
    ],
)
def test_the_exporter_agrees_with_the_other_readers_on_every_figure(table, name, group):
    if group == "sync-pull" and "pull" not in table.consumers_of(name):
        group = "sync-legacy-pull"
    settles(lambda: exporter_differences(table, name, group), {})


def test_the_exporter_counts_what_a_pop_consumer_holds_as_the_other_readers_do(table):
    table.require_version_5()
    # A consumer of its own, because held messages become visible again a minute after it has stalled.
    table.consume("large", "holding", "pop", stall_from=0)
    settles(lambda: (table.readers.exporter("in_flight_messages", group="holding") or 0) > 0, True)
    settles(lambda: exporter_differences(table, "large", "holding"), {})


def test_pop_without_heartbeats(table):
    table.require_version_5()
    if table.name == "embedded":  # It does not report the filter of a POP request.
        table.readers.expect(7992, "large", "proxied", lagThreshold=10)
        return
    settles(lambda: table.readers.scaler("large", "proxied", lagThreshold=10), pytest.approx(2663, abs=5))
    expected = {"mode": "pop", "filter": "A", "consumers": None, "in_flight": None}
    settles(lambda: {k: v for k, v in table.readers.cli("large", "proxied").items() if k in expected}, expected)
    settles(lambda: table.readers.exporter("lag_estimated", group="proxied"), 1)
    assert table.readers.exporter("consumers", group="proxied") is None
    assert table.readers.exporter("in_flight_messages", group="proxied") is None


def test_dead_letters_are_not_lag(table):
    table.readers.expect(0, "sync", "rejecting")
    settles(lambda: table.readers.cli("sync", "rejecting").get("dlq"), SENT)
    settles(lambda: table.readers.exporter("dead_letter_messages", group="rejecting"), SENT)


@pytest.mark.parametrize("group", ["retrying", "expiring"])
def test_retries_count_beside_the_lag(table, group):
    if group == "expiring":
        table.require_version_5()
    table.readers.expect(0, "sync", group, includeRetry="false")
    settles(lambda: table.readers.cli("sync", group).get("retry"), SENT)
    settles(lambda: table.readers.exporter("retry_messages", group=group), SENT)
    settles(lambda: table.readers.scaler("sync", group), SENT)


@pytest.mark.long
def test_mqadmin_with_consumers(table):
    # mqadmin lists only topics with a commit. The stalled consumer makes none if it found its retry queue empty.
    table.broker.commit("%RETRY%retrying", "retrying", offsets=(0,))
    settles(lambda: table.mqadmin("retrying"), {"sync": 0, "%RETRY%retrying": SENT})
    settles(lambda: table.mqadmin("rejecting").get("sync"), 0)
    settles(lambda: table.mqadmin("circle").get("ordered"), 4)
    assert table.mqadmin("broadcasting") == {}
