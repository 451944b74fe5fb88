"""A few faults under real controllers, and that the checker of histories can fail. `tests/failover/peers/chaos/run` has all of them: README.md."""
import json
import os
import pathlib
import subprocess

import pytest

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[3]
GANTRY = pathlib.Path(os.environ.get("GANTRY", ROOT / "build" / "release" / "gantry")).absolute()
RECOVER_MS_MAX = 5_000  # on a machine with other work; quiet ones take a tenth of it: bench/reports/controller.md
LACKING = 77


@pytest.fixture(scope="session")
def built():
    """The directory with the program and the preloaded library."""
    done = subprocess.run([HERE / "setup"], capture_output=True, text=True, timeout=300)
    if done.returncode == LACKING:
        pytest.skip(done.stderr.strip())
    assert done.returncode == 0, done.stderr
    return pathlib.Path(done.stdout.strip())


def test_given_planted_lies_then_the_checker_finds_each(built):
    done = subprocess.run(["go", "test", "-count=1", "-mod=readonly", "./..."], cwd=HERE, capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize("nodes, fault", [
    (3, "kill-leader"), (3, "suspend-leader"), (3, "partition-split"), (3, "partition-deaf-leader"), (3, "clock-forward"),
    (3, "full-disk"), (3, "torn-log-tail"), (5, "partition-majorities-ring"),
])
def test_given_a_fault_then_histories_are_linearizable_and_all_nodes_recover(built, tmp_path, nodes, fault):
    if not os.access(GANTRY, os.X_OK):
        pytest.fail(f"no gantry binary at {GANTRY} (set GANTRY)")
    done = subprocess.run([built / "chaos", "-executable", GANTRY, "-shim", built / "shim.so", "-nodes", str(nodes), "-faults", fault,
                           "-hold", "1500ms", "-out", tmp_path], capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stdout + done.stderr
    result, = json.loads((tmp_path / "results.json").read_text())
    assert result["verdict"] == "linearizable"
    assert result["operations"]["answered"] > 100
    assert 0 <= result["all_nodes_after_it_ends_ms"] < RECOVER_MS_MAX
