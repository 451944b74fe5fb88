"""Reads from /proc what the benchmark's own processes and all others are doing."""

import dataclasses
import os
import re
import time
from collections.abc import Iterator
from pathlib import Path

KERNEL_THREAD = 0x00200000  # PF_KTHREAD
JIT_THREADS = ("C1 Compiler", "C2 Compiler")


@dataclasses.dataclass(frozen=True)
class Activity:
    """Counters that only grow. The difference between two readings describes the time between them."""

    elapsed_s: float
    foreign_cpu_s: float  # Of processes that the benchmark did not start.
    jit_cpu_s: float  # Of the compiler threads in the benchmark's JVMs.

    def __sub__(self, earlier: Activity) -> Activity:
        return Activity(
            self.elapsed_s - earlier.elapsed_s,
            self.foreign_cpu_s - earlier.foreign_cpu_s,
            self.jit_cpu_s - earlier.jit_cpu_s,
        )


@dataclasses.dataclass(frozen=True)
class _Task:
    pid: int
    name: str
    parent: int
    in_kernel: bool
    cpu_s: float
    children_cpu_s: float  # Of children that have exited.


def _tasks(directory: Path) -> Iterator[_Task]:
    try:
        pids = [name for name in os.listdir(directory) if name.isdigit()]
    except OSError:
        return  # The process has exited.
    for pid in pids:
        try:
            head, _, tail = (directory / pid / "stat").read_text(errors="replace").rpartition(")")
        except OSError:
            continue
        fields = tail.split()
        user, system, children_user, children_system = (int(f) / os.sysconf("SC_CLK_TCK") for f in fields[11:15])
        in_kernel = bool(int(fields[6]) & KERNEL_THREAD)
        name = head.partition("(")[2]
        yield _Task(int(pid), name, int(fields[1]), in_kernel, user + system, children_user + children_system)


class Machine:
    """Kernel threads count as the benchmark's own, because they write its data to disk.

    In a container, processes outside it are invisible."""

    def __init__(self, proc: Path = Path("/proc"), pid: int | None = None) -> None:
        self._proc = proc
        self._pid = pid or os.getpid()
        self._jit_cpu_s: dict[int, float] = {}  # By thread. Threads that have exited stay, so the sum never falls.

    def activity(self) -> Activity:
        processes = [task for task in _tasks(self._proc) if not task.in_kernel]
        own = {self._pid}
        while children := {task.pid for task in processes if task.parent in own} - own:
            own |= children
        for jvm in (task for task in processes if task.pid in own and task.name == "java"):
            for thread in _tasks(self._proc / str(jvm.pid) / "task"):
                if thread.name.startswith(JIT_THREADS):
                    self._jit_cpu_s[thread.pid] = thread.cpu_s
        foreign_cpu_s = sum(task.cpu_s + task.children_cpu_s for task in processes if task.pid not in own)
        return Activity(time.monotonic(), foreign_cpu_s, sum(self._jit_cpu_s.values()))

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds)


def description() -> str:
    model = re.search(r"(?m)^model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    memory_gib = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    return f"{len(os.sched_getaffinity(0))} cores of {model[1] if model else os.uname().machine}, {memory_gib:.0f} GiB"


def memory_mib(pid: int, peak: bool = False) -> float:
    """The resident memory of a process."""
    status = Path(f"/proc/{pid}/status").read_text()
    return int(status.partition("VmHWM:" if peak else "VmRSS:")[2].split()[0]) / 1024
