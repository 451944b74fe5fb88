"""A Kubernetes node with a kubelet, containerd and kube-proxy, in namespaces of its own.

Root on the node is an unprivileged user on the machine, so the kernel refuses every machine-wide change. The node has
no cgroups of its own, and therefore enforces no CPU or memory limits.
"""

import json
import os
import subprocess
from pathlib import Path

from .daemon import Daemon, wait_until

GATEWAY = "10.200.0.1"  # The control plane and DNS.
PODS = "10.244.0.0/16"
PAUSE_IMAGE = "localhost/pause:1"
PROGRAMS = "/run/programs"  # The directory of the peers' binaries, as the node sees it.
_FIRST_ID = 1_000_000
_DEBIAN = f"{PROGRAMS}/node/debian/usr"
_ENVIRONMENT = [
    f"PATH={PROGRAMS}/node/conda/bin:{_DEBIAN}/bin:{_DEBIAN}/sbin:/usr/sbin:/usr/bin",
    f"LD_LIBRARY_PATH={_DEBIAN}/lib/x86_64-linux-gnu",
]
_CONTAINERD = f"""version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.monitor.v1.cgroups"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{PAUSE_IMAGE}"
disable_cgroup = true
disable_apparmor = true
disable_hugetlb_controller = true
restrict_oom_score_adj = true
cni = {{bin_dir = "{_DEBIAN}/lib/cni", conf_dir = "/run/node/cni"}}
"""


def ip(arguments):
    subprocess.run(["ip", *arguments.split()], check=True)


class RealNode:
    """Joins `plane` over a link to the bridge `fabric`, in the caller's network namespace."""

    def __init__(self, number, plane, binaries, pause_archive):
        self.name = f"node-{number}"
        self.address = f"10.200.0.{10 + number}"
        self._pods = f"10.244.{number}.0/24"
        self._directory = plane.directory / self.name
        self._daemons = []
        self._holders = []
        try:
            self._create_namespaces()
            self._configure(plane)
            self._mount(binaries)
            self._connect()
            self._start("containerd", "--config=/run/node/containerd.toml")
            wait_until(
                lambda: Path(f"/proc/{self._pid}/root/run/containerd/containerd.sock").exists(), 60, "containerd"
            )
            self.load(pause_archive)
            access = "--kubeconfig=/run/node/kubeconfig"
            self._start("kubelet", "--config=/run/node/kubelet.json", access, f"--node-ip={self.address}")
            self._start("kube-proxy", "--config=/run/node/kube-proxy.json")
        except BaseException:
            self.stop()
            raise

    def _hold(self, *command):
        """The process keeps its namespaces until its input ends, so they end with the test run at the latest."""
        script = "echo; while read -r _; do :; done"
        holder = subprocess.Popen([*command, "bash", "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self._holders.append(holder)
        assert holder.stdout.readline(), f"{command} failed"
        return holder.pid

    def _create_namespaces(self):
        user = self._hold("unshare", "--user")
        for name in ("uid_map", "gid_map"):
            Path(f"/proc/{user}/{name}").write_text(f"0 {_FIRST_ID} 65536")
        kinds = ["--net", "--mount", "--pid", "--uts", "--ipc", "--fork", "--mount-proc"]
        parent = self._hold("nsenter", f"--target={user}", "--user", "unshare", *kinds)
        self._pid = int(subprocess.check_output(["pgrep", "--parent", str(parent)]))

    def _configure(self, plane):
        kubeconfig = plane.api.kubectl("config", "view", "--flatten")
        network = {
            "type": "ptp",
            "ipam": {"type": "host-local", "subnet": self._pods, "routes": [{"dst": "10.0.0.0/8"}]},
        }
        kubelet = {
            "apiVersion": "kubelet.config.k8s.io/v1beta1",
            "kind": "KubeletConfiguration",
            "featureGates": {"KubeletInUserNamespace": True},
            "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock",
            "authentication": {"x509": {"clientCAFile": "/run/node/ca.crt"}},
            "clusterDNS": [GATEWAY],
            "clusterDomain": "cluster.local",
            "resolvConf": "",
            "cgroupDriver": "cgroupfs",
            "cgroupsPerQOS": False,
            "enforceNodeAllocatable": [],
            "failCgroupV1": False,
            "failSwapOn": False,
            "makeIPTablesUtilChains": False,
            "volumePluginDir": "/var/lib/kubelet/volume-plugins",
            # An image that the kubelet removed for space could not be pulled again.
            "evictionHard": dict.fromkeys(("memory.available", "nodefs.available", "imagefs.available"), "0%"),
            "imageGCHighThresholdPercent": 100,
        }
        proxy = {
            "apiVersion": "kubeproxy.config.k8s.io/v1alpha1",
            "kind": "KubeProxyConfiguration",
            "mode": "nftables",
            "clusterCIDR": PODS,
            "clientConnection": {"kubeconfig": "/run/node/kubeconfig"},
            # With zeros, it sets no kernel parameter.
            "conntrack": {"maxPerCore": 0, "tcpEstablishedTimeout": "0s", "tcpCloseWaitTimeout": "0s"},
        }
        files = {
            "kubeconfig": kubeconfig,
            "ca.crt": plane.ca.certificate.read_text(),
            "containerd.toml": _CONTAINERD,
            "kubelet.json": json.dumps(kubelet),
            "kube-proxy.json": json.dumps(proxy),
            "cni/pods.conflist": json.dumps({"cniVersion": "1.0.0", "name": "pods", "plugins": [network]}),
        }
        for folder in ("cni", "lib", "log"):
            (self._directory / folder).mkdir(parents=True)
        for name, text in files.items():
            (self._directory / name).write_text(text)
        for path in (self._directory, *self._directory.rglob("*")):
            os.chown(path, _FIRST_ID, _FIRST_ID)

    def _mount(self, binaries):
        self.run("mount", "-t", "tmpfs", "run", "/run")
        self.share(self._directory, "/run/node")
        self.share(binaries, PROGRAMS)
        cgroups = "awk '$3 ~ /^cgroup/ {print $2}' /proc/mounts | xargs -r -n 1 mount -o remount,bind,ro"
        state = "mount --bind /run/node/lib /var/lib && mount --bind /run/node/log /var/log"
        self.run("sh", "-c", f"{cgroups} && {state} && mount --make-rshared / && hostname {self.name}")

    def _connect(self):
        ip(f"link add {self.name} master fabric up type veth peer name eth0 netns {self._pid}")
        ip(f"route add {self._pods} via {self.address}")
        steps = [
            "ip link set lo up",
            f"ip address add {self.address}/24 dev eth0",
            "ip link set eth0 up",
            f"ip route add default via {GATEWAY}",
            f"ip route add blackhole {self._pods}",  # The address of a deleted pod does not respond.
            "echo 1 > /proc/sys/net/ipv4/ip_forward",
        ]
        self.run("sh", "-c", " && ".join(steps))

    def _prefix(self):
        kinds = ["--user", "--mount", "--net", "--pid", "--uts", "--ipc"]
        return ["nsenter", f"--target={self._pid}", *kinds, "env", "-i", *_ENVIRONMENT]

    def _start(self, name, *arguments):
        self._daemons.append(Daemon(name, [*self._prefix(), name, *arguments], self._directory / f"{name}.log"))

    def run(self, *command, stdin=None):
        done = subprocess.run([*self._prefix(), *command], input=stdin, capture_output=True, timeout=120, check=False)
        assert done.returncode == 0, f"{command} on {self.name}: {done.stderr.decode()}"
        return done.stdout.decode()

    def share(self, directory, target):
        """Mounts a directory of the machine, whose parents may be closed to the node's user."""
        self.run("mkdir", target)
        enter = ["nsenter", f"--target={self._pid}", "--mount", "--pid"]
        subprocess.run([*enter, "mount", "--no-mtab", "--bind", directory, target], check=True)

    def load(self, archive, *further_names):
        images = ["ctr", "--namespace=k8s.io", "images"]
        name = self.run(*images, "import", "-", stdin=archive.read_bytes()).split()[1]
        if further_names:
            self.run(*images, "tag", "--force", name, *further_names)

    def disconnect(self):
        """As if it had died: it closes no connection, and responds to nothing."""
        ip(f"link set {self.name} down")

    def reconnect(self):
        ip(f"link set {self.name} up")

    def stop(self):
        for daemon in self._daemons:
            daemon.kill()
        # All processes of a PID namespace end with its first one.
        for holder in reversed(self._holders):
            holder.communicate(timeout=120)
