"""The three ways to read lag: `gantry lag`, the scaler and the exporter."""

import json
import re
import time
import urllib.request

from support import gantry
from support.process import Process
from support.scaler_calls import Scaler
from support.waiting import settles

FLAGS = {"tagFilter": "--tag-filter", "sqlFilter": "--sql-filter", "expectedBrokers": "--expected-brokers"}


def _start_exporter(stack, *flags):
    """Returns the address of its metrics."""
    process = Process([gantry.path(), "exporter", *flags])
    stack.callback(process.stop)

    def address(process):
        return re.search(r"http://(\S+)/metrics", "\n".join(process.out + process.err))

    process.wait_for(address, 60, "the listen address")
    return address(process)[1]


class Readers:
    """Methods take trigger options as keywords, and return None for an unknown value."""

    def __init__(self, stack, namesrv, *exporter_flags):
        self._namesrv = namesrv
        self._scaler = stack.enter_context(Scaler())
        stack.callback(self._scaler.process.stop)
        flags = ["--namesrv", namesrv, "--listen=127.0.0.1:0", "--interval=2s", *exporter_flags]
        self._metrics = _start_exporter(stack, *flags)
        self.scaler_error = None
        self.last_call_s = 0

    def cli(self, topic, group, **options):
        flags = [f"{FLAGS[name]}={value}" for name, value in options.items() if name in FLAGS]
        done = gantry.command("lag", "-n", self._namesrv, "-t", topic, "-g", group, "-o", "json", *flags, check=False)
        return json.loads(done.stdout) if done.returncode == 0 else {"error": done.stderr}

    def _call(self, method, topic, group, options, *arguments):
        metadata = {"nameServers": self._namesrv, "topics": topic, "consumerGroup": group, "lagThreshold": 100_000}
        began = time.monotonic()
        result = method("workers", metadata | options, *arguments)
        self.last_call_s = time.monotonic() - began
        if isinstance(result, str):
            self.scaler_error, result = result, None
        return result

    def scaler(self, topic, group, metric="lag", **options):
        return self._call(self._scaler.value, topic, group, options, metric)

    def active(self, topic, group, **options):
        return self._call(self._scaler.active, topic, group, options)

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
