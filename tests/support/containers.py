"""Runs a pod's containers as processes in a test's network namespace, in the order in which a kubelet would.

A container of Gantry's image runs in that image's files, read-only, with its user and capabilities. Any other one
runs its `command` on this machine. There are no cgroups, seccomp profiles or restarts."""

import re
import subprocess
import sys

from . import wire
from .process import Process

CAPABILITIES = {"NET_ADMIN": 12}
IMAGE_USER = 65532

# Arguments: the root directory, the user, the capabilities to keep, the writable directories, and the command.
ENTER = """import ctypes, os, sys
root, user, kept, writable, *command = sys.argv[1:]
libc = ctypes.CDLL(None)
assert libc.mount(root.encode(), root.encode(), None, 0x1000, None) == 0  # MS_BIND
for volume in filter(None, writable.encode().split(b":")):
    assert libc.mount(volume, volume, None, 0x1000, None) == 0
assert libc.mount(None, root.encode(), None, 0x1021, None) == 0  # MS_BIND | MS_REMOUNT | MS_RDONLY
os.chroot(root), os.chdir("/")
for capability in set(range(64)) - {int(number) for number in kept.split()}:
    libc.prctl(24, capability, 0, 0, 0)  # PR_CAPBSET_DROP
libc.prctl(38, 1, 0, 0, 0)  # PR_SET_NO_NEW_PRIVS
os.setgroups([]), os.setuid(int(user))
os.execv(command[0], command)"""


class Pod:
    """Its application has started when the constructor returns. `secrets` maps names to {file name: text}."""

    def __init__(self, spec, machine, image_root, cleanup, secrets=None):
        self._spec, self._machine, self._root, self._secrets = spec, machine, image_root, secrets or {}
        self._cleanup = cleanup
        self.processes = {}
        for container in spec.get("initContainers", []):
            process = self._start(container)
            if container.get("restartPolicy") == "Always":
                self._wait_for_startup(container, process)
            else:
                assert process.wait(60) == 0, process.tail()
        for container in spec["containers"]:
            self._start(container)

    def probe(self, container, kind):
        command = self._command(container, container[kind]["exec"]["command"])
        return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)

    def stop(self):
        """Stops the application, and then the sidecars in reverse order. Returns the exit codes by name."""
        order = [*self._spec["containers"], *reversed(self._spec.get("initContainers", []))]
        return {one["name"]: self.processes[one["name"]].stop(60) for one in order}

    def _wait_for_startup(self, container, process):
        def has_started():
            assert process.code is None, process.tail()
            return self.probe(container, "startupProbe").returncode == 0

        wire.wait_until(has_started, 60, f"startup probe of {container['name']}")

    def _start(self, container):
        environment = {}

        def expand(text):
            return re.sub(r"\$\((\w+)\)", lambda match: environment.get(match[1], match[0]), text)

        for variable in container.get("env", []):
            environment[variable["name"]] = expand(variable["value"])
        self._mount_secrets(container)
        words = [*container.get("command", ["/usr/bin/gantry"]), *container.get("args", [])]
        process = Process(self._command(container, map(expand, words)), env=environment)
        self._cleanup.callback(process.kill)
        self.processes[container["name"]] = process
        return process

    def _mount_secrets(self, container):
        volumes = {one["name"]: one["secret"]["secretName"] for one in self._spec.get("volumes", []) if "secret" in one}
        for mount in (one for one in container.get("volumeMounts", []) if one["name"] in volumes):
            directory = self._root / mount["mountPath"].lstrip("/")
            directory.mkdir(parents=True, exist_ok=True)
            for name, text in self._secrets[volumes[mount["name"]]].items():
                (directory / name).write_text(text)

    def _command(self, container, words):
        command = ["nsenter", f"--net={self._machine.path}"]
        if container["image"].startswith("gantry:"):
            context = self._spec.get("securityContext", {}) | container.get("securityContext", {})
            kept = " ".join(str(CAPABILITIES[name]) for name in context.get("capabilities", {}).get("add", []))
            command += ["unshare", "--mount"]
            user = str(context.get("runAsUser", IMAGE_USER))
            command += [sys.executable, "-S", "-c", ENTER, self._root, user, kept, ""]
        return [*command, *words]
