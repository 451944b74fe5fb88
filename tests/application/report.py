"""Prints a run as a timeline and a table. `python3 -m application.report LEDGER`, in tests/, judges a saved ledger."""

import collections
import sys

from . import checker
from .apache_logs import Rebalance
from .ledger import Ledger
from .workload import PRODUCERS, PROMPT


def _longest_s(waits):
    return max([0, *(wait.ended - wait.due for wait in waits if wait.ended is not None)])


def _timeline(ledger, findings):
    """Each event, and the first finding of each kind and subject that follows it."""
    rows, similar = [], collections.defaultdict(list)
    starts = [at for at, _ in ledger.events]
    sends = list(checker.waits_of_producer(ledger, PROMPT))
    for (at, name), until in zip(ledger.events, [*starts[1:], ledger.last_at], strict=False):
        # A send can be in flight just before the event that delays it.
        pause_s = _longest_s(wait for wait in sends if wait.ended and at <= (wait.due + wait.ended) / 2 < until)
        rows.append((at, f"{name} (sends paused for {pause_s:.1f} s)"))
    for finding in findings:
        similar[finding.kind, finding.subject, sum(at <= finding.at for at in starts)].append(finding)
    for first, *others in similar.values():
        more = f" (and {len(others)} more)" if others else ""
        rows.append((first.at, f"    {first.kind.upper()} {first.subject}: {first.text}{more}"))
    return [f"{at - ledger.first_at:7.1f} s  {text}" for at, text in sorted(rows)]


def repeats(ledger, name):
    successes = [sum(call.outcome == "done" for call in calls) for calls in ledger.calls[name].values()]
    return sum(count - 1 for count in successes if count)


def _table(ledger):
    row = "{:<16}{:>10}{:>10}{:>17}{:>17}".format
    lines = [row("", "messages", "repeats", "longest wait, s", "unexplained, s")]
    for name in (*PRODUCERS, *ledger.groups):
        group = ledger.groups.get(name)
        waits = list(checker.waits_of_group(ledger, group) if group else checker.waits_of_producer(ledger, name))
        excess_s = max([0, *(checker.unexcused_s(ledger, name, wait) for wait in waits if wait.ended is not None)])
        counts = len({it.key for it in waits}), repeats(ledger, name)
        lines.append(row(name, *counts, f"{_longest_s(waits):.1f}", f"{excess_s:.1f}"))
    return lines


def render(ledger, findings):
    summary = f"{len(findings)} findings"
    if not any(name == "end" for _, name in ledger.events):
        summary += "; the run did not finish, so dead letters and messages in flight appear as lost"
    return "\n".join([*_table(ledger), "", *_timeline(ledger, findings), "", summary])


def lowered_offsets(ledger, findings):
    """The brokers' warnings that an offset went back, for groups with repeats or a lag. CI keeps no log files."""
    for group in sorted({finding.subject for finding in findings if finding.kind in ("repeated", "lag")}):
        for topic, queue, undone in ledger.lowered_offsets[group]:
            yield f"{group}: a broker lowered the offset of {topic} queue {queue} from {undone.stop} to {undone.start}"


def rebalances(ledger: Ledger, findings: list[checker.Finding], logged: list[Rebalance]) -> list[str]:
    """The rebalances of groups with a pause or a loss."""
    groups = {finding.subject for finding in findings if finding.kind in ("paused", "lost")}
    return [
        f"{it.at - ledger.first_at:7.1f} s  {it.group}: a client counted {it.members} members, took {it.queues} queues"
        for it in logged
        if it.group in groups
    ]


if __name__ == "__main__":
    saved = Ledger()
    with open(sys.argv[1]) as file:
        for line in file:
            saved.read(line)
    print(render(saved, checker.check(saved)))
