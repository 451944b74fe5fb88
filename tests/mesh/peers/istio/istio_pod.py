"""Runs a pod that istiod has injected, in a network namespace, as a kubelet would.

Istio's and Gantry's containers run with their own arguments, variables, volumes and users. They share one root
directory, with this machine's /usr. A test starts the application itself, with `Pod.prefix`."""

import json
import re
import shutil

from support import netns, wire
from support.process import Process

# Arguments: the root directory, the directory of the programs, the hosts file, and the arguments of chroot.
ENTER = """for directory in usr proc sys dev; do mount --rbind "/$directory" "$0/$directory"; done
mount --bind "$1" "$0/usr/local/bin" && mount --bind "$2" "$0/etc/hosts" && shift 2 && exec chroot "$@" """
PATH = "PATH=/usr/local/bin:/usr/sbin:/usr/bin"


class Pod:
    """Its containers are ready when the constructor returns."""

    def __init__(self, mesh, manifest, machine):
        self._mesh, self._manifest, self.machine = mesh, manifest, machine
        self.name, self.namespace = manifest["metadata"]["name"], manifest["metadata"]["namespace"]
        self.address = machine.address
        self.prefix = ["nsenter", f"--net={machine.path}", "unshare", "--mount", "sh", "-c"]
        self.prefix += ['mount --bind "$0" /etc/hosts && mount --bind /dev/null /etc/resolv.conf && exec "$@"']
        self.prefix += [mesh.hosts]
        self._root = mesh.directory / self.name
        spec = manifest["spec"]
        self._containers = {one["name"]: one for one in spec.get("initContainers", []) + spec["containers"]}
        self.processes = {}
        manifest["status"] |= {"podIP": self.address, "hostIP": netns.HUB}
        self._make_root()
        self._report(is_ready=False)
        for name, container in self._containers.items():
            if container["image"] != "app":
                self.start(name)
        self._report(is_ready=True)

    def start(self, name):
        container = self._containers[name]
        environment = {one["name"]: self._value(one) for one in container.get("env", [])}
        arguments = [re.sub(r"\$\((\w+)\)", lambda match: environment[match[1]], word) for word in container["args"]]
        context = self._manifest["spec"].get("securityContext", {}) | container["securityContext"]
        command = ["nsenter", f"--net={self.machine.path}", "unshare", "--mount", "sh", "-c", ENTER, self._root]
        command += [self._mesh.programs, self._mesh.hosts, f"--userspec={context['runAsUser']}:{context['runAsGroup']}"]
        command += [self._root, "/usr/bin/env", "-i", PATH, *(f"{key}={value}" for key, value in environment.items())]
        process = Process([*command, "pilot-agent" if name.startswith("istio-") else "gantry", *arguments])
        self._mesh.callback(self._save_log, name, process)
        self._mesh.callback(process.kill)
        self.processes[name] = process
        if "readinessProbe" not in container:
            assert process.wait(60) == 0, process.tail()
            return
        probe = container["readinessProbe"]["httpGet"]

        def is_ready():
            assert process.code is None, "it has ended"
            return self.http(probe["port"], probe["path"])[0] == 200

        try:
            wire.wait_until(is_ready, 120, f"readiness of {name} in {self.name}")
        except AssertionError as error:
            raise AssertionError(f"{error}\n{process.tail()}") from None

    def http(self, port, path):
        """(status, body) of a GET on loopback, which Istio does not redirect."""
        with self.machine:
            return self._mesh.http("127.0.0.1", port, path)

    def call(self, address, *arguments):
        """wire.call() from this pod, through its Envoy."""
        with self.machine:
            return wire.call(self._mesh.resolve(address), *arguments, timeout_s=30)

    def access_log(self):
        return [json.loads(line) for line in self.processes["proxy"].out if line.startswith("{")]

    def _save_log(self, name, process):
        with open(self._mesh.directory / f"{self.name}-{name}.log", "a") as log:
            log.writelines(f"{line}\n" for line in process.out + process.err)

    def _report(self, is_ready):
        status = {"phase": "Running", "podIP": self.address, "podIPs": [{"ip": self.address}]}
        status["conditions"] = [{"type": "Ready", "status": str(is_ready)}]
        self._mesh.api.merge(f"/api/v1/namespaces/{self.namespace}/pods/{self.name}/status", {"status": status})

    def _value(self, variable):
        source = variable.get("valueFrom", {})
        if "fieldRef" in source:
            return self._field(source["fieldRef"])
        if "resourceFieldRef" in source:
            return {"limits.cpu": "1", "limits.memory": str(1 << 30)}[source["resourceFieldRef"]["resource"]]
        return variable.get("value", "")

    def _field(self, reference):
        section, name = reference["fieldPath"].split(".")
        value = self._manifest[section][name]
        if isinstance(value, dict):
            return "\n".join(f"{key}={json.dumps(text)}" for key, text in value.items())
        return value

    def _make_root(self):
        for name in "usr", "proc", "sys", "dev", "etc", "run", "var/lib/istio/envoy":
            (self._root / name).mkdir(parents=True)
        for name in "bin", "lib", "lib64":
            (self._root / name).symlink_to(f"usr/{name}")
        (self._root / "etc/hosts").touch()
        shutil.copy(
            self._mesh.istio / "envoy_bootstrap.json", self._root / "var/lib/istio/envoy/envoy_bootstrap_tmpl.json"
        )
        volumes = {one["name"]: one for one in self._manifest["spec"].get("volumes", [])}
        for mount in (one for container in self._containers.values() for one in container.get("volumeMounts", [])):
            directory = self._root / mount["mountPath"].lstrip("/")
            directory.mkdir(parents=True, exist_ok=True)
            directory.chmod(0o777)
            for name, text in self._files(volumes[mount["name"]]).items():
                (directory / name).write_text(text)

    def _files(self, volume):
        api, base = self._mesh.api, f"/api/v1/namespaces/{self.namespace}"
        if (source := volume.get("configMap")) and not source.get("optional"):
            found = wire.wait_until(lambda: api.find(f"{base}/configmaps/{source['name']}"), 60, source["name"])
            return found["data"]
        if source := volume.get("downwardAPI"):
            return {item["path"]: self._field(item["fieldRef"]) for item in source["items"]}
        if source := volume.get("projected"):
            token = source["sources"][0]["serviceAccountToken"]
            request = {"audiences": [token["audience"]], "expirationSeconds": token["expirationSeconds"]}
            request["boundObjectRef"] = {"apiVersion": "v1", "kind": "Pod", "name": self.name}
            path = f"{base}/serviceaccounts/{self._manifest['spec']['serviceAccountName']}/token"
            return {token["path"]: api.request("POST", path, {"spec": request})["status"]["token"]}
        return {}
