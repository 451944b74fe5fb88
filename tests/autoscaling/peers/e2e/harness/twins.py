"""One application twice: a workload that KEDA may scale to zero, and a twin that keeps one replica in its own group."""

import collections
import contextlib
import dataclasses
import itertools
import json
import time

from .daemon import wait_until
from .workloads import Deployment, ScaledObject

COOLDOWN_S = 3
PAUSED = "autoscaling.keda.sh/paused-replicas"


@dataclasses.dataclass
class Outcome:
    event: str
    slept: bool  # The workload was at zero when the messages were sent.
    sent: int
    missing: int  # Of those that the twin handled.
    extra_repeats: int


def holds_within(condition, seconds):
    deadline = time.monotonic() + seconds
    while not (result := condition()) and time.monotonic() < deadline:
        time.sleep(0.25)
    return bool(result)


class Twins:
    """A subclass gives `command(group)`, `write(keys)`, `trigger()`, and a method for each event."""

    quiet_s = 30  # After this time, a workload that has not reached zero counts as held.
    patience_s = 60  # For the workload to follow its twin.

    def __init__(self, plane, namespace, directory, name, scaler):
        self.plane, self.namespace, self.directory, self.scaler = plane, namespace, directory, scaler
        self.name, self.twin = f"{name}-scaled", f"{name}-twin"
        self._numbers = itertools.count()
        self.is_paused = False

    def handled(self, group):
        logs = self.directory.glob(f"{group}-*.log")
        lines = (line for log in logs for line in log.read_text().split("\n")[:-1])  # The last may be incomplete.
        return collections.Counter(line.split()[3] for line in lines if line.startswith("event done "))

    def pods(self, group):
        return self.plane.api.get(f"/api/v1/namespaces/{self.namespace}/pods?labelSelector=app%3D{group}")["items"]

    def deployment(self, group):
        return Deployment(self.plane, self.namespace, group, exists=True)

    def release(self):
        """Applies the current command to both workloads, and leaves their sizes alone."""
        for group in (self.name, self.twin):
            container = {"name": "worker", "image": "worker", "command": [str(word) for word in self.command(group)]}
            labels = {"app": group}
            template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
            spec = {"selector": {"matchLabels": labels}, "template": template, "strategy": {"type": "Recreate"}}
            document = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": group}, "spec": spec}
            self.plane.api.apply(json.dumps(document), self.namespace)

    def pause(self, replicas):
        """None ends the pause."""
        self.is_paused = replicas is not None
        path = f"/apis/keda.sh/v1alpha1/namespaces/{self.namespace}/scaledobjects/{self.name}"
        self.plane.api.merge(path, {"metadata": {"annotations": {PAUSED: None if replicas is None else str(replicas)}}})

    def send(self, count):
        keys = [f"m{next(self._numbers)}" for _ in range(count)]
        self.write(keys)
        return set(keys)

    def probe(self, *groups):
        """Sends until the groups have handled a whole round, so their consumers have noticed every change."""

        def have_handled_a_round():
            keys = self.send(8)
            return holds_within(lambda: all(keys <= self.handled(group).keys() for group in groups), 10)

        wait_until(have_handled_a_round, 240, f"running consumers of {groups}")

    def start(self):
        self.release()
        self.probe(self.name, self.twin)
        self.autoscale(self.trigger() | {"scalerAddress": self.scaler.address})

    def autoscale(self, metadata):
        arguments = self.plane, self.namespace, self.name, self.scaler.address, metadata
        ScaledObject(*arguments, cooldown_s=COOLDOWN_S, max_replicas=1).wait_until_ready()

    def restart(self):
        self.scaler.stop()
        self.scaler.start()

    def falls_asleep(self):
        return holds_within(lambda: not self.pods(self.name), self.quiet_s)

    @contextlib.contextmanager
    def running(self):
        self.pause(1)
        self.probe(self.name)
        yield
        self.probe(self.name, self.twin)
        self.pause(None)

    def catch_up(self, event, is_complete):
        holds_within(is_complete, self.patience_s)

    def go_through(self, event, at_zero):
        """The event happens, and then messages arrive where it has changed something."""
        repeats = {group: self.repeats(group) for group in (self.name, self.twin)}
        if at_zero:
            self.falls_asleep()
            getattr(self, event)()
            self.settle()
        else:
            with self.running():
                getattr(self, event)()
        slept = self.falls_asleep()
        keys = self.send(24)
        wait_until(lambda: keys <= self.handled(self.twin).keys(), 240, f"messages at {self.twin} after {event}")
        self.catch_up((event, at_zero), lambda: keys <= self.handled(self.name).keys())
        missing = keys - self.handled(self.name).keys()
        extra = [self.repeats(group) - before for group, before in repeats.items()]
        moment = "at zero" if at_zero else "while running"
        return Outcome(f"{event} {moment}", slept, len(keys), len(missing), max(0, extra[0] - extra[1]))

    def settle(self):
        """Waits until the twin is ready for messages, without sending any."""

    def repeats(self, group):
        handled = self.handled(group)
        return handled.total() - len(handled)
