"""Test results: reading them from JUnit XML, deciding which failures may be retried, and the summary."""

import collections
import dataclasses
import re
from typing import Literal
from xml.etree import ElementTree

Outcome = Literal["passed", "failed", "skipped", "retried"]


@dataclasses.dataclass(frozen=True)
class Result:
    name: str
    outcome: Outcome
    reason: str = ""
    output: str = ""


@dataclasses.dataclass(frozen=True)
class SuiteResult:
    name: str
    results: list[Result]
    seconds: float
    deferred: bool = False  # The deadline came before it had finished.

    @property
    def failed(self) -> bool:
        return any(result.outcome == "failed" for result in self.results)


PEER_FAULT = re.compile(
    r"\bPeerDidNotStart: "  # tests/support/process.py
    r"|\[TIMEOUT_CLEAN_QUEUE\]broker busy"  # Apache's broker rejects a send that was queued for 200 ms.
)
OWN_FAULT = re.compile(r"Sanitizer|runtime error:|internal error at |did not end cleanly")


def may_retry(failure: Result) -> bool:
    """True if a peer did not start or Apache's broker was busy, and nothing points to a bug in Gantry."""
    return bool(PEER_FAULT.search(failure.reason)) and not OWN_FAULT.search(failure.reason + failure.output)


def parse_junit(xml: str) -> list[Result]:
    """Reads the report of ctest, or of pytest with junit_family=xunit1."""
    cases = ElementTree.fromstring(xml).iter("testcase")
    return [_result_of(case) for case in cases if case.get("name")]  # An interrupted test has no name.


def _result_of(case: ElementTree.Element) -> Result:
    name, output = case.get("name", ""), "".join(case.itertext())
    if file := case.get("file"):
        name = f"{file}::{name}"
    for problem in (*case.findall("failure"), *case.findall("error")):
        return Result(name, "failed", problem.get("message", ""), output)
    if (skip := case.find("skipped")) is None:
        return Result(name, "passed")
    reason = skip.get("message", "")
    if not file and not reason.startswith("SKIP_"):  # ctest also reports a missing program as skipped.
        return Result(name, "failed", reason, output)
    stated = re.search(r": Skipped\n(.+)", output)
    return Result(name, "skipped", stated[1] if stated else reason)


def merge_retry(first: list[Result], second: list[Result]) -> list[Result]:
    passed = {result.name for result in second if result.outcome == "passed"}
    return [
        dataclasses.replace(result, outcome="retried")
        if result.outcome == "failed" and result.name in passed
        else result
        for result in first
    ]


def _counts(results: list[Result]) -> tuple[int, int, int]:
    count = collections.Counter(result.outcome for result in results)
    return count["passed"] + count["retried"], count["failed"], count["skipped"]


def summary(suites: list[SuiteResult], notes: tuple[str, ...] = ()) -> str:
    """A row for each suite, then every skip, retry, failure and deferred suite. The last line is the total."""
    lines = ["=== summary"]
    for suite in suites:
        if suite.results:
            passed, failed, skipped = _counts(suite.results)
            counts = f"{passed:>6} passed {failed:>4} failed {skipped:>4} skipped"
            lines.append(f"{suite.name:<28}{counts} {suite.seconds:7.0f} s")
    for suite in suites:
        skips = collections.Counter(result.reason for result in suite.results if result.outcome == "skipped")
        lines += [f"skipped in {suite.name} ({count}): {reason}" for reason, count in skips.items()]
        for result in suite.results:
            if label := {"retried": "passed only on retry", "failed": "FAILED"}.get(result.outcome):
                lines.append(f"{label} in {suite.name}: {result.name}: {' '.join(result.reason.split())[:200]}")
    if deferred := [suite.name for suite in suites if suite.deferred]:
        lines.append(f"deferred at the deadline; run them with: tools/test --only {','.join(deferred)}")
    passed, failed, skipped = _counts([result for suite in suites for result in suite.results])
    return "\n".join([*lines, *notes, f"{passed} passed, {failed} failed, {skipped} skipped"])
