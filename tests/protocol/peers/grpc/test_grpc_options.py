"""The listener's options: ports, TLS, ACL, namespaces, and the proxy's pipeline."""

import contextlib
import json
import socket
import ssl
import subprocess
import urllib.request

import pytest
from google.protobuf import descriptor_pb2
from support import gantry, grpc_calls, grpc_servers, java, ports
from support.codes import AUTH_CREATE_ACL, AUTH_CREATE_USER
from support.grpc_calls import OK
from support.process import Process

ADMIN, ALICE = ("rocketmq", "12345678"), ("alice", "alice-secret")


def test_a_taken_port_is_an_error_only_if_it_was_asked_for(tmp_path):
    def broker(*options):
        listen = "--namesrv-listen", "127.0.0.1:0", "--listen", "127.0.0.1:0"
        return Process([gantry.path(), "broker", *listen, "--data", tmp_path / str(ports.free(1)), *options])

    both = [broker(), broker()]  # At most one of them gets the default port.
    try:
        for process in both:
            process.wait_for(lambda p: "broker: name server" in p.tail(), 30, "start")
        assert any("gRPC clients are not served" in process.tail() for process in both)
    finally:
        assert [process.stop() for process in both] == [0, 0]
    with socket.create_server(("127.0.0.1", 0)) as taken:
        refused = broker("--grpc-listen", f"127.0.0.1:{taken.getsockname()[1]}")
        assert (refused.wait(30) != 0, "--grpc-listen" in refused.tail()) == (True, True)


@contextlib.contextmanager
def bare_proxy(namesrv, *options):
    """A proxy whose remoting port need not answer."""
    endpoint = ports.free_address()
    addresses = "--namesrv", namesrv, "--listen", "127.0.0.1:0", "--grpc-listen", endpoint
    proxy = Process([gantry.path(), "proxy", *addresses, *options])
    try:
        proxy.wait_for(lambda p: "serves gRPC clients" in p.tail(), 30, "start")
        yield grpc_servers.Server(endpoint, namesrv, {})
    finally:
        proxy.stop()


def test_the_proxy_starts_without_brokers_5941(connect):
    with bare_proxy(ports.free_address()) as server:
        assert connect(server).route("t").status.code == 50001


def test_a_missing_topic_is_reported_without_auto_creation(tmp_path, connect):
    with grpc_servers.embedded(tmp_path, "--no-auto-create") as server:
        client = connect(server)
        assert (client.route("absent").status.code, client.try_send("absent", b"x").status.code) == (40402, 40402)
        assert next(client.start_receive(server.topic(), "absent")).status.code == 40403


def test_tls_required_rejects_plaintext(embedded, tmp_path, connect):
    certificate, key = tmp_path / "cert.pem", tmp_path / "key.pem"
    request = "openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=x -addext subjectAltName=IP:127.0.0.1"
    subprocess.run([*request.split(), "-out", certificate, "-keyout", key], check=True, capture_output=True)
    with bare_proxy(embedded.namesrv, "--tls-cert", certificate, "--tls-key", key, "--tls-required") as server:
        connect(server, tls=certificate.read_bytes()).send("secure", b"x")
        assert connect(server).try_send("secure", b"x").status.code == 40300


def test_tls_follows_a_proxy_protocol_header(embedded):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_alpn_protocols(["h2"])
    with grpc_servers.proxied(embedded, "--proxy-protocol-from", "127.0.0.1") as server:
        host, port = server.endpoint.split(":")
        with socket.create_connection((host, int(port)), 30) as plain:
            plain.sendall(b"PROXY TCP4 192.0.2.7 192.0.2.1 5000 8081\r\n")
            with context.wrap_socket(plain) as secure:
                assert secure.selected_alpn_protocol() == "h2"
        client = grpc_calls.Client(server.endpoint)  # HTTP/2's preface also starts with "PR".
        client.send("balanced", b"x")
        client.close()


def check_acl(server, connect):
    topic = server.topic("allowed")
    for user in None, ("", ""), ("alice", "wrong"), ("nobody", "x"):
        assert connect(server, user=user).try_send(topic, b"x").status.code == 40100
    alice = connect(server, user=ALICE)
    sent = alice.send(topic, b"signed", message_type="TRANSACTION")
    assert alice.end(topic, sent).code == OK
    assert [message.body for message in alice.collect(topic, "allowed", 1)] == [b"signed"]
    forger = connect(server, user=("alice", "wrong"), shares=alice)
    forger.metadata[0] = alice.metadata[0]  # The same client ID on the same connection.
    assert forger.try_send(topic, b"x").status.code == 40100
    return alice


@pytest.fixture
def users(tmp_path):
    path = tmp_path / "users"
    path.write_text("".join(f"{key}:{secret}\n" for key, secret in (ADMIN, ALICE)))
    return path


def test_acl_on_the_embedded_broker(tmp_path, users, connect):
    options = "--user", ":".join(ADMIN), "--user", ":".join(ALICE)
    with grpc_servers.embedded(tmp_path / "data", *options, credentials=ADMIN) as server:
        check_acl(server, connect)
        with grpc_servers.proxied(server) as without_keys:
            status = connect(without_keys, user=ALICE).try_send("allowed", b"x").status
            assert (status.code, "--grpc-credentials" in status.message) == (40300, True)
        with grpc_servers.proxied(server, "--grpc-credentials", users, "--consumer-group", "allowed=renamed") as proxy:
            assert len(connect(proxy, user=ALICE).collect("allowed", "allowed", 1)) == 1


@pytest.mark.long
def test_acl_on_an_apache_broker(peer, embedded, tmp_path, users, connect):
    namesrv_port, port = ports.free(1), ports.free(4) + 2
    behind = grpc_servers.Server(None, f"127.0.0.1:{namesrv_port}", {"broker-a": f"127.0.0.1:{port}"}, None, ADMIN)
    processes = [java.namesrv(tmp_path / "namesrv", namesrv_port)]
    try:
        processes.append(java.broker(tmp_path / "broker", port, behind.namesrv, acl=True))
        behind.admin(
            AUTH_CREATE_USER,
            {"username": "alice"},
            json.dumps({"username": "alice", "password": ALICE[1], "userType": "Normal"}).encode(),
        )
        entries = [
            {"resource": f"{kind}:allowed", "actions": ["Pub", "Sub"], "decision": "Allow"}
            for kind in ("Topic", "Group")
        ]
        behind.admin(
            AUTH_CREATE_ACL,
            {"subject": "User:alice"},
            json.dumps({"subject": "User:alice", "policies": [{"entries": entries}]}).encode(),
        )
        with grpc_servers.proxied(behind, "--grpc-credentials", users, "--grpc-metadata-user", ADMIN[0]) as server:
            assert check_acl(server, connect).try_send(server.topic("denied"), b"x").status.code == 40300
    finally:
        for process in processes:
            process.kill()


def test_namespaces_isolate_when_asked_to_9341(embedded, connect):
    with grpc_servers.proxied(embedded, "--grpc-namespaces") as server:
        for name in "red", "blue":
            connect(server, namespace=name).send("shared", name.encode())
        red = connect(server, namespace="red")
        got = red.collect("shared", "g", 1) + red.receive("shared", "g")
        assert [(message.topic.name, message.body) for message in got] == [("shared", b"red")]
    assert [message.body for message in connect(embedded).collect("blue%shared", "g", 1)] == [b"blue"]


def test_a_namespace_is_rejected_until_the_operator_has_chosen(embedded, connect):
    topic = embedded.topic()
    with grpc_servers.proxied(embedded) as server:
        connect(server).send(topic, b"x")
        staging = connect(server, namespace="staging")
        for response in staging.route(topic), staging.try_send(topic, b"y"), next(staging.start_receive(topic, "g")):
            assert (response.status.code, "--grpc-namespaces=false" in response.status.message) == (40300, True)
    with grpc_servers.proxied(embedded, "--grpc-namespaces=false") as server:
        assert [message.body for message in connect(server, namespace="staging").collect(topic, "g", 1)] == [b"x"]


def test_a_canary_gets_its_own_groups_settings_and_is_counted(embedded, tmp_path, connect):
    topic, canary, admin = embedded.topic(), embedded.group(consumeMessageOrderly=True), ports.free_address()
    options = "--consumer-group", f"app={canary}", "--admin-listen", admin, "--access-log", tmp_path / "log"
    with grpc_servers.proxied(embedded, *options) as server:
        client = connect(server)
        subscription = {"group": {"name": "app"}, "subscriptions": [{"topic": {"name": topic}}]}
        assert next(client.telemetry(client_type="PUSH_CONSUMER", subscription=subscription)).settings.subscription.fifo
        client.send(topic, b"x")
        client.collect(topic, "app", 1)
        metrics = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
            f"http://{admin}/metrics", timeout=30
        )
        assert topic in metrics.read().decode()
        client.close()
    assert topic in (tmp_path / "log").read_text()
    assert connect(embedded).receive(topic, canary) == []


def test_routes_balance_normal_messages_but_not_fifo_ones(cluster, tmp_path, connect):
    topic, routes = cluster.topic(queues=4), tmp_path / "routes.yaml"
    routes.write_text(
        f"routes:\n- name: all\n  match: {{topic: {topic}}}\n  to: [{{cluster: default}}]\n  balance: random\n"
    )
    with grpc_servers.proxied(cluster, "--config", routes) as server:
        client = connect(server)
        assert [client.send(topic, b"x", message_group="g").offset for _ in range(16)] == list(range(16))


def test_routes_do_not_balance_lite_messages(embedded, tmp_path, connect):
    topic, routes = embedded.topic(message_type="LITE", queues=4), tmp_path / "routes.yaml"
    routes.write_text(
        f"routes:\n- name: all\n  match: {{topic: {topic}}}\n  to: [{{cluster: default}}]\n  balance: random\n"
    )
    with grpc_servers.proxied(embedded, "--config", routes) as server:
        client = connect(server)
        assert [client.send(topic, b"x", lite_topic="a").offset for _ in range(16)] == list(range(16))


def test_our_proto_is_a_subset_of_upstreams(tmp_path):
    directory = gantry.ROOT / "proto" / "messaging"
    subprocess.run(["protoc", f"-I{directory}", f"-o{tmp_path / 'set'}", "rocketmq_v2.proto"], check=True)
    (ours,) = descriptor_pb2.FileDescriptorSet.FromString((tmp_path / "set").read_bytes()).file
    pool = grpc_calls.pool()
    stand_ins = {"Timestamp": "Time", "Duration": "Time", "UserPropertiesEntry": "Property"}
    checked_as = {
        "Time": ["google.protobuf.Timestamp", "google.protobuf.Duration"],
        "Property": [f"{ours.package}.Message.UserPropertiesEntry"],
        "StatusResponse": [
            method.output_type.full_name for method in pool.FindServiceByName(grpc_calls.SERVICE).methods
        ],
    }
    for enum in ours.enum_type:
        theirs = pool.FindEnumTypeByName(f"{ours.package}.{enum.name}").values_by_name
        assert {value.name: value.number for value in enum.value} == {v.name: theirs[v.name].number for v in enum.value}
    for message in ours.message_type:
        for name in checked_as.get(message.name, [f"{ours.package}.{message.name}"]):
            for field in message.field:
                theirs = pool.FindMessageTypeByName(name).fields_by_name[field.name]
                kind = getattr(theirs.message_type or theirs.enum_type, "name", "")
                expected = theirs.number, theirs.type, theirs.is_repeated, stand_ins.get(kind, kind)
                actual = field.number, field.type, field.label == field.LABEL_REPEATED, field.type_name.split(".")[-1]
                assert actual == expected, f"{name}.{field.name}"
