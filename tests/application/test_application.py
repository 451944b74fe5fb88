"""An ordinary application must not suffer from Gantry. docs/development/application-test.md has the variables."""

import contextlib
import itertools
import os
import random
import shutil

import pytest
from support import gantry, java

from . import checker, plan, report, scenario
from .cluster import VERSION
from .ledger import Ledger
from .system import System

DEFAULT_SEED = 1
MAX_WARNINGS = 20
# Without these, known faults of RocketMQ lose messages at a change of master. An unattended job would always fail.
PROTECTING_ROLES = {"controller", "proxy"}
pytestmark = pytest.mark.seconds(2400)


def _run(seed, roles, steps, without_gantry=False):
    if reason := java.setup(version=VERSION) or (not shutil.which("go") and "no Go"):
        pytest.skip(reason)
    directory = gantry.ROOT / "build" / "application" / f"{seed}{'-without-gantry' if without_gantry else ''}"
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    replay = f"make test-application SEED={seed} ROLES={','.join(roles)} EVENTS={','.join(steps)}"
    print(f"\n{replay}{' WITHOUT_GANTRY=1' if without_gantry else ''}\nlogs: {directory}", flush=True)
    with open(directory / "ledger", "w", buffering=1) as file, contextlib.ExitStack() as stack:
        ledger = Ledger(file)
        system = System(seed, [] if without_gantry else roles, directory, stack, ledger)
        try:
            scenario.run(system, steps)
        finally:
            ledger.close()
            findings = checker.check(ledger)
            print(report.render(ledger, findings), flush=True)
    if findings:
        print(*itertools.islice(report.lowered_offsets(directory, findings), MAX_WARNINGS), sep="\n")
        advice = "Add WITHOUT_GANTRY=1 to see whether Gantry is the cause."
        pytest.fail(f"{len(findings)} findings; see the timeline. To repeat the run: {replay}\n{advice}", pytrace=False)
    assert all(ledger.calls[name] for name in ledger.groups), "a group received no message at all"


def test_one_seed():
    seed = os.environ.get("APPLICATION_SEED") or str(DEFAULT_SEED)
    chosen_roles, chosen_steps = os.environ.get("APPLICATION_ROLES"), os.environ.get("APPLICATION_EVENTS")
    assert seed.isdigit(), f"SEED must be a whole number, not {seed!r}"
    roles = plan.parse_roles(chosen_roles) if chosen_roles else plan.draw_roles(seed)
    steps = plan.parse_steps(chosen_steps) if chosen_steps else plan.draw_steps(seed, roles)
    _run(seed, roles, steps, without_gantry=os.environ.get("APPLICATION_WITHOUT_GANTRY", "") not in ("", "0"))


@pytest.mark.long
@pytest.mark.parametrize("number", range(8))
def test_a_new_seed(number):
    seeds = itertools.count(random.SystemRandom().randrange(10**9))
    seed = next(seed for seed in seeds if PROTECTING_ROLES.issubset(plan.draw_roles(seed)))
    roles = plan.draw_roles(seed)
    _run(seed, roles, plan.draw_steps(seed, roles))
