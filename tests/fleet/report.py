"""Prints a run, and saves its details and its counts."""

import collections
import json

from . import budget, checker
from .record import READERS

VERDICTS = ("right", "incomplete", "low", "high")
EXAMPLES = 3


def _total(counter, reader):
    return sum(count for (sender, _), count in counter.items() if sender == reader)


def _table(fleet, record):
    verdicts = collections.Counter((one.reading.reader, one.verdict) for one in checker.judge(fleet, record))
    row = ("{:<10}" + 6 * "{:>12}").format
    yield row("", *VERDICTS, "requests", "MB")
    for reader in READERS:
        traffic = _total(record.requests, reader), f"{_total(record.bytes, reader) / 1e6:.1f}"
        yield row(reader, *(verdicts[reader, verdict] for verdict in VERDICTS), *traffic)


def _line(finding):
    return f"{finding.at:7.1f} s  {finding.kind.upper()} {finding.reader} {finding.subject}: {finding.text}"


def _examples(findings):
    similar = collections.defaultdict(list)
    for finding in findings:
        similar[finding.reader, finding.kind].append(finding)
    for _, alike in sorted(similar.items()):
        latest = list({finding.subject: finding for finding in alike}.values())
        yield from map(_line, latest[:EXAMPLES])
        if len(alike) > len(latest[:EXAMPLES]):
            yield f"{'':11}({len(alike)} such findings, about {len(latest)} subjects)"


def describe(fleet):
    for fault in fleet.faults:
        groups = [group.name for group in fleet.groups.values() if fault.concerns(group)]
        is_at_broker = fault.subjects <= set(fleet.brokers)
        subjects = ", ".join(fault.subjects) if is_at_broker else f"{len(fault.subjects)} in {', '.join(groups)}"
        yield f"{fault.start:7.1f} s  {fault.kind} until {fault.end:.0f} s: {subjects}"


def render(fleet, record, findings):
    return "\n".join(
        [*_table(fleet, record), "", *describe(fleet), *_examples(findings), "", f"{len(findings)} findings"]
    )


def _groups(fleet):
    for it in fleet.groups.values():
        topics = f"{len(it.topics)} {'filtered ' * it.is_filtered}topics of {it.queues} queues"
        yield f"{it.name}: {len(it.members)} members, {topics} on {' '.join(it.brokers)}; {it.trigger or 'no trigger'}"


def _requests(fleet, record):
    allowed = budget.allowed_requests(fleet, record)
    for (reader, code), count in sorted(record.requests.items()):
        name, size = budget.NAMES.get(code, code), record.bytes[reader, code]
        yield f"{reader} {name}: {count:,} of at most {allowed[reader][code]:,.0f}, {size:,} bytes"


def save(directory, fleet, record, findings):
    readings = (_line(one.finding(one.verdict, "")) for one in checker.judge(fleet, record))
    files = {"groups": _groups(fleet), "readings": readings, "requests": _requests(fleet, record)}
    for name, lines in (files | {"findings": map(_line, findings)}).items():
        (directory / name).write_text("".join(f"{line}\n" for line in lines))


def save_counts(directory, fleet, record, findings):
    judged = checker.judge(fleet, record)
    counts = {"findings": len(findings), "readings not right": sum(one.verdict != "right" for one in judged)}
    for reader in READERS:
        counts |= {f"requests, {reader}": _total(record.requests, reader)}
        counts |= {f"bytes, {reader}": _total(record.bytes, reader)}
    counts |= {f"peak memory, {reader}": size for reader, size in record.peak_memory_bytes.items()}
    (directory / "counts.json").write_text(json.dumps(counts, indent=2) + "\n")
