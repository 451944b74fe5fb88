"""An ordinary application must not suffer from Gantry. docs/development/application-test.md has the variables."""

import contextlib
import itertools
import os
import random
import shutil
import subprocess
import sys

import pytest
from support import golang, java, netns, run_directory

from . import apache_logs, checker, plan, report, scenario
from .cluster import ALL_JARS, JAVA, VERSION
from .ledger import Ledger
from .pods import JAVA_SOURCE
from .system import System

MAX_WARNINGS = 20
# Without these, known faults of RocketMQ lose messages at a change of master. An unattended job would always fail.
PROTECTING_ROLES = {"controller", "proxy"}
pytestmark = pytest.mark.seconds(2400)


def _prepare(run):
    """Downloads and builds the peers, which is impossible from a network namespace."""
    if (
        reason := (run.machines and netns.lacking())
        or java.setup(version=VERSION)
        or (not shutil.which("go") and "no Go")
    ):
        pytest.skip(reason)
    golang.build("pod")
    needs_all_jars = "secured" in run.conditions or "proxy" not in run.active_roles
    environment = os.environ | JAVA | (ALL_JARS if needs_all_jars else {})
    for arguments in (["setup"], ["compile", JAVA_SOURCE]):
        subprocess.run([java.SCRIPT, *arguments], env=environment, stdout=subprocess.DEVNULL, check=True)


def _run(run):
    _prepare(run)
    directory = run_directory.create("application", run.name)
    print(f"\n{run.command}\nlogs: {directory}", flush=True)
    with open(directory / "ledger", "w", buffering=1) as file, contextlib.ExitStack() as stack:
        ledger = Ledger(file)
        system = System(run, directory, stack, ledger)
        try:
            scenario.run(system, run.steps)
        finally:
            apache_logs.add_lowered_offsets(directory, ledger)
            apache_logs.add_busy_send_backs(directory, ledger)
            apache_logs.add_pops_at_slaves(directory, ledger)
            apache_logs.add_lost_heartbeats(directory, ledger)
            ledger.close()
            findings = checker.check(ledger)
            print(report.render(ledger, findings), flush=True)
    system.costs.save(directory, ledger, findings)
    if findings:
        print(*itertools.islice(report.lowered_offsets(ledger, findings), MAX_WARNINGS), sep="\n")
        rebalances = report.rebalances(ledger, findings, apache_logs.rebalances(directory))
        print(*rebalances[-MAX_WARNINGS:], sep="\n")
        advice = f"To repeat the run: {run.command}\nAdd WITHOUT_GANTRY=1 to see whether Gantry is the cause."
        pytest.fail(f"{len(findings)} findings; see the timeline. {advice}", pytrace=False)
    assert all(ledger.calls[name] for name in ledger.groups), "a group received no message at all"


def test_one_seed():
    names = "seed", "scenario", "roles", "events", "conditions", "without_gantry"
    _run(plan.choose(**{name: os.environ.get(f"APPLICATION_{name.upper()}", "") for name in names}))


@pytest.mark.parametrize("name", plan.REGRESSIONS)
def test_regression(name):
    _run(plan.choose(scenario=name))


def _can_pass(run):
    can_run = not (run.machines and netns.lacking())
    return can_run and PROTECTING_ROLES.issubset(run.roles)


@pytest.mark.long
@pytest.mark.parametrize("number", range(8))
def test_a_new_seed(number):
    seeds = map(str, itertools.count(random.SystemRandom().randrange(10**9)))
    run = next(filter(_can_pass, map(plan.choose, seeds)))
    if not run.machines:
        return _run(run)
    # gRPC's threads stay in the network namespace in which they began, so such a run needs a new process.
    command = [sys.executable, "-m", "pytest", "-qs", "--tb=short", f"{__file__}::test_one_seed"]
    subprocess.run(command, env=os.environ | {"APPLICATION_SEED": run.seed}, check=True)
