"""support/exits.py fails a test whose Gantry process ends badly. A shell script stands in for the binary."""

import pathlib
import subprocess
import sys

import pytest

TEST = """
import pytest
from support.process import Process

@pytest.fixture
def server():
    process = Process(["bash", "-c", 'exec -a gantry bash "$1"', "gantry", "proxy"])
    process.wait_for(lambda process: process.out, 30, "start")
    yield process
    process.kill()

def test_it(server):
    {body}
"""


@pytest.mark.parametrize(
    "on_sigterm, body, complaint",
    [
        ("exit 0", "pass", None),
        ("exit 130", "pass", "exit code 130"),
        ("exit 130", "server.stop()", "exit code 130"),
        ("exit 130", "server.kill()", None),
        ("exit 0", "server.signal(11); server.wait(30)", "exit code -11"),
        ("echo internal error at src/a.cc:1 >&2; exit 0", "pass", "src/a.cc:1"),
    ],
)
def test_how_a_server_ends_decides_the_test(tmp_path, on_sigterm, body, complaint):
    (tmp_path / "proxy").write_text(f"trap '{on_sigterm}' TERM; echo up; while :; do sleep 0.05; done")
    (tmp_path / "conftest.py").write_text("from support.session import pytest_runtest_teardown")
    (tmp_path / "test_it.py").write_text(TEST.format(body=body))
    support = pathlib.Path(__file__).parents[1]
    command = [sys.executable, "-m", "pytest", "-q", "-o", f"pythonpath={support}"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == (1 if complaint else 0), done.stdout
    assert (complaint or "1 passed") in done.stdout
