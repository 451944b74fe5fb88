"""While one of two brokers is down, messages stay in their queues, with name servers and with a control plane."""

import contextlib
import socket

import pytest
from control_plane import ControlPlane, FakeNameServer, wait_until
from proxy_support import OK, QUEUES, UNAVAILABLE, Broker, XdsProxy, send_fields
from support import grpc_calls, ports, wire
from support.codes import GET_MAX_OFFSET, SEND_MESSAGE_V2


class Cluster:
    def __init__(self, cleanup, directory, uses_xds):
        self._cleanup, self._directory = cleanup, directory
        self.names = cleanup.enter_context(FakeNameServer({}, {"orders": {}}))
        self.brokers = {}
        for name in "ab":
            self.start(name)
        self._source = "--namesrv", self.names.address
        if uses_xds:
            self._source = "--xds", cleanup.enter_context(ControlPlane(*self._source)).address

    def start(self, name):
        broker = self.brokers[name] = Broker(self._cleanup, self._directory, name)
        broker.create("orders")
        self.names.brokers[name] = {0: broker.broker}
        self.names.topics["orders"][name] = QUEUES

    def stop(self, name, keeps_slave=False):
        self.brokers.pop(name).stop()
        if keeps_slave:
            self.names.brokers[name] = {1: self.names.address}
        else:
            del self.names.topics["orders"][name], self.names.brokers[name]

    def proxy(self, *options):
        proxy = XdsProxy(self._cleanup, *self._source, *options)
        proxy.wait_for_queues("orders", a=(QUEUES, QUEUES), b=(QUEUES, QUEUES))
        return proxy

    def offsets(self):
        return {
            (name, queue): wire.call(broker.broker, GET_MAX_OFFSET, {"topic": "orders", "queueId": str(queue)}).fields
            for name, broker in self.brokers.items()
            for queue in range(QUEUES)
        }


@pytest.fixture(params=["name servers", "xds"])
def cluster(request, cleanup, tmp_path):
    return Cluster(cleanup, tmp_path, request.param == "xds")


def is_listening(address):
    host, port = address.split(":")
    with socket.socket() as probe:
        return probe.connect_ex((host, int(port))) == 0


def test_sends_to_the_absent_broker_fail_and_its_port_closes_until_it_returns(cluster):
    own = ports.free_address()
    proxy = cluster.proxy("--broker-port", "a=" + own.split(":")[1])
    for _ in range(2):
        with wire.Connection(own, 30) as client, wire.Connection(own, 30) as reader:
            query = GET_MAX_OFFSET, {"topic": "orders", "queueId": "0"}
            assert reader.call(*query).code == OK
            assert client.call(SEND_MESSAGE_V2, send_fields("orders", "a"), b"x").code == OK

            cluster.stop("a")
            assert [proxy.send("orders", name).code for name in "ab"] == [UNAVAILABLE, OK]
            wait_until(lambda: not is_listening(own))
            assert client.socket.recv(1) == b""
            assert reader.call(*query).code == UNAVAILABLE

        cluster.start("a")
        wait_until(lambda: is_listening(own) and proxy.send("orders", "a").code == OK)
    assert cluster.brokers["b"].stored("orders") == 2


def test_a_send_is_for_the_broker_of_its_port(cluster):
    own = ports.free_address()
    cluster.proxy("--broker-port", "a=" + own.split(":")[1])
    assert wire.call(own, SEND_MESSAGE_V2, send_fields("orders", "b"), b"x").code == OK
    assert [broker.stored("orders") for broker in cluster.brokers.values()] == [1, 0]


def test_the_port_stays_open_for_a_slave(cluster):
    own = ports.free_address()
    proxy = cluster.proxy("--broker-port", "a=" + own.split(":")[1])
    cluster.stop("a", keeps_slave=True)
    wait_until(lambda: "has no master" in proxy.send("orders", "a").remark)
    assert is_listening(own)
