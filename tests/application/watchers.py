"""The roles that only read: two scalers, an exporter, and an operator who runs commands."""

import concurrent.futures
import contextlib
import json
import re
import urllib.request

from support import gantry, ports
from support.process import Process
from support.scaler_calls import Scaler

from .pods import keep_log

HPA_INTERVAL_S = 15
COMMAND_INTERVAL_S = 3


class Watchers:
    def __init__(self, roles, namesrv, directory, stack, security):
        self._roles, self._namesrv, self._directory = roles, namesrv, directory
        self._security = security
        security.allow_scaler(namesrv)
        self._servers = stack.enter_context(contextlib.ExitStack())
        self._pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(8))
        self._exporter_address = ports.free_address()
        self.restart()

    def restart(self):
        self._servers.close()
        self.scalers = [Scaler(*self._security.options("scaler")) for _ in range(2) if "scaler" in self._roles]
        self.processes = [scaler.process for scaler in self.scalers]
        if "exporter" in self._roles:
            options = "--namesrv", self._namesrv, "--listen", self._exporter_address
            self.processes.append(Process([gantry.path(), "exporter", *options, *self._security.options("exporter")]))
        for process in self.processes:
            keep_log(self._servers, process, self._directory / f"{process.command[1]}-{process.pid}.log")

    def command(self, *arguments, **options):
        """Runs one of Gantry's commands on the cluster, as its administrator."""
        return gantry.command(*arguments, "--namesrv", self._namesrv, *self._security.options("commands"), **options)

    def _trigger(self, group, **options):
        options |= self._security.trigger_options
        return {"nameServers": self._namesrv, "topic": group.topic, "consumerGroup": group.name, **options}

    def poll_scalers(self, groups):
        """Makes KEDA's calls for a delay target on each group."""

        def poll(scaler, group):
            trigger = self._trigger(group, targetDelaySeconds=30)
            scaler.active(group.name, trigger)
            scaler.value(group.name, trigger)

        for call in [self._pool.submit(poll, scaler, group) for group in groups for scaler in self.scalers]:
            call.result()

    def run_a_command(self, random, groups):
        """It may fail during an event, but must not crash."""
        deployment = random.choice(sorted({group.deployment for group in groups}))
        group = random.choice([group for group in groups if group.deployment == deployment])
        commands = (
            ("lag", "--topic", group.topic, "--group", group.name, "--delayed"),
            ("group", "describe", group.name),
            ("group", "list"),
            ("topic", "describe", group.topic),
            ("doctor",),
            ("doctor", "--pull-via-pop", group.name),
            ("init", "--group", group.name, "--deployment", deployment, "--watch", "5s"),
        )
        self.command(*random.choice(commands), check=False, timeout_s=300)

    def lag_readers(self):
        """Functions from a group to its lag without retries, or to the reason why that is unknown."""
        readers = {"scaler": self._scaler_lag, "exporter": self._exporter_lag, "commands": self._command_lag}
        return {role: reader for role, reader in readers.items() if role in self._roles}

    def _scaler_lag(self, group):
        trigger = self._trigger(group, includeRetry="false", allowIdleConsumers="true")
        value = self.scalers[0].value(f"{group.name}-lag", trigger)
        return f"{value:g}" if isinstance(value, float) else value

    def _exporter_lag(self, group):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{self._exporter_address}/metrics", timeout=30) as response:
            samples = re.findall(r"^gantry_rocketmq_group_lag_messages\{(.*)\} (\S+)", response.read().decode(), re.M)
        wanted = {f'group="{group.name}"', f'topic="{group.topic}"'}
        return next((value for labels, value in samples if wanted <= set(labels.split(","))), "no series")

    def _command_lag(self, group):
        done = self.command("lag", "-t", group.topic, "-g", group.name, "-o", "json", check=False)
        return str(json.loads(done.stdout)["lag"]) if done.stdout else done.stderr
