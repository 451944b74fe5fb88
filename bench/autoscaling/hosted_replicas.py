"""Lets `gantry up` scale applications whose replicas share one JVM (ReplicaServer.java).

Importing this module makes the helpers of the Kafka tests and of the Streams example importable.
"""

import contextlib
import json
import math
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
from local_kafka import WORD_COUNT, background, free_ports, wait_for_log  # noqa: E402
from support import java  # noqa: E402
from support.waiting import eventually  # noqa: E402

[HOST_PORT] = free_ports(1)
Host = contextlib.AbstractContextManager[subprocess.Popen[bytes]]


def instance_at(port: int, delay_s: int = 0) -> list[str]:
    """A replica: it runs an instance in the shared JVM, and ends when that has closed."""
    script = (
        f"sleep {delay_s}; exec 3<>/dev/tcp/127.0.0.1/{port}; trap 'echo stop >&3' TERM; env >&3; echo >&3; "
        "(trap '' TERM; exec cat <&3) & wait; wait"
    )
    return ["bash", "-c", script]


INSTANCE = instance_at(HOST_PORT)


def shared_jvm(directory: Path) -> Host:
    """Hosts Kafka Streams applications."""
    home = subprocess.check_output([WORD_COUNT, "setup"], text=True).strip()
    libraries = f"{home}/classes:{home}/lib/*"
    return hosting(directory, libraries, "gantry.wordcount.ReplicaHost", ["ReplicaHost.java"])


def kafka_client_host(directory: Path, port: int = HOST_PORT) -> Host:
    """Hosts the Java clients of the folder kafka_clients."""
    clients = Path(__file__).resolve().with_name("kafka_clients")
    build = 'source examples/kafka-streams/maven-cache.sh; cached_build kafka-clients "$0" compile'
    home = subprocess.check_output(["bash", "-c", build, clients / "java"], cwd=ROOT, text=True).strip()
    services = directory / "META-INF/services"
    services.mkdir(parents=True)
    (services / "org.apache.kafka.connect.sink.SinkConnector").write_text("gantry.wordcount.ConnectWorker$Sink\n")
    sources = [str(source.relative_to(clients.parent)) for source in clients.glob("*.java")]
    return hosting(directory, f"{home}/lib/*", "gantry.wordcount.ClientHost", sources, port)


def rocketmq_client_host(directory: Path, port: int = HOST_PORT, *jars: Path) -> Host:
    """Hosts RocketMQ's Java push consumers."""
    home = subprocess.check_output([java.SCRIPT, "setup"], text=True).strip()
    libraries = ":".join([f"{home}/lib/*", *map(str, jars)])
    return hosting(directory, libraries, "gantry.bench.RocketmqHost", ["RocketmqHost.java"], port)


@contextlib.contextmanager
def hosting(
    directory: Path, libraries: str, main: str, files: list[str], port: int = HOST_PORT
) -> Iterator[subprocess.Popen[bytes]]:
    classes = f"{directory}:{libraries}"
    sources = [Path(__file__).parent / name for name in ("ReplicaServer.java", *files)]
    subprocess.run(["javac", "-cp", classes, "-d", directory, *sources], check=True)
    options = ["-Xmx3g", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", f"-Djava.io.tmpdir={directory}"]
    options += ["-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", f"-Duser.home={directory}"]
    options += ["-Drmq.logback.configurationFile=rmq.client.logback.xml"]  # The servers' jars have their own.
    log = directory / "host.log"
    with background(["java", *options, "-cp", classes, main, str(port)], log) as host:
        wait_for_log(host, log, "listening")
        yield host


@contextlib.contextmanager
def work_directory(keep: Path | None) -> Iterator[Path]:
    with tempfile.TemporaryDirectory(prefix="gantry-kafka-") as temporary:
        if keep:
            keep.mkdir(parents=True)
        yield keep.resolve() if keep else Path(temporary)


def deployment(name: str, replicas: int, variables: dict[str, str], command: list[str] = INSTANCE) -> dict[str, Any]:
    container = {"name": "app", "command": command, "env": [{"name": k, "value": v} for k, v in variables.items()]}
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}}
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": template}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec}


def waits_s(handled: Path, sent_at: list[float], start: float) -> tuple[list[float], int]:
    """The wait of each message that was sent after `start`, and the number of repeated deliveries."""
    deliveries = [line.split() for line in handled.read_text().splitlines()]
    began_ms = {int(number): int(at_ms) for number, at_ms in reversed(deliveries)}  # The first delivery wins.
    waits = [began_ms.get(number, math.inf) / 1000 - at for number, at in enumerate(sent_at) if at >= start]
    return waits, len(deliveries) - len(began_ms)


@contextlib.contextmanager
def gantry_up(
    objects: list[dict[str, Any]], directory: Path, binary: str = str(BINARY)
) -> Iterator[Callable[[], dict[str, Any]]]:
    """Runs the manifests, and yields a function that reads the state of each ScaledObject, by its name."""
    (directory / "all.yaml").write_text(yaml.safe_dump_all(objects))
    [port] = free_ports(1)
    files = [f"--file={directory}/all.yaml", f"--logs={directory}/logs", f"--volumes={directory}/volumes"]
    command = [binary, "up", *files, f"--http=127.0.0.1:{port}", "--stop-timeout=30s"]

    def scaled_objects() -> dict[str, Any]:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/api/state", timeout=60) as response:
            return {one["name"]: one for one in json.load(response)["scaled_objects"]}

    with background(command, directory / "up.log") as up:
        eventually(scaled_objects, "gantry up")
        yield scaled_objects
        up.terminate()
        up.wait(60)
