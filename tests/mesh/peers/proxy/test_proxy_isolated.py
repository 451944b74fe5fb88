"""Java clients of several versions, in a network where they can reach the proxy but neither of its two brokers."""

import collections
import contextlib

import pytest
from support import gantry, java, netns, ports, wire
from support.codes import GET_MAX_OFFSET, GET_ROUTEINFO_BY_TOPIC, UPDATE_AND_CREATE_TOPIC

pytestmark = pytest.mark.long
CLIENT = java.SCRIPT.parent / "IsolatedClient.java"


class Cluster:
    """The servers listen on the hub's loopback interface."""

    def __init__(self, network, namesrv, brokers):
        self.network, self.namesrv, self.brokers = network, namesrv, brokers

    def create(self, topic):
        fields = {"topic": topic, "defaultTopic": "TBW102", "readQueueNums": "1", "writeQueueNums": "1", "perm": "6"}
        fields |= {"topicFilterType": "SINGLE_TAG", "order": "false"}
        with self.network.hub:
            for broker in self.brokers:
                assert wire.call(broker, UPDATE_AND_CREATE_TOPIC, fields, timeout_s=20).code == 0
            wire.wait_until(
                lambda: wire.call(self.namesrv, GET_ROUTEINFO_BY_TOPIC, fields).body.count(b"perm") == 2, 20, "a route"
            )

    def stored(self, topic):
        with self.network.hub:
            return [
                int(wire.call(b, GET_MAX_OFFSET, {"topic": topic, "queueId": "0"}).fields["offset"])
                for b in self.brokers
            ]


@pytest.fixture(scope="module")
def cluster(peer, tmp_path_factory):
    if reason := netns.lacking():
        pytest.skip(reason)
    with contextlib.ExitStack() as stack:
        network = stack.enter_context(contextlib.closing(netns.Network(1)))
        with network.hub:
            port, first, second = ports.free(1), ports.free(4) + 2, ports.free(4) + 2
            namesrv = f"127.0.0.1:{port}"
            stack.callback(java.cluster(tmp_path_factory.mktemp("a"), port, first).kill)
            stack.callback(java.broker(tmp_path_factory.mktemp("b"), second, namesrv, "brokerName=broker-b").kill)
        yield Cluster(network, namesrv, [f"127.0.0.1:{first}", f"127.0.0.1:{second}"])


@pytest.fixture
def run(binary, cluster, tmp_path):
    """Starts a proxy and a client. The client's consumer group has the topic's name."""
    with contextlib.ExitStack() as stack:

        def start(scenario, version, topic, *options):
            cluster.create(topic)
            with cluster.network.hub:
                proxy = stack.enter_context(gantry.Proxy(binary, cluster.namesrv, *options, host=netns.HUB))
            prefix = ("nsenter", f"--net={cluster.network.machines[0].path}")
            client = java.program(CLIENT, tmp_path, scenario, proxy.address, topic, version=version, prefix=prefix)
            stack.callback(client.kill)
            return proxy, client

        yield start


def lines(client, start, count):
    def matching():
        return [line.split()[1:] for line in client.out if line.startswith(start)]

    client.wait_for(lambda _: len(matching()) >= count, 60, f"{count} lines of {start}")
    return matching()


@pytest.mark.parametrize("version, options", [("5.1.4", ()), ("5.0.0", ("--broker-ports", "8100-8199"))])
def test_failed_messages_of_a_canary_stay_in_its_group(cluster, run, version, options):
    group = "billing" + version.replace(".", "")
    cluster.create(f"%RETRY%{group}-canary")  # Saves the client's 30 s until its next route lookup.
    _, client = run("fail", version, group, "--consumer-group", f"{group}={group}-canary", *options)
    received = lines(client, "received", 24)
    counts = collections.Counter((tag, attempt) for tag, attempt, _ in received)
    assert counts == {("retry", "0"): 8, ("retry", "1"): 8, ("dead", "0"): 8}
    assert {host.split(":")[0] for _, _, host in received} == {f"/{netns.HUB}"}
    wire.wait_until(lambda: cluster.stored(f"%DLQ%{group}-canary") == [4, 4], 10, "dead letters on their own brokers")
    assert cluster.stored(f"%RETRY%{group}") == cluster.stored(f"%DLQ%{group}") == [0, 0]


def test_request_reply_works_before_the_first_heartbeat(run):
    proxy, client = run("request", "5.5.0", "requests")
    assert lines(client, "result", 1) == [["pong", f"/{proxy.address}"]]


def test_a_batch_of_8000_is_stored_once(cluster, run):
    _, client = run("batch", "5.3.3", "meters")
    assert lines(client, "result", 1) == [["SEND_OK"]]
    wire.wait_until(lambda: sum(cluster.stored("meters")) == 8000, 10, "8,000 stored messages")
