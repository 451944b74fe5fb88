"""Load generators and servers that several benchmarks use."""

import itertools
import json
import struct
import subprocess
import sys
import uuid
from typing import Any

from support import java, ports, wire
from support.codes import GET_ROUTEINFO_BY_TOPIC
from support.usage import cpu_seconds

from .benchmark import Run, current_build
from .rounds import Figures, Measure, Metric

# The same build generates the load for every contender, also while GANTRY names the baseline.
GENERATOR = current_build()
RATE = Metric("per_s", "Messages per second", higher_is_better=True)
P50 = Metric("p50_ms", "p50 latency, ms")
P99 = Metric("p99_ms", "p99 latency, ms")
CPU = Metric("cpu_us", "CPU per message, µs")
STOCK_FILE_SIZES = (
    "mappedFileSizeCommitLog=1073741824",
    "mappedFileSizeConsumeQueue=6000000",
    "maxIndexNum=20000000",
    "maxHashSlotNum=5000000",
)


def java_request(code: int, fields: dict[str, str], body: bytes = b"", flag: int = 0, opaque: int = 1) -> bytes:
    """A frame as Apache's clients and brokers write it: compact JSON, with its members in their order."""
    header = {"code": code, "extFields": fields, "flag": flag, "language": "JAVA", "opaque": opaque}
    text = json.dumps(header | {"serializeTypeCurrentRPC": "JSON", "version": 477}, separators=(",", ":")).encode()
    return struct.pack(">ii", 4 + len(text) + len(body), len(text)) + text + body


def require_java() -> None:
    if reason := java.setup():
        sys.exit(reason)


def gantry_bench(*arguments: object) -> list[dict[str, Any]]:
    command = [str(GENERATOR), "bench", *map(str, arguments), "-o", "json"]
    output = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=1800).stdout
    return [json.loads(line) for line in output.splitlines()]


def generated_load(target: str, pid: int, *arguments: object) -> Measure:
    """One case of `gantry bench broker` against NAMESRV or NAMESRV/PROXY. The CPU time is that of `pid`."""

    def measure() -> Figures:
        (row,) = gantry_bench("broker", "--target", f"target={target}@{pid}", *arguments)
        figures: Figures = {key: row[key] for key in ("p50_ms", "p99_ms", "failed")}
        return figures | {"per_s": row["ops_per_s"], "cpu_us": row["server_us_per_op"]}

    return measure


class JavaProducer:
    """The stock Java client, which sends 1 KiB messages with 64 in flight."""

    CASES = {"64 threads": "sync", "Asynchronous, 64 in flight": "async"}

    def __init__(self, run: Run) -> None:
        require_java()
        self._driver = java.Driver(run.directory())
        run.callback(self._driver.close)
        self._seconds = run.size(3, 1)
        self._groups = (f"load-{number}" for number in itertools.count())

    def load(self, address: str, topic: str, pid: int, kind: str) -> Measure:
        def measure() -> Figures:
            before = cpu_seconds(pid)
            options = {"namesrv": address, "topic": topic, "group": next(self._groups), "kind": kind}
            result = self._driver.run("load", **options, seconds=self._seconds, timeout_s=60)
            sent = result["per_s"] * (self._seconds + 1)  # The client sends for a second before it counts.
            return {
                "per_s": result["per_s"],
                "p50_ms": result["p50_us"] / 1e3 if sent else None,
                "p99_ms": result["p99_us"] / 1e3 if sent else None,
                "cpu_us": (cpu_seconds(pid) - before) / sent * 1e6 if sent else None,
                "failed": result["failed"],
            }

        return measure


def create_topic(namesrv: str) -> str:
    topic = f"load-{uuid.uuid4().hex[:8]}"
    command = [str(GENERATOR), "topic", "create", topic, "--queues", "8", "--namesrv", namesrv]
    subprocess.run(command, stdout=subprocess.DEVNULL, check=True, timeout=60)
    wire.wait_until(
        lambda: wire.call(namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": topic}).code == 0, 60, f"route of {topic}"
    )
    return topic


class ApacheBroker:
    """A name server and a broker in separate JVMs, with RocketMQ's default file sizes."""

    def __init__(self, run: Run, *settings: str) -> None:
        require_java()
        namesrv_port, port = ports.free(1), ports.free(4) + 2
        self.namesrv, self.broker = f"127.0.0.1:{namesrv_port}", f"127.0.0.1:{port}"
        self._processes = [java.namesrv(run.directory(), namesrv_port)]
        run.callback(self.kill)
        self._processes.append(java.broker(run.directory(), port, self.namesrv, *STOCK_FILE_SIZES, *settings))
        self.pid: int = self._processes[-1].pid
        wire.wait_for_broker(self.namesrv)

    def kill(self) -> None:
        while self._processes:
            self._processes.pop().kill()
