"""The proxy's chart as the RocketMQ gateway of a mesh that the real istiod controls. See docs/mesh/istio.md."""

import contextlib
import json
import re

import pytest
import yaml
from istio_mesh import GATEWAYS, NAMESRV, identity
from support import acl, gantry, grpc_calls, grpc_clients, java, netns, wire
from support.codes import GET_ROUTEINFO_BY_TOPIC, NO_PERMISSION, SEND_MESSAGE_V2
from support.process import Process

pytestmark = pytest.mark.long
GATEWAY, CANARY = (f"{name}.{GATEWAYS}.svc" for name in ("gateway", "canary"))
GRPC_SNIFFED, GRPC_DECLARED = "proxy.rocketmq.svc:8081", "proxy.rocketmq.svc:8082"


def send(pod, address, topic="orders"):
    return pod.call(address, SEND_MESSAGE_V2, acl.send_fields(topic), b"x")


def broker_address(pod, namesrv):
    response = pod.call(namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": "orders"})
    assert response.code == 0, response.remark
    return re.search(r'"brokerAddrs":\{"?0"?:"([^"]+)"', response.body.decode())[1]


def sends_in_log(gateway, topic):
    return [it for it in gateway.access_log() if it["request"].startswith("SEND") and it.get("topic") == topic]


@pytest.mark.parametrize(("client", "service"), [("billing", GATEWAY), ("trial", CANARY)])
@pytest.mark.parametrize("namesrv", [NAMESRV, f"{netns.HUB}:9876"], ids=["service", "address"])
def test_labels_select_the_gateway_or_the_canary(mesh, pods, client, service, namesrv):
    assert broker_address(getattr(pods, client), namesrv).partition(":")[0] == service


def test_a_pod_without_the_label_reaches_the_broker(mesh, pods):
    address = broker_address(pods.unlabelled, NAMESRV)
    assert (address, send(pods.unlabelled, address).code) == (f"{mesh.rocketmq.address}:10911", 0)


@pytest.mark.parametrize("port", [8080, 8100])
def test_permissions_follow_the_identity(pods, port):
    address = f"{GATEWAY}:{port}"
    assert send(pods.billing, address).code == 0
    assert send(pods.billing, address, "payroll").code == NO_PERMISSION
    denial = send(pods.stranger, address)
    assert (denial.code, identity("stranger") in denial.remark) == (NO_PERMISSION, True)


def test_the_access_log_has_the_clients_identity_and_address(mesh, pods):
    with mesh.broker() as broker:
        topic = broker.topic("orders-logged")
    assert send(pods.trial, NAMESRV, topic).code == 0
    (line,) = wire.wait_until(lambda: sends_in_log(pods.canary, topic), 30, "a line in the access log")
    assert (line["identity"], line["client"].partition(":")[0]) == (identity("trial"), pods.trial.address)


@pytest.mark.parametrize("endpoint", [GRPC_SNIFFED, GRPC_DECLARED])
def test_grpc_permissions_follow_the_identity(mesh, pods, endpoint):
    def code(pod, topic):
        with contextlib.ExitStack() as stack:
            # gRPC connects on threads of its own, so a relay in the pod opens the connection.
            address = stack.enter_context(acl.relay(mesh.resolve(endpoint), pod.address, network=pod.machine))
            client = stack.enter_context(contextlib.closing(grpc_calls.Client(address, authority=endpoint)))
            return client.try_send(topic, b"x").status.code

    assert code(pods.billing, "orders") == 20000
    assert code(pods.billing, "payroll") == 40300
    assert code(pods.stranger, "orders") == 40100


def forge(pod, address):
    """Sends with a PROXY header that claims an allowed identity. The connection must close without a response."""
    with pod.machine, pytest.raises(ConnectionError), wire.Connection(address) as connection:
        connection.socket.sendall(
            acl.proxy_header(identity("billing")) + wire.request(SEND_MESSAGE_V2, acl.send_fields("orders"), b"x")
        )
        connection.receive()


def test_a_client_cannot_send_its_own_header(mesh, pods):
    for port in 8080, 8100:
        forge(pods.stranger, mesh.resolve(f"{GATEWAY}:{port}"))


def test_a_client_outside_the_mesh_is_rejected_with_and_without_strict_mtls(mesh, pods):
    with pytest.raises(ConnectionError):
        send(pods.outsider, f"{pods.canary.address}:8080")

    def is_denied(port):
        with contextlib.suppress(ConnectionError):
            response = send(pods.outsider, f"{pods.canary.address}:{port}")
            return response.code == NO_PERMISSION and "no workload identity" in response.remark
        return False

    permissive = {"apiVersion": "security.istio.io/v1", "kind": "PeerAuthentication", "metadata": {"name": "default"}}
    mesh.apply(GATEWAYS, permissive | {"spec": {"mtls": {"mode": "PERMISSIVE"}}})
    try:
        for port in 8080, 8100:  # No Service lists the second.
            wire.wait_until(lambda port=port: is_denied(port), 60, f"a denial on port {port}")
            forge(pods.outsider, f"{pods.canary.address}:{port}")
    finally:
        mesh.api.kubectl("delete", "-n", GATEWAYS, "peerauthentication", "default")


def test_the_admin_port_gets_no_header(mesh, pods):
    with pods.billing.machine:
        assert mesh.http(pods.gateway.address, 9901, "/ready")[0] == 200


def test_the_java_grpc_client_works_with_its_own_tls(mesh, pods, grpc_client):
    with mesh.broker() as broker:
        topic = broker.topic("orders-tls")
        broker.group(topic)
    load = Process([*pods.billing.prefix, *grpc_client.java_load, GRPC_SNIFFED, topic], stdin=True)
    try:
        load.write_line("50")
        load.wait_for(lambda _: "consumed" in load.out, 120, "50 messages")
    finally:
        load.kill()


def test_the_manuals_policy_closes_the_way_around_the_gateway(mesh, pods):
    page = (gantry.ROOT / "docs/mesh/istio.md").read_text()
    policy = yaml.safe_load(
        next(block for block in re.findall(r"```yaml\n(.*?)```", page, re.S) if "kind: Auth" in block)
    )
    policy = json.loads(json.dumps(policy).replace("sa/gantry-proxy", "sa/gateway"))

    def is_closed():
        with contextlib.suppress(ConnectionError):
            return send(pods.unlabelled, f"{mesh.rocketmq.address}:10911") is None
        return True

    mesh.apply("rocketmq", policy)
    try:
        wire.wait_until(is_closed, 60, "a closed broker port")
        assert send(pods.billing, NAMESRV).code == 0
    finally:
        mesh.api.kubectl("delete", "-n", "rocketmq", "authorizationpolicy", policy["metadata"]["name"])


@pytest.mark.parametrize("mode", ["sidecar", "ambient"])
@pytest.mark.parametrize("role", ["scaler", "proxy", "xds", "controller"])
def test_istiod_accepts_each_charts_resources(mesh, role, mode):
    chart = gantry.ROOT / f"deploy/helm/gantry-{role}"
    values = {"istio": mode, "networkPolicy": {"metricsNamespaces": ["monitoring"]}}
    values |= {"nameServers": NAMESRV} if role in ("proxy", "xds") else {}
    profile = ("-f", chart / "profiles/metrics-api.yaml") if role == "scaler" else ()
    rendered = mesh.helm("default", "template", role, chart, *profile, values=values)
    mesh.api.kubectl("apply", "--dry-run=server", "--validate=strict", "-f", "-", stdin=rendered)


def keys(client, event):
    return {line.removeprefix(f"{event} ") for line in client.out if line.startswith(f"{event} ")}


def test_restarts_lose_no_acknowledged_message(mesh, pods, grpc_client, tmp_path):
    with mesh.broker() as broker:
        remoting, grpc = (
            (broker.topic(f"orders-{name}"), broker.group(f"billing-{name}")) for name in ("remoting", "grpc")
        )
    prefix, source = pods.billing.prefix, java.SCRIPT.parent / "Traffic.java"
    python = [*prefix, *grpc_clients.PYTHON, grpc_clients.SOURCES / "traffic.py", GRPC_DECLARED, *grpc]
    clients = {
        "remoting": java.program(source, tmp_path, NAMESRV, *remoting, prefix=prefix, stdin=True),
        "gRPC": Process(python, env=grpc_client.python_environment, stdin=True),
    }
    for client in clients.values():
        mesh.callback(client.kill)

    def expect_traffic(when):
        for client, before in [(client, keys(client, "sent")) for client in clients.values()]:
            client.wait_for(lambda it, old=before: len(keys(it, "got") - old) >= 40, 150, f"deliveries {when}")

    expect_traffic("at the start")
    mesh.istiod.kill()
    expect_traffic("without istiod")
    mesh.start_istiod()
    for pod in pods.gateway, pods.billing, mesh.rocketmq:
        pod.processes["istio-proxy"].kill()
        pod.start("istio-proxy")
        expect_traffic(f"after a restart of the Envoy of {pod.name}")
    pods.gateway.processes["proxy"].kill()
    pods.gateway.start("proxy")
    expect_traffic("after a restart of the proxy")

    for name, client in clients.items():
        client.write_line("stop")
        client.wait_for(lambda it: "stopped" in it.out and keys(it, "sent") <= keys(it, "got"), 150, "every message")
        failed = sum(line.startswith("failed to send") for line in client.out)
        repeated = sum(line.startswith("got ") for line in client.out) - len(keys(client, "got"))
        print(f"{name}: {len(keys(client, 'sent'))} acknowledged, {failed} failed sends, {repeated} duplicates")
    for topic, _ in remoting, grpc:
        assert {line["identity"] for line in sends_in_log(pods.gateway, topic)} == {identity("billing")}
