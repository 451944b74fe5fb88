"""Clients that stall on large messages neither exhaust a server's memory nor keep it from serving the others."""

import concurrent.futures
import contextlib
import os
import pathlib
import re
import socket
import types
import urllib.request

import pytest
from support import gantry, ports, wire
from support.codes import GET_MAX_OFFSET, PULL_MESSAGE, SEND_MESSAGE_V2
from support.process import Process

pytestmark = pytest.mark.seconds(240)
CAP_MIB = 512  # The charts' limit.
BODY = os.urandom(4 * 2**20 - 1024)
SEND = {"a": "p", "b": "large", "c": "TBW102", "d": "1", "e": "0", "f": "0", "g": "0", "h": "0", "n": "broker-a"}
PULL = {"consumerGroup": "g", "topic": "large", "queueId": "0", "queueOffset": "0", "maxMsgNums": "1", "sysFlag": "4"}
PULL |= {"commitOffset": "0", "suspendTimeoutMillis": "0", "subscription": "*", "subVersion": "0", "bname": "broker-a"}


@pytest.fixture
def server(role, binary, tmp_path):
    """The role under the cap, which it must not exceed during the test. Its topic has one large message."""
    address, http = (f"127.0.0.1:{ports.free(4)}" for _ in range(2))
    with contextlib.ExitStack() as stack:
        if role == "proxy":
            broker = gantry.Broker(binary, tmp_path)
            stack.callback(broker.stop)
            flags = ["--namesrv", broker.namesrv, "--listen", address, "--admin-listen", http]
        elif role == "broker":
            flags = ["--namesrv-listen", http, "--listen", address, "--data", tmp_path, "--flush", "async"]
        else:
            flags = ["--peers", f"n0-{address}", "--data", tmp_path, "--http", http]
        process = Process(["prlimit", f"--data={CAP_MIB * 2**20}", binary, role, *flags])
        stack.callback(process.stop)
        wire.wait_until(lambda: send(address) == 0 or role == "controller", 60, "the first send")
        yield types.SimpleNamespace(address=address, http=http, stack=stack, process=process)
        status = pathlib.Path(f"/proc/{process.pid}/status").read_text()
        peak_mib = int(re.search(r"VmHWM:\s+(\d+)", status)[1]) // 1024
        print(role, "peak MiB:", peak_mib)
        assert peak_mib < CAP_MIB


def send(address):
    return wire.call(address, SEND_MESSAGE_V2, SEND, BODY, timeout_s=120).code


def metric(server, name):
    with urllib.request.urlopen(f"http://{server.http}/metrics", timeout=30) as response:
        return float(re.search(rf"^gantry_buffer_{name} (\S+)", response.read().decode(), re.M)[1])


def stall(server, count, data):
    """Each of so many clients sends the data, and then neither sends nor reads. Another client is served meanwhile."""
    clients = [server.stack.enter_context(wire.Connection(server.address, 120)).socket for _ in range(count)]
    for client in clients:
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65_536)
    with concurrent.futures.ThreadPoolExecutor(count) as pool, wire.Connection(server.address, 30) as other:
        query = GET_MAX_OFFSET, {"topic": "large", "queueId": "0", "bname": "broker-a"}
        usual = other.call(*query).code
        sends = [pool.submit(client.sendall, data) for client in clients]

        def is_over():
            assert server.process.code is None, server.process.tail()
            assert other.call(*query).code == usual
            return all(one.done() for one in sends) and "it holds" in server.process.tail()

        wire.wait_until(is_over, 120, "a closed connection")
        assert other.call(*query).code == usual


@pytest.mark.parametrize(
    "role", ["proxy", *(pytest.param(r, marks=pytest.mark.long) for r in ("broker", "controller"))]
)
def test_stalled_senders(server, role):
    usual = send(server.address)
    stall(server, 200, wire.request(SEND_MESSAGE_V2, SEND, BODY)[:-100])
    assert send(server.address) == usual
    if role != "broker":
        assert 0 < metric(server, "bytes") < metric(server, "limit_bytes") == CAP_MIB * 2**19
        assert metric(server, "closed_connections_total") > 0


@pytest.mark.parametrize("role", ["proxy", "broker"])
def test_stalled_readers(server):
    stall(server, 60, 4 * wire.request(PULL_MESSAGE, PULL))
    assert BODY in wire.call(server.address, PULL_MESSAGE, PULL, timeout_s=120).body


@pytest.mark.parametrize("role", ["proxy"])
def test_a_burst_of_healthy_clients_is_served_in_full(server):
    def exchange(_):
        return send(server.address), wire.call(server.address, PULL_MESSAGE, PULL, timeout_s=120).code

    with concurrent.futures.ThreadPoolExecutor(60) as pool:
        assert list(pool.map(exchange, range(60))) == [(0, 0)] * 60
    assert metric(server, "closed_connections_total") == 0
