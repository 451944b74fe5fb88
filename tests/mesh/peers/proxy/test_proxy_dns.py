"""The proxy while DNS is silent for one name, and after a name has moved. Needs no JVM."""

import contextlib
import os
import signal
import socket
import time

import pytest
from support import gantry, ports, wire
from support.dns_fixture import dns_fixture  # noqa: F401
from support.process import Process

GET_MAX_OFFSET, GET_CLUSTER = 30, 106


@pytest.fixture
def stack():
    with contextlib.ExitStack() as cleanup:
        yield cleanup


def start_broker(stack, directory, host, port):
    flags = ["--advertise", "broker-0", "--grpc-listen", "off"]
    broker = gantry.Broker(gantry.path(), directory, *flags, host=host, namesrv_port=port, broker_port=port + 1)
    stack.callback(broker.kill)
    return broker


def sends(proxy):
    """Whether a new client can send one message."""
    return gantry.command("send", "-n", proxy.address, "-t", "orders", "--body=hello", check=False).returncode == 0


def stored(broker):
    queues = ({"topic": "orders", "queueId": str(queue)} for queue in range(16))
    responses = [wire.call(broker.broker, GET_MAX_OFFSET, fields) for fields in queues]
    return sum(int(response.fields["offset"]) for response in responses if response.code == 0)


@pytest.mark.parametrize("names", [("ns1", "ns2"), ("ns2", "ns1")])
def test_silent_dns_for_one_name_server(stack, dns, tmp_path, names):
    dns.addresses = {"ns1": "127.0.0.1", "broker-0": "127.0.0.1"}
    dns.silent = ["ns2"]
    port = ports.free(2)
    broker = start_broker(stack, tmp_path / "data", "127.0.0.1", port)
    proxy = stack.enter_context(gantry.Proxy(gantry.path(), ";".join(f"{name}:{port}" for name in names)))
    assert [sends(proxy) for _ in range(8)] == [True] * 8, proxy.tail()
    assert stored(broker) == 8
    assert dns.queries["ns2"] > 0


@pytest.mark.parametrize("old_server", ["dead", "silent"])
def test_names_move_to_another_address(stack, dns, tmp_path, old_server):
    dns.addresses = {"ns1": "127.0.0.2", "broker-0": "127.0.0.2"}
    port = ports.free(2)
    old, new = (start_broker(stack, tmp_path / host, host, port) for host in ("127.0.0.2", "127.0.0.3"))
    proxy = stack.enter_context(gantry.Proxy(gantry.path(), f"ns1:{port}"))
    assert sends(proxy)
    assert (stored(old), stored(new)) == (1, 0)
    dns.addresses = {"ns1": "127.0.0.3", "broker-0": "127.0.0.3"}
    os.kill(old.pid, signal.SIGKILL if old_server == "dead" else signal.SIGSTOP)
    began = time.monotonic()
    wire.wait_until(lambda: sends(proxy), 60, "a send to the new address")
    print(f"\nsends resumed within {time.monotonic() - began:.1f} s")
    assert stored(new) == 1


def test_a_port_without_a_host_serves_ipv4_and_ipv6(stack, tmp_path):
    try:
        stack.enter_context(socket.create_server(("::1", 0), family=socket.AF_INET6))
    except OSError:
        pytest.skip("no IPv6 here")
    broker = gantry.Broker(gantry.path(), tmp_path, "--grpc-listen", "off")
    stack.callback(broker.kill)
    port = ports.free(1)
    proxy = Process([gantry.path(), "proxy", "--namesrv", broker.namesrv, "--listen", f":{port}"])
    stack.callback(proxy.kill)
    wire.wait_for_broker(f"127.0.0.1:{port}")
    for host in ("127.0.0.1", "[::1]", "[::ffff:127.0.0.1]"):
        gantry.command("send", "-n", f"{host}:{port}", "-t", "orders", "--body=hello")
    assert stored(broker) == 3
    assert f'"127.0.0.1:{port}"' in wire.call(f"127.0.0.1:{port}", GET_CLUSTER).body.decode()
