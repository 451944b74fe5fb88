"""Who may drain the proxy, and who may name a client with the PROXY protocol. Loopback addresses play the hosts."""

import contextlib
import http.client
import json
import os
import shutil
import socket
import ssl
import struct
import subprocess

import pytest
from support import gantry, ports, wire
from support.codes import GET_BROKER_CLUSTER_INFO, GET_PRODUCER_CONNECTION_LIST, HEART_BEAT
from support.process import Process

CLIENT = "127.0.0.9"
V1 = b"PROXY TCP4 192.0.2.1 192.0.2.2 5000 8080\r\n"
V2 = b"\r\n\r\n\0\r\nQUIT\n"
IPV6 = socket.inet_pton(socket.AF_INET6, "2001:db8::1")
TRUST = ("--proxy-protocol-from", "::1,127.0.0.0/29")


@pytest.fixture(scope="module")
def broker(binary, tmp_path_factory):
    server = gantry.Broker(binary, tmp_path_factory.mktemp("broker"), *TRUST)
    yield server
    server.stop()


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    return tmp_path_factory.mktemp("proxy")


@pytest.fixture(scope="module")
def proxy(binary, broker, folder):
    command = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=proxy -keyout key -out cert"
    subprocess.run(command.split(), cwd=folder, check=True, capture_output=True)
    options = ["--access-log", folder / "log", "--tls-cert", folder / "cert", "--tls-key", folder / "key"]
    with gantry.Proxy(binary, broker.namesrv, *TRUST, *options) as server:
        yield server


def connect(address, source="127.0.0.1"):
    return socket.create_connection(tuple(address.split(":")), 20, (source, 0))


def call(connection, *request):
    connection.sendall(wire.request(*request))
    with connection.makefile("rb") as stream:
        if not (prefix := stream.read(4)):
            raise ConnectionResetError
        return wire.parse(prefix + stream.read(int.from_bytes(prefix, "big")))


def wait_for_client(folder, address):
    wire.wait_until(lambda: f'"client":"{address}"' in (folder / "log").read_text(), 20, f"{address} in the log")


@contextlib.contextmanager
def through_haproxy(directory, backend, option):
    address = ports.free_address()
    config = directory / "haproxy.cfg"
    config.write_text(f"global\n maxconn 16\nlisten mq\n mode tcp\n bind {address}\n server mq {backend} {option}\n")
    haproxy = Process(
        [shutil.which("haproxy", path=os.environ["PATH"] + ":/usr/sbin") or "haproxy", "-db", "-f", config]
    )
    try:
        with wire.wait_until(lambda: connect(address, CLIENT), 20, "HAProxy") as connection:
            yield connection
    finally:
        haproxy.kill()


@pytest.mark.parametrize("option", ["send-proxy", "send-proxy-v2 proxy-v2-options crc32c"])
def test_the_proxy_sees_a_tls_client_behind_haproxy(proxy, folder, option):
    context = ssl.create_default_context(cafile=folder / "cert")
    with (
        through_haproxy(folder, proxy.address, option) as plain,
        context.wrap_socket(plain, server_hostname="proxy") as tls,
    ):
        assert call(tls, GET_BROKER_CLUSTER_INFO).code == 0
        wait_for_client(folder, f"{CLIENT}:{tls.getsockname()[1]}")


@pytest.mark.parametrize("option", ["send-proxy", "send-proxy-v2"])
def test_the_broker_sees_a_client_behind_haproxy(broker, folder, option):
    with through_haproxy(folder, broker.broker, option) as connection:
        heartbeat = {"clientID": option, "producerDataSet": [{"groupName": option}], "consumerDataSet": []}
        assert call(connection, HEART_BEAT, {}, json.dumps(heartbeat).encode()).code == 0
        assert CLIENT.encode() in call(connection, GET_PRODUCER_CONNECTION_LIST, {"producerGroup": option}).body


@pytest.mark.parametrize(
    ("header", "client"),
    [
        (V1, "192.0.2.1:5000"),
        (b"PROXY TCP6 2001:db8::1 ::1 5001 8080\r\n", "[2001:db8::1]:5001"),
        (V2 + b"\x21\x21\0\x24" + IPV6 * 2 + struct.pack(">HH", 5002, 8080), "[2001:db8::1]:5002"),
        (b"PROXY UNKNOWN\r\n", None),
        (V2 + b"\x20\0\0\0", None),
        (b"", None),
    ],
)
def test_a_header_may_arrive_in_pieces(proxy, folder, header, client):
    with connect(proxy.address) as connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for byte in header:
            connection.sendall(bytes([byte]))
        assert call(connection, GET_BROKER_CLUSTER_INFO).code == 0
        wait_for_client(folder, client or f"127.0.0.1:{connection.getsockname()[1]}")


@pytest.mark.parametrize(
    "header",
    [
        V1 + V1,
        V1.replace(b"TCP4", b"TCP6"),
        V1.replace(b"5000", b"70000"),
        b"PROXY " + b"x" * 120,
        V2 + b"\x21\x11\0\1x",
        V2 + b"\x21\x11\xff\xff",
        V2 + b"\x31\0\0\0",
    ],
)
def test_an_invalid_or_second_header_closes_the_connection(proxy, header):
    with connect(proxy.address) as connection:
        connection.sendall(header)
        with pytest.raises(ConnectionError):
            call(connection, GET_BROKER_CLUSTER_INFO)


def test_a_header_from_an_untrusted_address_is_refused_with_advice(binary, broker):
    with gantry.Proxy(binary, broker.namesrv, *TRUST) as server, connect(server.address, CLIENT) as connection:
        connection.sendall(V1)
        with pytest.raises(ConnectionError):
            call(connection, GET_BROKER_CLUSTER_INFO)
        wire.wait_until(lambda: "unexpected PROXY protocol header" in server.tail(), 20, "the advice")


LOCAL, TOKEN = "--admin-drain-from=127.0.0.1,::1", "--admin-token-file=token"


@pytest.mark.parametrize(
    ("options", "source", "headers", "status"),
    [
        ([], "127.0.0.1", {}, 200),
        ([], "127.0.0.6", {}, 403),
        ([], CLIENT, {}, 403),
        (["--admin-drain-from=127.0.0.0/8"], CLIENT, {}, 200),
        ([], "127.0.0.1", {"Origin": "http://other.example"}, 403),
        ([LOCAL], CLIENT, {}, 403),
        ([LOCAL], "127.0.0.1", {}, 200),
        ([LOCAL], "127.0.0.1", {"Origin": "http://rebound.example", "Host": "rebound.example"}, 403),
        ([TOKEN], "127.0.0.1", {}, 401),
        ([TOKEN], CLIENT, {"Authorization": "Bearer old-token"}, 401),
        ([LOCAL, TOKEN], CLIENT, {"Authorization": "Bearer new-token"}, 200),
    ],
)
def test_who_may_drain(binary, broker, tmp_path, monkeypatch, options, source, headers, status):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "token").write_text("old-token")
    port = ports.free(1)

    def admin(method, path, headers):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, 20, (source, 0))) as connection:
            connection.request(method, path, headers=headers)
            return connection.getresponse().status

    with gantry.Proxy(binary, broker.namesrv, f"--admin-listen=:{port}", *options):
        wire.wait_until(lambda: admin("GET", "/ready", {}) == 200, 20, "readiness")
        (tmp_path / "token").write_text("new-token\r\n")
        assert admin("POST", "/drain_listeners", headers) == status
        assert admin("GET", "/ready", {}) == (503 if status == 200 else 200)
