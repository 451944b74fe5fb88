"""A burst of large sends waits for room in the proxy, and does not stall the small calls beside it."""

import contextlib
import os
import signal
import time

import pytest
from support import grpc_servers
from support.grpc_calls import OK, Client

MB = 1_000_000


@pytest.fixture(scope="module")
def broker(tmp_path_factory):
    with grpc_servers.embedded(tmp_path_factory.mktemp("bursts")) as server:
        yield server


@pytest.fixture(scope="module")
def proxy(broker):
    with grpc_servers.proxied(broker, "--buffer-mib-max=256") as server:
        yield server


@contextlib.contextmanager
def paused(server):
    os.kill(server.process.pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(server.process.pid, signal.SIGCONT)


def connect(proxy, topic, count, shares=None):
    clients = [Client(proxy.endpoint, shares=shares) for _ in range(count)]
    for client in clients:
        client.route(topic)
    return clients


def start_sends(clients, topic, size):
    requests = [client.stub("SendMessage") for client in clients]
    return [
        method.future(request(messages=[client.message(topic, bytes(size))]), metadata=client.metadata, timeout=60)
        for client, (method, request) in zip(clients, requests, strict=True)
    ]


def outcomes(calls):
    return [(call.result().status.code, call.result().status.message) for call in calls]


@pytest.mark.parametrize("shares_connection", [False, True])
@pytest.mark.parametrize(("count", "size"), [(128, MB), (24, 4 * MB)])
def test_no_large_send_is_rejected(proxy, count, size, shares_connection):
    topic, first = proxy.topic(), Client(proxy.endpoint)
    calls = start_sends(connect(proxy, topic, count, first if shares_connection else None), topic, size)
    assert first.try_send(topic, b"small").status.code == OK
    assert [call.result().status.code for call in calls] == [OK] * count


@pytest.mark.parametrize("senders", ["one client", "one connection", "many connections"])
@pytest.mark.parametrize(("count", "size"), [(300, MB // 4), (128, MB), (24, 4 * MB)])
def test_large_sends_wait_for_a_broker_that_is_slower_than_they_arrive(broker, proxy, count, size, senders):
    topic, first = proxy.topic(), Client(proxy.endpoint)
    assert first.try_send(topic, b"small").status.code == OK
    if senders == "one client":
        clients = [first] * count
    else:
        clients = connect(proxy, topic, count, first if senders == "one connection" else None)
    with paused(broker):
        calls = start_sends(clients, topic, size)
        time.sleep(1)
        small = start_sends([first], topic, 10)
    assert [outcome for outcome in outcomes(calls + small) if outcome[0] != OK] == []
