"""Runs delaying links in a process of their own. In the test's process, they would wait while the checker computes."""

import signal
import sys

from support import gantry
from support.faulty_link import FaultyLink
from support.process import Process

ROUND_TRIP_S = 0.03


def start(stack, targets):
    """`targets` has the server's address for each address to listen on. The links end with the stack."""
    pairs = (f"{address}={target}" for address, target in targets.items())
    process = Process([sys.executable, "-m", __name__, *pairs], env={"PYTHONPATH": str(gantry.ROOT / "tests")})
    stack.callback(process.kill)
    process.wait_for(lambda _: "listening" in process.out, 60, "links")


if __name__ == "__main__":
    for address, target in (pair.split("=") for pair in sys.argv[1:]):
        host, port = address.split(":")
        FaultyLink(target=target, round_trip_s=ROUND_TRIP_S, host=host, port=int(port))
    print("listening", flush=True)
    signal.pause()
