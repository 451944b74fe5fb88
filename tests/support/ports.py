"""Ports for servers of a test, below the range from which the kernel gives out ports to clients."""
import fcntl
import os
import socket
import tempfile

BLOCKS = range(21000, 32000, 250)


def _reserve_block():
    """A range of ports that no other test process uses until this one ends."""
    for index in range(len(BLOCKS)):
        first = BLOCKS[(index + os.getpid()) % len(BLOCKS)]
        lock = os.open(f"{tempfile.gettempdir()}/gantry-ports-{first}.lock", os.O_RDONLY | os.O_CREAT, 0o644)
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            os.close(lock)
        else:
            return first, first + BLOCKS.step - 1
    raise RuntimeError(f"more than {len(BLOCKS)} test processes are running")


FIRST, LAST = _reserve_block()
_next = FIRST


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


def free_address():
    return f"127.0.0.1:{free(1)}"
