"""Kubernetes, istiod and Apache RocketMQ under strict mTLS, in network namespaces that have no route to the outside."""

import contextlib
import http.client
import json
import shutil
import socket
import subprocess

import yaml
from harness import binaries
from harness.control_plane import ControlPlane
from harness.daemon import Daemon, wait_until
from istio_pod import Pod
from support import acl, envoy, gantry, grpc_servers, java, netns

NAMESRV = "namesrv.rocketmq.svc:9876"
GATEWAYS = "gantry-system"
PODS_MAX = 16
# Stock Envoy lacks Istio's own filters: telemetry, metadata exchange and ALPN.
ISTIOD_ENVIRONMENT = {"PILOT_ENABLE_METADATA_EXCHANGE": "false", "PILOT_ENABLE_ALPN_FILTER": "false"}
ISTIOD_ENVIRONMENT["ENABLE_NATIVE_SIDECARS"] = "true"  # The default, if the nodes had a version.
ISTIO_VALUES = {
    "telemetry": {"enabled": False},
    "global": {"nativeNftables": True},
    # The agent would otherwise look for the metadata services of cloud providers.
    "meshConfig": {"defaultConfig": {"proxyMetadata": {"CLOUD_PLATFORM": "none"}}},
}


def lacking():
    """Why this machine cannot run the mesh, or None. The first call builds Istio."""
    if not shutil.which("nft"):
        return "no nft (Debian: nftables)"
    return netns.lacking() or binaries.istio()[1] or binaries.helm()[1] or java.setup()


def resource(api_version, kind, name, **spec):
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, "spec": spec}


def identity(account):
    return f"spiffe://cluster.local/ns/shop/sa/{account}"


class Mesh(contextlib.ExitStack):
    """After `start`, and until the exit, the calling thread is in the hub, where the control planes run."""

    def start(self, directory):
        self.directory, self.hosts, self.programs = directory, directory / "hosts", directory / "programs"
        self._binaries, self._helm = binaries.istio()[0], binaries.helm()[0]
        self.istio = self._binaries / "istio"
        self.programs.mkdir()
        programs = {"envoy": envoy.path(), "gantry": gantry.path(), "pilot-agent": self._binaries / "pilot-agent"}
        for name, path in programs.items():
            shutil.copy(path, self.programs / name)
        network = self.enter_context(contextlib.closing(netns.Network(PODS_MAX)))
        self._unused_machines = iter(network.machines)
        self.enter_context(network.hub)
        self.plane = ControlPlane(self._binaries, directory / "plane", 6440, service_range="198.18.79.0/24")
        self.callback(self.plane.stop)
        self.api = self.plane.api
        self.plane.namespace("istio-system")
        self._install_istio()
        for name in "shop", "rocketmq", GATEWAYS:
            self.plane.namespace(name, runs_pods=True)
            self.api.merge(f"/api/v1/namespaces/{name}", {"metadata": {"labels": {"istio-injection": "enabled"}}})
        self._start_rocketmq()
        return self

    def _install_istio(self):
        self.api.kubectl("create", "--validate=false", "-f", self.istio / "crd-all.gen.yaml", timeout_s=180)
        definitions = self.api.kubectl("get", "crd", "-o", "jsonpath={.items[*].metadata.name}")
        self.api.wait_for_definitions(*definitions.split())
        rendered = self.helm("istio-system", "template", "istiod", self.istio / "istio-discovery", values=ISTIO_VALUES)
        kinds = "ConfigMap", "MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"
        objects = [one for one in yaml.safe_load_all(rendered) if one and one["kind"] in kinds]
        # istiod is a process beside the API server, not a pod.
        for webhook in (webhook for one in objects for webhook in one.get("webhooks", [])):
            webhook["clientConfig"]["service"]["port"] = 15017
        service = resource("v1", "Service", "istiod", type="ExternalName", externalName="localhost")
        strict = resource("security.istio.io/v1", "PeerAuthentication", "default", mtls={"mode": "STRICT"})
        self.apply("istio-system", strict, service, *objects)
        self.start_istiod()
        path = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/istio-validator-istio-system"
        is_validating = lambda: self.api.get(path)["webhooks"][0]["failurePolicy"] == "Fail"  # noqa: E731
        wait_until(is_validating, 120, "Istio's webhooks", watch=[self.istiod])

    def start_istiod(self):
        command = ["env", "-C", self.directory, self._binaries / "pilot-discovery", "discovery"]
        command += ["--kubeconfig", self.plane.kubeconfig]
        environment = ISTIOD_ENVIRONMENT | {
            "POD_NAME": "istiod",
            "POD_NAMESPACE": "istio-system",
            "REVISION": "default",
        }
        self.istiod = Daemon("istiod", command, self.directory / "istiod.log", env=environment)
        self.callback(self.istiod.kill)
        wait_until(lambda: self.http("127.0.0.1", 8080, "/ready")[0] == 200, 120, "istiod", watch=[self.istiod])

    def _start_rocketmq(self):
        """One pod has the name server and a broker that stores users. Their ports declare no protocol."""
        selector = {"app": "rocketmq"}
        namesrv = resource("v1", "Service", "namesrv", selector=selector, ports=[{"name": "main", "port": 9876}])
        ports = [{"name": "main", "port": 10911}]
        broker = resource("v1", "Service", "broker", selector=selector, ports=ports, clusterIP="None")
        self.apply("rocketmq", namesrv, broker)
        self.rocketmq = self.application("rocketmq", selector, namespace="rocketmq")
        settings = f"brokerIP1={self.rocketmq.address}", "bindAddress=0.0.0.0", "waitTimeMillsInSendQueue=5000"
        with self.rocketmq.machine:
            self.callback(java.namesrv(self.directory / "namesrv", 9876, "bindAddress=0.0.0.0").kill)
            self.callback(java.broker(self.directory / "broker", 10911, "127.0.0.1:9876", *settings, *acl.STORE).kill)
        self._server = grpc_servers.Server(None, "127.0.0.1:9876", {"broker-a": "127.0.0.1:10911"})

    @contextlib.contextmanager
    def broker(self):
        """Yields a grpc_servers.Server, for administration from inside its pod."""
        with self.rocketmq.machine:
            yield self._server

    def apply(self, namespace, *objects):
        self.api.kubectl("create", "--validate=false", "-n", namespace, "-f", "-", stdin=yaml.safe_dump_all(objects))

    def helm(self, namespace, *arguments, values):
        command = [self._helm, "--kubeconfig", self.plane.kubeconfig, "-n", namespace, *arguments, "-f", "-"]
        command += ["--kube-version=1.36.0"] if arguments[0] == "template" else []
        done = subprocess.run(command, input=json.dumps(values), capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def gateway(self, name, values):
        """Installs the proxy's chart, and returns its one pod."""
        values = {"nameServers": NAMESRV, "istio": "sidecar", "replicas": 1} | values
        self.helm(GATEWAYS, "install", name, gantry.ROOT / "deploy/helm/gantry-proxy", values=values)
        return self._run(GATEWAYS, f"app.kubernetes.io/instance%3D{name}")

    def application(self, account, labels, namespace="shop"):
        """A new pod, with a new service account."""
        spec = {"containers": [{"name": "app", "image": "app"}], "automountServiceAccountToken": False}
        pod = resource("v1", "Pod", account, serviceAccountName=account, **spec)
        pod["metadata"]["labels"] = labels | {"name": account}
        self.apply(namespace, {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": account}}, pod)
        return self._run(namespace, f"name%3D{account}")

    def _run(self, namespace, selector):
        path = f"/api/v1/namespaces/{namespace}/pods?labelSelector={selector}&fieldSelector=spec.nodeName%3Dlocal"
        (manifest,) = wait_until(lambda: self.api.get(path)["items"], 60, f"pod of {selector}", watch=[self.istiod])
        self._write_hosts()
        machine = next(self._unused_machines)
        machine.ip("route", "add", "default", "via", netns.HUB)
        return Pod(self, manifest, machine)

    def _write_hosts(self):
        self._addresses = {"localhost": "127.0.0.1", "istiod.istio-system.svc": netns.HUB}
        self._addresses[socket.gethostname()] = "127.0.0.1"  # Java clients look it up.
        for service in self.api.get("/api/v1/services")["items"]:
            if (address := service["spec"].get("clusterIP", "None")) != "None":
                self._addresses["{name}.{namespace}.svc".format(**service["metadata"])] = address
        self.hosts.write_text("".join(f"{address} {name}\n" for name, address in self._addresses.items()))

    def resolve(self, address):
        host, port = address.split(":")
        return f"{self._addresses.get(host, host)}:{port}"

    @staticmethod
    def http(host, port, path):
        with contextlib.closing(http.client.HTTPConnection(host, port, timeout=30)) as connection:
            try:
                connection.request("GET", path)
                response = connection.getresponse()
                return response.status, response.read().decode()
            except OSError as error:
                return None, str(error)
