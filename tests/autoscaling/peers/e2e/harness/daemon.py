"""A server of a test: its output goes to a file, it ends with the test run whatever happens to that."""
import ctypes
import os
import signal
import subprocess

from support import exits
from support.waiting import eventually

_PR_SET_PDEATHSIG = 1
_libc = ctypes.CDLL(None, use_errno=True)


def _die_with_parent():
    _libc.prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)


class Daemon:
    def __init__(self, name, command, log, *, env=None, names=None):
        """`names`: a Names; the process then resolves those host names."""
        self.name = name
        self.log = log
        self.command = [*(names.prefix() if names else []), *(str(part) for part in command)]
        with open(log, "ab") as output:
            self._child = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                           env={**os.environ, **(env or {})}, start_new_session=True,
                                           preexec_fn=_die_with_parent)
        exits.watch(self._child, lambda: self.tail(80))

    @property
    def pid(self):
        return self._child.pid

    @property
    def code(self):
        """The exit code, None while it runs."""
        return self._child.poll()

    def signal(self, number):
        self._child.send_signal(number)

    def stop(self, timeout_s=30):
        """SIGTERM, then SIGKILL. Returns the exit code, which must be 0 for a Gantry server."""
        return exits.stop(self._child, timeout_s)

    def kill(self):
        return exits.kill(self._child)

    def tail(self, lines=20):
        text = self.log.read_text(errors="replace").splitlines()[-lines:] if self.log.exists() else []
        return "\n".join([f"-- {self.name} ({self.log}), exit code {self.code}", *text])


def wait_until(ready, timeout_s, what, *, watch=(), every_s=0.05):
    """Asks until `ready()` is true and returns what it gave; an OSError means not yet. `watch`: daemons that have to go on
    running meanwhile. The AssertionError at the end tells the last answer and the ends of their logs."""

    def check():
        result = None
        try:
            result = ready()
            return result
        finally:
            for daemon in watch:
                assert result or daemon.code is None, f"{daemon.name} ended before {what}\n{daemon.tail()}"

    def describe():
        return "\n".join([str(what), *(daemon.tail() for daemon in watch)])

    return eventually(check, describe, timeout_s=timeout_s, every_s=every_s)
