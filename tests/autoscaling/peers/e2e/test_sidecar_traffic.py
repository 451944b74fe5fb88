"""Pods that the API server has injected run as processes in a network namespace, with stock clients.

The applications know the Apache cluster "blue". The control plane routes their topics to the cluster "green"."""

import contextlib
import json
import socket
import subprocess

import pytest
from harness.sidecar import Release, container, pod
from support import gantry, grpc_clients, java, netns, ports, wire
from support.codes import GET_MAX_OFFSET, GET_ROUTEINFO_BY_TOPIC, QUERY_CONSUMER_OFFSET, UPDATE_AND_CREATE_TOPIC
from support.containers import Pod
from support.process import Process

pytestmark = pytest.mark.seconds(240)
CLIENT = java.SCRIPT.parent / "SidecarClient.java"
COUNT = 20
SIDECAR = "gantry-sidecar"
GRPC_CLIENT = """import sys
import rocketmq as mq
producer, message = mq.Producer(mq.ClientConfiguration(sys.argv[1], mq.Credentials())), mq.Message()
message.topic, message.body = sys.argv[2], b"order"
producer.startup()
for _ in range(int(sys.argv[3])):
    producer.send(message)
producer.shutdown()"""


class Mesh:
    """The servers listen in the hub, and the control plane requires mTLS."""

    def __init__(self, cleanup, directory, hub, authority):
        self._hub = hub
        self.namesrv_port, broker_port = ports.free(1), ports.free(4) + 2
        self.namesrv, self.xds = f"{netns.HUB}:{self.namesrv_port}", f"{netns.HUB}:{ports.free(1)}"
        certificate, key = authority.issue("xds", "/CN=xds", f"IP:{netns.HUB}")
        files = {"tls.crt": certificate, "tls.key": key, "ca.crt": authority.certificate}
        self.secrets = {"xds-client": {name: path.read_text() for name, path in files.items()}}
        with hub:
            bind = f"bindAddress={netns.HUB}"
            cleanup.callback(java.namesrv(directory / "namesrv", self.namesrv_port, bind).kill)
            cleanup.callback(
                java.broker(directory / "blue", broker_port, self.namesrv, bind, f"brokerIP1={netns.HUB}").kill
            )
            green = gantry.Broker(gantry.path(), directory / "green", "--name", "broker-g", host=netns.HUB)
            cleanup.callback(green.kill)
            self._clusters = {
                "blue": (self.namesrv, f"{netns.HUB}:{broker_port}"),
                "green": (green.namesrv, green.broker),
            }
            routes = {
                "clusters": {name: namesrv for name, (namesrv, _) in self._clusters.items()},
                "routes": [{"name": "moved", "match": {"topic": {"prefix": "orders"}}, "to": [{"cluster": "green"}]}],
            }
            (directory / "routes.yaml").write_text(json.dumps(routes))
            tls = "--tls-cert", certificate, "--tls-key", key, "--tls-client-ca", authority.certificate
            command = [gantry.path(), "xds", "--config", directory / "routes.yaml", "--listen", self.xds, *tls]
            cleanup.callback(Process(command).kill)

    def create(self, topic):
        fields = {"topic": topic, "defaultTopic": "TBW102", "readQueueNums": "1", "writeQueueNums": "1", "perm": "6"}
        fields |= {"topicFilterType": "SINGLE_TAG", "order": "false"}
        with self._hub:
            for namesrv, broker in self._clusters.values():
                assert wire.call(broker, UPDATE_AND_CREATE_TOPIC, fields, timeout_s=30).code == 0
                wire.wait_until(
                    lambda at=namesrv: wire.call(at, GET_ROUTEINFO_BY_TOPIC, fields).code == 0, 30, "a route"
                )
        return topic

    def stored(self, topic):
        return self._offsets(GET_MAX_OFFSET, topic=topic)

    def committed(self, topic, group):
        return self._offsets(QUERY_CONSUMER_OFFSET, topic=topic, consumerGroup=group, setZeroIfNotFound="false")

    def _offsets(self, code, **fields):
        """By cluster, leaving out those with none."""
        with self._hub:
            found = {
                name: int(wire.call(broker, code, fields | {"queueId": "0"}, timeout_s=30).fields.get("offset", 0))
                for name, (_, broker) in self._clusters.items()
            }
        return {name: offset for name, offset in found.items() if offset > 0}


@pytest.fixture(scope="module")
def network():
    if reason := netns.lacking():
        pytest.skip(reason)
    with contextlib.closing(netns.Network(8)) as network:
        yield network


@pytest.fixture(scope="module")
def unused_machines(network):
    return iter(network.machines)


@pytest.fixture
def machine(unused_machines):
    """The pod's network namespace. Capture rules end with it."""
    return next(unused_machines)


@pytest.fixture(scope="module")
def mesh(plane, network, binary, tmp_path_factory):
    assert java.setup() is None
    subprocess.run([java.SCRIPT, "compile", CLIENT], check=True)
    with contextlib.ExitStack() as cleanup:
        yield Mesh(cleanup, tmp_path_factory.mktemp("mesh"), network.hub, plane.ca)


@pytest.fixture(scope="module")
def release(plane, helm, mesh):
    defaults = {"xds": mesh.xds, "xds-tls-secret": "xds-client", "capture-port": mesh.namesrv_port}
    release = Release(plane, helm, "sidecar-traffic", {"defaults": defaults})
    yield release
    release.uninstall()


@pytest.fixture
def run(release, mesh, machine, image_root):
    with contextlib.ExitStack() as cleanup:
        yield lambda manifest: Pod(release.admit(manifest)["spec"], machine, image_root, cleanup, mesh.secrets)


def java_application(directory, topic, *namesrv):
    return container(command=[str(word) for word in (java.SCRIPT, "run", directory, CLIENT, topic, COUNT, *namesrv)])


def finish(running):
    """Waits until the Java application has its messages, and then deletes the pod."""
    application = running.processes["app"]
    application.wait_for(lambda process: f"consumed {COUNT}" in process.out, 120, "messages")
    codes = running.stop()
    assert "last SEND_OK" in application.out, application.tail()
    assert codes.get(SIDECAR, 0) == 0


def test_without_the_label_traffic_goes_to_the_named_cluster(mesh, run, tmp_path):
    topic = mesh.create("orders-direct")

    finish(run(pod(label=None, containers=[java_application(tmp_path, topic, mesh.namesrv)])))

    assert mesh.stored(topic) == {"blue": COUNT + 1}
    assert mesh.committed(topic, "billing").keys() == {"blue"}


@pytest.mark.parametrize("capture", [True, False], ids=["fixed-address", "NAMESRV_ADDR"])
def test_a_java_client_follows_the_route_and_the_canary_group(mesh, run, tmp_path, capture):
    topic = mesh.create(f"orders-{capture}")
    annotations = {"consumer-groups": "billing=billing-canary", "capture": str(capture).lower()}
    application = java_application(tmp_path, topic, *([mesh.namesrv] if capture else []))

    finish(run(pod(annotations, containers=[application])))

    assert mesh.stored(topic) == {"green": COUNT + 1}
    assert mesh.committed(topic, "billing-canary").keys() == {"green"}
    assert mesh.committed(topic, "billing") == {}


def test_capture_exempts_the_proxy_and_an_init_container_can_send(mesh, run):
    """The proxy reads the captured name server itself. The image's own user is not exempt."""
    topic = mesh.create("orders-job")
    send = ["send", "--topic", topic, "--count", str(COUNT)]
    annotations = {"name-servers": mesh.namesrv, "capture": "true", "expose-admin": "true"}
    first = container("first", image="gantry:test", args=send)
    job = container(image="gantry:test", args=[*send, "--namesrv", f"{netns.HUB}:{mesh.namesrv_port}"])
    elsewhere = container(
        "elsewhere", image="gantry:test", args=[*send, "--namesrv", f"198.18.78.99:{mesh.namesrv_port}"]
    )

    running = run(pod(annotations, initContainers=[first], containers=[job, elsewhere]))

    for name in "app", "elsewhere":
        assert running.processes[name].wait(60) == 0, running.processes[name].tail()
    assert set(running.stop().values()) == {0}
    assert mesh.stored(topic) == {"blue": 3 * COUNT}


def test_a_grpc_client_with_a_fixed_endpoint_follows_the_route(mesh, run, tmp_path):
    topic, port = mesh.create("orders-grpc"), ports.free(1)
    env = [{"name": name, "value": value} for name, value in grpc_clients.python_environment(tmp_path).items()]
    command = [*grpc_clients.PYTHON, "-c", GRPC_CLIENT, f"{netns.HUB}:{port}", topic, str(COUNT)]
    annotations = {"grpc-port": "18081", "capture": "true", "capture-grpc-port": str(port)}

    application = run(pod(annotations, containers=[container(command=command, env=env)])).processes["app"]

    assert application.wait(120) == 0, application.tail()
    assert mesh.stored(topic) == {"green": COUNT}


@pytest.mark.parametrize("exposed", [False, True])
def test_other_pods_reach_only_an_exposed_admin_port_and_cannot_drain(network, machine, run, exposed):
    annotations = {"grpc-port": "18081", "broker-ports": "19700-19719", "expose-admin": str(exposed).lower()}
    run(pod(annotations, containers=[container(command=["true"])]))

    def is_open(address, port):
        with socket.socket() as probe:
            return probe.connect_ex((address, port)) == 0

    def open_ports(address):
        return {port for port in (18081, 19876, 19901, *range(19700, 19720)) if is_open(address, port)}

    with machine:
        wire.wait_until(lambda: len(open_ports("127.0.0.1")) == 5, 30, "the sidecar's ports, with one per broker")
    with network.hub:
        assert open_ports(machine.address) == ({19901} if exposed else set())
        if exposed:
            for request, status in (("GET /metrics", b" 200 "), ("POST /drain_listeners", b" 403 ")):
                with socket.create_connection((machine.address, 19901), 30) as connection:
                    connection.sendall(f"{request} HTTP/1.1\r\nHost: pod\r\nContent-Length: 0\r\n\r\n".encode())
                    assert status in connection.recv(100)


def test_without_a_control_plane_the_pod_starts_only_if_asked(release, run):
    down = {"xds": f"{netns.HUB}:{ports.free(1)}"}
    running = run(pod(down | {"wait-for-routes": "false"}, containers=[container(command=["true"])]))
    default = release.admit(pod(down))["spec"]["initContainers"][0]

    startup = running.probe(default, "startupProbe")
    assert startup.returncode == 1
    assert "control plane" in startup.stderr
    assert running.probe(default, "livenessProbe").returncode == 0
    running.stop()
    assert running.probe(default, "livenessProbe").returncode == 1
