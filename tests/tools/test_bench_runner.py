"""The method of the speed benchmarks, with fake contenders on a fake machine."""

import os
import random
import statistics
import subprocess
import sys

import pytest
from testing.architecture import ROOT

sys.path.append(str(ROOT / "bench"))

from runner import machine, rounds, tables  # noqa: E402
from runner.benchmark import Benchmark  # noqa: E402
from runner.rounds import Comparison, Metric  # noqa: E402

RATE = Metric("per_s", "Per second", higher_is_better=True)
LATENCY = Metric("per_s", "Latency")


class FakeMachine:
    """Time passes only when a contender runs or the runner sleeps."""

    def __init__(self, foreign_cores=0):
        self.foreign_cores = foreign_cores
        self.elapsed_s = self.foreign_cpu_s = self.jit_cpu_s = 0
        self.calls = []

    def activity(self):
        return machine.Activity(self.elapsed_s, self.foreign_cpu_s, self.jit_cpu_s)

    def sleep(self, seconds):
        self.elapsed_s += seconds
        self.foreign_cpu_s += seconds * self.foreign_cores

    def contender(self, name, values, compiling_runs=0, disturbed_runs=(), seconds=1):
        """Returns `values` in turn, and then the last one."""

        def measure():
            run = self.calls.count(name)
            self.calls.append(name)
            self.sleep(seconds)
            self.jit_cpu_s += 0.5 * seconds * (run < compiling_runs)
            self.foreign_cpu_s += seconds * (run in disturbed_runs)
            return {"per_s": values[min(run, len(values) - 1)]}

        return measure


def table_of(*comparisons, name="fake-speed", not_publishable=()):
    return tables.Table(name, "bench/fake", "2026-01-02", "gantry 1", "2 cores", [*not_publishable], [*comparisons])


def comparison_of(case="Send", **values):
    measured = [
        {name: {"per_s": value} for name, value in zip(values, one, strict=True)}
        for one in zip(*values.values(), strict=True)
    ]
    return Comparison(case, [RATE], list(values), measured, [])


def cells(table, row=0):
    return [cell.strip() for cell in tables.markdown(table).splitlines()[2 + row].split("|")[3:-1]]


@pytest.mark.parametrize(("names", "expected"), [("ab", "ab ba ab ba ab"), ("abc", "abc bca cab abc bca")])
def test_contenders_take_turns_to_go_first(names, expected):
    fake = FakeMachine()
    rounds.alternate({name: fake.contender(name, [1]) for name in names}, 5, fake)
    assert "".join(fake.calls) == expected.replace(" ", "")


@pytest.mark.parametrize(
    ("metric", "values", "compiling_runs", "runs"),
    [
        (RATE, [100], 0, 3),
        (RATE, [10, 20, 40, 80, 100], 0, 7),
        (RATE, [10, 10, 50, 100], 0, 6),  # One run on a plateau is not enough.
        (RATE, [100, 60, 102], 0, 3),  # Noise is not improvement.
        (RATE, [100], 9, 11),  # The rate is flat, but the JIT is still at work.
        (RATE, [None, None, 100], 0, 5),
        (LATENCY, [90, 40, 20, 10], 0, 6),
    ],
)
def test_warm_up_lasts_until_the_contender_is_steady(metric, values, compiling_runs, runs):
    fake = FakeMachine()
    assert rounds.warm_up(fake.contender("jvm", values, compiling_runs), metric, fake)
    assert len(fake.calls) == runs


@pytest.mark.parametrize(("seconds", "runs"), [(1, rounds.WARM_UP_RUNS_MAX), (rounds.WARM_UP_SECONDS_MAX, 2)])
def test_warm_up_gives_up(seconds, runs):
    fake = FakeMachine()
    assert not rounds.warm_up(fake.contender("jvm", [1], compiling_runs=999, seconds=seconds), RATE, fake)
    assert len(fake.calls) == runs


def test_a_disturbed_round_is_repeated_for_every_contender():
    fake = FakeMachine()
    contenders = {"a": fake.contender("a", range(9)), "b": fake.contender("b", range(9), disturbed_runs=[1])}
    measured = rounds.alternate(contenders, 5, fake)
    assert [(one["a"]["per_s"], one["b"]["per_s"]) for one in measured] == [(n, n) for n in (0, 2, 3, 4, 5)]


def test_repeated_disturbances_end_the_benchmark():
    fake = FakeMachine()
    with pytest.raises(rounds.BusyMachine, match="other processes use 1.00 cores"):
        rounds.alternate({"a": fake.contender("a", [1], disturbed_runs=range(99))}, 5, fake)


@pytest.mark.parametrize("seed", range(20))
def test_ratios_cancel_a_machine_whose_speed_varies_between_rounds(seed):
    draw = random.Random(seed)
    speeds = [draw.uniform(1, 5) for _ in range(5)]
    table = table_of(comparison_of(Gantry=[2400 * speed for speed in speeds], Peer=[100 * speed for speed in speeds]))
    assert cells(table)[1:] == [tables.number(100 * statistics.median(speeds)), "24.0 (24.0 to 24.0)"]


@pytest.mark.parametrize(
    ("ours", "theirs", "expected"),
    [
        # The ratio of the medians would be 3.
        ([10, 20, 30, 40, 50], [5, 10, 60, 20, 1], ["30.0 (10.0 to 50.0)", "10.0", "2.00 (0.500 to 50.0)"]),
        ([1, 1, 1], [1, None, 1], ["1.00 (1.00 to 1.00)", "", ""]),
        ([1, 0, 2], [0, 0, 1], ["1.00 (0 to 2.00)", "0", "2.00 (1.00 to ∞)"]),
        ([122_932], [999.7], ["123,000", "1,000", "123"]),
    ],
)
def test_a_row_has_the_median_and_range_of_the_ratios(ours, theirs, expected):
    assert cells(table_of(comparison_of(Gantry=ours, Peer=theirs))) == expected


def test_a_figure_without_a_ratio_keeps_both_values():
    added = Metric("per_s", "Added", has_ratio=False)
    assert tables.row(comparison_of(Gantry=[2], Peer=[1]), added, ["Gantry", "Peer"]) == ["2.00", "1.00", ""]


def test_a_table_reports_failed_requests():
    comparison = comparison_of(Gantry=[1, 1], Peer=[1, 1])
    for one in comparison.rounds:
        one["Peer"]["failed"] = 2
    assert 'Peer failed 4 requests in "Send".' in " ".join(tables.markdown(table_of(comparison)).split())


@pytest.fixture
def measure(tmp_path, monkeypatch):
    """Runs a benchmark whose builds are scripts that print their rate."""
    for name, rate in ("new", 300), ("old", 200):
        (tmp_path / name).write_text(f"#!/bin/sh\necho {rate}\n")
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("GANTRY", str(tmp_path / "new"))

    def run_benchmark(fake, *arguments, compiling_runs=6):
        def speed(run):
            contenders = run.on_each_build(lambda: {"per_s": float(subprocess.check_output([os.environ["GANTRY"]]))})
            if run.with_peers:
                contenders["JVM"] = fake.contender("JVM", [1, 2, 5, 20, 50, 100], compiling_runs)
            run.compare("Send", [RATE], contenders)

        benchmark = Benchmark("fake", "", [speed])
        options = benchmark.parser.parse_args(["--output", str(tmp_path / "out"), *map(str, arguments)])
        (table,) = benchmark.measure(options, fake)
        return table

    return run_benchmark


def test_a_benchmark_compares_two_builds_and_a_warm_peer(measure, tmp_path):
    table = measure(FakeMachine(), "--baseline", tmp_path / "old", "--rounds", 7)
    assert cells(table) == ["300 (300 to 300)", "200", "1.50 (1.50 to 1.50)", "100", "3.00 (3.00 to 3.00)"]
    assert (table.command, table.not_publishable) == ("bench/fake --parts speed --rounds 7", [])
    assert len(table.comparisons[0].rounds) == 7
    assert os.environ["GANTRY"] == str(tmp_path / "new")
    assert list((tmp_path / "out").iterdir()) == []


def test_several_baselines_are_numbered_and_not_published(measure, tmp_path):
    (comparison,) = measure(FakeMachine(), "--baseline", tmp_path / "old", tmp_path / "new").comparisons
    rates = {name: figures["per_s"] for name, figures in comparison.rounds[0].items()}
    assert rates == {"Gantry": 300, "Baseline 1": 200, "Baseline 2": 300, "JVM": 100}
    assert tables.without_baseline(comparison).contenders == ["Gantry", "JVM"]


def test_a_peer_that_never_settles_is_named(measure):
    assert tables.warnings(measure(FakeMachine(), compiling_runs=999)) == ['JVM did not become steady before "Send".']


def test_a_busy_machine_is_refused_before_anything_runs(measure):
    fake = FakeMachine(foreign_cores=0.3)
    with pytest.raises(rounds.BusyMachine, match="0.30 cores"):
        measure(fake)
    assert fake.calls == []


def test_a_smoke_run_accepts_a_busy_machine(measure):
    fake = FakeMachine(foreign_cores=2)
    assert measure(fake, "--smoke").not_publishable == ["it is a smoke run"]
    assert fake.calls == ["JVM"]


@pytest.mark.parametrize(
    ("arguments", "error"), [(["--rounds", 4], "at least 5 rounds"), (["--baseline", "/"], "not an executable file")]
)
def test_bad_options_are_refused(measure, capsys, arguments, error):
    with pytest.raises(SystemExit):
        measure(FakeMachine(), *arguments)
    assert error in capsys.readouterr().err


PAGE = """Before
<!-- table: fake-speed -->
old
<!-- end of table -->
<!-- table: other -->
kept
<!-- end of table -->
"""


def test_publishing_replaces_its_own_table_and_leaves_out_the_baseline(tmp_path):
    (tmp_path / "page.md").write_text(PAGE)
    tables.publish([table_of(comparison_of(Gantry=[4] * 5, Baseline=[3] * 5, Peer=[2] * 5))], tmp_path)
    expected = table_of(comparison_of(Gantry=[4] * 5, Peer=[2] * 5))
    assert (tmp_path / "page.md").read_text() == PAGE.replace("old\n", f"\n{tables.markdown(expected)}\n")
    assert tables.Table.load(tmp_path / "results/fake-speed.json") == expected


@pytest.mark.parametrize("arguments", [["--smoke"], ["--without-peers"], ["--cases", "Send"], []])
def test_a_refused_table_changes_nothing(measure, tmp_path, arguments):
    (tmp_path / "page.md").write_text(PAGE)
    refused = measure(FakeMachine(), *arguments) if arguments else table_of(name="unmarked")
    with pytest.raises(tables.NotPublishable):
        tables.publish([table_of(comparison_of(Gantry=[1] * 5), name="other"), refused], tmp_path)
    assert (tmp_path / "page.md").read_text() == PAGE
    assert not (tmp_path / "results").exists()


@pytest.mark.parametrize(
    "page", [ROOT / "docs/performance.md", *sorted(ROOT.glob("bench/reports/*.md"))], ids=lambda page: page.name
)
def test_published_tables_match_their_results(page):
    assert tables.with_tables(page.read_text(), ROOT / "bench/reports/results") == page.read_text()


def test_the_machine_tells_own_processes_from_others(tmp_path):
    def task(directory, pid, name, parent, seconds, flags=0, children_seconds=0):
        ticks = os.sysconf("SC_CLK_TCK")
        (directory / str(pid)).mkdir(parents=True)
        times = f"{seconds * ticks} 0 {children_seconds * ticks} 0"
        (directory / str(pid) / "stat").write_text(f"{pid} ({name}) S {parent} 0 0 0 0 {flags} 0 0 0 0 {times} 20")

    task(tmp_path, 2, "kworker", 0, 1000, machine.KERNEL_THREAD)
    task(tmp_path, 10, "make) (all", 1, 1, children_seconds=2)
    task(tmp_path, 11, "python", 10, 1000)
    task(tmp_path, 12, "bash", 11, 1000)
    task(tmp_path, 13, "java", 12, 1000)
    task(tmp_path / "13/task", 14, "C2 CompilerThre", 12, 5)
    task(tmp_path / "13/task", 15, "GC Thread", 12, 1000)
    task(tmp_path, 20, "java", 1, 4)
    task(tmp_path / "20/task", 21, "C2 CompilerThre", 1, 1000)
    observer = machine.Machine(tmp_path, pid=11)
    assert (observer.activity().foreign_cpu_s, observer.activity().jit_cpu_s) == (7, 5)
    (tmp_path / "13/task/14/stat").unlink()
    assert observer.activity().jit_cpu_s == 5
