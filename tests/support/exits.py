"""Checks how the Gantry processes of a test end.

A test fails if one of them crashes or logs an internal error, or if a server does not exit with 0 when it is stopped.
Every class that starts processes passes them to `watch`, and ends them with `stop` or `kill`.
The demos use those classes too, so this file needs only the standard library.
"""

import contextlib
import dataclasses
import os
import pathlib
import signal
import subprocess
from collections.abc import Callable

SERVERS = {"broker", "controller", "exporter", "proxy", "scaler", "up", "xds"}
CRASHES = {-signal.SIGABRT, -signal.SIGBUS, -signal.SIGFPE, -signal.SIGILL, -signal.SIGSEGV}
SERVER_STOP_TIMEOUT_S = 60  # Each role ends itself with 130 sooner than this.
UNCLEAN = "a Gantry process did not end cleanly"


@dataclasses.dataclass
class _Watched:
    tail: Callable[[], str]
    was_stopped: bool = False
    is_stopping: bool = False


_watched = {}
_is_tearing_down = False


def watch(child, tail):
    """Checks `child`, a Popen, once it has ended, if it runs Gantry. `tail` returns the end of its output."""
    if any(os.path.basename(word).startswith("gantry") for word in map(str, child.args)):
        _watched[child] = _Watched(tail)


def _is_running_server(child):
    if child not in _watched or child.poll() is not None:
        return False
    try:  # The command may have begun with a wrapper, such as unshare.
        program, *words = pathlib.Path(f"/proc/{child.pid}/cmdline").read_text().split("\0")
    except OSError:
        return False
    if not os.path.basename(program).startswith("gantry") or not words or words[0] not in SERVERS:
        return False
    return words[0] != "controller" or not words[1].isalpha()  # `controller import` is a client.


def send_signal(child, number):
    """`stop` then only waits for a server that is already stopping, because a second signal would force it."""
    if number in (signal.SIGINT, signal.SIGTERM) and _is_running_server(child):
        _watched[child].is_stopping = True
    child.send_signal(number)


def stop(child, timeout_s=None):
    """Sends SIGTERM, and SIGKILL after the timeout. Returns the exit code, which must be 0 for a Gantry server."""
    is_server = _is_running_server(child)
    if is_server:
        _watched[child].was_stopped = True
    if not (is_server and _watched[child].is_stopping):
        child.terminate()
    child.send_signal(signal.SIGCONT)
    with contextlib.suppress(subprocess.TimeoutExpired):
        child.wait(timeout_s or (SERVER_STOP_TIMEOUT_S if is_server else 5))
    child.kill()
    return child.wait()


def kill(child):
    """Sends SIGKILL, as a fault. A fixture's teardown injects no faults, so there a Gantry server gets `stop`."""
    if _is_tearing_down and _is_running_server(child):
        return stop(child)
    child.kill()
    return child.wait()


def take_problems():
    """Describes each watched process that has ended badly since the last call."""
    problems = []
    for child in [child for child in _watched if child.poll() is not None]:
        watched = _watched.pop(child)
        code, tail = child.returncode, watched.tail()
        if code in CRASHES or (watched.was_stopped and code != 0) or "internal error at " in tail:
            problems.append(f"{UNCLEAN}: exit code {code}\n{tail}")
    return problems


@contextlib.contextmanager
def tearing_down():
    global _is_tearing_down
    _is_tearing_down = True
    try:
        yield
    finally:
        _is_tearing_down = False
