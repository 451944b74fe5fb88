"""Workload identities from the PROXY protocol header. A relay from 127.0.0.6 stands in for the mesh's Envoy."""

import contextlib
import json

import pytest
from support import acl, gantry, grpc_calls, wire
from support.acl import entry
from support.codes import NO_PERMISSION, SEND_MESSAGE_V2

ENVOY = "127.0.0.6"
BILLING, AUDIT, STRANGER = (f"spiffe://cluster.local/ns/shop/sa/{name}" for name in ("billing", "audit", "stranger"))


@pytest.fixture
def broker():
    with acl.FakeBroker() as fake:
        fake.add("billing", entry("Topic:orders"))
        fake.add("audit", entry("Topic:payroll"))
        yield fake


@pytest.fixture
def proxy(broker, tmp_path):
    (tmp_path / "identities").write_text(f"# The shop\n{BILLING} billing\n\n{AUDIT}\taudit\n")
    options = "--acl", "--acl-identities", tmp_path / "identities", "--access-log", tmp_path / "log"
    with acl.Proxy("--namesrv", broker.address, "--proxy-protocol-from", ENVOY, *options) as started:
        yield started


def codes(proxy, header, topic, user=None, client_id="c"):
    with acl.relay(proxy.address, ENVOY, header) as address, acl.relay(proxy.endpoint, ENVOY, header) as endpoint:
        with contextlib.closing(grpc_calls.Client(endpoint, user=user)) as client:
            client.metadata[0] = "x-mq-client-id", client_id
            remoting = wire.call(address, SEND_MESSAGE_V2, acl.send_fields(topic), b"x", 30, user)
            return remoting.code, client.try_send(topic, b"x").status.code


def test_an_identity_has_the_permissions_of_its_user(proxy, tmp_path):
    billing, audit = acl.proxy_header(BILLING), acl.proxy_header(AUDIT)
    assert codes(proxy, billing, "orders") == codes(proxy, audit, "payroll") == (0, 20000)
    # Neither the same client ID and address nor another user's key makes a difference.
    assert codes(proxy, audit, "orders") == codes(proxy, billing, "payroll", acl.ADMIN) == (NO_PERMISSION, 40300)
    proxy.process.stop()
    lines = [json.loads(line) for line in (tmp_path / "log").read_text().splitlines()]
    sends = [(it["identity"], it["user"], "denied" in it) for it in lines if it["request"] == "SEND_MESSAGE_V2"]
    expected = (BILLING, "billing", False), (AUDIT, "audit", False), (AUDIT, "audit", True), (BILLING, "billing", True)
    assert sends == [line for line in expected for _ in range(2)]


@pytest.mark.parametrize("identities", [None, (), ("-",), (STRANGER,), (BILLING, AUDIT)])
def test_a_connection_without_a_known_identity_is_denied(proxy, broker, identities):
    header = b"" if identities is None else acl.proxy_header(*identities)
    assert (codes(proxy, header, "orders", acl.ADMIN), broker.sends) == ((NO_PERMISSION, 40100), 0)


@pytest.mark.parametrize(("source", "first"), [("127.0.0.1", b""), (ENVOY, acl.proxy_header("-"))])
def test_a_clients_own_header_does_not_count(proxy, broker, source, first):
    header = first + acl.proxy_header(BILLING)
    with acl.relay(proxy.address, source, header) as address, pytest.raises(ConnectionError):
        wire.call(address, SEND_MESSAGE_V2, acl.send_fields("orders"), b"x")
    with acl.relay(proxy.endpoint, source, header) as endpoint, pytest.raises(grpc_calls.grpc.RpcError):
        grpc_calls.Client(endpoint).try_send("orders", b"x")
    assert broker.sends == 0


def test_routes_match_the_identity(broker, tmp_path):
    with acl.FakeBroker("broker-b") as canary:
        broker.peers.append(canary)
        (tmp_path / "routes.yaml").write_text(
            f"routes:\n- name: canary\n  match: {{topic: orders, source: {{identity: '{AUDIT}'}}}}\n"
            "  to: [{cluster: default, subset: {broker: broker-b}}]\n"
        )
        options = "--config", tmp_path / "routes.yaml", "--proxy-protocol-from", ENVOY
        with acl.Proxy("--namesrv", broker.address, *options) as proxy:
            for identity, sends in (BILLING, (1, 0)), (AUDIT, (1, 1)):
                with acl.relay(proxy.address, ENVOY, acl.proxy_header(identity)) as address:
                    assert wire.call(address, SEND_MESSAGE_V2, acl.send_fields("orders"), b"x").code == 0
                assert (broker.sends, canary.sends) == sends


@pytest.mark.parametrize(
    ("text", "error"),
    [("billing billing", "line 1: expected"), (f"{BILLING} a\n{BILLING} b", "line 2"), ("", "at least one")],
)
def test_a_bad_file_is_rejected(tmp_path, text, error):
    (tmp_path / "file").write_text(text)
    options = "--acl", "--acl-identities", tmp_path / "file", "--proxy-protocol-from", ENVOY
    done = gantry.command("proxy", "--check", *options, check=False)
    assert (done.returncode, error in done.stderr) == (2, True)
