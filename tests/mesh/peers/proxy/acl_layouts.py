"""Apache brokers with ACL 2.0. Layout "stores" only keeps users and policies, and "checks" also applies them."""

import contextlib
import dataclasses

import pytest
from support import acl, grpc_servers, java, ports
from support.acl import ADMIN, entry


@dataclasses.dataclass
class Layout:
    server: grpc_servers.Server
    proxy: acl.Proxy  # With --acl.
    version: str
    directory: object

    def start_proxy(self, *options):
        return acl.Proxy("--namesrv", self.server.namesrv, *options)

    def own_key(self):
        return acl.key_file(self.directory / "own", ADMIN)

    def application(self, **topic):
        """A new topic and group, and a user with a policy for just these."""
        topic, group = self.server.topic(queues=1, **topic), self.server.group()
        return topic, group, acl.create_user(self.server, topic, entry(f"Topic:{topic}"), entry(f"Group:{group}"))


@contextlib.contextmanager
def start_layout(directory, version, checks):
    namesrv_port, port = ports.free(1), ports.free(4) + 2
    settings = *acl.STORE, f"authenticationEnabled={checks}", f"authorizationEnabled={checks}"
    settings += "waitTimeMillsInSendQueue=5000", "transactionCheckInterval=4000", "transactionTimeOut=2000"
    settings += "messageDelayLevel=1s 1s 1s 1s 1s 1s", "transactionOpBatchInterval=200"
    server = grpc_servers.Server(None, f"127.0.0.1:{namesrv_port}", {"broker-a": f"127.0.0.1:{port}"}, None, ADMIN)
    with contextlib.ExitStack() as stack:
        stack.callback(java.cluster(directory / "broker", namesrv_port, port, *settings, version=version).kill)
        server.topic("payroll", "NORMAL", queues=1)
        layout = Layout(server, None, version, directory)
        layout.proxy = stack.enter_context(layout.start_proxy("--acl", "--acl-credentials", layout.own_key()))
        yield layout


@pytest.fixture(scope="module", params=["5.3.3", pytest.param("5.5.0", marks=pytest.mark.long)])
def version(request):
    return request.param


@pytest.fixture(scope="module")
def stores(peer, version, tmp_path_factory):
    with start_layout(tmp_path_factory.mktemp("stores"), version, "false") as layout:
        yield layout


@pytest.fixture(scope="module")
def checks(peer, version, tmp_path_factory):
    with start_layout(tmp_path_factory.mktemp("checks"), version, "true") as layout:
        yield layout


@pytest.fixture(params=["stores", "checks"])
def layout(request, version):
    return request.getfixturevalue(request.param)
