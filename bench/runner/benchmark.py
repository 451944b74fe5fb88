"""The command line of a speed benchmark. A benchmark has parts, and each part produces one table."""

import argparse
import contextlib
import datetime
import os
import resource
import shlex
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, TypeVar

from . import ROOT, machine, rounds, tables
from .rounds import Comparison, Measure, Metric, Observer, Round

T = TypeVar("T")

# G1 and both compilers, as RocketMQ's scripts start a JVM. The tests use options that only make it start quickly.
PRODUCTION_JVM = "-XX:TieredStopAtLevel=4 -XX:-UseSerialGC -XX:+UseG1GC -XX:SoftRefLRUPolicyMSPerMB=0 -Xms1g -Xmx1g"
UNPUBLISHED_OPTIONS = ("parts", "baseline", "output")  # They do not change a table, and may hold local paths.


def current_build() -> Path:
    return Path(os.environ.get("GANTRY", ROOT / "build/release/gantry")).absolute()


def raise_open_files_max() -> int:
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    return files_max


@contextlib.contextmanager
def environment(**values: object) -> Iterator[None]:
    """Servers that tests/support starts meanwhile use these variables: GANTRY for the binary, PEER_JVM for Java."""
    before = dict(os.environ)
    os.environ.update({name: str(value) for name, value in values.items()})
    try:
        yield
    finally:
        os.environ.clear()
        os.environ.update(before)


class Run(contextlib.ExitStack):
    """One part while it runs. Exiting stops the servers that were registered with it."""

    def __init__(self, options: argparse.Namespace, observer: Observer) -> None:
        super().__init__()
        self.options = options
        self.with_peers: bool = not options.without_peers
        self.builds = {"Gantry": current_build()}
        for number, binary in enumerate(options.baseline, 1):
            self.builds[tables.BASELINE + (f" {number}" if len(options.baseline) > 1 else "")] = binary
        self.comparisons: list[Comparison] = []
        self._machine = observer
        options.output.mkdir(parents=True, exist_ok=True)
        # Not in /tmp, which may be in memory: servers must sync to a disk.
        self._scratch = self.enter_context(tempfile.TemporaryDirectory(prefix="servers-", dir=options.output))

    def directory(self) -> Path:
        return Path(tempfile.mkdtemp(dir=self._scratch))

    def size(self, full: T, smoke: T) -> T:
        return smoke if self.options.smoke else full

    def wants(self, case: str) -> bool:
        return not self.options.cases or any(text in case for text in self.options.cases)

    def each_build(self, prepare: Callable[[], T]) -> dict[str, T]:
        """Calls `prepare` once per binary, with GANTRY set to that binary."""
        prepared = {}
        for name, binary in self.builds.items():
            with environment(GANTRY=binary):
                prepared[name] = prepare()
        return prepared

    def on_each_build(self, measure: Measure) -> dict[str, Measure]:
        """The contenders of a measurement that starts its own Gantry servers each time."""
        return {name: environment(GANTRY=binary)(measure) for name, binary in self.builds.items()}

    def compare(
        self,
        case: str,
        metrics: Sequence[Metric],
        contenders: Mapping[str, Measure],
        *,
        warm_up: bool = True,
        derive: Callable[[Round], None] | None = None,
    ) -> None:
        """Adds a case to the table. The warm-up watches the first metric.

        Turn `warm_up` off only if the measurement is of a cold start or of memory. `derive` adds figures that depend on
        several contenders to each round."""
        if not self.wants(case):
            return
        not_steady = []
        if warm_up and not self.options.smoke:
            for name, measure in contenders.items():
                print(f"{case}: warming up {name}", file=sys.stderr)
                if not rounds.warm_up(measure, metrics[0], self._machine):
                    not_steady.append(name)
        print(f"{case}: measuring {', '.join(contenders)}", file=sys.stderr)
        measured = rounds.alternate(contenders, self.size(self.options.rounds, 1), self.size(self._machine, None))
        if derive:
            for one in measured:
                derive(one)
        self.comparisons.append(Comparison(case, list(metrics), list(contenders), measured, not_steady))


Part = Callable[[Run], None]


def executable(text: str) -> Path:
    if not (Path(text).is_file() and os.access(text, os.X_OK)):
        raise argparse.ArgumentTypeError(f"{text} is not an executable file")
    return Path(text).absolute()


def round_count(text: str) -> int:
    if int(text) < rounds.ROUNDS_MIN:
        raise argparse.ArgumentTypeError(f"a result needs at least {rounds.ROUNDS_MIN} rounds; --smoke runs one")
    return int(text)


def describe_build() -> str:
    binary = current_build()
    version = subprocess.run([binary, "--version"], capture_output=True, text=True, check=True).stdout.split("\n")[0]
    return f"{version} (`{binary.relative_to(ROOT)}`)" if binary.is_relative_to(ROOT) else version


class Benchmark:
    def __init__(self, name: str, description: str | None, parts: Sequence[Part], rounds_default: int = 5) -> None:
        self._name = name
        self._parts = {part.__name__: part for part in parts}
        listing = "".join(
            f"\n  {key:<12}{(part.__doc__ or '').partition(chr(10))[0]}" for key, part in self._parts.items()
        )
        self.parser = argparse.ArgumentParser(
            description=f"{description}\n\nparts:{listing}", formatter_class=argparse.RawDescriptionHelpFormatter
        )
        add = self.parser.add_argument
        add("--parts", nargs="+", choices=self._parts, default=list(self._parts))
        add("--cases", nargs="+", metavar="TEXT", help="only the cases whose name contains one of these")
        add("--rounds", type=round_count, default=rounds_default, help="default: %(default)s")
        add(
            "--baseline",
            type=executable,
            nargs="+",
            default=[],
            metavar="BINARY",
            help="builds to compare $GANTRY with",
        )
        add("--without-peers", action="store_true", help="measure only the builds of Gantry")
        add("--smoke", action="store_true", help="one small round without warm-up, also on a busy machine")
        add("--output", type=lambda text: Path(text).absolute(), default=ROOT / "build/bench", metavar="DIRECTORY")

    def _command(self, part: str, options: argparse.Namespace) -> str:
        words = [f"bench/{self._name}", "--parts", part]
        for key, value in vars(options).items():
            if key not in UNPUBLISHED_OPTIONS and value != self.parser.get_default(key):
                values: list[Any] = [] if value is True else value if isinstance(value, list) else [value]
                words += ["--" + key.replace("_", "-"), *map(str, values)]
        return shlex.join(words)

    def measure(self, options: argparse.Namespace, observer: Observer) -> Iterator[tables.Table]:
        reasons = {
            "it is a smoke run": options.smoke,
            "it has only some cases": options.cases,
            "it has no peers": options.without_peers,
        }
        build = describe_build()
        for name in options.parts:
            if not options.smoke:
                rounds.wait_until_quiet(observer)
            with Run(options, observer) as run:
                self._parts[name](run)
            if run.comparisons:
                yield tables.Table(
                    name=f"{Path(self._name).name}-{name}",
                    command=self._command(name, options),
                    date=datetime.date.today().isoformat(),
                    build=build,
                    machine=machine.description(),
                    not_publishable=[reason for reason, applies in reasons.items() if applies],
                    comparisons=run.comparisons,
                )

    def main(self) -> None:
        options = self.parser.parse_args()
        if not os.access(current_build(), os.X_OK):
            self.parser.error(f"{current_build()} does not exist. Run `make build`, or set GANTRY.")
        if not options.smoke:
            os.environ.setdefault("PEER_JVM", PRODUCTION_JVM)
        raise_open_files_max()
        # Servers run in their own sessions, so only an exception stops them.
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))
        table = None
        try:
            for table in self.measure(options, machine.Machine()):
                print(f"{table.save(options.output)}:\n\n{tables.markdown(table)}", flush=True)
        except rounds.BusyMachine as error:
            sys.exit(f"bench/{self._name}: the machine is busy: {error}")
        if not table:
            self.parser.error("no case matches --cases")
