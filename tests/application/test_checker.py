"""Each rule of the checker finds its fault in a written ledger, and accepts the nearest harmless case."""

import dataclasses
import io

import pytest

from . import apache_logs, checker, plan, promises, report
from .events import EVENTS
from .ledger import Ledger
from .workload import Group


def sent(key, at, acknowledged=True, error="refused", **changes):
    fields = {"producer": "shop", "topic": "t", "tag": "a", "style": "plain", "fails": "never", "digest": 1}
    send = ("send", at, {"key": key, "delay_s": 0, "work_ms": 0, **fields, **changes})
    result = {"key": key, "queue": 0, "offset": 5, "error": error}
    return [send, ("acknowledged" if acknowledged else "rejected", at, result)]


def handled(key, start, end=None, outcome="done", **changes):
    call = {"call": f"pod/{key}{start}"}
    entries = [("start", start, {**call, "group": "g", "key": key, "topic": "t", "digest": 1, "retries": 0, **changes})]
    return entries + ([("end", end or start, {**call, "outcome": outcome})] if outcome else [])


def allowed(start, end, subject="g", **cost):
    return [("allow", end, {"subject": subject, "start": start, **dataclasses.asdict(promises.Cost(**cost))})]


def entry(kind, at, **fields):
    return [(kind, at, {"group": "g", **fields})]


def ledger_of(entries, client="push", file=None, deployment="direct"):
    ledger = Ledger(file)
    ledger.add("group", 0, **dataclasses.asdict(Group("g", deployment, client, "t", tag="a")))
    for kind, at, fields in entries:
        ledger.add(kind, at, **fields)
    ledger.add("event", 300, name="end")
    return ledger


A, B = sent("a", 10), sent("b", 11)
STOPPED = entry("stopped", 5)
UNCOMMITTED = A + handled("a", 11) + entry("uncommitted", 99, count=1)
UNDONE = UNCOMMITTED + entry("lowered-offset", 99, topic="t", queue=0, to=3, before=6)
UNORDERED = {
    "delivered": (A + handled("a", 11), ""),
    "never delivered": (A, "lost"),
    "no event excuses a loss": (A + allowed(0, 300, pause_s=999, replay_s=999), "lost"),
    "never retried": (A + handled("a", 11, outcome="failed"), "lost"),
    "never finished": (A + handled("a", 11, outcome=None), "lost"),
    "retried": (A + handled("a", 11, outcome="failed") + handled("a", 22), ""),
    "retried late": (A + handled("a", 11, outcome="failed") + handled("a", 50), "paused"),
    "still retrying": (sent("a", 290, fails="always") + handled("a", 290, outcome="failed"), ""),
    "stopped retrying": (sent("a", 10, fails="always") + handled("a", 10, outcome="failed"), "lost"),
    "filtered out": (sent("a", 10, tag="b"), ""),
    "not filtered out": (sent("a", 10, tag="b") + handled("a", 11), "unexpected"),
    "never sent": (handled("a", 11), "unexpected"),
    "other body": (A + handled("a", 11, digest=2), "altered"),
    "other topic": (A + handled("a", 11, topic="%RETRY%g_t"), "altered"),
    "delayed": (sent("a", 10, style="timer", delay_s=9) + handled("a", 19), ""),
    "not delayed": (sent("a", 10, style="timer", delay_s=9) + handled("a", 11), "early"),
    "open transaction": (sent("a", 10, style="open"), ""),
    "rollback delivered": (sent("a", 10, style="rollback") + handled("a", 11), "early"),
    "checked": (sent("a", 10, style="commit-at-check") + entry("commit", 40, key="a") + handled("a", 41), ""),
    "never checked": (sent("a", 10, style="commit-at-check"), "lost"),
    "late": (A + handled("a", 30), "paused"),
    "late as promised": (A + handled("a", 30) + allowed(9, 10, pause_s=20), ""),
    "a slow procedure extends no promise": (A + handled("a", 70) + allowed(9, 70, pause_s=6), "paused"),
    "late in another group's event": (A + handled("a", 30) + allowed(9, 10, "other", pause_s=20), "paused"),
    "late before an event": (A + handled("a", 30) + allowed(40, 41, pause_s=20), "paused"),
    "twice": (A + handled("a", 11) + handled("a", 20), "repeated"),
    "twice as promised": (A + handled("a", 11) + handled("a", 20) + allowed(15, 16, replay_s=10), ""),
    "six times in one event": (
        sent("a", 14) + [call for at in range(15, 21) for call in handled("a", at)] + allowed(15, 16, replay_s=10),
        "repeated",
    ),
    "an old one twice": (A + handled("a", 11) + handled("a", 60) + allowed(55, 56, replay_s=10), "repeated"),
    "given up": (A + handled("a", 11, outcome="given-up") + entry("dead-letter", 99, key="a"), ""),
    "given up and dropped": (A + handled("a", 11, outcome="given-up"), "lost"),
    "dead letter": (A + handled("a", 11) + entry("dead-letter", 99, key="a"), "dead-lettered"),
    "rejected": (STOPPED + sent("a", 10, False) + B, "rejected"),
    "rejected as promised": (STOPPED + sent("a", 10, False) + B + allowed(9, 10, "shop", pause_s=6), ""),
    "rejected for long": (STOPPED + sent("a", 10, False) + sent("b", 70) + allowed(9, 70, "shop", pause_s=6), "paused"),
    "true lag": (STOPPED + A + entry("lag", 99, reader="scaler", value=1), ""),
    "false lag": (STOPPED + A + entry("lag", 99, reader="scaler", value=0), "lag"),
    "lag of an undone commit": (UNDONE + entry("lag", 99, reader="scaler", value=1), ""),
    "more lag than the broker stores": (UNDONE + entry("lag", 99, reader="scaler", value=2), "lag"),
    "lag of a lost commit": (UNCOMMITTED + entry("lag", 99, reader="scaler", value=1), "lag"),
    "unknown lag": (entry("lag", 99, reader="exporter", value="no series"), "lag"),
    "failed procedure": (entry("problem", 9, subject="drain", text="exit code 1"), "failed"),
}
TWO_HANDLERS = A + B + handled("a", 10, 22) + handled("a", 12) + handled("b", 13)
REPLAY = A + B + handled("a", 10) + handled("b", 11) + handled("a", 20) + handled("b", 21)
ORDERED = {
    "behind a slow handler": (A + B + handled("a", 10, 40) + handled("b", 40), ""),
    "swapped": (A + B + handled("b", 11) + handled("a", 12), "order"),
    "past a failure": (A + B + handled("a", 10, outcome="failed") + handled("b", 11) + handled("a", 12), "order"),
    "replayed in order": (REPLAY + allowed(15, 16, replay_s=10), ""),
    "two handlers": (TWO_HANDLERS + allowed(11, 12, replay_s=10), "order"),
    "two handlers as promised": (TWO_HANDLERS + allowed(11, 12, replay_s=10, overlaps=True), ""),
}


@pytest.mark.parametrize("case", [*UNORDERED, *ORDERED])
def test_findings(case):
    entries, expected = (UNORDERED | ORDERED)[case]
    findings = checker.check(ledger_of(entries, "orderly" if case in ORDERED else "push"))
    assert " ".join(finding.kind for finding in findings) == expected


def masters_allowances(client):
    """What the scenario `masters` allows, if its drain at 100 s and its kill each take 10 s."""
    outages = {"drain": promises.PLANNED_SWITCH_S, "kill-master": promises.FAILOVER_S}
    entries, at = [], 100
    for name, _, seconds in (step.partition(":") for step in plan.choose(scenario="masters").steps):
        if name in outages:
            cost = promises.broker_outage([Group("g", "direct", client, "t")], outages[name], True)["g"]
            entries += allowed(at, at + 10, **dataclasses.asdict(cost))
        at += 10 if name in outages else int(seconds or 0)
    return entries


@pytest.mark.parametrize(
    "client, stopped_s, deliveries, expected",
    [
        ("push", 65, 2, set()),
        ("orderly", 115, 2, set()),
        ("push", 90, 1, {"paused"}),
        ("push", 145, 1, {"paused"}),
        ("orderly", 145, 1, {"paused"}),
        ("orderly", 245, 1, {"paused"}),
        ("push", 0, 10, {"repeated"}),
        ("pop", 0, 10, {"repeated"}),
    ],
)
def test_a_lasting_fault_fails_the_change_of_masters(client, stopped_s, deliveries, expected):
    """A message is sent every 5 s. The group stops with the drain, and repeats the messages of the next minute."""
    entries = masters_allowances(client)
    for at in range(100, 400, 5):
        entries += sent(f"m{at}", at)
        first = max(at, 100 + stopped_s) + at / 1000
        for number in range(deliveries if at < 160 else 1):
            entries += handled(f"m{at}", first + number / 2)
    assert {finding.kind for finding in checker.check(ledger_of(entries, client))} == expected


def test_a_saved_ledger_gives_the_same_timeline():
    file, saved = io.StringIO(), Ledger()
    original = ledger_of(entry("event", 5, name="drain") + A + B, file=file)
    for line in [*file.getvalue().splitlines(keepends=True), "a line of a client's log\n", "ledger 400000 sta"]:
        saved.read(line)
    text = report.render(saved, checker.check(saved))
    assert text == report.render(original, checker.check(original))
    assert text.index("5.0 s  drain") < text.index("LOST g: a (plain) after 0 deliveries (and 1 more)")


def write_log(path, *lines):
    path.parent.mkdir(parents=True)
    path.write_text("\n".join(lines))


@pytest.mark.parametrize(
    "client, deliveries, pair, queue, lowered_to, is_excused",
    [
        ("job", 2, "t@g", 0, 5, True),
        ("job", 3, "t@g", 0, 5, False),
        ("job", 2, "t@g2", 0, 5, False),
        ("job", 2, "t@g", 1, 5, False),
        ("job", 2, "t@g", 0, 6, False),
        ("push", 2, "t@g", 0, 5, False),
    ],
)
def test_a_lowered_offset_excuses_one_repeat_by_a_job(
    tmp_path, client, deliveries, pair, queue, lowered_to, is_excused
):
    fields = f"clientHost=127.0.0.1:1, key={pair}, queueId={queue}, requestOffset={lowered_to}, storeOffset=7"
    write_log(tmp_path / "broker-0/logs/rocketmqlogs/broker.log", f"update consumer offset less than store. {fields}")
    ledger = ledger_of(A + [entry for number in range(deliveries) for entry in handled("a", 11 + number)], client)
    apache_logs.add_lowered_offsets(tmp_path, ledger)
    findings = checker.check(ledger)
    assert [finding.kind for finding in findings] == ([] if is_excused else ["repeated"])
    assert len(list(report.lowered_offsets(ledger, findings))) == (not is_excused and pair == "t@g")


@pytest.mark.parametrize(
    "key, error, retries, is_excused",
    [
        ("a", "[TIMEOUT_CLEAN_QUEUE]broker busy", 1, True),
        ("a", "[TIMEOUT_CLEAN_QUEUE]broker busy", 0, False),
        ("b", "[TIMEOUT_CLEAN_QUEUE]broker busy", 1, False),
        ("a", "no permission", 1, False),
    ],
)
def test_a_busy_broker_excuses_one_more_try(tmp_path, key, error, retries, is_excused):
    line = f"Failed to send message back, consumerGroup=g, reconsumeTimes=0, KEYS={key}, WAIT=false\nDESC: {error}"
    write_log(tmp_path / "pod/logs/rocketmqlogs/rocketmq_client.log", line)
    ledger = ledger_of(A + handled("a", 11, outcome="given-up") + handled("a", 41, outcome="given-up", retries=retries))
    apache_logs.add_busy_send_backs(tmp_path, ledger)
    assert ("repeated" not in [finding.kind for finding in checker.check(ledger)]) == is_excused


@pytest.mark.parametrize(
    "deployment, second, codes, retries, is_excused",
    [
        ("go", 11, "0:91, 2:3", 1, True),
        ("go", 11, "0:91, 2:3", 0, False),
        ("go", 11, "0:2, 22:3", 1, False),
        ("go", 10, "0:91, 2:3", 1, False),
        ("go", 13, "0:91, 2:3", 1, False),
        ("direct", 11, "0:91, 2:3", 1, False),
    ],
)
def test_a_broker_that_was_busy_just_then_excuses_one_more_try_in_go(
    tmp_path, deployment, second, codes, retries, is_excused
):
    line = f"1970-01-01 08:00:{second} INFO Netty - Port: 1, ResponseCode Distribution: {{{codes}}}"
    write_log(tmp_path / "broker-0/logs/rocketmqlogs/broker_traffic.log", line)
    calls = handled("a", 11, outcome="given-up") + handled("a", 19, outcome="given-up", retries=retries)
    ledger = ledger_of(A + calls, deployment=deployment)
    apache_logs.add_busy_send_backs(tmp_path, ledger)
    assert ("repeated" not in [finding.kind for finding in checker.check(ledger)]) == is_excused


@pytest.mark.parametrize(
    "client, group, repeated_at, is_excused",
    [("pop", "g", 20.1, True), ("pop", "g", 25, False), ("pop", "other", 20.1, False), ("push", "g", 20.1, False)],
)
def test_a_pop_at_a_slave_excuses_only_its_own_deliveries(tmp_path, client, group, repeated_at, is_excused):
    line = f"put ck to store fail: [topic=t, cid={group}, num=1, reviveTime=80000, ], SERVICE_NOT_AVAILABLE"
    write_log(tmp_path / "broker-0/logs/rocketmqlogs/pop.log", line)
    ledger = ledger_of(A + handled("a", 11) + handled("a", repeated_at), client)
    apache_logs.add_pops_at_slaves(tmp_path, ledger)
    assert [finding.kind for finding in checker.check(ledger)] == ([] if is_excused else ["repeated"])


SKIPPED = "1970-01-01 08:00:09.000 WARN  [1] [RebalanceService] - lock heartBeat, but failed."
STALE = "1970-01-01 08:00:{}.000 WARN  [1] [Netty] - the subscription is not latest, group={}, messageQueue=".format


@pytest.mark.parametrize(
    "lines, handled_at, is_excused",
    [
        ((SKIPPED, STALE(10, "g"), STALE(37, "g")), 38, True),
        ((SKIPPED, STALE(10, "g"), STALE(11, "g")), 38, False),
        ((SKIPPED, STALE(10, "other"), STALE(37, "other")), 38, False),
        ((SKIPPED, STALE(10, "g"), STALE(37, "g"), STALE(50, "g")), 51, False),
        ((STALE(10, "g"), STALE(37, "g")), 38, False),
    ],
)
def test_a_heartbeat_that_the_client_skipped_excuses_a_pause_while_its_pulls_fail(
    tmp_path, lines, handled_at, is_excused
):
    write_log(tmp_path / "pod/logs/rocketmqlogs/rocketmq_client.log", *lines)
    ledger = ledger_of(A + handled("a", handled_at))
    apache_logs.add_lost_heartbeats(tmp_path, ledger)
    assert [finding.kind for finding in checker.check(ledger)] == ([] if is_excused else ["paused"])


VERSION = "SubscriptionData [classFilterMode=false, topic=t, subString=*, subVersion={}, expressionType=TAG]".format
OVERWRITTEN = ((1000, 9000), (1000, 9002), (9000, 9002))


@pytest.mark.parametrize(
    "group, changes, failed_at, handled_at, is_excused",
    [
        ("g", OVERWRITTEN, (10, 37), 38, True),
        ("g", OVERWRITTEN, (10, 11), 38, False),
        ("g", OVERWRITTEN, (10, 37, 50), 51, False),
        ("other", OVERWRITTEN, (10, 37), 38, False),
        ("g", ((1000, 9000), (1000, 9002), (9002, 40000)), (10, 37), 38, False),  # The newer one was kept.
        ("g", ((1000, 9000), (9000, 9002)), (10, 37), 38, False),  # The second heartbeat only came late.
    ],
)
def test_a_heartbeat_that_the_broker_overwrote_excuses_a_pause_while_pulls_fail(
    tmp_path, group, changes, failed_at, handled_at, is_excused
):
    lines = (f"subscription changed, group: {group} OLD: {VERSION(old)} NEW: {VERSION(new)}" for old, new in changes)
    write_log(tmp_path / "broker-0/logs/rocketmqlogs/broker.log", *lines)
    write_log(tmp_path / "pod/logs/rocketmqlogs/rocketmq_client.log", *(STALE(at, "g") for at in failed_at))
    ledger = ledger_of(A + handled("a", handled_at))
    apache_logs.add_lost_heartbeats(tmp_path, ledger)
    assert [finding.kind for finding in checker.check(ledger)] == ([] if is_excused else ["paused"])


CONNECTED = (
    "new consumer connected, group: {} CONSUME_PASSIVELY CLUSTERING channel: ClientChannelInfo [channel=[id: 0x1, "
    "L:/127.0.0.1:1 {} R:/127.0.0.1:2], clientId=a, language=JAVA, version=515, lastUpdateTimestamp={}000]"
).format
COUNTED = (
    "1970-01-01 08:{}.000 INFO  [1] [RebalanceService] - client rebalanced result changed. "
    "allocateMessageQueueStrategyName=AVG, group={}, topic=t, clientId=a, mqAllSize=4, cidAllSize={}, "
    "rebalanceResultSize=1, rebalanceResultSet=[]"
).format
CLOSED, THREE = CONNECTED("g", "!", 8), COUNTED("00:09", "g", 3)


@pytest.mark.parametrize(
    "deployment, connections, rebalance, handled_at, is_excused",
    [
        ("direct", [CLOSED], THREE, 158, True),
        ("direct", [CLOSED], THREE, 165, False),
        ("direct", [CLOSED, CLOSED], THREE, 165, False),
        ("direct", [CLOSED, CONNECTED("g", "!", 9)], THREE, 165, False),
        ("meshed", [CLOSED], THREE, 158, False),
        ("direct", [CONNECTED("g", "-", 8)], THREE, 158, False),
        ("direct", [CONNECTED("other", "!", 8)], THREE, 158, False),
        ("direct", [CLOSED], COUNTED("00:09", "g", 2), 158, False),
        ("direct", [CLOSED], COUNTED("00:09", "other", 3), 158, False),
        ("direct", [CLOSED], COUNTED("00:07", "g", 3), 158, False),
        ("direct", [CLOSED], COUNTED("01:00", "g", 3), 158, False),
    ],
)
def test_a_closed_connection_that_counts_as_a_member_excuses_a_pause_until_it_expires(
    tmp_path, deployment, connections, rebalance, handled_at, is_excused
):
    write_log(tmp_path / "broker-0/logs/rocketmqlogs/broker.log", *connections)
    write_log(tmp_path / "pod/logs/rocketmqlogs/rocketmq_client.log", rebalance)
    ledger = ledger_of(A + handled("a", handled_at), deployment=deployment)
    apache_logs.add_closed_members(tmp_path, ledger)
    assert [finding.kind for finding in checker.check(ledger)] == ([] if is_excused else ["paused"])


def test_the_report_lists_the_rebalances_of_a_paused_group(tmp_path):
    write_log(tmp_path / "pod/logs/rocketmqlogs/rocketmq_client.log", THREE, COUNTED("00:09", "other", 2))
    ledger = ledger_of(A + handled("a", 158))
    lines = report.rebalances(ledger, checker.check(ledger), apache_logs.rebalances(tmp_path))
    assert lines == ["    9.0 s  g: a client counted 3 members, took 1 queues"]


def test_seeds_draw_every_event_and_each_procedure_with_its_rollback():
    drawn = set()
    for seed in range(500):
        run = plan.choose(str(seed))
        variables = (word.split("=") for word in run.command.split()[2:])
        assert plan.choose(**{name.lower(): value for name, value in variables}) == run
        steps = run.steps
        for index, (name, _, target) in enumerate(step.partition(":") for step in steps):
            drawn.add(name)
            assert not EVENTS[name].rollback or f"{EVENTS[name].rollback}:{target}" in steps[index:]
    of_scenarios = {"stop-failures", "mix-flags", "unfit-group", "other-namespace", "unordered-group"}
    assert drawn == set(EVENTS) - of_scenarios - {"add-broker", *plan.NEED_SECOND_BROKER}


@pytest.mark.parametrize(
    "text, advice", [("drian", "use one of"), ("roll", "as roll:direct"), ("drain:x", "as drain$"), ("wait", "SECONDS")]
)
def test_a_mistyped_event_is_refused(text, advice):
    with pytest.raises(ValueError, match=advice):
        plan.parse_steps(text)


@pytest.mark.parametrize(
    "variables, advice",
    [
        ({"seed": "x"}, "whole number"),
        ({"scenario": "master"}, "one of consumers"),
        ({"conditions": "secure"}, "some of secured"),
        ({"events": "rotate-keys"}, "needs CONDITIONS=secured"),
        ({"events": "restart-broker,add-broker"}, "needs an earlier add-broker"),
    ],
)
def test_a_mistyped_variable_is_refused(variables, advice):
    with pytest.raises(ValueError, match=advice):
        plan.choose(**variables)


def test_only_a_lost_machine_needs_root():
    assert [name for name in ("", *plan.SCENARIOS) if plan.choose(scenario=name).machines] == ["lost-machine"]
