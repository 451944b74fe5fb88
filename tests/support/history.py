"""Checks what consumers logged. A message's key is SEQUENCE-NUMBER; each sequence is sent in order to one queue."""

import collections
import dataclasses

from .order import overtakers


@dataclasses.dataclass(frozen=True)
class Event:
    kind: str  # start, done or failed
    consumer: str
    key: str
    topic: str
    attempt: int
    sent_ms: int
    time_us: int


class History:
    def __init__(self):
        self.events = []
        self.done = set()

    def read(self, line):
        if line.startswith("event ") and line.endswith("\n"):
            _, kind, consumer, key, topic, *numbers = line.split()
            self.events.append(Event(kind, consumer, key, topic, *map(int, numbers)))
            if kind == "done":
                self.done.add(key)

    def of(self, kind):
        return sorted((event for event in self.events if event.kind == kind), key=lambda event: event.time_us)

    def shares(self):
        return collections.Counter(event.consumer for event in self.of("done"))

    def repeats(self):
        starts = self.of("start")
        return len(starts) - len({event.key for event in starts})

    def repeated_starts(self):
        """For a failure's message. Different send times show that the producer has sent a message twice."""
        counts = collections.Counter(event.key for event in self.of("start"))
        return "\n".join(str(event) for event in self.of("start") if counts[event.key] > 1)

    def longest_pause_s(self):
        """The longest time between the first and the last event in which no handler ran."""
        running, longest_us, last_us = 0, 0, None
        for event in sorted(self.events, key=lambda event: event.time_us):
            if running == 0 and last_us:
                longest_us = max(longest_us, event.time_us - last_us)
            running = max(0, running + (1 if event.kind == "start" else -1))
            last_us = event.time_us
        return longest_us / 1e6

    def order_violations(self, sent, dead_letters=()):
        """Lists the lost messages, and those that started before their predecessor was done or dead-lettered."""
        settled_us = {event.key: event.time_us for event in self.of("failed") if event.key in dead_letters}
        for event in self.of("done"):
            settled_us.setdefault(event.key, event.time_us)
        violations = [f"{key} was lost" for key in sent if key not in settled_us]
        predecessors = {_successor(key): key for key in sent}
        starts = ((event.key, event.time_us) for event in self.of("start"))
        for key, _ in overtakers(predecessors, starts, settled_us.items()):
            violations.append(f"a consumer started {key} before {predecessors[key]} was done")
        return violations


def _successor(key):
    sequence, number = key.rsplit("-", 1)
    return f"{sequence}-{int(number) + 1}"
