"""Builds and runs test suites."""

import concurrent.futures
import functools
import math
import os
import pathlib
import re
import shutil
import subprocess
import time
from collections.abc import Sequence

from .architecture import ROOT
from .results import Result, SuiteResult, may_retry, merge_retry, parse_junit
from .suites import SUITES_AT_ONCE, Suite

REPORTS = ROOT / "build" / "test-reports"
VENV = ROOT / "tools" / "venv"
ENVIRONMENT = {
    "ASAN_OPTIONS": "detect_leaks=1:abort_on_error=1",
    "LSAN_OPTIONS": f"suppressions={ROOT}/tests/lsan.supp:print_suppressions=0",
    "UBSAN_OPTIONS": "halt_on_error=1:print_stacktrace=1",
    # The sanitizer sees the memcpy calls of RocksDB and gRPC, but not the atomics around them.
    "TSAN_OPTIONS": f"halt_on_error=1:ignore_noninstrumented_modules=1:suppressions={ROOT}/tests/tsan.supp",
}
TIMED_OUT = (124, 137, -9)  # Exit codes of timeout(1).
BUILD_TIMEOUT_S = 3 * 3600  # On two cores, the first build for `ubsan` can take nearly two hours.
START_MARGIN_S = 60  # Nothing starts this close to the deadline.
# Linux can share the processors among sessions first (autogroup), and each test server has its own. So the build gets
# one too, with the lowest priority. The timeout command forwards Ctrl-C to it.
LOW_PRIORITY = ("setsid", "--wait", "sh", "-c", 'echo 19 2>/dev/null >/proc/self/autogroup; exec nice -n19 "$@"', "sh")


def _limited(command: list[str], seconds: float) -> list[str]:
    """Interrupts the command as Ctrl-C does, so that it stops its servers."""
    return ["timeout", "--foreground", "--signal=INT", "--kill-after=30", f"{max(seconds, 0.1):.1f}", *command]


@functools.cache
def _path() -> str:
    """PATH with the tests' Python packages first. The first call on a machine installs them."""
    return subprocess.check_output([VENV], text=True).strip() + os.pathsep + os.environ["PATH"]


def _build(suites: Sequence[Suite], deadline: float, *, prefix: Sequence[str] = ()) -> int:
    for preset in dict.fromkeys(suite.preset for suite in suites):
        if targets := sorted({target for suite in suites if suite.preset == preset for target in suite.targets}):
            command = [*prefix, f"{ROOT}/tools/build", preset, *targets]
            if code := subprocess.call(_limited(command, min(deadline - time.time(), BUILD_TIMEOUT_S))):
                return code
    return 0


def _command(suite: Suite, report: pathlib.Path, retry: list[str]) -> list[str]:
    workers = 1 if retry else suite.workers
    if suite.runner == "pytest":
        selection = retry or [*suite.arguments, "-m", "long" if suite.long else "not long"]
        return ["python3", "-m", "pytest", "-q", f"--junit-xml={report}", *selection]
    if suite.runner == "ctest":
        selection = ["-R", f"^({'|'.join(map(re.escape, retry))})$"] if retry else list(suite.arguments)
        options = [f"-j{workers}", "--output-on-failure", "--no-tests=error", "--output-junit", str(report)]
        return ["ctest", "--test-dir", f"build/{suite.preset}", *options, *selection]
    return list(suite.arguments)


def _run(suite: Suite, retry: list[str], deadline: float) -> SuiteResult:
    """Runs the whole suite, or the tests named in `retry`. Prints the log if something fails."""
    if time.time() > deadline - START_MARGIN_S:
        return SuiteResult(suite.name, [], 0, deferred=True)
    path = _path()
    started = time.monotonic()
    REPORTS.mkdir(parents=True, exist_ok=True)
    log = REPORTS / f"{suite.name}{'-retry' if retry else ''}.log"
    report = log.with_suffix(".xml")
    report.unlink(missing_ok=True)
    print(f"=== {log.stem}: running, log in {log.relative_to(ROOT)}\n", end="", flush=True)
    environment = {**os.environ, **ENVIRONMENT, "PATH": path, "GANTRY_LONG": "1" if suite.long else ""}
    preset = suite.preset if suite.runner == "pytest" or suite.preset == "portable" else "release"
    environment["GANTRY"] = suite.binary or f"{ROOT}/build/{preset}/gantry"
    # A test need not notice that a server has ended with a finding.
    findings = REPORTS / f"{log.stem}-findings"
    shutil.rmtree(findings, ignore_errors=True)
    if suite.runner == "pytest" and suite.preset != "release":
        findings.mkdir()
        for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS"):
            environment[name] += f":log_path={findings}/process"
    with log.open("w") as output:
        command = _limited(_command(suite, report, retry), min(deadline - time.time(), suite.timeout_minutes * 60))
        code = subprocess.call(
            command, cwd=ROOT, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output
        )
    results = parse_junit(report.read_text(errors="replace")) if report.exists() else []
    results += [Result(file.name, "failed", file.read_text(errors="replace")) for file in sorted(findings.glob("*"))]
    if code in TIMED_OUT and time.time() >= deadline - 1:
        # ctest writes no report when it is interrupted.
        failed = re.findall(r"Test +#\d+: (\S+) \.*\*\*\*(?!Skipped)", log.read_text(errors="replace"))
        results += [Result(name, "failed", f"see {log}") for name in failed]
        return SuiteResult(suite.name, results, time.monotonic() - started, deferred=True)
    if code != 0:
        print(
            re.sub(r"(?m)^( +Start +\d+:.*|.* Passed +[\d.]+ sec)\n", "", log.read_text(errors="replace")), flush=True
        )
    tests_failed = code == {"pytest": 1, "ctest": 8}.get(suite.runner) and any(r.outcome == "failed" for r in results)
    if suite.runner == "command" and code == 0:
        results = [Result(suite.name, "passed")]
    elif code in TIMED_OUT:
        results.append(Result(suite.name, "failed", f"timed out after {suite.timeout_minutes} minutes"))
    elif not results or (code != 0 and not tests_failed):
        results.append(Result(suite.name, "failed", f"exit code {code} after {len(results)} tests"))
    return SuiteResult(suite.name, results, time.monotonic() - started)


def _retry(suite: Suite, first: SuiteResult) -> SuiteResult:
    failures = [result for result in first.results if result.outcome == "failed"]
    final = {failure.name for failure in failures if not may_retry(failure)}
    names = sorted({failure.name for failure in failures} - final)
    if not names:
        return first
    second = _run(suite, names, math.inf)
    results = merge_retry(first.results, second.results)
    return SuiteResult(suite.name, results, first.seconds + second.seconds, first.deferred)


def run_stage(suites: list[Suite], deadline: float = math.inf, build_ahead: Sequence[Suite] = ()) -> list[SuiteResult]:
    """Builds the suites, runs them in parallel, then their retries one at a time. `deadline` is a Unix time.

    The programs of `build_ahead` are compiled with the processor time that these suites leave. Their own stage reports
    any errors."""
    code = _build(suites, deadline) if time.time() < deadline - START_MARGIN_S else 0
    if code != 0 and time.time() < deadline - 1:
        return [SuiteResult(suite.name, [Result("build", "failed", "see the errors above")], 0) for suite in suites]
    with (
        concurrent.futures.ThreadPoolExecutor(1) as compiler,
        concurrent.futures.ThreadPoolExecutor(SUITES_AT_ONCE) as pool,
    ):
        compiler.submit(_build, build_ahead, deadline, prefix=LOW_PRIORITY)
        results = list(pool.map(lambda suite: _run(suite, [], deadline), suites))
    results = [_retry(suite, result) for suite, result in zip(suites, results, strict=True)]
    for suite, result in zip(suites, results, strict=True):
        if suite.removes_programs and not result.failed:
            for target in suite.targets:
                (ROOT / "build" / suite.preset / "tests" / target).unlink(missing_ok=True)
    return results
