"""Scales real Kafka Streams applications with the unedited output of `gantry init`. `kafka_streams` calls it.

The applications read the same topic at the same time, and their instances share one JVM.
"""

import collections
import contextlib
import itertools
import json
import os
import subprocess
import threading
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml
from confluent_kafka import Consumer, TopicPartition
from hosted_replicas import INSTANCE, gantry_up, shared_jvm, work_directory

# isort: split
from gantry_process import BINARY
from kafka_broker import Broker
from local_kafka import background, wait_for_log
from support.waiting import eventually

INPUT = "lines"
PARTITIONS = 6
CAPACITY = 4  # Records a second of one instance.
TARGET_S = 60
KEYS = 60
WORDS_PER_RECORD = 9
STATE_PER_PARTITION = 12_000  # Changelog records; acceptable.recovery.lag is 10,000.
WATCH_S = 100
WATCH_RATE = 6
# Two of the manual's settings for production, and no record cache, so that every input has an output.
SETTINGS = {
    "STREAMS_ACCEPTABLE_RECOVERY_LAG": "1000000",
    "RECORD_COST_MS": str(1000 // CAPACITY),
    "STREAMS_MAX_POLL_RECORDS": "4",
    "STREAMS_STATESTORE_CACHE_MAX_BYTES": "0",
    # These two only make idle instances cheaper.
    "STREAMS_POLL_MS": "1000",
    "STREAMS_FETCH_MAX_WAIT_MS": "2000",
}

Phases = Sequence[tuple[float, float]]  # Records a second, and seconds.


@dataclass
class Run:
    """One application. The fields after `kind` are its results."""

    name: str
    settings: dict[str, str]
    commit_s: int
    kind: str  # A StatefulSet starts with state, and keeps it.
    manifest: dict[str, Any] = field(default_factory=dict)
    replicas: list[tuple[float, int]] = field(default_factory=list)  # By seconds since the load began.
    delays_s: list[float] = field(default_factory=list)
    is_exact: bool = False  # Every record was counted once.

    def environment(self, bootstrap: str) -> dict[str, str]:
        return {
            **SETTINGS,
            **self.settings,
            "KAFKA_BOOTSTRAP_SERVERS": bootstrap,
            "INPUT_TOPIC": INPUT,
            "OUTPUT_TOPIC": f"out-{self.name}",
            "STREAMS_APPLICATION_ID": self.name,
            "STREAMS_COMMIT_INTERVAL_MS": str(self.commit_s * 1000),
        }

    def scale_events(self) -> int:
        return sum(before != after for (_, before), (_, after) in itertools.pairwise(self.replicas))

    def replica_hours(self) -> float:
        return sum(count * (end - at) for (at, count), (end, _) in itertools.pairwise(self.replicas)) / 3600


class Load:
    """Sends records whose key is also their first word, and remembers when."""

    def __init__(self, broker: Broker) -> None:
        self.producer = broker.producer()
        self.sent: dict[str, list[float]] = collections.defaultdict(list)
        self.count = 0

    def send(self, rate: float, seconds: float, stop: threading.Event | None = None) -> None:
        start = time.time()
        for number in range(round(rate * seconds)):
            time.sleep(max(0, start + number / rate - time.time()))
            if stop and stop.is_set():
                break
            words = [f"w{position}-{self.count % KEYS}" for position in range(WORDS_PER_RECORD)]
            self.producer.produce(INPUT, " ".join(words), words[0], self.count % PARTITIONS)
            self.producer.poll(0)
            self.sent[words[0]].append(time.time())
            self.count += 1
        self.producer.flush()

    def send_phases(self, phases: Phases) -> None:
        for rate, seconds in phases:
            self.send(rate, seconds)


def create_topics(broker: Broker, run: Run) -> None:
    broker.create_topic(f"out-{run.name}", config={"message.timestamp.type": "LogAppendTime"})
    if run.kind != "StatefulSet":
        return
    changelog = f"{run.name}-counts-changelog"
    broker.create_topic(changelog, PARTITIONS, config={"cleanup.policy": "compact"})
    producer = broker.producer()
    for number in range(PARTITIONS * STATE_PER_PARTITION):
        producer.produce(changelog, (1).to_bytes(8), f"old-{number}", number % PARTITIONS)
    producer.flush()


def write_manifest(run: Run, bootstrap: str, directory: Path) -> None:
    target = [f"--bootstrap-server={bootstrap}", f"--group={run.name}", f"--{run.kind.lower()}={run.name}"]
    times = [f"--watch={WATCH_S}s", f"--target-delay={TARGET_S}s"]
    done = subprocess.run([BINARY, "init", *target, *times], capture_output=True, check=True)
    (directory / f"{run.name}.init.yaml").write_bytes(done.stdout)
    run.manifest = yaml.safe_load(done.stdout)


def observe_with_init(runs: list[Run], broker: Broker, load: Load, directory: Path) -> None:
    """Lets init watch one overloaded instance of each application."""
    with contextlib.ExitStack() as stack, ThreadPoolExecutor(len(runs) + 1) as pool:
        instances = []
        for run in runs:
            state = {"STREAMS_STATE_DIR": str(directory / f"{run.name}.first")}
            env = os.environ | run.environment(broker.bootstrap) | state
            log = directory / f"{run.name}.first.log"
            instances.append((stack.enter_context(background(INSTANCE, log, env)), log))
        for process, log in instances:
            wait_for_log(process, log, "state RUNNING")
        stop = threading.Event()
        stack.callback(stop.set)
        sending = pool.submit(load.send, WATCH_RATE, 3 * WATCH_S, stop)
        time.sleep(max(run.commit_s for run in runs) + 5)  # A group has no topics before its first commit.
        list(pool.map(lambda run: write_manifest(run, broker.bootstrap, directory), runs))
        stop.set()
        sending.result()
        for run in runs:
            eventually(lambda run=run: len(outputs(broker, run, load)) >= load.count, f"end of {run.name}'s backlog")
        for process, _ in instances:
            process.terminate()
        for process, _ in instances:
            process.wait(60)


def workload(run: Run, bootstrap: str) -> dict[str, Any]:
    container = {
        "name": "app",
        "command": INSTANCE,
        "env": [{"name": name, "value": value} for name, value in run.environment(bootstrap).items()],
        "volumeMounts": [{"name": "state", "mountPath": "/state"}],
    }
    pod: dict[str, Any] = {"containers": [container]}
    local = {"gantry/local-env": json.dumps({"STREAMS_STATE_DIR": "$(GANTRY_VOLUME_STATE)"})}
    labels = {"app": run.name}
    spec: dict[str, Any] = {"selector": {"matchLabels": labels}}
    spec["template"] = {"metadata": {"labels": labels}, "spec": pod}
    if run.kind == "StatefulSet":
        claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
        spec["volumeClaimTemplates"] = [{"metadata": {"name": "state"}, "spec": claim}]
        spec |= {"serviceName": run.name, "podManagementPolicy": "Parallel"}
    else:
        pod["volumes"] = [{"name": "state", "emptyDir": {}}]
    metadata = {"name": run.name, "annotations": local}
    return {"apiVersion": "apps/v1", "kind": run.kind, "metadata": metadata, "spec": spec}


def scale_under_load(runs: list[Run], broker: Broker, load: Load, phases: Phases, directory: Path) -> None:
    """Runs all applications in one `gantry up`, and writes its explanations to explain.jsonl."""
    objects = [one for run in runs for one in (workload(run, broker.bootstrap), run.manifest)]
    with gantry_up(objects, directory) as scaled_objects, ThreadPoolExecutor(1) as pool:
        for run in runs:
            eventually(lambda run=run: is_running(run, directory / "logs"), f"first instance of {run.name}")
        start = time.time()
        sending = pool.submit(load.send_phases, phases)
        with (directory / "explain.jsonl").open("w", buffering=1) as log:
            while not sending.done():
                state, second = scaled_objects(), time.time() - start
                for run in runs:
                    run.replicas.append((second, state[run.name]["current"]))
                print(json.dumps({"second": round(second), "objects": state}), file=log)
                time.sleep(3)
        sending.result()
        for run in runs:
            eventually(lambda run=run: len(outputs(broker, run, load)) >= load.count, f"end of {run.name}'s backlog")


def is_running(run: Run, logs: Path) -> bool:
    return any("state RUNNING" in log.read_text() for log in logs.glob(f"*{run.name}*"))


def outputs(broker: Broker, run: Run, load: Load) -> list[tuple[str, int, float]]:
    """Returns the key, count and time of the results for each record's first word."""
    settings = {"bootstrap.servers": broker.bootstrap, "group.id": "observer", "enable.auto.commit": False}
    results = []
    with contextlib.closing(Consumer(settings | {"enable.partition.eof": True})) as consumer:
        consumer.assign([TopicPartition(f"out-{run.name}", 0, 0)])
        while (record := consumer.poll(60)) is not None and not record.error():
            if (key := (record.key() or b"").decode()) in load.sent:
                results.append((key, int.from_bytes(record.value() or b""), record.timestamp()[1] / 1000))
    return results


def check_outputs(run: Run, broker: Broker, load: Load, since: float) -> None:
    """Sets the run's delays, and whether its counts are exact. A key's nth result belongs to its nth record."""
    results = collections.defaultdict(list)
    for key, count, at in outputs(broker, run, load):
        results[key].append((count, at))
    run.is_exact = True
    for key, times in load.sent.items():
        expected = [1 if run.settings.get("STATEFUL") == "false" else n + 1 for n in range(len(times))]
        run.is_exact &= [count for count, _ in results[key]] == expected
        run.delays_s += [at - sent for sent, (_, at) in zip(times, results[key], strict=False) if sent >= since]


def run_all(runs: list[Run], phases: Phases, keep: Path | None) -> None:
    """Lets init watch each application, scales them under `phases`, and fills in their results."""
    with work_directory(keep) as directory, Broker(directory / "broker") as broker, shared_jvm(directory):
        broker.create_topic(INPUT, PARTITIONS)
        for run in runs:
            create_topics(broker, run)
        load = Load(broker)
        observe_with_init(runs, broker, load, directory)
        since = time.time()
        scale_under_load(runs, broker, load, phases, directory)
        for run in runs:
            check_outputs(run, broker, load, since)
