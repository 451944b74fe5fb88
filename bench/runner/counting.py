"""Counts a server's user-space instructions and system calls under Valgrind. Unlike CPU time, these counts change
little on a busy machine."""

import collections
import contextlib
import dataclasses
import subprocess
from collections.abc import Iterable, Iterator
from pathlib import Path

CLOCKS = ("clock_gettime", "gettimeofday", "time")  # These are system calls only under Valgrind.


@dataclasses.dataclass
class Counts:
    """By the function that executed them."""

    instructions: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)
    system_calls: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)

    def read(self, callgrind_lines: Iterable[str]) -> None:
        function, callee, is_call = "", "", False
        calls: collections.Counter[str] = collections.Counter()
        for line in callgrind_lines:
            if line.startswith("fn="):
                function = line[3:].partition("@")[0].strip()
            elif line.startswith("cfn="):
                callee = line[4:].partition("@")[0].strip()
            elif line.startswith("calls="):
                calls[callee] += int(line[6:].split()[0])
            elif line[:1].isdigit() and not is_call:  # The line after "calls=" repeats the costs of the callee.
                _, instructions, system_calls, *_ = [*map(int, line.split()), 0, 0]
                self.instructions[function] += instructions
                if system_calls and function not in CLOCKS:
                    self.system_calls[function] += system_calls
            is_call = line.startswith("calls=")
        self.system_calls &= calls  # Callgrind counts a system call twice if it may block.

    def per(self, operations: int, functions: int = 0) -> str:
        """The totals for one operation, followed by the most expensive functions."""
        instructions, calls = self.instructions.total() / operations, self.system_calls.total() / operations
        lines = [f"{instructions:,.0f} instructions, {calls:.2f} system calls"]
        lines += [f"{n / operations:12,.0f}  {name[:160]}" for name, n in self.instructions.most_common(functions)]
        lines += [f"{n / operations:12.3f}  {name[:160]}" for name, n in self.system_calls.most_common(functions)]
        return "\n".join(lines)


class Counter:
    """Put `prefix` before the server's command. The server then runs at a fraction of its usual speed."""

    def __init__(self, directory: Path) -> None:
        self._file = directory / "callgrind.out"
        self._dumps = 0
        self.prefix = ["valgrind", "--quiet", "--tool=callgrind", "--collect-systime=yes", "--compress-strings=no"]
        self.prefix += ["--compress-pos=no", f"--callgrind-out-file={self._file}"]

    @contextlib.contextmanager
    def count(self, pid: int) -> Iterator[Counts]:
        """The counts are filled when the block ends."""
        counts = Counts()
        self._command(pid, "zero")
        yield counts
        self._command(pid, "dump")
        self._dumps += 1
        with open(f"{self._file}.{self._dumps}") as dump:
            counts.read(dump)

    @staticmethod
    def _command(pid: int, command: str) -> None:
        subprocess.run(["vgdb", f"--pid={pid}", command], check=True, capture_output=True, timeout=60)
