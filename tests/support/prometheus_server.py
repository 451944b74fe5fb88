"""A real Prometheus on loopback, at its default limits, with backfilled samples or live targets."""

import contextlib
import json
import pathlib
import subprocess
import urllib.request
from collections.abc import Iterable, Iterator, Sequence

from support import ports, waiting
from support.process import Process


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
def serving(directory: pathlib.Path, targets: Sequence[str] = ()) -> Iterator[str]:
    """Yields the URL. Targets are scraped every 15 s."""
    directory.mkdir(parents=True, exist_ok=True)
    address = ports.free_address()
    job = {"job_name": "exporter", "scrape_interval": "15s", "static_configs": [{"targets": list(targets)}]}
    (directory / "config").write_text(json.dumps({"scrape_configs": [job]}))
    flags = [f"--config.file={directory}/config", f"--storage.tsdb.path={directory}/data"]
    process = Process(["prometheus", *flags, f"--web.listen-address={address}"])

    def is_ready() -> bool:
        with urllib.request.urlopen(f"http://{address}/-/ready", timeout=10) as response:
            return bool(response.status == 200)

    try:
        waiting.eventually(is_ready, "Prometheus", timeout_s=120)
        yield f"http://{address}"
    finally:
        process.stop()
