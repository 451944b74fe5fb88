"""--broker-ports and the addresses that the proxy hands out, in front of embedded brokers."""

import contextlib
import json
import socket
import urllib.request

import pytest
from support import gantry, ports, wire
from support.codes import GET_BROKER_CLUSTER_INFO, GET_MAX_OFFSET, SEND_MESSAGE_V2, VIEW_MESSAGE_BY_ID

MESSAGE = {"a": "p", "b": "orders", "c": "TBW102", "d": "4", "e": "0", "f": "0", "g": "0", "h": "0"}


@pytest.fixture(scope="module")
def brokers(binary, tmp_path_factory):
    """Three clusters of one broker each. In a range of four ports, broker-a and broker-c collide."""
    with contextlib.ExitStack() as stack:
        started = {}
        for name in ("broker-a", "broker-b", "broker-c"):
            broker = gantry.Broker(binary, tmp_path_factory.mktemp(name), "--name", name)
            stack.callback(broker.stop)
            gantry.command("topic", "create", "orders", "--namesrv", broker.namesrv)
            started[name] = broker
        yield started


class Mesh:
    def __init__(self, binary, brokers, file):
        self.binary, self.brokers, self.file = binary, brokers, file
        self.first_port = ports.free(6)  # Keeps the main port's VIP channel out of the range.

    def configure(self, *names, routes=()):
        self.file.write_text(
            json.dumps({"clusters": {name: self.brokers[name].namesrv for name in names}, "routes": routes})
        )

    def proxy(self, *options):
        span = f"{self.first_port}-{self.first_port + 3}"
        return gantry.Proxy(
            self.binary, self.brokers["broker-a"].namesrv, "--config", self.file, "--broker-ports", span, *options
        )


@pytest.fixture
def mesh(binary, brokers, tmp_path):
    return Mesh(binary, brokers, tmp_path / "mesh.yaml")


def advertised(proxy):
    table = json.loads(wire.call(proxy.address, GET_BROKER_CLUSTER_INFO).body)["brokerAddrTable"]
    return {name: broker["brokerAddrs"]["0"] for name, broker in table.items()}


def send(address, body=b"x", **fields):
    """The address and the offset in the stored message's ID."""
    response = wire.call(address, SEND_MESSAGE_V2, MESSAGE | fields, body)
    assert response.code == 0, response.remark
    text = response.fields["msgId"]
    return f"{socket.inet_ntoa(bytes.fromhex(text[:8]))}:{int(text[8:16], 16)}", str(int(text[16:], 16))


def test_a_port_does_not_depend_on_the_other_brokers(mesh, brokers):
    mesh.configure("broker-a", "broker-b")
    with mesh.proxy() as proxy:
        before = advertised(proxy)
        assert len({proxy.address, *before.values()}) == 3
    mesh.configure("broker-b")
    with mesh.proxy() as proxy:
        assert advertised(proxy) == {"broker-b": before["broker-b"]}
        with pytest.raises(ConnectionRefusedError):
            send(before["broker-a"])
        mesh.configure("broker-b", "broker-a")
        wire.wait_until(lambda: advertised(proxy) == before, 20, "the added broker's port")
        for name, address in before.items():
            _, offset = send(address, name.encode())
            assert name.encode() in wire.call(brokers[name].broker, VIEW_MESSAGE_BY_ID, {"offset": offset}).body


def test_a_collision_is_reported_and_neither_broker_gets_the_port(mesh):
    mesh.configure("broker-a")
    admin = ports.free_address()
    with mesh.proxy("--admin-listen", admin) as proxy:
        contested = advertised(proxy)["broker-a"]
        mesh.configure("broker-a", "broker-c")
        wire.wait_until(lambda: "broker-a and broker-c collide" in proxy.tail(), 20, "the report")
        assert set(advertised(proxy).values()) == {proxy.address}
        with pytest.raises(ConnectionRefusedError):
            send(contested)
        with urllib.request.urlopen(f"http://{admin}/metrics", timeout=10) as metrics:
            assert b"gantry_proxy_brokers_without_port 2" in metrics.read()
    pinned = ports.free(3) + 2
    with mesh.proxy("--broker-port", f"broker-c={pinned}") as proxy:
        assert advertised(proxy) == {"broker-a": contested, "broker-c": f"127.0.0.1:{pinned}"}


def test_a_port_in_use_is_reported_and_opened_later(mesh):
    mesh.configure("broker-a", "broker-b")
    with socket.create_server(("127.0.0.1", mesh.first_port + 2)) as other, mesh.proxy() as proxy:
        wire.wait_until(lambda: "has no port" in proxy.tail(), 20, "the report")
        assert proxy.address in advertised(proxy).values()
        other.close()
        assert proxy.address not in advertised(proxy).values()


def test_the_id_of_a_redirected_message_leads_to_the_broker_that_stored_it(mesh):
    mesh.configure("broker-a", "broker-b", routes=[{"name": "all", "to": [{"cluster": "broker-b"}]}])
    with mesh.proxy() as proxy:
        address, offset = send(proxy.address, b"redirected", n="broker-a")
        assert address == advertised(proxy)["broker-b"]
        assert b"redirected" in wire.call(address, VIEW_MESSAGE_BY_ID, {"offset": offset}).body


def test_ids_carry_the_advertised_address_unless_store_hosts_are_kept(binary, brokers):
    broker = brokers["broker-a"]
    with gantry.Proxy(binary, broker.namesrv, "--advertise", "localhost:7001", host="127.0.0.2") as proxy:
        wire.wait_until(lambda: send(proxy.address)[0] == "127.0.0.1:7001", 20, "the resolved name")
    with gantry.Proxy(binary, broker.namesrv, "--keep-store-hosts") as proxy:
        assert send(proxy.address)[0] == send(broker.broker)[0]


def test_client_text_cannot_start_a_log_line(binary, brokers):
    with gantry.Proxy(binary, brokers["broker-a"].namesrv) as proxy:
        wire.call(proxy.address, GET_MAX_OFFSET, {"bname": "x\nforged\x1b[2J" + "y" * 10_000})
        wire.wait_until(lambda: "forged" in proxy.tail(), 10, "the log line")
        assert r"x\nforged\u001b[2J" in proxy.tail()
        assert "y" * 5_000 not in proxy.tail()


@pytest.mark.parametrize("span", ["8100", "8199-8100", "8000-8099"])
def test_a_bad_range_is_rejected(binary, span):
    done = gantry.command("proxy", "--check", "--broker-ports", span, check=False)
    assert done.returncode == 2
    assert "--broker-ports" in done.stderr
