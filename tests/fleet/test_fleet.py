"""Readings must be right on a wide, distant and secured cluster. docs/development/fleet-test.md has the variables."""

import asyncio
import os
import random
import time

import pytest
from support import run_directory

from . import budget, checker, plan, report
from .cluster import Cluster
from .readers import Readers
from .record import READERS, Record

DEFAULT_SEED = 1
STALLED_SHARE_MAX = 0.25


def _run(seed, scenario=""):
    shape = plan.SCENARIOS[scenario] if scenario else plan.draw_shape(seed)
    fleet, record = plan.draw_fleet(seed, shape), Record()
    directory = run_directory.create("fleet", f"{scenario}-{seed}" if scenario else str(seed))
    replay = f"make test-fleet SEED={seed}{f' SCENARIO={scenario}' if scenario else ''}"
    print(f"\n{replay}\n{shape}\nlogs: {directory}", flush=True)
    cpu_before_s = time.process_time()
    cluster = Cluster(fleet, record)
    readers = Readers(fleet, cluster, record)
    asyncio.run(cluster.serve_during(lambda: readers.run(seed, plan.RUN_S, directory), readers.stop))
    cores, late_s = (time.process_time() - cpu_before_s) / record.seconds, sum(end - at for at, end in record.stalls)
    print(f"The stand-ins used {cores:.0%} of a core, and ran late for {late_s:.0f} s.\n")
    assert {reading.reader for reading in record.readings} == set(READERS)
    findings = checker.check(fleet, record) + budget.check(fleet, record)
    report.save(directory, fleet, record, findings)
    print(report.render(fleet, record, findings), flush=True)
    if (share := checker.stalled_share(fleet, record)) <= STALLED_SHARE_MAX:
        report.save_counts(directory, fleet, record, findings)
    if findings:
        pytest.fail(f"{len(findings)} findings. To repeat the run: {replay}", pytrace=False)
    if share > STALLED_SHARE_MAX:
        pytest.skip(f"the machine was too busy to judge {share:.0%} of the scaler's readings")


def test_one_seed():
    seed, scenario = os.environ.get("FLEET_SEED") or str(DEFAULT_SEED), os.environ.get("FLEET_SCENARIO", "")
    if not seed.isdigit():
        pytest.fail(f"SEED must be a whole number, not {seed!r}", pytrace=False)
    if scenario not in ("", *plan.SCENARIOS):
        pytest.fail(f"SCENARIO must be one of {', '.join(plan.SCENARIOS)}, not {scenario!r}", pytrace=False)
    _run(seed, scenario)


@pytest.mark.long
@pytest.mark.parametrize("scenario", plan.SCENARIOS)
def test_scenario(scenario):
    _run(DEFAULT_SEED, scenario)


@pytest.mark.long
@pytest.mark.parametrize("seed", [112, 121], ids=["pop-groups-elsewhere", "filtered-groups"])
def test_a_slow_broker_lengthens_the_exporters_cycle(seed):
    _run(seed)


@pytest.mark.long
@pytest.mark.parametrize("_number", range(8))
def test_new_seed(_number):
    _run(random.randrange(1_000, 1_000_000))
