"""Each rule of the checker finds its fault in a written ledger, and accepts the nearest harmless case."""

import dataclasses
import io

import pytest

from . import checker, plan, report
from .events import EVENTS
from .ledger import Ledger
from .workload import Group


def sent(key, at, acknowledged=True, error="refused", **changes):
    fields = {"producer": "shop", "topic": "t", "tag": "a", "style": "plain", "fails": "never", "digest": 1}
    send = ("send", at, {"key": key, "delay_s": 0, "work_ms": 0, **fields, **changes})
    return [send, ("acknowledged" if acknowledged else "rejected", at, {"key": key, "queue": 0, "error": error})]


def handled(key, start, end=None, outcome="done", **changes):
    call = {"call": f"pod/{key}{start}"}
    entries = [("start", start, {**call, "group": "g", "key": key, "topic": "t", "digest": 1, "retries": 0, **changes})]
    return entries + ([("end", end or start, {**call, "outcome": outcome})] if outcome else [])


def allowed(start, end, subject="g", **cost):
    return [("allow", end, {"subject": subject, "start": start, "pause_s": 0, "replay_s": 0, "overlaps": 0, **cost})]


def entry(kind, at, **fields):
    return [(kind, at, {"group": "g", **fields})]


def ledger_of(entries, client="push", file=None):
    ledger = Ledger(file)
    ledger.add("group", 0, **dataclasses.asdict(Group("g", "direct", client, "t", tag="a")))
    for kind, at, fields in entries:
        ledger.add(kind, at, **fields)
    ledger.add("event", 300, name="end")
    return ledger


A, B = sent("a", 10), sent("b", 11)
STOPPED = entry("stopped", 5)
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
    "an old one twice": (A + handled("a", 11) + handled("a", 60) + allowed(55, 56, replay_s=10), "repeated"),
    "given up": (A + handled("a", 11, outcome="given-up") + entry("dead-letter", 99, key="a"), ""),
    "given up and dropped": (A + handled("a", 11, outcome="given-up"), "lost"),
    "dead letter": (A + handled("a", 11) + entry("dead-letter", 99, key="a"), "dead-lettered"),
    "rejected": (STOPPED + sent("a", 10, False) + B, "rejected"),
    "rejected as promised": (STOPPED + sent("a", 10, False) + B + allowed(9, 10, "shop", pause_s=6), ""),
    "rejected for long": (STOPPED + sent("a", 10, False) + sent("b", 70) + allowed(9, 70, "shop", pause_s=6), "paused"),
    "true lag": (STOPPED + A + entry("lag", 99, reader="scaler", value=1), ""),
    "false lag": (STOPPED + A + entry("lag", 99, reader="scaler", value=0), "lag"),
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


def test_a_saved_ledger_gives_the_same_timeline():
    file, saved = io.StringIO(), Ledger()
    original = ledger_of(entry("event", 5, name="drain") + A + B, file=file)
    for line in [*file.getvalue().splitlines(keepends=True), "a line of a client's log\n", "ledger 400000 sta"]:
        saved.read(line)
    text = report.render(saved, checker.check(saved))
    assert text == report.render(original, checker.check(original))
    assert text.index("5.0 s  drain") < text.index("LOST g: a (plain) after 0 deliveries (and 1 more)")


def test_a_repeat_is_reported_with_the_lowered_offsets_of_its_group(tmp_path):
    warning = "WARN update consumer offset less than store. key=t@{}, queueId=3, requestOffset=1, storeOffset=2".format
    log = tmp_path / "broker-0" / "logs" / "rocketmqlogs" / "broker.log"
    log.parent.mkdir(parents=True)
    log.write_text("\n".join([warning("g"), warning("g2"), "INFO key=t@g, queueId=3"]))
    repeated = checker.check(ledger_of(A + handled("a", 11) + handled("a", 20)))
    assert list(report.lowered_offsets(tmp_path, repeated)) == [warning("g")]
    assert not list(report.lowered_offsets(tmp_path, checker.check(ledger_of(A))))


def test_seeds_draw_every_event_and_each_procedure_with_its_rollback():
    drawn = set()
    for seed in range(500):
        roles = plan.draw_roles(seed)
        steps = plan.draw_steps(seed, roles)
        assert plan.parse_roles(",".join(roles)) == plan.draw_roles(seed)
        assert plan.parse_steps(",".join(steps)) == plan.draw_steps(seed, roles)
        for index, (name, _, target) in enumerate(step.partition(":") for step in steps):
            drawn.add(name)
            assert not EVENTS[name].rollback or f"{EVENTS[name].rollback}:{target}" in steps[index:]
    assert drawn == set(EVENTS)


@pytest.mark.parametrize(
    "text, advice", [("drian", "use one of"), ("roll", "as roll:direct"), ("drain:x", "as drain$"), ("wait", "SECONDS")]
)
def test_a_mistyped_event_is_refused(text, advice):
    with pytest.raises(ValueError, match=advice):
        plan.parse_steps(text)
