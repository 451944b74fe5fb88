"""A burst of large sends waits for room in the proxy, and does not stall the small calls beside it."""

import pytest
from support import grpc_servers
from support.grpc_calls import OK, Client

MB = 1_000_000


@pytest.fixture(scope="module")
def proxy(tmp_path_factory):
    with (
        grpc_servers.embedded(tmp_path_factory.mktemp("bursts")) as broker,
        grpc_servers.proxied(broker, "--buffer-mib-max=256") as server,
    ):
        yield server


@pytest.mark.parametrize("shares_connection", [False, True])
@pytest.mark.parametrize(("count", "size"), [(128, MB), (24, 4 * MB)])
def test_no_large_send_is_rejected(proxy, count, size, shares_connection):
    topic, first = proxy.topic(), Client(proxy.endpoint)
    clients = [Client(proxy.endpoint, shares=first if shares_connection else None) for _ in range(count)]
    for client in clients:
        client.route(topic)
    requests = [client.stub("SendMessage") for client in clients]
    calls = [
        method.future(request(messages=[client.message(topic, bytes(size))]), metadata=client.metadata, timeout=60)
        for client, (method, request) in zip(clients, requests, strict=True)
    ]
    assert first.try_send(topic, b"small").status.code == OK
    assert [call.result().status.code for call in calls] == [OK] * count
