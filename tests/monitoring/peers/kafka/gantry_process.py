"""Runs Gantry's commands, and calls its scaler as KEDA does."""

import contextlib
import json
import os
import socket
import struct
import subprocess
import time
import urllib.request
from pathlib import Path

import confluent_kafka
import grpc
from kafka_broker import eventually
from local_kafka import background, free_ports
from prometheus_client.parser import text_string_to_metric_families

BINARY = os.environ.get("GANTRY", Path(__file__).resolve().parents[4] / "build/release/gantry")
UNCACHED = {"readingMaxAge": "100ms", "requestTimeout": "10s", "readingTimeout": "60s"}


class Gantry:
    def __init__(self, directory, newest_library=False):
        self.directory = directory
        self.env = dict(os.environ)
        if os.environ.get("GANTRY_RDKAFKA", "").startswith("/"):
            self.env["LD_LIBRARY_PATH"] = os.environ["GANTRY_RDKAFKA"]
        elif newest_library or os.environ.get("GANTRY_RDKAFKA") == "newest":
            [library] = Path(confluent_kafka.__file__).parents[1].glob("confluent_kafka.libs/librdkafka*")
            (directory / "librdkafka.so.1").symlink_to(library)
            self.env["LD_LIBRARY_PATH"] = str(directory)

    def run(self, *arguments, **env):
        return subprocess.run([BINARY, *arguments], env=self.env | env, capture_output=True, text=True, check=False)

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
        with background([BINARY, *arguments], log, self.env) as process:
            eventually(lambda: process.poll() is not None or not socket.create_connection(("127.0.0.1", port)).close())
            assert process.poll() is None, log.read_text()
            yield process
            process.terminate()
            assert process.wait(60) == 0, log.read_text()

    @contextlib.contextmanager
    def scaler(self, kafka=UNCACHED, **config):
        port, metrics_port = free_ports(2)
        file = self.directory / f"{port}.yaml"
        file.write_text(json.dumps({"sources": {"kafka": kafka}, **config}))
        address = f"127.0.0.1:{port}"
        listeners = ["--grpc-listen", address, "--metrics-listen", f"127.0.0.1:{metrics_port}"]
        with (
            self.server(port, "scaler", "--config", file, *listeners) as process,
            grpc.insecure_channel(address, [("grpc.enable_http_proxy", 0)]) as channel,
        ):
            yield Scaler(process.pid, address, metrics_port, channel)


def scrape(port):
    """The samples of /metrics, by name and label values in the order of the label names."""
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=30) as response:
        families = text_string_to_metric_families(response.read().decode())
    samples = [sample for family in families for sample in family.samples]
    return {(s.name, *(value for _, value in sorted(s.labels.items()))): s.value for s in samples}


def field(number, payload):
    """A length-delimited protobuf field; the requests of proto/externalscaler.proto have no other kind."""
    header, size = [number << 3 | 2], len(payload)
    while size > 0x7F:
        header.append(size & 0x7F | 0x80)
        size >>= 7
    return bytes([*header, size]) + payload


class Scaler:
    def __init__(self, pid, address, metrics_port, channel):
        self.pid = pid
        self.address = address
        self.metrics_port = metrics_port
        self._channel = channel

    def trigger(self, bootstrap, name, **options):
        """A trigger on the topic and group `name`, with a threshold so high that no cap applies."""
        defaults = {"source": "kafka", "bootstrapServers": bootstrap, "topic": name, "consumerGroup": name}
        return Trigger(self._channel, name, defaults | {"lagThreshold": "100000"} | options)


class Trigger:
    """A call that fails returns the error's text instead of a value."""

    pause_s = 0.11  # before each call, so that the last reading is older than UNCACHED allows

    def __init__(self, channel, name, metadata):
        self._channel = channel
        entries = [field(3, field(1, key.encode()) + field(2, value.encode())) for key, value in metadata.items()]
        self._reference = field(1, name.encode()) + field(2, b"tests") + b"".join(entries)

    def _call(self, method, request, decode):
        time.sleep(self.pause_s)
        try:
            return decode(self._channel.unary_unary(f"/externalscaler.ExternalScaler/{method}")(request, timeout=90))
        except grpc.RpcError as error:
            return error.details()

    def active(self):
        return self._call("IsActive", self._reference, lambda response: response == b"\x08\x01")

    def value(self, metric="lag"):
        def decode(response):
            # The double is the last field, and protobuf omits it when it is zero.
            return 0 if response.endswith(metric.encode()) else struct.unpack("<d", response[-8:])[0]

        return self._call("GetMetrics", field(1, self._reference) + field(2, metric.encode()), decode)
