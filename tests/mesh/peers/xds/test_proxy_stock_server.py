"""An unmodified go-control-plane configures the proxy."""

import json
import pathlib
import shutil
import subprocess

import pytest
from control_plane import TIMEOUT_S, wait_until
from proxy_support import OK, READ_ONLY, READ_WRITE, TOPIC_NOT_EXIST, UNAVAILABLE, Broker, XdsProxy
from support import ports
from support.process import Process

TYPE_PREFIX = "type.googleapis.com/envoy."


def route(topic, cluster_name):
    match = {"topic": {"exact": topic}, "headers": [{"name": "code", "exact_match": "105"}]}
    return {
        "@type": TYPE_PREFIX + "extensions.filters.network.rocketmq_proxy.v3.RouteConfiguration",
        "name": topic,
        "routes": [{"match": match, "route": {"cluster": cluster_name}}],
    }


def cluster(name):
    eds = {"eds_config": {"ads": {}}, "service_name": f"{name}-eds"}
    return {"@type": TYPE_PREFIX + "config.cluster.v3.Cluster", "name": name, "type": "EDS", "eds_cluster_config": eds}


def endpoints(cluster_name, *localities):
    kind = TYPE_PREFIX + "config.endpoint.v3.ClusterLoadAssignment"
    return {"@type": kind, "cluster_name": f"{cluster_name}-eds", "endpoints": localities}


def locality(broker, weight=None, health="HEALTHY", perm=READ_WRITE):
    host, port = broker.broker.split(":")
    metadata = {"broker_name": broker.name, "broker_id": 0, "read_queue_num": 4, "write_queue_num": 4, "perm": perm}
    endpoint = {
        "endpoint": {"address": {"socket_address": {"address": host, "port_value": port}}},
        "health_status": health,
        "metadata": {"filter_metadata": {"envoy.filters.network.rocketmq_proxy": metadata}},
    }
    return {"locality": {"zone": broker.name}, "load_balancing_weight": weight, "lb_endpoints": [endpoint]}


class StockServer:
    def __init__(self, cleanup, program, *arguments):
        self.address = ports.free_address()
        self.process = Process([program, "-listen", self.address, *arguments], stdin=True)
        cleanup.callback(self.process.kill)

    def set(self, *resources):
        target = self.process.out.count("applied") + len(resources)
        for resource in resources:
            self.process.write_line(json.dumps(resource))
        self.process.wait_for(lambda process: process.out.count("applied") >= target, TIMEOUT_S, "update")

    def requests(self):
        return [json.loads(line) for line in self.process.out.copy() if line.startswith("{")]


@pytest.fixture(scope="module")
def program(tmp_path_factory):
    if not shutil.which("go"):
        pytest.skip("no Go")
    path = tmp_path_factory.mktemp("go") / "stockserver"
    command = ["go", "build", "-trimpath", "-buildvcs=false", "-gcflags=all=-N -l", "-o", path]
    subprocess.run(command, cwd=pathlib.Path(__file__).with_name("stockserver"), check=True, timeout=900)
    return path


@pytest.fixture(params=["delta", "sotw"])
def mesh(request, cleanup, program, tmp_path):
    a, b = (Broker(cleanup, tmp_path, name) for name in "ab")
    server = StockServer(cleanup, program, f"-no-delta={request.param == 'sotw'}")
    server.set(route("orders", "x1"), cluster("x1"), endpoints("x1", locality(a), locality(b)))
    proxy = XdsProxy(cleanup, "--xds", server.address, "--xds-node-id", "pod-1", ready=False)
    proxy.wait_for_queues("orders", a=(4, 4), b=(4, 4))
    assert proxy.dump()["protocol"] == request.param
    assert server.requests()[0]["node"]["id"] == "pod-1"
    return server, proxy, a, b


def test_weights_health_and_permissions_steer_sends(mesh):
    server, proxy, a, b = mesh
    cases = [
        ((locality(a, weight=80), locality(b, weight=20)), {"a": (4, 4), "b": (4, 1)}, b),
        ((locality(a), locality(b, health="DRAINING")), {"a": (4, 4), "b": (4, 0)}, a),
        ((locality(a), locality(b, health="UNHEALTHY")), {"a": (4, 4)}, b),
        ((locality(a), locality(b, perm=READ_ONLY)), {"a": (4, 4), "b": (4, 0)}, b),
    ]
    for localities, queues, receiver in cases:
        server.set(endpoints("x1", *localities))
        proxy.wait_for_queues("orders", **queues)
        before = receiver.stored("orders")
        assert proxy.send("orders", "b").code == OK
        assert receiver.stored("orders") == before + 1

    server.set(endpoints("x1", locality(b, health="DRAINING")))
    proxy.wait_for_queues("orders", b=(4, 0))
    assert proxy.send("orders", "b").code == UNAVAILABLE


def test_last_good_route_stays_during_a_nack_and_warming(mesh):
    server, proxy, a, b = mesh
    server.set(endpoints("x1", locality(a, perm="rw")))
    nack = wait_until(lambda: next((r["errorDetail"] for r in server.requests() if "errorDetail" in r), None))
    assert "perm: expected a number" in nack["message"]
    assert proxy.topic("orders")["stale"]
    assert proxy.queues("orders") == {"a": (4, 4), "b": (4, 4)}

    server.set(cluster("x2"), route("orders", "x2"))
    wait_until(lambda: "x2-eds" in proxy.topic("orders")["problem"])
    assert proxy.queues("orders") == {"a": (4, 4), "b": (4, 4)}
    server.set(endpoints("x2", locality(b)))
    proxy.wait_for_queues("orders", b=(4, 4))
    assert not proxy.topic("orders")["stale"]
    assert sum("errorDetail" in request for request in server.requests()) < 5, "the NACK caused a loop"


def test_topic_is_missing_then_created_then_deleted(mesh):
    server, proxy, _, _ = mesh
    assert proxy.lookup("later").code == TOPIC_NOT_EXIST
    server.set(route("later", "x1"))
    proxy.wait_for_queues("later", a=(4, 4), b=(4, 4))
    if proxy.dump()["protocol"] == "delta":
        server.process.write_line("delete later")
    else:
        server.set(route("later", "x1") | {"routes": []})
    wait_until(lambda: proxy.lookup("later").code == TOPIC_NOT_EXIST)


def self_signed(directory, name):
    certificate, key = directory / f"{name}.crt", directory / f"{name}.key"
    command = f"openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN={name}".split()
    files = ["-addext", "subjectAltName=IP:127.0.0.1", "-out", certificate, "-keyout", key]
    subprocess.run([*command, *files], check=True, capture_output=True)
    return certificate, key


def test_mutual_tls(cleanup, program, tmp_path):
    (server_cert, server_key), (cert, key) = self_signed(tmp_path, "server"), self_signed(tmp_path, "proxy")
    server = StockServer(cleanup, program, "-cert", server_cert, "-key", server_key, "-client-ca", cert)
    server.set(route("orders", "x1"), cluster("x1"), endpoints("x1", locality(Broker(cleanup, tmp_path, "a"))))
    identity, trust = ["--xds-tls-cert", cert, "--xds-tls-key", key], ["--xds-tls-ca", server_cert]
    for arguments, error in [
        ([server.address], "requires TLS"),
        ([server.address, *trust], "requires a client certificate"),
        ([server.address, *identity], "certificate verify failed"),
        ([server.address.replace("127.0.0.1", "localhost"), *identity, *trust], "certificate verify failed"),
    ]:
        refused = XdsProxy(cleanup, "--xds", *arguments, ready=False)
        wait_until(lambda refused=refused, error=error: error in refused.dump()["stale_reason"], error)
        assert not refused.is_ready()
    assert server.requests() == []
    XdsProxy(cleanup, "--xds", server.address, *identity, *trust, ready=False).wait_for_queues("orders", a=(4, 4))
