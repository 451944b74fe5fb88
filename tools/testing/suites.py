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
    workers: int = 1  # Tests that ctest runs at once.
    long: bool = False  # Only in `make check-all`. A pytest suite then runs the tests marked long.


ALL_CPP = ("-L", "unit|integration|sim")
PEER_FOLDERS = ("interop", "lag", "kafka", "e2e")
# These start clusters of their own. They run apart from the shared Java brokers, which use CPU even when idle.
FAULT_TESTS = tuple(
    f"tests/interop/test_{name}.py"
    for name in (
        "controller_import",
        "controller_peers",
        "controller_relay",
        "failover",
        "proxy_faults",
        "proxy_replaced",
    )
)

# Stages run one after another, and the suites of a stage at the same time. Put at most one suite with Java peers in a
# stage: on two cores, more of them overload the brokers, which then reject sends.
STAGES: list[list[Suite]] = [
    [
        Suite("lint", "command", ("tools/lint",), targets=("gantry_messages",)),
        Suite("tools", "pytest", ("tests/architecture", "tests/tools"), targets=()),
    ],
    [Suite("unit", "ctest", ("-L", "unit|sim", "-LE", "input"), targets=("other_unit_tests",), workers=2)],
    [Suite("asan", "ctest", ("-L", "input"), preset="asan", targets=("input_tests",), workers=2)],
    [Suite("integration", "ctest", ("-L", "integration"), targets=("integration_tests",), workers=3)],
    [
        Suite("interop", "pytest", ("tests/interop", "tests/golden", *(f"--ignore={file}" for file in FAULT_TESTS))),
        Suite("compat", "pytest", ("tests/compat",)),
    ],
    [Suite("faults", "pytest", FAULT_TESTS)],
    [Suite("lag", "pytest", ("tests/lag",))],
    [Suite("e2e", "pytest", ("tests/e2e",)), Suite("deploy", "pytest", ("tests/deploy",))],
    [Suite("kafka", "pytest", ("tests/kafka",)), Suite("sources", "pytest", ("tests/sources",))],
    [Suite("xds", "pytest", ("tests/xds",))],
    [Suite("chaos", "pytest", ("tests/chaos",)), Suite("docs", "pytest", ("tests/docs",))],
    [Suite("web", "ctest", ("-L", "web"), workers=2)],
    [Suite("input", "ctest", ("-L", "input"), targets=("input_tests",), workers=2, long=True)],
    [Suite("tsan", "ctest", ALL_CPP, preset="tsan", targets=("all",), workers=2, long=True)],
    [Suite("asan-ubsan", "ctest", ALL_CPP, preset="asan-ubsan", targets=("all",), workers=2, long=True)],
    *([Suite(f"{folder}-long", "pytest", (f"tests/{folder}",), long=True)] for folder in PEER_FOLDERS),
    [Suite("xds-long", "pytest", ("tests/xds",), long=True)],
    [Suite("portable", "pytest", ("tests/portable",), long=True)],
    [Suite("coverage", "command", ("tools/coverage",), targets=(), long=True)],
    [Suite("fuzz", "command", ("tests/fuzz/run", "60"), targets=(), long=True)],
]
