"""examples/kafka-streams/run as a user starts it: a real broker, real Streams instances and `gantry up`."""

import contextlib
import json
import os
import signal
import subprocess
from pathlib import Path

import pytest
from support.waiting import eventually

RUN = Path(__file__).resolve().parents[4] / "examples" / "kafka-streams" / "run"
pytestmark = pytest.mark.seconds(600)


class Demo:
    """One run. Each of its processes works in the directory or names it on its command line."""

    def __init__(self, directory):
        self.directory = directory
        self.temporary = directory / "temporary files"
        self.temporary.mkdir()
        self.process = None

    def start(self, *arguments):
        with (self.directory / "output").open("w") as output:
            env = {**os.environ, "TMPDIR": str(self.temporary)}
            self.process = subprocess.Popen(
                [RUN, *arguments], env=env, stdout=output, stderr=output, start_new_session=True
            )
        return self.process

    def output(self):
        return (self.directory / "output").read_text()

    def processes(self):
        """Returns the command lines of the run's live processes."""
        found = []
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                command = (process / "cmdline").read_bytes()
                if bytes(self.directory) in command or (process / "cwd").readlink().is_relative_to(self.directory):
                    found.append(command)
        return found

    def wait_until(self, condition):
        eventually(condition, self.output, timeout_s=300)

    def has_logged(self, name, text):
        assert self.process.poll() is None, self.output()
        return any(text in log.read_text() for log in self.temporary.glob(f"*/{name}.log"))


@pytest.fixture
def demo(tmp_path):
    run = Demo(tmp_path)
    yield run
    if run.process:
        run.process.kill()
        run.process.wait()


@pytest.mark.parametrize(
    ("autoscaler", "load", "records"),
    [("keda", "4000x1s", 4000), pytest.param("hpa", "20x20s,600x20s", 12400, marks=pytest.mark.long)],
)
def test_a_burst_scales_to_the_partition_count_and_back_with_exact_counts(demo, tmp_path, autoscaler, load, records):
    kept, report_file = tmp_path / "kept", tmp_path / "report.json"

    demo.start("--autoscaler", autoscaler, "--load", load, "--keep", kept, "--duration=400s", "--report", report_file)

    assert demo.process.wait() == 0, demo.output()
    assert "ignored locally" not in demo.output()
    assert "the group rebalanced" in demo.output()
    report = json.loads(report_file.read_text())
    verdict, samples = report["verdict"], report["samples"]
    assert verdict["ok"]
    assert (verdict["max_replicas"], verdict["final_replicas"], verdict["final_lag"]) == (4, 1, 0)
    counts = json.loads((kept / "counts.json").read_text())
    assert counts["counted"] == {f"word-{number}": records // 400 for number in range(400)}
    measured = {
        instance["name"]
        for sample in samples
        for instance in sample["instances"]
        if instance["cpu_cores"] and instance["memory_bytes"]
    }
    assert measured == {f"word-count-{ordinal}" for ordinal in range(4)}
    assert any(sample["records_lag"] is not None for sample in samples)
    assert any(sample["rebalance"] for sample in samples)
    assert demo.processes() == []


@pytest.mark.long
def test_the_delay_target_and_its_twin_report_their_waits_and_count_exactly(demo, tmp_path):
    kept, report_file = tmp_path / "kept", tmp_path / "report.json"

    demo.start(
        "--autoscaler=delay", "--load=40x20s,250x40s", "--keep", kept, "--duration=500s", "--report", report_file
    )

    assert demo.process.wait() == 0, demo.output()
    results = json.loads(report_file.read_text())["results"]
    assert [result["name"] for result in results] == ["word-count", "threshold"]
    for result in results:
        assert f"{result['name']}: longest wait {result['longest_wait_s']:.0f} s" in demo.output()
        assert f"{result['name']} goes from 1 to" in demo.output()
        assert len(result["changes"]) == result["change_count"] >= 2
        assert result["changes"][0]["pause_s"] is not None
    for name in ("counts", "twin-counts"):
        assert sum(json.loads((kept / f"{name}.json").read_text())["counted"].values()) == 10_800


@pytest.mark.parametrize(
    ("log", "text"), [("broker", ""), pytest.param("word-count-0", "processing partition", marks=pytest.mark.long)]
)
def test_ctrl_c_leaves_no_process_and_no_file(demo, log, text):
    process = demo.start("--http=127.0.0.1:0", "--load=5x600s")
    demo.wait_until(lambda: demo.has_logged(log, text) and demo.processes())

    os.killpg(process.pid, signal.SIGINT)

    assert process.wait() in (0, 130), demo.output()
    demo.wait_until(lambda: not demo.processes())
    assert list(demo.temporary.iterdir()) == []
    assert "Traceback" not in demo.output()


@pytest.mark.long
def test_killing_the_script_stops_its_children(demo):
    process = demo.start("--http=127.0.0.1:0", "--load=5x600s")
    demo.wait_until(lambda: demo.has_logged("word-count-0", "processing partition"))
    assert len(demo.processes()) >= 4  # The broker, gantry, the load generator and one instance.

    process.kill()

    demo.wait_until(lambda: not demo.processes())


@pytest.mark.parametrize(
    ("argument", "message"),
    [
        ("--load=fast", "RATExSECONDSs"),
        ("--duration=soon", "--duration"),
        ("--no-such-option", "--no-such-option"),
        ("--keep={directory}", "not an empty directory"),
    ],
)
def test_a_bad_option_is_rejected_before_the_broker_starts(demo, argument, message):
    assert demo.start(argument.format(directory=demo.directory)).wait() == 2
    assert message in demo.output()
    assert "Starting Kafka" not in demo.output()
