"""The proxy's plain manifests and the binary: a pod as a process from the image, with its volumes as a kubelet lays them, before real brokers.
And the sidecar of deploy/examples with its application."""
import contextlib
import json
import re
import socket
import ssl
import urllib.request

import pytest
import yaml
from conftest import in_image
from support import gantry, ports, wire
from support.process import Process
from test_manifests import PROXIES, ROOT, configuration, containers, mounted_root, objects, options_of, project

ROUTE_OF_TOPIC = 105
BROKER_RANGE = "--broker-ports=19700-19763"
SIDECAR = ROOT / "deploy" / "examples" / "proxy-sidecar.yaml"


@pytest.fixture(scope="module", params=PROXIES, ids=lambda path: path.stem)
def manifest(request):
    return request.param


def arguments_on(moved, container):
    """The container's arguments with ports of its own on loopback: the real ones may be taken here."""
    return [f"--broker-ports={moved[BROKER_RANGE]}-{moved[BROKER_RANGE] + 3}" if argument == BROKER_RANGE else
            re.sub(r"=(|:|127\.0\.0\.1:)(\d+)$", lambda m: f"={m[1] and '127.0.0.1:'}{moved.get(int(m[2]), m[2])}", argument)
            for argument in container["args"]]


def get(port, path):
    with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=2) as answer:
        return answer.read().decode()


def call(port, code, fields, context):
    """As wire.call, with TLS when there is a context."""
    with socket.create_connection(("127.0.0.1", port), 5) as plain, (context.wrap_socket(plain) if context else plain) as connection:
        connection.sendall(wire.request(code, fields))
        stream = connection.makefile("rb")
        prefix = stream.read(4)
        return wire.parse(prefix + stream.read(int.from_bytes(prefix, "big")))


def test_GivenTheManifest_WhenItsServicesAreRead_ThenClientsComeToThePortsThatTheyAreToldAndOperatorsElsewhere(manifest):
    (pod, container), = containers(manifest)
    clients, operators = objects(manifest, "Service")
    own = {port["name"]: port["containerPort"] for port in container["ports"]}
    advertised, = [argument.partition("=")[2] for argument in container["args"] if argument.startswith("--advertise=")]
    name = clients["metadata"]

    assert advertised == f"{name['name']}.{name['namespace']}.svc:{own['remoting']}"
    assert {port["targetPort"]: port["port"] for port in clients["spec"]["ports"]} == {port: own[port] for port in own if port != "admin"}
    assert [port["targetPort"] for port in operators["spec"]["ports"]] == ["admin"]
    assert pod["terminationGracePeriodSeconds"] >= container["lifecycle"]["preStop"]["sleep"]["seconds"] + 20 + 35 + 2, "what the proxy takes at most"
    assert "--linger=35" in container["args"]


def test_GivenAPodFromTheImage_WhenItRuns_ThenItTellsTheServicesAddressAndFollowsItsConfigMap(built, binary, manifest, authority, tmp_path):
    (pod, container), = containers(manifest)
    config = yaml.safe_load(configuration(manifest))
    secret = tmp_path / "secret"
    project(secret, authority, 0)
    context = None
    if "--tls-required" in container["args"]:
        context = ssl.create_default_context(cafile=secret / "ca.crt")
        context.check_hostname = False
        context.load_cert_chain(secret / "tls.crt", secret / "tls.key")
    moved = {port["containerPort"]: ports.free(1) for port in container["ports"]} | {BROKER_RANGE: ports.free(4)}
    with contextlib.ExitStack() as stack:
        for letter, cluster in zip("ab", config["clusters"]):
            broker = gantry.Broker(binary, tmp_path / cluster, "--name", f"broker-{letter}", "--tls-cert", secret / "tls.crt", "--tls-key", secret / "tls.key")
            stack.callback(broker.stop)
            gantry.command("topic", "create", "orders", "--namesrv", broker.namesrv)
            config["clusters"][cluster] = broker.namesrv
        root = mounted_root(built[1], manifest, pod, container, authority, tmp_path)
        folder, = [root / mount["mountPath"].lstrip("/") for mount in container["volumeMounts"] if mount["name"] == "config"]
        group = pod["securityContext"]["fsGroup"]
        project(folder, {"mesh.yaml": yaml.safe_dump(config, sort_keys=False)}, group)
        process = Process(in_image(root, "/usr/bin/gantry", *arguments_on(moved, container)))
        stack.callback(process.stop)
        probes = {name: container[name]["httpGet"]["path"] for name in ("readinessProbe", "livenessProbe")}
        admin = moved[next(port["containerPort"] for port in container["ports"] if port["name"] == "admin")]
        try:
            wire.wait_until(lambda: all(get(admin, path) for path in probes.values()), 10, "ready proxy")
        except AssertionError as late:
            raise AssertionError(f"{late}\n{process.tail()}") from None

        route = call(moved[8080], ROUTE_OF_TOPIC, {"topic": "orders"}, context)
        told = {broker["brokerName"]: broker["brokerAddrs"]["0"] for broker in json.loads(wire.quote_keys(route.body.decode()))["brokerDatas"]}
        own_ports = dict(argument.removeprefix("--broker-port=").split("=") for argument in container["args"] if argument.startswith("--broker-port="))
        host = "gantry-proxy.gantry-system.svc"
        if own_ports:
            assert told == {name: f"{host}:{moved[int(port)]}" for name, port in own_ports.items()}
        else:
            assert told in [{"broker-a": f"{host}:{moved[BROKER_RANGE] + slot}"} for slot in (2, 3)]

        config["routes"] = [{"name": "changed", "to": [{"cluster": next(iter(config["clusters"]))}]}]
        project(folder, {"mesh.yaml": yaml.safe_dump(config, sort_keys=False)}, group)
        wire.wait_until(lambda: "changed" in get(admin, "/config_dump"), 10, f"changed routes\n{process.tail()}")

        assert process.stop() == 0, process.tail()


def test_GivenTheSidecar_WhenItsPodRuns_ThenTheApplicationConsumesThroughIt(built, binary, tmp_path):
    deployment, = objects(SIDECAR, "Deployment")
    pod = deployment["spec"]["template"]["spec"]
    (sidecar,), (application,) = pod["initContainers"], pod["containers"]
    assert {argument.split("=")[0] for argument in sidecar["args"][1:]} <= options_of(binary, sidecar["args"][0])
    moved = {port: ports.free(1) for port in (8080, 9901)} | {BROKER_RANGE: ports.free(4)}
    with contextlib.ExitStack() as stack:
        broker = gantry.Broker(binary, tmp_path / "broker")
        stack.callback(broker.stop)
        gantry.command("send", "--namesrv", broker.namesrv, "--topic", "orders", "--count", 10)
        arguments = [re.sub(r"^--namesrv=.*", f"--namesrv={broker.namesrv}", argument) for argument in arguments_on(moved, sidecar)]
        proxy = Process(in_image(built[1], "/usr/bin/gantry", *arguments))
        stack.callback(proxy.stop)
        wire.wait_until(lambda: get(moved[9901], sidecar["startupProbe"]["httpGet"]["path"]), 10, f"started sidecar\n{proxy.tail()}")
        arguments = [argument.replace("127.0.0.1:8080", f"127.0.0.1:{moved[8080]}") for argument in application["args"]]
        worker = Process(in_image(built[1], "/usr/bin/gantry", *arguments, "--from", "earliest", "--count", "10"))
        stack.callback(worker.kill)

        assert worker.wait(20) == 0, worker.tail()


def test_only_the_pod_may_drain_its_sidecar():
    deployment, = objects(SIDECAR, "Deployment")
    pod = deployment["spec"]["template"]["spec"]
    assert "--admin-drain-from=127.0.0.1,::1" in pod["initContainers"][0]["args"]
