"""The proxy while DNS is silent, slow or wrong, and after a name has moved. Needs no JVM."""

import contextlib
import os
import signal
import socket
import subprocess
import time

import pytest
from support import gantry, ports, wire
from support.codes import GET_BROKER_CLUSTER_INFO, GET_MAX_OFFSET, SEND_MESSAGE
from support.dns_fixture import dns_fixture  # noqa: F401
from support.process import Process


@pytest.fixture
def stack():
    with contextlib.ExitStack() as cleanup:
        yield cleanup


def start_broker(stack, directory, host, port):
    flags = ["--advertise", "broker-0", "--grpc-listen", "off"]
    broker = gantry.Broker(gantry.path(), directory, *flags, host=host, namesrv_port=port, broker_port=port + 1)
    stack.callback(broker.stop)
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
    if old_server == "dead":
        old.kill()
    else:
        os.kill(old.pid, signal.SIGSTOP)
    began = time.monotonic()
    wire.wait_until(lambda: sends(proxy), 60, "a send to the new address")
    print(f"\nsends resumed within {time.monotonic() - began:.1f} s")
    assert stored(new) == 1


def send_on(connection):
    fields = {"producerGroup": "p", "topic": "orders", "defaultTopic": "TBW102", "defaultTopicQueueNums": "4"}
    response = connection.call(
        SEND_MESSAGE, fields | {"queueId": "0", "sysFlag": "0", "bornTimestamp": "1", "flag": "0"}, b"x"
    )
    return response.remark if response.code else "sent"


def proxy_with_a_producer(stack, dns, directory):
    dns.addresses = {"ns1": "127.0.0.1", "broker-0": "127.0.0.1"}
    port = ports.free(2)
    broker = start_broker(stack, directory / "data", "127.0.0.1", port)
    proxy = stack.enter_context(gantry.Proxy(gantry.path(), f"ns1:{port}"))
    assert sends(proxy)
    producer = stack.enter_context(wire.Connection(proxy.address))
    assert send_on(producer) == "sent"
    return broker, proxy, producer


def test_old_and_new_clients_send_while_dns_is_silent(stack, dns, tmp_path):
    broker, proxy, producer = proxy_with_a_producer(stack, dns, tmp_path)
    dns.silent = ["ns1", "broker-0"]
    assert sends(proxy), proxy.tail()
    assert [send_on(producer) for _ in range(20)] == ["sent"] * 20
    assert stored(broker) == 23
    assert "DNS is slow or failing: using the last known address of broker-0" in proxy.tail()


def test_a_deleted_name_fails_new_clients_but_does_not_eject_a_broker_that_responds(stack, dns, tmp_path):
    _, proxy, producer = proxy_with_a_producer(stack, dns, tmp_path)
    del dns.addresses["broker-0"]
    lookups = dns.queries["broker-0"]
    while dns.queries["broker-0"] < lookups + 100:
        with wire.Connection(proxy.address) as newcomer:
            assert "(DNS)" in send_on(newcomer)
        time.sleep(0.05)  # Health checks run four times a second.
    assert [send_on(producer) for _ in range(20)] == ["sent"] * 20
    assert "gives no answers" not in proxy.tail() and "is unresponsive" not in proxy.tail()


def test_a_silent_first_dns_server_is_named_and_ejects_no_broker(stack, dns, tmp_path):
    """Each lookup then takes 5 s, which is longer than a connection may take."""
    dns.addresses = {"ns1": "127.0.0.1", "broker-0": "127.0.0.1"}
    port = ports.free(2)
    broker = start_broker(stack, tmp_path / "data", "127.0.0.1", port)
    silent = stack.enter_context(socket.socket(type=socket.SOCK_DGRAM))
    silent.bind((f"127.54.{os.getpid() >> 8 & 255}.{os.getpid() & 255}", 53))
    settings = tmp_path / "resolv.conf"
    settings.write_text(f"nameserver {silent.getsockname()[0]}\n{settings.read_text()}")
    proxy = stack.enter_context(gantry.Proxy(gantry.path(), broker.namesrv))

    assert "DNS" in gantry.command("lag", "-n", f"ns1:{port}", "-t", "orders", "-g", "g", check=False).stderr
    wire.wait_until(lambda: sends(proxy), 60, "a send")
    assert [sends(proxy) for _ in range(8)] == [True] * 8
    assert "gives no answers" not in proxy.tail() and "is unresponsive" not in proxy.tail()


def test_a_refusal_is_reported_although_the_names_ipv6_address_is_unusable(dns, tmp_path):
    (tmp_path / "hosts").write_text("127.0.0.1 both\n::1 both\n")
    script = 'ip link set lo up; f=/proc/sys/net/ipv6/conf/all/disable_ipv6; [ ! -e $f ] || echo 1 >$f; exec "$@"'
    command = ["unshare", "--net", "sh", "-ec", script, "sh", dns.executable, "lag", "-n", "both:9876", "-tt", "-gg"]
    assert "Connection refused" in subprocess.run(command, capture_output=True, text=True, timeout=60).stderr


def test_a_port_without_a_host_serves_ipv4_and_ipv6(stack, tmp_path):
    try:
        stack.enter_context(socket.create_server(("::1", 0), family=socket.AF_INET6))
    except OSError:
        pytest.skip("no IPv6 here")
    broker = gantry.Broker(gantry.path(), tmp_path, "--grpc-listen", "off")
    stack.callback(broker.stop)
    port = ports.free(1)
    proxy = Process([gantry.path(), "proxy", "--namesrv", broker.namesrv, "--listen", f":{port}"])
    stack.callback(proxy.stop)
    wire.wait_for_broker(f"127.0.0.1:{port}")
    for host in ("127.0.0.1", "[::1]", "[::ffff:127.0.0.1]"):
        gantry.command("send", "-n", f"{host}:{port}", "-t", "orders", "--body=hello")
    assert stored(broker) == 3
    assert f'"127.0.0.1:{port}"' in wire.call(f"127.0.0.1:{port}", GET_BROKER_CLUSTER_INFO).body.decode()
