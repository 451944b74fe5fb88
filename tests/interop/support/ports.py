"""Ports for servers of a test, below the range from which the kernel gives out ports to clients."""
import os
import socket

# Each parallel worker (gw0, gw1, ...) has a range of its own, 1,000 below the previous one.
_SHIFT = 1000 * int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
FIRST, LAST = (int(port) - _SHIFT for port in os.environ.get("GANTRY_INTEROP_PORTS", "19300-19399").split("-"))
# two runs at the same time start at different places: a port found free is taken only some seconds later
_next = FIRST + os.getpid() * 17 % (LAST - FIRST + 1)


def _is_free(port):
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
        return True


def free(count):
    """The first of `count` free ports in a row. Never the same twice in a process."""
    global _next
    rest, before = range(_next, LAST - count + 2), range(FIRST, min(_next, LAST - count + 2))
    for first in (*rest, *before):
        if all(_is_free(port) for port in range(first, first + count)):
            _next = first + count
            return first
    raise RuntimeError(f"no {count} free ports in a row in {FIRST}-{LAST}")
