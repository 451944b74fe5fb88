"""The rule for ordered delivery, shared by the application test and the tests of pull via POP."""

import math


def overtakers(predecessors, starts, settlements):
    """Yields the key and the time of each message that first started before its predecessor was settled.

    `predecessors` maps a key to the one before it in its queue. `starts` and `settlements` are pairs of a key and a
    time, in any order. A message that is repeated later breaks no order."""
    started_at, settled_at = _earliest(starts), _earliest(settlements)
    for key, at in started_at.items():
        if key in predecessors and at < settled_at.get(predecessors[key], math.inf):
            yield key, at


def _earliest(pairs):
    times = {}
    for key, at in pairs:
        times[key] = min(at, times.get(key, math.inf))
    return times
