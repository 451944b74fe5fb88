"""Runs Gantry's commands, and calls its scaler as KEDA does."""

import contextlib
import json
import os
import socket
import subprocess
import time
import urllib.request
from pathlib import Path

from local_kafka import background, free_ports
from prometheus_client.parser import text_string_to_metric_families
from support.scaler_calls import ScalerClient
from support.waiting import eventually

BINARY = os.environ.get("GANTRY", Path(__file__).resolve().parents[4] / "build/release/gantry")
NEW_TOPIC_S = 5  # The scaler caches metadata for 1 ms per partition, and for at least a second.
UNCACHED = {"readingMaxAge": "100ms", "requestTimeout": "10s", "readingTimeout": "60s"}


class Gantry:
    def __init__(self, directory, binary=BINARY):
        self.directory, self.binary = directory, binary
        self.env = dict(os.environ)

    def run(self, *arguments, **env):
        return subprocess.run(
            [self.binary, *arguments], env=self.env | env, capture_output=True, text=True, check=False
        )

    def lag(self, bootstrap, group, *arguments, **env):
        done = self.run("lag", "--bootstrap-server", bootstrap, "-g", group, "-o", "json", *arguments, **env)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    def lag_error(self, bootstrap, group, *arguments, **env):
        done = self.run("lag", "--bootstrap-server", bootstrap, "-g", group, *arguments, **env)
        assert (done.returncode, done.stdout) == (1, ""), done.stderr
        return done.stderr

    @contextlib.contextmanager
    def server(self, port, *arguments):
        """Runs a server command, and checks that it survives the block and then stops cleanly."""
        log = self.directory / f"{port}.log"
        with background([self.binary, *arguments], log, self.env) as process:
            eventually(lambda: process.poll() is not None or not socket.create_connection(("127.0.0.1", port)).close())
            assert process.poll() is None, log.read_text()
            yield process
            process.terminate()
            assert process.wait(60) == 0, log.read_text()

    @contextlib.contextmanager
    def scaler(self, kafka=UNCACHED, flags=(), **config):
        port, metrics_port = free_ports(2)
        file = self.directory / f"{port}.yaml"
        file.write_text(json.dumps({"sources": {"kafka": kafka}, **config}))
        address = f"127.0.0.1:{port}"
        listeners = ["--grpc-listen", address, "--metrics-listen", f"127.0.0.1:{metrics_port}"]
        with (
            self.server(port, "scaler", "--config", file, *listeners, *flags) as process,
            ScalerClient(address, timeout_s=90) as client,
        ):
            yield KafkaTriggers(client, process.pid, metrics_port)


def scrape(port):
    """The samples of /metrics, by name and label values in the order of the label names."""
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=30) as response:
        families = text_string_to_metric_families(response.read().decode())
    samples = [sample for family in families for sample in family.samples]
    return {(s.name, *(value for _, value in sorted(s.labels.items()))): s.value for s in samples}


class KafkaTriggers:
    """The triggers of a running scaler."""

    def __init__(self, client, pid, metrics_port):
        self._client = client
        self.address, self.pid, self.metrics_port = client.address, pid, metrics_port

    def trigger(self, bootstrap, name, **options):
        """A trigger on the topic and group `name`, with a threshold so high that no cap applies."""
        defaults = {"source": "kafka", "bootstrapServers": bootstrap, "topic": name, "consumerGroup": name}
        return Trigger(self._client, name, defaults | {"lagThreshold": "100000"} | options)


class Trigger:
    """A call that fails returns the error's text instead of a value."""

    pause_s = 0.11  # before each call, so that the last reading is older than UNCACHED allows

    def __init__(self, client, name, metadata):
        self._client, self._name, self._metadata = client, name, metadata
        self._is_new = True

    def active(self):
        return self._call(self._client.active)

    def value(self, metric="lag"):
        return self._call(self._client.value, metric)

    def _call(self, method, *arguments):
        """The scaler's cached metadata may be older than a test's topic, so the first call waits for it."""
        deadline = time.monotonic() + (NEW_TOPIC_S if self._is_new else 0)
        self._is_new = False
        while True:
            time.sleep(self.pause_s)
            result = method(self._name, self._metadata, *arguments)
            if "does not exist" not in str(result) or time.monotonic() >= deadline:
                return result
