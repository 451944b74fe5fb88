"""Three controllers under the heartbeats of up to 30,000 brokers, with all of the CPU and with a tenth of it."""

import json
import os
import resource
import subprocess
import sys
from pathlib import Path

import pytest
from support import gantry

BENCH = Path(__file__).resolve().parents[4] / "bench/failover/controller_overload"


@pytest.mark.long
@pytest.mark.seconds(400)
@pytest.mark.skipif(resource.getrlimit(resource.RLIMIT_NOFILE)[1] < 12_000, reason="needs 12,000 open files")
@pytest.mark.parametrize("share", ["1", "0.1"])
def test_only_dead_masters_are_replaced(share):
    command = [sys.executable, BENCH, "--share", share]
    environment = os.environ | {"GANTRY": str(gantry.path())}
    row = json.loads(subprocess.run(command, env=environment, stdout=subprocess.PIPE, check=True, timeout=380).stdout)
    assert row["healthy_replaced"] == 0, row
    # With a tenth of the CPU, brokers cannot connect. The controller then cannot tell which are dead, and waits.
    assert row["left"] == 0 or share != "1", row
