"""A real Prometheus on loopback, at its default limits, with backfilled samples or live targets."""

import contextlib
import functools
import json
import pathlib
import struct
import subprocess
import urllib.request
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from support import ports, waiting
from support.process import Process

STALE_MARKER = struct.pack("<Q", 0x7FF0000000000002)


class Series(NamedTuple):
    name: str
    labels: dict[str, str]
    samples: Sequence[tuple[int, float | None]]  # by time in seconds; None is a staleness marker

    def lines(self) -> Iterator[str]:
        """For backfill(), which cannot store staleness markers."""
        pairs = ",".join(f"{key}={json.dumps(value)}" for key, value in self.labels.items())
        return (f"{self.name}{{{pairs}}} {value} {time_s}\n" for time_s, value in self.samples if value is not None)


def backfill(directory: pathlib.Path, lines: Iterable[str]) -> None:
    """Stores OpenMetrics lines, each with a time in seconds. It can be called again for other series."""
    directory.mkdir(parents=True, exist_ok=True)
    samples = directory / "samples"
    with samples.open("w") as file:
        file.writelines(lines)
        file.write("# EOF\n")
    command = "promtool tsdb create-blocks-from --quiet --max-block-duration=10000h openmetrics samples data"
    subprocess.run(command.split(), cwd=directory, check=True)
    samples.unlink()


@contextlib.contextmanager
def serving(
    directory: pathlib.Path, targets: Sequence[str] = (), more_flags: Sequence[str] = (), scrape_s: int = 15
) -> Iterator[str]:
    """Yields the URL."""
    directory.mkdir(parents=True, exist_ok=True)
    address = ports.free_address()
    job = {"job_name": "exporter", "scrape_interval": f"{scrape_s}s", "static_configs": [{"targets": list(targets)}]}
    (directory / "config").write_text(json.dumps({"scrape_configs": [job]}))
    flags = [f"--config.file={directory}/config", f"--storage.tsdb.path={directory}/data"]
    process = Process(["prometheus", *flags, *more_flags, f"--web.listen-address={address}"])

    def is_ready() -> bool:
        with urllib.request.urlopen(f"http://{address}/-/ready", timeout=10) as response:
            return bool(response.status == 200)

    try:
        waiting.eventually(is_ready, "Prometheus", timeout_s=120)
        yield f"http://{address}"
    finally:
        process.stop()


@functools.cache
def _varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + _varint(number >> 7)


def _field(number: int, content: bytes) -> bytes:
    return bytes([number << 3 | 2]) + _varint(len(content)) + content


def _write_request(series: Series) -> bytes:
    labels = sorted(({"__name__": series.name} | series.labels).items())
    fields = [_field(1, _field(1, key.encode()) + _field(2, value.encode())) for key, value in labels]
    for time_s, value in series.samples:
        bits = STALE_MARKER if value is None else struct.pack("<d", value)
        fields.append(_field(2, b"\x09" + bits + b"\x10" + _varint(time_s * 1000)))
    message = _field(1, b"".join(fields))
    # Snappy's block format allows one literal without any compression.
    return _varint(len(message)) + b"\xfc" + struct.pack("<I", len(message) - 1) + message


@contextlib.contextmanager
def holding(directory: pathlib.Path, all_series: Iterable[Series]) -> Iterator[str]:
    """Yields the URL of a server that got these series, of up to 30 days, by remote write."""
    flags = ["--web.enable-remote-write-receiver", "--storage.tsdb.retention.time=1y"]
    flags += ["--storage.tsdb.min-block-duration=64d", "--storage.tsdb.max-block-duration=64d"]
    with serving(directory, more_flags=flags) as url:
        for series in all_series:
            urllib.request.urlopen(f"{url}/api/v1/write", _write_request(series), timeout=120).close()
        yield url
