"""Starts the example's broker and application as child processes. Used by the demo, its tests and its benchmark."""

import contextlib
import os
import signal
import socket
import subprocess
import time
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

EXAMPLE = Path(__file__).resolve().parent
KAFKA = EXAMPLE / "kafka"
WORD_COUNT = EXAMPLE / "word-count"
START_TIMEOUT_S = 180


class StartError(Exception):
    """A process exited or timed out before it was ready."""


@contextlib.contextmanager
def background(
    command: Sequence[str | Path], log: Path, env: Mapping[str, str] | None = None
) -> Iterator[subprocess.Popen[bytes]]:
    """Runs a command with its output in `log`, and kills it when the block ends or this process dies.

    The child has its own session, so Ctrl-C does not reach it and the caller decides the order of shutdown.
    """
    with log.open("wb") as output:
        process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", *command],
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=subprocess.STDOUT,
            env=env,
            start_new_session=True,
        )
    try:
        yield process
    finally:
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def wait_for_log(process: subprocess.Popen[bytes], log: Path, expected: str) -> None:
    """Waits until `log` contains `expected`. Raises StartError with the end of the log otherwise."""
    deadline = time.monotonic() + START_TIMEOUT_S
    while expected not in (text := log.read_text(errors="replace")):
        if process.poll() is not None or time.monotonic() > deadline:
            raise StartError(f"{log.stem} did not start. Its log ends with:\n{text[-2000:]}")
        time.sleep(0.2)


def free_ports(count: int) -> list[int]:
    """Returns distinct ports that are free on 127.0.0.1."""
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


@contextlib.contextmanager
def broker(directory: Path) -> Iterator[str]:
    """Runs a disposable one-node cluster in `directory` and yields its bootstrap address."""
    subprocess.run([KAFKA, "setup"], check=True, stdout=subprocess.DEVNULL)
    port, controller_port = free_ports(2)
    log = directory / "broker.log"
    with background([KAFKA, "broker", directory / "broker", str(port), str(controller_port)], log) as process:
        wait_for_log(process, log, "Kafka Server started")
        yield f"127.0.0.1:{port}"
