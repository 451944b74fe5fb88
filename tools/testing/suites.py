"""The table of test suites. docs/testing.md describes the tiers."""

import dataclasses
from typing import Literal


@dataclasses.dataclass(frozen=True)
class Suite:
    name: str
    runner: Literal["pytest", "ctest", "command"]
    arguments: tuple[str, ...]
    preset: str = "release"
    targets: tuple[str, ...] = ("gantry",)  # Ninja targets to build first.
    workers: int = 1
    long: bool = False  # Only in `make check-all`. A pytest suite then runs the tests marked long.


ALL_CPP = ("-L", "unit|integration|sim")
PEER_FOLDERS = ("interop", "kafka", "sources", "e2e", "chaos")

# Stages run one after another. The suites of one stage mostly wait, so they run at the same time.
STAGES: list[list[Suite]] = [
    [
        Suite("lint", "command", ("tools/lint",), targets=("gantry_messages",)),
        Suite("tools", "pytest", ("tests/architecture", "tests/tools"), targets=()),
    ],
    [
        Suite("unit", "ctest", ("-L", "unit|sim", "-LE", "input"), targets=("other_unit_tests",), workers=2),
        Suite("asan", "ctest", ("-L", "input"), preset="asan", targets=("input_tests",), workers=2),
    ],
    [Suite("integration", "ctest", ("-L", "integration"), targets=("integration_tests",), workers=4)],
    [
        Suite("interop", "pytest", ("tests/interop", "tests/golden"), workers=3),
        Suite("e2e", "pytest", ("tests/e2e",)),
    ],
    [
        Suite("kafka", "pytest", ("tests/kafka",)),
        Suite("sources", "pytest", ("tests/sources",)),
        Suite("deploy", "pytest", ("tests/deploy",)),
        Suite("compat", "pytest", ("tests/compat",)),
    ],
    [
        Suite("chaos", "pytest", ("tests/chaos",)),
        Suite("docs", "pytest", ("tests/docs",)),
    ],
    [Suite("web", "ctest", ("-L", "web"), workers=2)],
    [Suite("input", "ctest", ("-L", "input"), targets=("input_tests",), workers=2, long=True)],
    [Suite("tsan", "ctest", ALL_CPP, preset="tsan", targets=("all",), workers=2, long=True)],
    [Suite("asan-ubsan", "ctest", ALL_CPP, preset="asan-ubsan", targets=("all",), workers=2, long=True)],
    *([Suite(f"{folder}-long", "pytest", (f"tests/{folder}",), long=True)] for folder in PEER_FOLDERS),
    [Suite("portable", "pytest", ("tests/portable",), long=True)],
    [Suite("coverage", "command", ("tools/coverage",), targets=(), long=True)],
    [Suite("fuzz", "command", ("tests/fuzz/run", "60"), targets=(), long=True)],
]
