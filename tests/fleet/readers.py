"""Runs the scaler, the exporter and `gantry lag` with their default settings, and records what they say."""

import concurrent.futures
import contextlib
import json
import random
import re
import threading
import urllib.request

import grpc
from support import acl, gantry, ports, usage
from support.process import Process
from support.scaler_calls import Scaler

from .record import Reading

POLL_INTERVAL_S = 15  # Of the HPA, and of Prometheus.
KEDA_INTERVAL_S = 30
POLLS_AT_ONCE = 10
COMMAND_INTERVAL_S = 4
COMMAND_REPEATS = 3
DELAY_TARGET_S = 60
_SERIES = re.compile(r"\ngantry_rocketmq_(group_lag_\w+|broker_up)\{(.*)\} (\S+)")
_LOWER_BOUND = re.compile(r"\ngantry_scaler_trigger_lower_bound\{(.*)\} 1")
_OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
_LABEL = re.compile(r'(\w+)="([^"]*)"')


def _metrics(address):
    with _OPENER.open(f"http://{address}/metrics", timeout=60) as response:
        return response.read().decode()


class Readers:
    def __init__(self, fleet, cluster, record):
        self._fleet, self._cluster, self._record = fleet, cluster, record
        self._stopping = threading.Event()
        # A poll is three calls, and another poller's reading between them would give a value the wrong mark.
        self._polling = {group.name: threading.Lock() for group in fleet.scaled_groups}

    def run(self, seed, seconds, directory):
        with contextlib.ExitStack() as stack:
            self._start_servers(directory, stack)
            self._read(seed, seconds)

    def stop(self):
        self._stopping.set()

    def _start_servers(self, directory, stack):
        self._scaler = Scaler()
        self._exporter_address = ports.free_address()
        exporter = Process([gantry.path(), "exporter", "--listen", self._exporter_address, *self._options("exporter")])
        self._processes = {"scaler": self._scaler.process, "exporter": exporter}
        for reader, process in self._processes.items():
            stack.callback(self._stop_server, process, directory / f"{reader}.log")

    @staticmethod
    def _stop_server(process, log):
        process.stop()
        log.write_text("\n".join(process.err) + "\n")

    def _read(self, seed, seconds):
        groups = self._fleet.scaled_groups
        streams = {it.name: self._scaler.watch(it.name, self._metadata(it)) for it in groups if not it.members}
        with contextlib.closing(self._scaler), concurrent.futures.ThreadPoolExecutor(3 * len(groups) + 3) as pool:
            tasks = [
                pool.submit(self._repeat, 10, POLL_INTERVAL_S, self._scrape),
                pool.submit(self._repeat, 0, COMMAND_INTERVAL_S, self._run_lag, random.Random(f"{seed} commands")),
                *(pool.submit(self._await_activation, name, stream) for name, stream in streams.items()),
            ]
            offsets = random.Random(f"{seed} pollers")
            for index, group in enumerate(groups):
                hpa_at, keda_at = 3 * (index // POLLS_AT_ONCE), offsets.uniform(0, KEDA_INTERVAL_S)
                tasks.append(pool.submit(self._repeat, hpa_at, POLL_INTERVAL_S, self._poll, group))
                tasks.append(pool.submit(self._repeat, keda_at, KEDA_INTERVAL_S, self._poll, group))
            self._stopping.wait(seconds)
            self.stop()
            for stream in streams.values():
                stream.cancel()
            for task in tasks:
                task.result()
        self._record.seconds = self._cluster.now()
        self._record.peak_memory_bytes = {name: usage.peak_memory_bytes(it.pid) for name, it in self._processes.items()}

    def _repeat(self, first_after_s, interval_s, action, *arguments):
        due = self._cluster.now() + first_after_s
        while not self._stopping.wait(due - self._cluster.now()):
            action(*arguments)
            due = max(due + interval_s, self._cluster.now())

    def _options(self, reader):
        name, secret = acl.key(reader)
        keys = ("--access-key", name, "--secret-key", secret) if self._fleet.has_acl else ()
        return "--namesrv", self._cluster.namesrv[reader], *keys

    def _metadata(self, group):
        metadata = {"nameServers": self._cluster.namesrv["scaler"], "consumerGroup": group.name}
        metadata |= {"topics": ",".join(group.trigger.topics), "lagThreshold": group.trigger.threshold}
        if group.trigger.has_delay_target:
            metadata["targetDelaySeconds"] = DELAY_TARGET_S
        else:
            metadata["allowIdleConsumers"] = "true"  # Otherwise the queue cap would hide the lag.
        if self._fleet.has_acl:  # KEDA replaces the names of the variables by their values.
            metadata["accessKeyFromEnv"], metadata["secretKeyFromEnv"] = acl.key("scaler")
        return metadata

    def _add(self, reader, group, topics, start, value, **details):
        self._record.readings.append(Reading(reader, group.name, topics, start, self._cluster.now(), value, **details))

    def _poll(self, group):
        with self._polling[group.name]:
            self._call_scaler(group)

    def _call_scaler(self, group):
        start, metadata = self._cluster.now(), self._metadata(group)
        value = self._scaler.value(group.name, metadata)
        value, error = (None, value) if isinstance(value, str) else (value, "")
        marks = _LOWER_BOUND.findall(_metrics(self._scaler.metrics))
        mark = next((dict(_LABEL.findall(it))["missing"] for it in marks if f'group="{group.name}"' in it), "")
        active = self._scaler.active(group.name, metadata)
        details = {"is_active": None if isinstance(active, str) else active, "is_lower_bound": bool(mark)}
        self._add("scaler", group, group.trigger.topics, start, value, remark=error or mark, **details)

    def _await_activation(self, name, stream):
        with contextlib.suppress(grpc.RpcError):
            for response in stream:
                if response.result:
                    self._record.activations.setdefault(name, self._cluster.now())

    def _scrape(self):
        start, series = self._cluster.now(), {}
        for metric, label_text, value in _SERIES.findall(_metrics(self._exporter_address)):
            labels = dict(_LABEL.findall(label_text))
            if metric != "broker_up":
                series.setdefault((labels["group"], labels["topic"]), {})[metric] = float(value)
            elif value == "0":
                self._record.brokers_down.append((start, labels["broker"]))
        for group in self._fleet.groups.values():
            for topic in group.topics:
                found = series.get((group.name, topic), {})
                bound = found.get("group_lag_lower_bound_messages")
                details = {"age_s": found.get("group_lag_seconds"), "is_lower_bound": bound is not None}
                details["remark"] = "an estimate" if "group_lag_estimated" in found else ""
                self._add("exporter", group, (topic,), start, found.get("group_lag_messages", bound), **details)

    def _run_lag(self, choices):
        """An operator who gets no complete lag tries again."""
        group = choices.choice(self._fleet.scaled_groups)
        topic = choices.choice(group.trigger.topics)
        # A new process cannot know a broker that the name servers have dropped, so the manual asks for this list.
        options = *self._options("commands"), "--expected-brokers", ",".join(group.brokers), "-o", "json"
        for _ in range(COMMAND_REPEATS):
            start = self._cluster.now()
            done = gantry.command("lag", "-t", topic, "-g", group.name, *options, check=False, timeout_s=120)
            output = json.loads(done.stdout or "{}")
            is_lower_bound = output.get("certainty") == "lower_bound"
            lag, age_ms = output.get("lag_at_least" if is_lower_bound else "lag"), output.get("oldest_age_ms")
            remark = "; ".join(output.get("unknown", []) + output.get("estimates", [])) or done.stderr.strip()
            details = {"age_s": age_ms and age_ms / 1000, "is_lower_bound": is_lower_bound, "remark": remark}
            self._add("commands", group, (topic,), start, lag, **details)
            if (lag is not None and not is_lower_bound) or self._stopping.is_set():
                return
