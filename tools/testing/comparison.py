"""Puts the counts of the same runs on two binaries side by side."""

import dataclasses
import re

Counts = dict[str, int]
WORSE_BY = 0.1
WORKLOAD = "messages"  # This count is the size of a run, and no cost.


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    released: int
    current: int

    @property
    def is_worse(self) -> bool:
        return self.name != WORKLOAD and self.current > self.released * (1 + WORSE_BY)

    def __str__(self) -> str:
        change = f"{self.current / self.released - 1:+.0%}" if self.released else ""
        return (
            f"  {self.name:<26}{self.released:>15,}{self.current:>15,}{change:>9}{'  WORSE' * self.is_worse}".rstrip()
        )


def parse_runs(text: str) -> list[str]:
    """Turns `3,7-9,lost-broker` into seeds and names of scenarios."""
    runs: list[str] = []
    for word in filter(None, map(str.strip, text.split(","))):
        if (ends := re.fullmatch(r"(\d+)-(\d+)", word)) and int(ends[1]) <= int(ends[2]):
            runs += map(str, range(int(ends[1]), int(ends[2]) + 1))
        elif re.fullmatch(r"\d+|[a-z][a-z-]*", word):
            runs.append(word)
        else:
            raise ValueError(f"{word!r} is not a seed, a rising range such as 101-120, or the name of a scenario")
    return list(dict.fromkeys(runs))


def rows(pairs: list[tuple[Counts, Counts]]) -> list[Row]:
    """Adds up the runs, but takes the largest peak. A count that only one binary's run has is left out."""
    values: dict[str, list[tuple[int, int]]] = {}
    for released, current in pairs:
        for name in filter(current.__contains__, released):
            values.setdefault(name, []).append((released[name], current[name]))
    return [
        Row(name, *(max(side) if name.startswith("peak") else sum(side) for side in zip(*both, strict=True)))
        for name, both in values.items()
    ]


def table(title: str, lines: list[Row]) -> str:
    return "\n".join([f"{title:<28}{'released':>15}{'current':>15}{'change':>9}", *map(str, lines), ""])
