import time

import pytest
from testing import runner
from testing.results import Result, may_retry, parse_junit, summary
from testing.suites import Suite

FAULTS = "tests/mesh/peers/proxy/test_proxy_faults.py::test"
TOO_SLOW = "a.cc:1: Failure\nExpected: (took) < (500ms), actual: 1 vs 0\n"
NOT_STARTED = 'failed on setup with "support.process.PeerDidNotStart: no boot from namesrv within 60 s"'


@pytest.mark.parametrize(
    "name, reason, output, expected",
    [
        (FAULTS, "assert False", '>   assert all(m["whole"] for m in messages)', False),
        (FAULTS, "AssertionError", ">   assert not disordered(messages)", False),
        (FAULTS, "AssertionError: no all messages within 10 s", "", False),
        (FAULTS, "AssertionError: driver: no delivery of 9 of {'topic': 't'} within 30 s", "", False),
        (FAULTS, "TimeoutError: the test ran for more than 75 s", "", False),
        (FAULTS, "AssertionError: no route of orders within 30 s", "", False),
        (FAULTS, "AssertionError: no new master within 30 s", "", False),
        (FAULTS, "assert 12 < 11", ">   assert took_s < 11", False),
        (FAULTS, "AssertionError: CODE: 2 DESC: [TIMEOUT_CLEAN_QUEUE]broker busy, start flow control", "", True),
        (FAULTS, NOT_STARTED, "", True),
        (FAULTS, NOT_STARTED, "ERROR: AddressSanitizer", False),
        (FAULTS, NOT_STARTED, "a Gantry process did not end cleanly: exit code 130", False),
        ("unit.Store.Case", "", TOO_SLOW, False),
        ("unit.Store.Case", "SEGFAULT", "", False),
        ("web_browser", "", "", False),
    ],
)
def test_which_failures_are_retried(name, reason, output, expected):
    assert may_retry(Result(name, "failed", reason, output)) == expected


def test_missing_test_program_is_a_failure():
    (result,) = parse_junit('<s><testcase name="a"><skipped message="Unable to find executable"/></testcase></s>')
    assert result.outcome == "failed"


FLAKY_SUITE = """
import pathlib, pytest

def first_run(name):
    return not pathlib.Path(name).exists() and not pathlib.Path(name).touch()

class PeerDidNotStart(AssertionError):
    pass

def test_slow():
    if first_run("slow"):
        raise PeerDidNotStart("no boot within 60 s")

def test_lossy():
    assert not first_run("lossy")

def test_needs_root():
    pytest.skip("root is needed")
"""


def suite(name, kind, *arguments, **options):
    return Suite(name, kind, arguments, targets=(), **options)


def test_summary_names_retries_skips_and_empty_suites(tmp_path, monkeypatch):
    monkeypatch.setattr(runner, "ROOT", tmp_path)
    monkeypatch.setattr(runner, "REPORTS", tmp_path)
    (tmp_path / "pytest.ini").write_text("[pytest]\njunit_family = xunit1\n")
    (tmp_path / "test_a.py").write_text(FLAKY_SUITE)

    text = summary(runner.run_stage([suite("a", "pytest", "test_a.py"), suite("b", "pytest", "missing.py")]))

    assert "passed only on retry in a: test_a.py::test_slow" in text
    assert "FAILED in a: test_a.py::test_lossy" in text
    assert "skipped in a (1): root is needed" in text
    assert "FAILED in b" in text
    assert text.endswith("\n1 passed, 2 failed, 1 skipped")


def test_a_suite_fails_at_its_timeout(tmp_path, monkeypatch):
    monkeypatch.setattr(runner, "ROOT", tmp_path)
    monkeypatch.setattr(runner, "REPORTS", tmp_path)
    text = summary(runner.run_stage([suite("a", "command", "sleep", "60", timeout_minutes=0.005)]))
    assert "FAILED in a: a: timed out after 0.005 minutes" in text


@pytest.mark.parametrize("seconds_left", [-1, 0.3])
def test_the_deadline_defers_a_suite(tmp_path, monkeypatch, seconds_left):
    monkeypatch.setattr(runner, "ROOT", tmp_path)
    monkeypatch.setattr(runner, "REPORTS", tmp_path)
    monkeypatch.setattr(runner, "START_MARGIN_S", 0)
    text = summary(runner.run_stage([suite("a", "command", "sleep", "60")], time.time() + seconds_left))
    assert text.endswith("tools/test --only a\n0 passed, 0 failed, 0 skipped")
