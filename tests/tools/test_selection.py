import json
import subprocess

import pytest
import yaml
from testing.architecture import FOLDERS, ROOT
from testing.selection import (
    AFFECTED,
    AREAS,
    CHANGED,
    UNAFFECTED,
    History,
    built_during,
    in_ci_order,
    relevance,
    stages,
)
from testing.suites import FULL, Suite


def suite(name, *covers, alone=True):
    return Suite(name, "command", (), covers, alone=alone)


def names(lists):
    return ["".join(suite.name for suite in suites) for suites in lists]


@pytest.mark.parametrize(
    "path, expected",
    [
        ("src/autoscaling/scaler/scaler.cc", CHANGED),
        ("tests/autoscaling/peers/e2e/conftest.py", CHANGED),
        ("src/monitoring/lag/rocketmq_lag.cc", AFFECTED),
        ("cmake/layers.cmake", AFFECTED),
        ("tests/support/java.py", AFFECTED),
        ("src/mesh/proxy/proxy.cc", UNAFFECTED),
        ("docs/autoscaling/keda.md", UNAFFECTED),
    ],
)
def test_relevance_of_a_change_to_the_scalers_suite(path, expected):
    assert relevance(Suite("a", "pytest", ("tests/autoscaling/peers/e2e",), ("scaler",)), [path]) == expected


def test_every_source_folder_has_a_suite_and_suites_name_only_what_exists():
    # An integration suite covers its whole group, which would hide a folder without tests.
    named = {area for one in FULL if not one.name.startswith("integration-") for area in one.covers}
    assert set(FOLDERS) - named == set(), "name these folders in tools/testing/suites.py"
    assert named - set(FOLDERS) - set(AREAS.values()) == set()


@pytest.mark.parametrize(
    "path, expected",
    [
        ("src/mesh/injection/containers.cc", {"deploy", "e2e"}),
        ("src/app/init/proposal.cc", {"sources", "kafka", "e2e"}),
    ],
)
def test_a_change_selects_the_suites_of_other_groups_that_test_it(path, expected):
    assert expected <= {one.name for one in FULL if relevance(one, [path]) == CHANGED}


def test_ci_runs_changed_groups_first_then_the_longest_unrun():
    suites = [suite("a", "routing"), suite("b", "raft"), suite("c", "proxy"), suite("d", "raft")]
    changed = ["src/mesh/routing/balance.cc"]
    history = {name: History(changed, at_s) for name, at_s in zip("abcd", (9, 5, 9, 1), strict=True)}
    assert names(in_ci_order(suites, history, 0)) == ["a", "c", "db"]


def test_without_a_record_the_order_rotates():
    suites = [suite(name, "proxy") for name in "abc"]
    history = dict.fromkeys("abc", History([]))
    assert [names(in_ci_order(suites, history, count))[2] for count in (3, 4, 5)] == ["abc", "bca", "cab"]


def test_suites_that_share_the_machine_form_one_stage():
    assert names(stages([suite("a"), suite("b", alone=False), suite("c"), suite("d", alone=False)])) == ["a", "bd", "c"]


def test_later_suites_are_compiled_only_beside_suites_that_share_the_machine():
    plan = stages([suite("a"), suite("b", alone=False), suite("c"), suite("d")])
    assert names(built_during(plan, index) for index in range(len(plan))) == ["", "cd", "", ""]


def test_the_github_workflows_run_every_suite_once():
    def run(*options):
        return subprocess.check_output([ROOT / "tools/test", *options], text=True)

    workflows = [yaml.safe_load((ROOT / f".github/workflows/{name}.yml").read_text()) for name in ("ci", "weekly")]
    jobs = [job for one in workflows for job in json.loads(run(one["jobs"]["suites"]["with"]["tier"], "--jobs"))]

    selected = run("--only", ",".join(job["suites"] for job in jobs), "--list").split()
    assert sorted(selected) == sorted([*run("--all", "--list").split(), "fuzz-build"])
    assert set(workflows[0]["jobs"]["publish"]["needs"]) == {"suites", "arm64", "release"}
