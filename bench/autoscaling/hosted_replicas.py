"""Lets `gantry up` scale Kafka applications whose replicas share one JVM (ReplicaHost.java).

Importing this module makes the helpers of the Kafka tests and of the Streams example importable.
"""

import contextlib
import json
import subprocess
import sys
import tempfile
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import yaml

ROOT = Path(__file__).resolve().parents[2]
sys.path += [
    str(ROOT / folder)
    for folder in ("tests/monitoring/peers/kafka", "tests", "tests/autoscaling/peers/e2e", "examples/kafka-streams")
]

from gantry_process import BINARY  # noqa: E402
from kafka_broker import eventually  # noqa: E402
from local_kafka import WORD_COUNT, background, free_ports, wait_for_log  # noqa: E402

[HOST_PORT] = free_ports(1)
# A replica: it runs an instance in the shared JVM, and ends when that has closed.
INSTANCE = [
    "bash",
    "-c",
    f"exec 3<>/dev/tcp/127.0.0.1/{HOST_PORT}; trap 'echo stop >&3' TERM; env >&3; echo >&3; "
    "(trap '' TERM; exec cat <&3) & wait; wait",
]


@contextlib.contextmanager
def shared_jvm(directory: Path) -> Iterator[None]:
    home = subprocess.check_output([WORD_COUNT, "setup"], text=True).strip()
    classes = f"{directory}:{home}/classes:{home}/lib/*"
    sources = [ROOT / "bench/autoscaling/ReplicaHost.java", ROOT / "bench/autoscaling/PlainConsumer.java"]
    subprocess.run(["javac", "-cp", classes, "-d", directory, *sources], check=True)
    options = ["-Xmx3g", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", f"-Djava.io.tmpdir={directory}"]
    options += ["-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"]
    log = directory / "host.log"
    with background(["java", *options, "-cp", classes, "gantry.wordcount.ReplicaHost", str(HOST_PORT)], log) as host:
        wait_for_log(host, log, "listening")
        yield


@contextlib.contextmanager
def work_directory(keep: Path | None) -> Iterator[Path]:
    with tempfile.TemporaryDirectory(prefix="gantry-kafka-") as temporary:
        if keep:
            keep.mkdir(parents=True)
        yield keep.resolve() if keep else Path(temporary)


@contextlib.contextmanager
def gantry_up(objects: list[dict[str, Any]], directory: Path) -> Iterator[Callable[[], dict[str, Any]]]:
    """Runs the manifests, and yields a function that reads the state of each ScaledObject, by its name."""
    (directory / "all.yaml").write_text(yaml.safe_dump_all(objects))
    [port] = free_ports(1)
    files = [f"--file={directory}/all.yaml", f"--logs={directory}/logs", f"--volumes={directory}/volumes"]
    command = [BINARY, "up", *files, f"--http=127.0.0.1:{port}", "--stop-timeout=30s"]

    def scaled_objects() -> dict[str, Any]:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/api/state", timeout=60) as response:
            return {one["name"]: one for one in json.load(response)["scaled_objects"]}

    with background(command, directory / "up.log") as up:
        eventually(scaled_objects, "gantry up")
        yield scaled_objects
        up.terminate()
        up.wait(60)
