"""Keeps the installation of peers out of a test's time limit, which session.bounded() sets."""

import contextlib
import signal
from collections.abc import Iterator


@contextlib.contextmanager
def paused() -> Iterator[None]:
    """For downloads and builds with a timeout of their own. On a new machine, they can take longer than any test."""
    seconds_left, _ = signal.setitimer(signal.ITIMER_REAL, 0)
    try:
        yield
    finally:
        if seconds_left:  # Otherwise there is no limit, or another thread has paused it.
            signal.setitimer(signal.ITIMER_REAL, seconds_left)
