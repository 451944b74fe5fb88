"""One Gantry controller whose log and status a test can inspect."""

import json

from . import gantry, replicas, wire

STATUS = 19001


class ControllerNode(replicas.Server):
    def __init__(self, address, *arguments, executable=None):
        self.address = address
        super().__init__("controller", *arguments, ready=", data ", executable=executable or gantry.path())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()

    def status(self):
        return json.loads(wire.call(self.address, STATUS).body)

    def wait_for_status(self, wanted, what):
        wire.wait_until(lambda: wanted(self.status()), 90, f"{what} at {self.address}")

    def wait_until_ready(self):
        self.wait_for_status(lambda status: status["leader"] and status["applied_index"], "a leader")

    def wait_for_log(self, text):
        """Returns the first log line that contains `text`."""
        self._process.wait_for(lambda process: any(text in line for line in process.err), 60, repr(text))
        return next(line for line in self._process.err if text in line)

    def doctor(self):
        """Returns the exit code and the output of `gantry doctor`."""
        done = gantry.command("doctor", "--controllers", self.address, "-o", "json", check=False, timeout_s=60)
        return done.returncode, done.stdout

    def upgrade(self, executable=None):
        """Restarts the node with that binary, or else with the one under test."""
        self.terminate()
        self._command[0] = executable or gantry.path()
        self.start().wait_until_ready()
