"""The record of one run. The checker reads nothing else, so a saved ledger can be judged again.

A line is `ledger UNIX_MS KIND NAME=VALUE ...`. The pods write what the application saw:

    send, acknowledged, rejected, commit    a producer's steps for one message, by `key`
    start, end                              one call of a handler, by `call`

The test adds what it did and read:

    group, stopped    a group began or ceased to consume
    event, allow      an event began; what it may cost one group or producer
    dead-letter, lag  a message in a dead-letter topic; what a reader reported
    uncommitted       a group's final lag by the offsets that the broker has stored
    problem           a procedure or a process failed

It also copies `lowered-offset`, `busy-send-back`, `pop-at-slave`, `lost-heartbeat` and `closed-member` from Apache's
logs; see apache_logs.py.
"""

import collections
import dataclasses
import math
import threading
import time

from .workload import Group


@dataclasses.dataclass
class Message:
    key: str
    producer: str
    topic: str
    tag: str
    style: str
    fails: str
    digest: str
    delay_s: float
    work_ms: int
    sent_at: float
    acknowledged_at: float | None = None
    error: str | None = None
    queue: int | None = None
    offset: int | None = None
    commits: list = dataclasses.field(default_factory=list)


@dataclasses.dataclass
class Call:
    pod: str
    key: str
    topic: str
    digest: str
    retries: int
    start: float
    end: float | None = None  # It stays None if the process ends first.
    outcome: str | None = None  # done, failed or given-up


@dataclasses.dataclass(frozen=True)
class Allowance:
    """What one event may cost one group or producer."""

    start: float
    end: float
    pause_s: float = 0  # How much longer than usual a message may wait.
    replay_s: float = 0  # Unless 0, messages may repeat that were handled from this long before the event on.
    overlaps: bool = False  # An ordered queue may have two handlers.
    repeats: int = 0  # How often one message may repeat.


class Ledger:
    def __init__(self, file=None):
        self.lock = threading.RLock()
        self._file, self._is_closed = file, False
        self._running_calls = {}
        self.messages = {}
        self.groups, self.consumes_from, self.consumes_until = {}, {}, {}
        self.calls = collections.defaultdict(dict)  # By group, and then by key.
        self.allowances = collections.defaultdict(list)
        self.dead_letters = collections.defaultdict(set)
        self.lowered_offsets = collections.defaultdict(list)  # By group: (topic, queue, the range that was undone).
        self.uncommitted = {}
        self.busy_send_backs = set()  # (group, key, retries)
        self.pops_at_slaves = collections.defaultdict(list)  # By group: their times.
        self.events, self.problems, self.lags = [], [], []
        self.first_at, self.last_at = math.inf, 0

    def add(self, kind, at=None, **fields):
        words = " ".join(f"{name}={'_'.join(str(value).split())}" for name, value in fields.items())
        self.read(f"ledger {round((time.time() if at is None else at) * 1000)} {kind} {words}\n")

    def read(self, line):
        """Ignores other output, and the unfinished last line of a killed process."""
        if not line.startswith("ledger ") or not line.endswith("\n"):
            return
        _, at_ms, kind, *words = line.split()
        with self.lock:
            if self._is_closed:
                return
            if self._file:
                self._file.write(line)
            self._apply(kind, int(at_ms) / 1000, dict(word.split("=", 1) for word in words))

    def _apply(self, kind, at, fields):
        self.first_at, self.last_at = min(self.first_at, at), max(self.last_at, at)
        key, group = fields.get("key"), fields.get("group")
        match kind:
            case "send":
                texts = (fields[name] for name in ("producer", "topic", "tag", "style", "fails", "digest"))
                self.messages[key] = Message(key, *texts, float(fields["delay_s"]), int(fields["work_ms"]), at)
            case "acknowledged":
                self.messages[key].acknowledged_at, self.messages[key].queue = at, int(fields["queue"])
                self.messages[key].offset = int(fields.get("offset", -1))
            case "rejected":
                self.messages[key].error = fields["error"]
            case "commit":
                self.messages[key].commits.append(at)
            case "start":
                pod = fields["call"].partition("/")[0]
                call = Call(pod, key, fields["topic"], fields["digest"], int(fields["retries"]), at)
                self._running_calls[fields["call"]] = call
                calls = self.calls[group].setdefault(key, [])
                calls.append(call)
                calls.sort(key=lambda call: call.start)
            case "end":
                call = self._running_calls.pop(fields["call"])
                call.end, call.outcome = at, fields["outcome"]
            case "group":
                self.groups[fields["name"]] = Group(**fields)
                self.consumes_from[fields["name"]] = at
            case "stopped":
                self.consumes_until[group] = at
            case "event":
                self.events.append((at, fields["name"]))
            case "allow":
                costs = float(fields["pause_s"]), float(fields["replay_s"]), fields["overlaps"] == "True"
                allowance = Allowance(float(fields["start"]), at, *costs, int(fields["repeats"]))
                self.allowances[fields["subject"]].append(allowance)
            case "busy-send-back":
                self.busy_send_backs.add((group, key, int(fields["retries"])))
            case "pop-at-slave":
                self.pops_at_slaves[group].append(float(fields["popped_at"]))
            case "lowered-offset":
                undone = range(int(fields["to"]), int(fields["before"]))
                self.lowered_offsets[group].append((fields["topic"], int(fields["queue"]), undone))
            case "lost-heartbeat":
                first, last = float(fields["first_failure"]), float(fields["last_failure"])
                self.allowances[group].append(Allowance(first, first, last - first))
            case "closed-member":
                start, end = float(fields["start"]), float(fields["end"])
                self.allowances[group].append(Allowance(start, start, end - start))
            case "dead-letter":
                self.dead_letters[group].add(key)
            case "uncommitted":
                self.uncommitted[group] = int(fields["count"])
            case "lag":
                self.lags.append((at, fields["reader"], group, fields["value"]))
            case "problem":
                self.problems.append((at, fields["subject"], fields["text"].replace("_", " ")))
            case _:
                raise ValueError(f"unknown kind of ledger entry: {kind}")

    def close(self):
        """What the pods see while the cluster is torn down is not part of the run."""
        with self.lock:
            self._is_closed = True

    def running_calls(self):
        with self.lock:
            return list(self._running_calls.values())
