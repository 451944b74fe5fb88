"""Stock Java clients use two Apache brokers through an xDS-driven proxy."""

import contextlib
import signal

import pytest
from control_plane import ControlPlane, wait_until
from proxy_support import READ_ONLY, XdsProxy, create_topic, restart, stored_messages
from support import java, ports, wire
from support.codes import GET_ROUTEINFO_BY_TOPIC, UPDATE_BROKER_CONFIG

BROKERS = {"broker-a", "broker-b"}


class Mesh:
    def __init__(self, cleanup, directory):
        self.cleanup, self.directory = cleanup, directory
        self.namesrv_port = ports.free(1)
        self.namesrv = f"127.0.0.1:{self.namesrv_port}"
        self.driver = java.Driver(directory / "driver")
        cleanup.callback(self.driver.close)
        self.start_name_server()
        self.addresses = {name: f"127.0.0.1:{ports.free(4) + 2}" for name in BROKERS}
        self.brokers = {name: self.start_broker(name) for name in BROKERS}
        self.plane = cleanup.enter_context(ControlPlane("--namesrv", self.namesrv, poll_interval="1s"))
        self.proxy = XdsProxy(cleanup, "--xds", self.plane.address)

    def start_name_server(self):
        self.name_server = java.namesrv(self.directory / "namesrv", self.namesrv_port)
        self.cleanup.callback(self.name_server.kill)

    def start_broker(self, name):
        port = self.addresses[name].rpartition(":")[2]
        broker = java.broker(self.directory / name, port, self.namesrv, f"brokerName={name}")
        self.cleanup.callback(broker.kill)
        return broker

    def create(self, topic):
        for address in self.addresses.values():
            create_topic(address, topic)
        wait_until(
            lambda: wire.call(self.namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": topic}).body.count(b"readQueueNums") == 2
        )
        wait_until(lambda: set(self.proxy.queues(topic)) == BROKERS)
        return topic

    def start(self, action, topic, timeout_s=90, **options):
        return self.driver.start(action, namesrv=self.proxy.address, topic=topic, timeout_s=timeout_s, **options)


@pytest.fixture(scope="module")
def mesh(tmp_path_factory):
    assert java.setup() is None
    with contextlib.ExitStack() as cleanup:
        yield Mesh(cleanup, tmp_path_factory.mktemp("mesh"))


@pytest.mark.parametrize("mode", ["push", "pull", "pop", pytest.param("orderly", marks=pytest.mark.long)])
def test_messages_of_both_brokers_arrive_once(mesh, mode):
    topic = mesh.create(mode)
    mesh.start("send", topic, n=40).result()
    got = mesh.start("consume", topic, group=f"{mode}-group", mode=mode, n=40).result()
    assert (got["unique"], got["duplicates"]) == (40, 0)
    assert {message["broker"] for message in got["messages"]} == BROKERS


@pytest.mark.long
def test_acks_reach_their_broker_also_if_it_is_read_only(mesh):
    topic = mesh.create("acked")
    mesh.start("send", topic, n=40).result()
    create_topic(mesh.addresses["broker-b"], topic, READ_ONLY)
    wait_until(lambda: mesh.proxy.queues(topic)["broker-b"] == (4, 0))
    options = {"group": "acked-group", "mode": "pop", "invisible_ms": 5000}
    got = mesh.start("consume", topic, timeout_s=25, **options).outcome()
    assert (got["unique"], got["duplicates"]) == (40, 0)


@pytest.mark.long
def test_auto_created_topic_and_its_retry_topic(mesh):
    mesh.start("send", "automatic", n=8).result()
    got = mesh.start("consume", "automatic", group="retrying", mode="push", n=8, fail="once").result()
    assert (got["unique"], len(got["messages"])) == (8, 16)
    assert mesh.proxy.topic("%RETRY%retrying")["state"] == "ready"


@pytest.mark.long
def test_no_acknowledged_message_is_lost_during_faults(mesh):
    topic, proxy, second = mesh.create("faults"), mesh.proxy, mesh.addresses["broker-b"]
    consumers = [mesh.start("consume", topic, 600, group=f"faults-{m}", mode=m).started(60) for m in ("push", "pop")]
    producer = mesh.start("send", topic, 600, n=10_000_000, threads=2, pause_ms=40, send_timeout_ms=3000)

    def progress():
        for consumer in consumers:
            consumer.delivered(consumer.deliveries + 50, timeout_s=60)

    def reach(condition):
        wait_until(condition)
        progress()

    progress()
    mesh.plane.process.signal(signal.SIGSTOP)
    progress()
    mesh.plane.process.kill()
    reach(lambda: proxy.topic(topic)["stale"])
    restart(mesh.plane)
    reach(lambda: not proxy.topic(topic)["stale"])

    proxy.restart()
    progress()

    mesh.name_server.kill()
    reach(lambda: proxy.topic(topic)["stale"])
    mesh.start_name_server()
    reach(lambda: not proxy.topic(topic)["stale"])
    assert set(proxy.queues(topic)) == BROKERS

    for permission, queues in ((4, (4, 0)), (6, (4, 4))):
        wire.call(second, UPDATE_BROKER_CONFIG, body=b"brokerPermission=%d" % permission, timeout_s=30)
        reach(lambda queues=queues: proxy.queues(topic).get("broker-b") == queues)

    mesh.brokers["broker-b"].kill()
    reach(lambda: set(proxy.queues(topic)) == {"broker-a"})
    mesh.start_broker("broker-b")
    stored = stored_messages(second, topic)
    reach(lambda: stored_messages(second, topic) > stored)

    sent = producer.stop().outcome(60)
    acknowledged = {message["key"] for message in sent["sent"] if message["status"] == "SEND_OK"}
    print(f"acknowledged {len(acknowledged)}, failed sends: {sent['errors']}")
    assert len(acknowledged) > 500
    for consumer in consumers:
        assert consumer.delivered_all(acknowledged, 150) == set()
        consumer.stop()
