"""One mesh for all tests: a gateway with a canary, and the shop's pods."""

import functools
import types

import istio_mesh
import pytest
from istio_mesh import identity, resource
from support import acl, grpc_clients, netns

STEERED = {"rocketmq": "gateway"}
VALUES = {
    "grpc": {"port": 8081},
    "acl": {"enabled": True, "identities": {identity(account): "billing" for account in ("billing", "trial")}},
    "extraArgs": ["--access-log=-"],
}
STEERING = {
    "services": ["namesrv.rocketmq", "proxy.rocketmq"],
    "addresses": [netns.HUB],
    "grpcPorts": [8081, 8082],
    "clientLabels": STEERED,
    "canary": {"service": "canary", "clientLabels": {"track": "canary"}},
}


class Pods:
    """All but the gateway start when a test first uses them."""

    def __init__(self, mesh):
        self._mesh = mesh
        self.gateway = mesh.gateway("gateway", VALUES | {"brokerPorts": {"broker-a": 8100}, "istioGateway": STEERING})

    @functools.cached_property
    def canary(self):
        """No Service lists its broker port, so Envoy passes that through."""
        arguments = [*VALUES["extraArgs"], "--broker-port=broker-a=8100"]
        return self._mesh.gateway("canary", VALUES | {"extraArgs": arguments})

    @functools.cached_property
    def billing(self):
        return self._mesh.application("billing", STEERED)

    @functools.cached_property
    def trial(self):
        assert self.canary
        return self._mesh.application("trial", STEERED | {"track": "canary"})

    @functools.cached_property
    def stranger(self):
        return self._mesh.application("stranger", STEERED)

    @functools.cached_property
    def unlabelled(self):
        return self._mesh.application("unlabelled", {})

    @functools.cached_property
    def outsider(self):
        return self._mesh.application("outsider", {"sidecar.istio.io/inject": "false"})


@pytest.fixture(scope="session")
def grpc_client(tmp_path_factory):
    """How to start the stock gRPC clients. They are fetched before the tests enter the mesh's network."""
    home = tmp_path_factory.mktemp("grpc")
    java_load = grpc_clients.java_command("5.2.0", grpc_clients.SOURCES / "Load.java", home)
    return types.SimpleNamespace(python_environment=grpc_clients.python_environment(home), java_load=java_load)


@pytest.fixture(scope="session")
def requirements(binary):
    if reason := istio_mesh.lacking():
        pytest.skip(reason)


@pytest.fixture(scope="module")
def mesh(requirements, grpc_client, tmp_path_factory):
    with istio_mesh.Mesh() as mesh:
        yield mesh.start(tmp_path_factory.mktemp("mesh"))


@pytest.fixture(scope="module")
def pods(mesh):
    with mesh.broker() as broker:
        grants = (acl.entry(resource) for resource in ("Topic:orders*", "Group:billing*", "Group:orders-tls"))
        acl.create_user(broker, "billing", *grants)
        for topic in "orders", "payroll":
            broker.topic(topic)
    # What is left of Apache's proxy: clients still name its Service. One port declares its protocol.
    ports = [{"name": "main", "port": 8081}, {"name": "grpc", "port": 8082}]
    mesh.apply("rocketmq", resource("v1", "Service", "proxy", ports=ports))
    return Pods(mesh)
