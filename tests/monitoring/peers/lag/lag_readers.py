"""The three ways to read lag: `gantry lag`, the scaler and the exporter."""

import json
import re
import subprocess
import time
import urllib.request

import grpc
from support import gantry
from support.process import Process

FLAGS = {"tagFilter": "--tag-filter", "sqlFilter": "--sql-filter", "expectedBrokers": "--expected-brokers"}
SETTLE_TIMEOUT_S = 120


def settles(read, expected):
    deadline = time.monotonic() + SETTLE_TIMEOUT_S
    while (actual := read()) != expected and time.monotonic() < deadline:
        time.sleep(0.5)
    assert actual == expected, f"expected {expected}, got {actual}"


def _serve(stack, pattern, *arguments):
    process = Process([gantry.path(), *arguments])
    stack.callback(process.stop)

    def address(process):
        return re.search(pattern, "\n".join(process.out + process.err))

    process.wait_for(address, 60, "the listen address")
    return address(process)[1]


def _protoc(option, data):
    return subprocess.check_output(["protoc", option, "externalscaler.proto"], cwd=gantry.ROOT / "proto", input=data)


class Readers:
    """Methods take trigger options as keywords, and return None for an unknown value."""

    def __init__(self, stack, namesrv, *exporter_flags):
        self._namesrv = namesrv
        scaler = _serve(stack, r"scaler on ([\d.:]+)", "scaler", "--grpc-listen=127.0.0.1:0")
        self._channel = stack.enter_context(grpc.insecure_channel(scaler, [("grpc.enable_http_proxy", 0)]))
        flags = ["--namesrv", namesrv, "--listen=127.0.0.1:0", "--interval=2s", *exporter_flags]
        self._metrics = _serve(stack, r"http://(\S+)/metrics", "exporter", *flags)
        self.scaler_error = None
        self.last_call_s = 0

    def cli(self, topic, group, **options):
        flags = [f"{FLAGS[name]}={value}" for name, value in options.items() if name in FLAGS]
        done = gantry.command("lag", "-n", self._namesrv, "-t", topic, "-g", group, "-o", "json", *flags, check=False)
        return json.loads(done.stdout) if done.returncode == 0 else {"error": done.stderr}

    def _reference(self, topic, group, options):
        metadata = {"nameServers": self._namesrv, "topics": topic, "consumerGroup": group, "lagThreshold": 100_000}
        entries = (f'scalerMetadata {{key: "{key}" value: "{value}"}}' for key, value in (metadata | options).items())
        return f'name: "workers" namespace: "test" {" ".join(entries)}'

    def _call(self, method, request_type, request):
        encoded = _protoc(f"--encode=externalscaler.{request_type}", request.encode())
        began = time.monotonic()
        try:
            response = self._channel.unary_unary(f"/externalscaler.ExternalScaler/{method}")(encoded, timeout=60)
        except grpc.RpcError as error:
            self.scaler_error = error.details()
            return None
        finally:
            self.last_call_s = time.monotonic() - began
        text = _protoc(f"--decode=externalscaler.{method}Response", response).decode()
        found = re.search(r"(?:metricValueFloat|result): (\S+)", text)
        return json.loads(found[1]) if found else 0  # Protobuf omits zero and false.

    def scaler(self, topic, group, metric="lag", **options):
        request = f'scaledObjectRef {{{self._reference(topic, group, options)}}} metricName: "{metric}"'
        return self._call("GetMetrics", "GetMetricsRequest", request)

    def active(self, topic, group, **options):
        return self._call("IsActive", "ScaledObjectRef", self._reference(topic, group, options))

    def series(self, name, **labels):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{self._metrics}/metrics", timeout=30) as response:
            for line in response.read().decode().splitlines():
                if line.startswith((name + "{", name + " ")) and all(
                    f'{key}="{value}"' in line for key, value in labels.items()
                ):
                    return float(line.split()[-1])
        return None

    def cycles(self):
        return self.series("gantry_exporter_cycles_total")

    def exporter(self, metric, **labels):
        return self.series(f"gantry_rocketmq_group_{metric}", **labels)

    def expect(self, lag, topic, group, **options):
        """Waits until all three report this lag, and the trigger's activity agrees with it."""

        def read():
            return {
                "cli": self.cli(topic, group, **options).get("lag"),
                "scaler": self.scaler(topic, group, **options),
                "exporter": self.exporter("lag_messages", topic=topic, group=group),
                "active": self.active(topic, group, **options),
            }

        settles(read, {"cli": lag, "scaler": lag, "exporter": lag, "active": None if lag is None else lag > 0})
