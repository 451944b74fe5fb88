"""Waits for a state by polling. The timeouts only end a test that would hang, so they are generous."""

import time

TIMEOUT_S = 120


def eventually(condition, what="expected state", *, timeout_s=TIMEOUT_S, every_s=0.1):
    """Returns the first true result of `condition`. An OSError means that a server is not ready yet.

    `what` names the state in the failure. It may be a function, such as one that reads a log."""
    deadline = time.monotonic() + timeout_s
    while True:
        try:
            if last := condition():
                return last
        except OSError as error:
            last = error
        if time.monotonic() > deadline:
            raise AssertionError(f"no {what() if callable(what) else what} within {timeout_s} s, last: {last!r}")
        time.sleep(every_s)


def settles(read, expected, *, timeout_s=TIMEOUT_S):
    """Waits until `read` returns the expected value. Its exceptions fail the test at once."""
    deadline = time.monotonic() + timeout_s
    while (actual := read()) != expected and time.monotonic() < deadline:
        time.sleep(0.5)
    assert actual == expected, f"expected {expected}, got {actual}"
