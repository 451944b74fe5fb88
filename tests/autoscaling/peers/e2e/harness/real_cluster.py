"""A cluster of two real nodes with DNS, network policies and KEDA, in a network that has no way out. It needs root."""

import base64
import contextlib
import ctypes
import hashlib
import io
import json
import os
import re
import subprocess
import tarfile
from pathlib import Path

from support import gantry

from . import network_policies
from .binaries import MANIFESTS
from .control_plane import ControlPlane
from .daemon import Daemon, wait_until
from .real_node import GATEWAY, PAUSE_IMAGE, PROGRAMS, RealNode, ip

# Neither is what the scaler's chart assumes. The port is minikube's.
KEDA_NAMESPACE, API_PORT = "keda-addon", 8443
REGISTRY_IMAGE = "registry.example.com/gantry"
VERSION = (gantry.ROOT / "VERSION").read_text().strip()
_CLONE_NEWNET = 0x40000000


@contextlib.contextmanager
def _own_network():
    """Moves the calling thread, and so the threads and processes that it starts, into a new network namespace."""
    libc = ctypes.CDLL(None, use_errno=True)
    with Path("/proc/thread-self/ns/net").open() as outside:
        assert libc.unshare(_CLONE_NEWNET) == 0, os.strerror(ctypes.get_errno())
        try:
            for step in ("link set lo up", "link add fabric up type bridge", f"address add {GATEWAY}/24 dev fabric"):
                ip(step)
            Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
            yield
        finally:
            assert libc.setns(outside.fileno(), _CLONE_NEWNET) == 0, os.strerror(ctypes.get_errno())


def _tar(files, links=()):
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w") as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.mode, entry.size = 0o755, len(content)
            archive.addfile(entry, io.BytesIO(content))
        for name in links:
            entry = tarfile.TarInfo(name)
            entry.type, entry.linkname = tarfile.SYMTYPE, f"usr/{name}"
            archive.addfile(entry)
    return data.getvalue()


def _pause_archive(directory):
    """The image of the sandboxes. With host paths mounted, it also runs the peers and the machine's programs."""
    source = "#include <signal.h>\n#include <unistd.h>\nint main(void) { signal(SIGTERM, _exit); for (;;) pause(); }"
    subprocess.run(["cc", "-static", "-xc", "-", "-o", directory / "pause"], input=source, text=True, check=True)
    layer = _tar({"pause": (directory / "pause").read_bytes()}, ("bin", "lib", "lib64"))
    config = {
        "os": "linux",
        "architecture": "amd64",
        "config": {"Entrypoint": ["/pause"], "Env": ["PATH=/usr/bin"]},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(layer).hexdigest()}"]},
    }
    manifest = [{"Config": "config", "RepoTags": [PAUSE_IMAGE], "Layers": ["layer"]}]
    files = {"layer": layer, "config": json.dumps(config).encode(), "manifest.json": json.dumps(manifest).encode()}
    (directory / "pause.tar").write_bytes(_tar(files))
    return directory / "pause.tar"


class RealCluster:
    """The HPA and the detection of lost nodes have their production settings."""

    def __init__(self, stack, binaries, helm, image, directory):
        stack.enter_context(_own_network())
        self.plane = ControlPlane(
            binaries, directory, API_PORT - 2, hpa_sync_s=15, hpa_downscale="5m", address_for_nodes=GATEWAY
        )
        stack.callback(self.plane.stop)
        self.api, self.kubectl = self.plane.api, self.plane.api.kubectl
        self.home = directory / "home"  # Commands run here, as in a clone.
        self.home.mkdir()
        for name, target in (("deploy", gantry.ROOT / "deploy"), ("helm", helm), ("kubectl", binaries / "kubectl")):
            (self.home / name).symlink_to(target)
        (self.home / "VERSION").write_text(VERSION)
        stack.callback(self._start_dns(binaries).kill)
        self.nodes = []
        pause = _pause_archive(directory)
        for number in (1, 2):
            self.nodes.append(RealNode(number, self.plane, binaries, pause))
            stack.callback(self.nodes[-1].stop)
            self.nodes[-1].load(image, f"{REGISTRY_IMAGE}:{VERSION}")
        stack.enter_context(network_policies.enforced(self.api, self.nodes))
        self.wait_for_nodes()
        self._start_keda(binaries)

    def _start_dns(self, binaries):
        directory = self.plane.directory
        zone = f"kubernetes cluster.local {{\nkubeconfig {self.plane.kubeconfig} e2e\n}}"
        others = "template ANY ANY {\nrcode NXDOMAIN\n}"
        (directory / "Corefile").write_text(f"cluster.local:53 {{\n{zone}\n}}\n.:53 {{\n{others}\n}}\n")
        command = [binaries / "node/conda/bin/coredns", "-conf", directory / "Corefile"]
        return Daemon("coredns", command, directory / "log/coredns.log")

    def _start_keda(self, binaries):
        self.kubectl("apply", "--server-side", "-f", binaries / "keda-crds")
        hosts = [f"DNS:{name}.{KEDA_NAMESPACE}.svc" for name in ("keda-operator", "keda-metrics-apiserver")]
        certificate, key = self.plane.ca.issue("keda", "/CN=keda", *hosts)
        values = {"NAMESPACE": KEDA_NAMESPACE, "PROGRAMS": PROGRAMS, "IMAGE": PAUSE_IMAGE}
        for name, path in (("CA", self.plane.ca.certificate), ("CERTIFICATE", certificate), ("KEY", key)):
            values[name] = base64.b64encode(path.read_bytes()).decode()
        text = re.sub("@([A-Z]+)@", lambda found: values[found[1]], (MANIFESTS / "keda.yaml").read_text())
        self.api.apply(text, KEDA_NAMESPACE)
        self.wait_for_keda()

    def wait_for_nodes(self):
        def are_ready():
            nodes = self.api.get("/api/v1/nodes")["items"]
            states = [one for node in nodes for one in node["status"].get("conditions", []) if one["type"] == "Ready"]
            return [one["status"] for one in states] == ["True", "True"]

        wait_until(are_ready, 180, "two ready nodes", every_s=1)

    def wait_for_keda(self):
        for name in ("keda-operator", "keda-metrics-apiserver"):
            self.kubectl("rollout", "status", "-n", KEDA_NAMESPACE, f"deploy/{name}", timeout_s=400)
        group = "external.metrics.k8s.io", "v1beta1"
        wait_until(lambda: self.plane.api_service_is_available(*group), 180, "KEDA's metrics", every_s=1)

    def keda_leader(self):
        lease = self.api.get(f"/apis/coordination.k8s.io/v1/namespaces/{KEDA_NAMESPACE}/leases/operator.keda.sh")
        pod = self.api.get(f"/api/v1/namespaces/{KEDA_NAMESPACE}/pods/{lease['spec']['holderIdentity'].split('_')[0]}")
        return next(node for node in self.nodes if node.name == pod["spec"]["nodeName"])

    def replicas(self, namespace, name):
        return self.api.get(f"/apis/apps/v1/namespaces/{namespace}/deployments/{name}")["spec"]["replicas"]

    def shell(self, script, check=True):
        """Runs the commands as a user would paste them, and stops at the first that fails."""
        variables = {"PATH": f"{self.home}:/usr/bin:/bin", "HOME": self.home, "KUBECONFIG": self.plane.kubeconfig}
        command = ["bash", "-eo", "pipefail", "-c", script]
        done = subprocess.run(
            command, cwd=self.home, env=variables, capture_output=True, text=True, timeout=600, check=False
        )
        assert not check or done.returncode == 0, f"{script}\n{done.stdout}{done.stderr}"
        return done
