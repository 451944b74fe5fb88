"""Runs the pods of a chart's objects from the image's files, each with its own address, DNS and egress rules.

The hub of the network stands for the rest of the cluster: it has the DNS server, sends the probes, and runs the servers
that the pods connect to. Egress rules are enforced by port. Ingress rules are not."""

import base64
import contextlib
import os
import re
import socket
import subprocess
import sys
import threading
import urllib.request

from support import containers, netns, wire
from support.dns import Dns
from support.process import Process

DOMAIN = "svc.cluster.local"
SERVICE_ACCOUNT = "var/run/secrets/kubernetes.io/serviceaccount"
PLATFORM_USER = 1000650000  # OpenShift assigns one like this to a pod without runAsUser.
HTTP2_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])


def lacking():
    """Why this machine cannot run the pods, or None."""
    has_nft = subprocess.run(["sh", "-c", "PATH=$PATH:/usr/sbin command -v nft"], capture_output=True, check=False)
    return netns.lacking() or ("no nft (Debian: nftables)" if has_nft.returncode else None)


def endpoint(host, port):
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def objects_of(objects, kind):
    return [one for one in objects if one and one["kind"] == kind]


class Site(contextlib.ExitStack):
    """A pod network. With a `dns_port` other than 53, the pods' DNS requests are translated to it, as on OpenShift."""

    def __init__(self, directory, image_root, pods, *, ipv6=False, dns_port=53):
        super().__init__()
        self.directory, self.image_root, self.dns_port = directory, image_root, dns_port
        network = self.enter_context(contextlib.closing(netns.Network(pods, ipv6)))
        self.hub, self.machines = network.hub, list(network.machines)
        with self.hub:
            self.dns = self.enter_context(contextlib.closing(Dns(directory, self.hub.address, dns_port)))

    def add_service(self, name, address=None):
        """`name` is SERVICE.NAMESPACE. Its address is the hub's by default."""
        self.dns.addresses[f"{name}.{DOMAIN}"] = address or self.hub.address

    def forward(self, listen_in, listen, connect_in, target):
        """Relays TCP between two network namespaces; None is the test's own."""
        with listen_in or contextlib.nullcontext():
            listener = self.enter_context(socket.create_server(listen))
        self.callback(listener.shutdown, socket.SHUT_RDWR)

        def pump(source, sink):
            with source, contextlib.suppress(OSError):
                while data := source.recv(65536):
                    sink.sendall(data)
                sink.shutdown(socket.SHUT_WR)

        def accept():
            with connect_in or contextlib.nullcontext(), contextlib.suppress(OSError):
                while client := listener.accept()[0]:
                    with client, contextlib.suppress(OSError), socket.create_connection(target) as server:
                        for pair in ((client.dup(), server.dup()), (server.dup(), client.dup())):
                            threading.Thread(target=pump, args=pair, daemon=True).start()

        threading.Thread(target=accept, daemon=True).start()


class ChartPod:
    """Pod `index` of a Deployment or StatefulSet. `objects` has its ConfigMaps, Secrets and NetworkPolicy."""

    def __init__(self, site, machine, workload, objects, *, index=0, env=None, files=None):
        self.machine, self._site = machine, site
        self._spec = workload["spec"]["template"]["spec"]
        (self._container,) = self._spec["containers"]
        self._name, self._namespace = f"{workload['metadata']['name']}-{index}", workload["metadata"]["namespace"]
        self._user = self._spec["securityContext"].get("runAsUser", PLATFORM_USER)
        self._root = site.directory / f"{self._name}-{os.urandom(4).hex()}"
        subprocess.run(["cp", "-al", site.image_root, self._root], check=True)
        search = f"{self._namespace}.{DOMAIN} {DOMAIN} cluster.local"
        self._write("etc/resolv.conf", f"nameserver {site.hub.address}\nsearch {search}\noptions ndots:5\n")
        self._write("etc/hosts", f"127.0.0.1 localhost\n::1 localhost\n{machine.address} {self._name}\n")
        for path, text in (files or {}).items():
            self._write(path, text)
        self._writable = []
        for mount in self._container.get("volumeMounts", []):
            self._mount(mount, objects)
        self._env = (env or {}) | {one["name"]: self._value_of(one, index) for one in self._container.get("env", [])}
        labels = workload["spec"]["template"]["metadata"]["labels"].items()
        (policy,) = (
            one["spec"]
            for one in objects_of(objects, "NetworkPolicy")
            if one["spec"]["podSelector"]["matchLabels"].items() <= labels
        )
        self._enforce(policy["egress"])
        words = [re.sub(r"\$\((\w+)\)", lambda match: self._env[match[1]], word) for word in self._container["args"]]
        self.process = Process(self._command(words), env=self._env)
        site.callback(self.process.kill)

    def exec(self, *arguments, stdin="", timeout_s=120):
        """Runs gantry as `kubectl exec` would. Returns the finished process."""
        command, env = self._command(arguments), os.environ | self._env
        return subprocess.run(
            command, env=env, input=stdin, capture_output=True, text=True, timeout=timeout_s, check=False
        )

    def get(self, port, path):
        url = f"http://{endpoint(self.machine.address, self.port(port))}{path}"
        with self._site.hub, urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=5) as page:
            return page.read().decode()

    def wait_for_probes(self, timeout_s=60):
        for kind in ("livenessProbe", "readinessProbe"):
            try:
                wire.wait_until(lambda kind=kind: self._probe(self._container[kind]), timeout_s, kind)
            except AssertionError as error:
                raise AssertionError(f"{self._name}: {error}\n{self.process.tail()}") from None
        return self

    def _probe(self, probe):
        if http := probe.get("httpGet"):
            return self.get(http["port"], http["path"]) is not None
        port = self.port((probe.get("tcpSocket") or probe["grpc"])["port"])
        with self._site.hub, socket.create_connection((self.machine.address, port), 5) as connection:
            if "grpc" not in probe:
                return True
            connection.sendall(HTTP2_PREFACE)
            return connection.recv(9)[3:4] == b"\x04"  # SETTINGS

    def port(self, port):
        named = {one["name"]: one["containerPort"] for one in self._container["ports"]}
        return named.get(port, port)

    def _value_of(self, variable, index):
        if "value" in variable or "valueFrom" not in variable:
            return variable.get("value", "")
        fields = {"metadata.name": self._name, "metadata.namespace": self._namespace}
        fields |= {"metadata.labels['apps.kubernetes.io/pod-index']": str(index), "status.podIP": self.machine.address}
        return fields[variable["valueFrom"]["fieldRef"]["fieldPath"]]

    def _write(self, path, text):
        file = self._root / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.unlink(missing_ok=True)  # It may be a link to the image's.
        file.write_text(text)

    def _mount(self, mount, objects):
        volume = next((one for one in self._spec.get("volumes", []) if one["name"] == mount["name"]), {})
        if "configMap" in volume:
            kind, name, decode = "ConfigMap", volume["configMap"]["name"], str
        elif "secret" in volume:
            kind, name, decode = "Secret", volume["secret"]["secretName"], lambda text: base64.b64decode(text).decode()
        else:
            directory = self._root / mount["mountPath"].lstrip("/")
            directory.mkdir(parents=True, exist_ok=True)
            os.chown(directory, self._user, -1)
            self._writable.append(directory)
            return
        (source,) = (one for one in objects_of(objects, kind) if one["metadata"]["name"] == name)
        for key, text in source["data"].items():
            if mount.get("subPath", key) == key:
                self._write(mount["mountPath"] + ("" if "subPath" in mount else f"/{key}"), decode(text))

    def _enforce(self, egress):
        allowed = [
            f"{one['protocol'].lower()} dport {self.port(one['port'])}" for r in egress for one in r.get("ports", ())
        ]
        if {} in egress:
            allowed = ["meta l4proto { tcp, udp }"]
        hub, family = self._site.hub.address, "ip6" if ":" in self._site.hub.address else "ip"
        rules = ["ct state established", "oif lo", "meta l4proto ipv6-icmp", *allowed]
        name_server = endpoint(hub, self._site.dns_port)
        script = f"""flush ruleset
            table {family} pod {{
              chain service {{ type nat hook output priority -100; udp dport 53 dnat to {name_server}; }}
              chain egress {{ type filter hook output priority 0; policy drop; {" accept; ".join(rules)} accept; }}
            }}"""
        with self.machine:
            path = os.environ["PATH"] + ":/usr/sbin"
            subprocess.run(["nft", "-f", "-"], input=script, text=True, check=True, env={"PATH": path})

    def _command(self, words):
        enter = [
            sys.executable,
            "-S",
            "-c",
            containers.ENTER,
            self._root,
            self._user,
            "",
            ":".join(map(str, self._writable)),
        ]
        command = ["nsenter", f"--net={self.machine.path}", "unshare", "--mount", *enter, "/usr/bin/gantry", *words]
        return [str(word) for word in command]
