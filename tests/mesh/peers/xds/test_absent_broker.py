"""While one of two brokers is down, messages stay in their queues, with name servers and with a control plane."""

import contextlib
import json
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


def queues_of_keys(cluster, endpoint):
    """The queue that stores each message group of a new client, or None if its send fails."""
    queues = []
    with contextlib.closing(grpc_calls.Client(endpoint)) as client:
        for key in range(16):
            before = cluster.offsets()
            status = client.try_send("orders", b"x", message_group=f"key-{key}").status
            grown = [queue for queue, offset in cluster.offsets().items() if offset != before[queue]]
            assert len(grown) == (status.code == grpc_calls.OK)
            queues.append(grown[0] if grown else None)
    return queues


@pytest.mark.parametrize("keeps_slave", [False, True])
def test_fifo_keys_of_the_absent_broker_fail_and_the_others_stay(cluster, keeps_slave):
    endpoint = ports.free_address()
    proxy = cluster.proxy("--grpc-listen", endpoint)
    before = queues_of_keys(cluster, endpoint)
    assert {broker for broker, _ in before} == {"a", "b"}

    cluster.stop("a", keeps_slave)
    wait_until(lambda: keeps_slave or "a" not in proxy.queues("orders"))
    assert queues_of_keys(cluster, endpoint) == [queue if queue[0] == "b" else None for queue in before]
    with contextlib.closing(grpc_calls.Client(endpoint)) as client:
        wait_until(lambda: all(client.try_send("orders", b"x").status.code == grpc_calls.OK for _ in range(8)))

    cluster.start("a")
    wait_until(lambda: proxy.send("orders", "a").code == OK)
    assert queues_of_keys(cluster, endpoint) == before


def test_a_new_proxy_keeps_fifo_keys_at_a_broker_without_master_until_it_is_read_only(cleanup, tmp_path):
    """Like a proxy in a long outage, it does not remember the broker's queues."""
    cluster, endpoint = Cluster(cleanup, tmp_path, uses_xds=False), ports.free_address()
    cluster.proxy("--grpc-listen", endpoint)
    before = queues_of_keys(cluster, endpoint)

    cluster.stop("a", keeps_slave=True)
    endpoint = ports.free_address()
    proxy = cluster.proxy("--grpc-listen", endpoint)
    assert queues_of_keys(cluster, endpoint) == [queue if queue[0] == "b" else None for queue in before]

    cluster.names.read_only.add("a")
    wait_until(lambda: [it["perm"] for it in json.loads(proxy.lookup("orders").body)["queueDatas"]] != [6, 6])
    assert {broker for broker, _ in queues_of_keys(cluster, endpoint)} == {"b"}


@pytest.mark.parametrize("change", ["read-only", "topic deleted"])
def test_fifo_keys_leave_a_running_broker_that_no_longer_takes_the_topic(cluster, change):
    endpoint = ports.free_address()
    proxy = cluster.proxy("--grpc-listen", endpoint)
    queues_of_keys(cluster, endpoint)
    if change == "read-only":
        cluster.names.read_only.add("a")
    else:
        del cluster.names.topics["orders"]["a"]
    wait_until(lambda: [it["perm"] for it in json.loads(proxy.lookup("orders").body)["queueDatas"]] != [6, 6])

    assert {broker for broker, _ in queues_of_keys(cluster, endpoint)} == {"b"}
