"""Stores a benchmark's rounds as JSON, and turns them into the published tables."""

import dataclasses
import json
import math
import re
import statistics
import textwrap
from collections.abc import Sequence
from pathlib import Path

from .rounds import Comparison, Metric

BASELINE = "Baseline"
REGION = re.compile(r"(<!-- table: (\S+) -->\n).*?(<!-- end of table -->)", re.DOTALL)


class NotPublishable(Exception):
    pass


@dataclasses.dataclass(frozen=True)
class Table:
    name: str  # SCRIPT-PART
    command: str
    date: str
    build: str
    machine: str
    not_publishable: list[str]  # The reasons.
    comparisons: list[Comparison]

    def save(self, directory: Path) -> Path:
        directory.mkdir(parents=True, exist_ok=True)
        path = directory / f"{self.name}.json"
        path.write_text(json.dumps(dataclasses.asdict(self)) + "\n")
        return path

    @staticmethod
    def load(path: Path) -> Table:
        try:
            fields = json.loads(path.read_text())
            comparisons = [
                Comparison(**one | {"metrics": [Metric(**metric) for metric in one["metrics"]]})
                for one in fields["comparisons"]
            ]
            return Table(**fields | {"comparisons": comparisons})
        except (ValueError, KeyError, TypeError) as error:
            raise ValueError(f"{path} is not the result of a benchmark: {error!r}") from None


def number(value: float) -> str:
    """Three significant digits, which is more than any of the benchmarks repeats."""
    if math.isinf(value):
        return "∞"
    if value == 0:
        return "0"
    rounded = float(f"{value:.3g}")
    return f"{rounded:,.{max(0, 2 - math.floor(math.log10(abs(rounded))))}f}"


def summary(values: Sequence[float]) -> str:
    median = number(statistics.median(values))
    return median if len(values) == 1 else f"{median} ({number(min(values))} to {number(max(values))})"


def samples(comparison: Comparison, contender: str, metric: Metric) -> list[float]:
    """A figure of each round. It is empty if any round lacks the figure, since the rest would be a biased sample."""
    values = [one.get(contender, {}).get(metric.key) for one in comparison.rounds]
    known = [value for value in values if value is not None]
    return known if len(known) == len(values) else []


def ratio(ours: float, theirs: float) -> float:
    return ours / theirs if theirs else math.inf if ours else 1


def row(comparison: Comparison, metric: Metric, contenders: Sequence[str]) -> list[str]:
    ours, *others = (samples(comparison, name, metric) for name in contenders)
    cells = [summary(ours) if ours else ""]
    for theirs in others:
        cells.append(number(statistics.median(theirs)) if theirs else "")
        compared = ours and theirs and metric.has_ratio
        cells.append(summary([ratio(*pair) for pair in zip(ours, theirs, strict=True)]) if compared else "")
    return cells


def warnings(table: Table) -> list[str]:
    found = [f"Not for publication: {reason}." for reason in table.not_publishable]
    for one in table.comparisons:
        found += [f'{name} did not become steady before "{one.case}".' for name in one.not_steady]
        for name in one.contenders:
            if failed := sum(figures[name].get("failed") or 0 for figures in one.rounds):
                found.append(f'{name} failed {failed:,.0f} requests in "{one.case}".')
    return found


def markdown(table: Table) -> str:
    contenders = list(dict.fromkeys(name for one in table.comparisons for name in one.contenders))
    subject, *others = contenders
    header = ["Case", "Measurement", subject, *(title for name in others for title in (name, f"{subject} ÷ {name}"))]
    rows = [
        [one.case if index == 0 else "", metric.label, *row(one, metric, contenders)]
        for one in table.comparisons
        for index, metric in enumerate(one.metrics)
    ]
    lines = ["| " + " | ".join(cells) + " |" for cells in (header, *rows)]
    lines.insert(1, "|---" * len(header) + "|")
    count = min(len(one.rounds) for one in table.comparisons)
    method = f"Each figure is the median of {count} rounds, and the range is in parentheses."
    caption = [
        f"`{table.command}` measured this on {table.date}, with {table.build} on {table.machine}.",
        method if count > 1 else "Each figure is from a single run.",
        *warnings(table),
    ]
    return "\n".join([*lines, "", textwrap.fill(" ".join(caption), 120, break_on_hyphens=False), ""])


def without_baseline(comparison: Comparison) -> Comparison:
    kept = [name for name in comparison.contenders if not name.startswith(BASELINE)]
    return dataclasses.replace(
        comparison,
        contenders=kept,
        rounds=[{name: one[name] for name in kept} for one in comparison.rounds],
        not_steady=[name for name in comparison.not_steady if name in kept],
    )


def with_tables(page: str, results: Path) -> str:
    """Regenerates each marked table that has a stored result. The others keep their text."""

    def replace(region: re.Match[str]) -> str:
        path = results / f"{region[2]}.json"
        return f"{region[1]}\n{markdown(Table.load(path))}\n{region[3]}" if path.exists() else region[0]

    return REGION.sub(replace, page)


def publish(tables: Sequence[Table], docs: Path, *other_pages: Path) -> None:
    """Stores the results in docs/results and rewrites the pages. If one table is refused, nothing changes."""
    pages = {path: path.read_text() for path in (*docs.glob("*.md"), *other_pages)}
    marked = {region[2] for text in pages.values() for region in REGION.finditer(text)}
    for table in tables:
        if table.not_publishable:
            raise NotPublishable(f"{table.name} cannot be published: {'; '.join(table.not_publishable)}")
        if table.name not in marked:
            raise NotPublishable(f"no page in {docs} has the marker <!-- table: {table.name} -->")
    for table in tables:
        dataclasses.replace(table, comparisons=list(map(without_baseline, table.comparisons))).save(docs / "results")
    for path, text in pages.items():
        path.write_text(with_tables(text, docs / "results"))
