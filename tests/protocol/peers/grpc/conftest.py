"""RocketMQ 5's gRPC clients, on the embedded broker and through the proxy."""

import pytest
from support import grpc_calls, grpc_servers, session

bounded = session.bounded(900)  # A client's first run fetches and builds it.


@pytest.fixture(scope="session")
def embedded(tmp_path_factory):
    with grpc_servers.embedded(tmp_path_factory.mktemp("embedded")) as server:
        yield server


@pytest.fixture(scope="session")
def embedded_proxied(embedded):
    with grpc_servers.proxied(embedded) as server:
        yield server


@pytest.fixture(scope="session")
def apache_proxied(peer, tmp_path_factory):
    with (
        grpc_servers.two_apache_brokers(tmp_path_factory.mktemp("apache")) as brokers,
        grpc_servers.proxied(brokers) as server,
    ):
        yield server


@pytest.fixture(scope="session")
def apache55_proxied(peer, tmp_path_factory):
    directory = tmp_path_factory.mktemp("apache55")
    settings = *grpc_servers.LITE_SETTINGS, "enableMixedMessageType=true"
    with (
        grpc_servers.two_apache_brokers(directory, *settings, version="5.5.0") as brokers,
        grpc_servers.proxied(brokers) as server,
    ):
        yield server


@pytest.fixture(scope="session")
def apache55(apache55_proxied, tmp_path_factory):
    """With Apache's proxy."""
    with grpc_servers.apache_proxy(tmp_path_factory.mktemp("proxy55"), apache55_proxied, "5.5.0") as server:
        yield server


@pytest.fixture(params=["embedded", "apache_proxied"])
def server(request):
    return request.getfixturevalue(request.param)


@pytest.fixture(params=["embedded_proxied", "apache_proxied"])
def cluster(request):
    """For tests that start proxies of their own."""
    return request.getfixturevalue(request.param)


@pytest.fixture
def connect():
    clients = []

    def open_client(server, **options):
        clients.append(grpc_calls.Client(server.endpoint, **options))
        return clients[-1]

    yield open_client
    for client in clients:
        client.close()


@pytest.fixture
def client(server, connect):
    return connect(server)
