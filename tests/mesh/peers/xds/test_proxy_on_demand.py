"""`gantry proxy --xds` with `gantry xds` and embedded brokers: fetching routes, and faults under load."""

import concurrent.futures
import contextlib
import itertools
import json
import signal
import threading

import pytest
from control_plane import ControlPlane, FakeNameServer, http_get, wait_until
from proxy_support import (
    OK,
    QUEUES,
    READ_ONLY,
    SYSTEM_BUSY,
    TOPIC_NOT_EXIST,
    UNAVAILABLE,
    Broker,
    XdsProxy,
    restart,
    send_fields,
)
from support import acl, gantry, ports, wire
from support.codes import SEND_MESSAGE_V2


@pytest.fixture
def brokers(cleanup, tmp_path):
    both = [Broker(cleanup, tmp_path, name) for name in "ab"]
    for broker in both:
        broker.create("orders")
    return both


@pytest.fixture
def plane(cleanup, brokers, tmp_path):
    config = {
        "clusters": {"blue": brokers[0].namesrv, "green": brokers[1].namesrv},
        "routes": [{"name": "pinned", "match": {"topic": {"prefix": "blue-"}}, "to": [{"cluster": "blue"}]}],
    }
    (tmp_path / "routes.yaml").write_text(json.dumps(config))
    return cleanup.enter_context(ControlPlane("--config", tmp_path / "routes.yaml"))


@pytest.fixture(params=["delta", pytest.param("sotw", marks=pytest.mark.long)])
def proxy(request, cleanup, plane):
    return XdsProxy(cleanup, "--xds", plane.address, "--xds-protocol", request.param)


@contextlib.contextmanager
def paused(process):
    process.signal(signal.SIGSTOP)
    try:
        yield
    finally:
        process.signal(signal.SIGCONT)


class Load:
    """Sends to brokers a and b in turn, like a producer that never refreshes its route and never retries."""

    def __init__(self, cleanup, proxy):
        self.acknowledged, self.failures = [], []
        self._stopping = threading.Event()
        self._done = cleanup.enter_context(concurrent.futures.ThreadPoolExecutor()).submit(self._run, proxy.address)
        cleanup.callback(self._stopping.set)

    def _run(self, address):
        with wire.Connection(address, 30) as connection:
            for n in itertools.takewhile(lambda _: not self._stopping.wait(0.005), itertools.count()):
                response = connection.call(
                    SEND_MESSAGE_V2, send_fields("orders", "ab"[n % 2], n // 2 % QUEUES, n), b"body"
                )
                if response.code == OK:
                    self.acknowledged.append(str(n))
                else:
                    self.failures.append(response.remark)

    def progress(self):
        target = len(self.acknowledged) + 20
        wait_until(lambda: len(self.acknowledged) >= target, "acknowledged sends")

    def assert_all_stored_once(self, brokers):
        self.progress()
        self._stopping.set()
        self._done.result()
        assert self.failures == []
        assert sorted(key for broker in brokers for key in broker.keys("orders")) == sorted(self.acknowledged)


def test_parked_sends_keep_their_order(proxy, brokers):
    assert proxy.dump()["topics"] == []
    keys = [str(n) for n in range(50)]
    with wire.Connection(proxy.address, 30) as connection:
        connection.socket.sendall(
            b"".join(wire.request(SEND_MESSAGE_V2, send_fields("orders", "b", 0, k), b"x") for k in keys)
        )
        assert {connection.receive().code for _ in keys} == {OK}
    assert brokers[1].keys("orders") == keys


def test_missing_topic_works_once_created(proxy, brokers):
    wait_until(lambda: proxy.lookup("later").code == TOPIC_NOT_EXIST)
    assert proxy.lookup("*").code == TOPIC_NOT_EXIST
    brokers[0].create("later")
    proxy.wait_for_queues("later", a=(4, 4))


def test_topic_is_auto_created_where_its_route_leads(proxy, brokers):
    for topic in ("anywhere", "blue-new"):
        wait_until(lambda topic=topic: proxy.lookup(topic).code == TOPIC_NOT_EXIST)
        proxy.wait_for_queues("TBW102", a=(8, 8), b=(8, 8))
        assert proxy.send(topic, "b").code == OK
    proxy.wait_for_queues("anywhere", b=(4, 4))
    proxy.wait_for_queues("blue-new", a=(4, 4))
    assert [broker.stored("blue-new") for broker in brokers] == [1, 0]


def test_idle_topic_is_unsubscribed_and_fetched_again(cleanup, plane, tmp_path):
    config = tmp_path / "proxy.yaml"
    config.write_text(
        f"xds:\n  servers: {ports.free_address()};{plane.address}\n  node_id: pod-7\n  idle_timeout: 1s\n"
    )
    proxy = XdsProxy(cleanup, "--config", config)
    proxy.wait_for_queues("orders", a=(4, 4), b=(4, 4))
    assert "pod-7" in plane.get("/proxies")[1]
    wait_until(lambda: {resource["name"] for resource in proxy.dump()["resources"]} == {"rocketmq-brokers"})
    assert proxy.dump()["topics"] == []
    proxy.wait_for_queues("orders", a=(4, 4), b=(4, 4))


def test_sends_for_a_read_only_queue_are_not_moved(proxy, brokers):
    brokers[1].create("orders", READ_ONLY)
    proxy.wait_for_queues("orders", a=(4, 4), b=(4, 0))
    assert (
        proxy.send("orders", "b").code == wire.call(brokers[1].broker, SEND_MESSAGE_V2, send_fields("orders", "b")).code
    )
    assert [broker.stored("orders") for broker in brokers] == [0, 0]


def test_sends_for_a_broker_that_returns_without_the_topic_are_not_moved(cleanup, brokers):
    a, b = brokers
    names = cleanup.enter_context(
        FakeNameServer({"a": {0: a.broker}, "b": {0: b.broker}}, {"orders": {"a": 4, "b": 4}})
    )
    proxy = XdsProxy(cleanup, "--xds", cleanup.enter_context(ControlPlane("--namesrv", names.address)).address)
    proxy.wait_for_queues("orders", a=(4, 4), b=(4, 4))
    del names.brokers["b"], names.topics["orders"]["b"]
    b.kill()
    proxy.wait_for_queues("orders", a=(4, 4))
    assert proxy.send("orders", "b").code == UNAVAILABLE

    with acl.FakeBroker("b") as returned:
        names.brokers["b"] = {0: returned.address}
        wait_until(lambda: proxy.send("orders", "b").code == TOPIC_NOT_EXIST)
    assert a.stored("orders") == 0


@pytest.mark.long
def test_parking_is_bounded_in_bytes(proxy, plane):
    def send(n):
        return wire.call(
            proxy.address, SEND_MESSAGE_V2, send_fields(f"new-{n}", "a"), bytes(12 << 20), timeout_s=30
        ).code

    with paused(plane.process), concurrent.futures.ThreadPoolExecutor(6) as pool:
        assert set(pool.map(send, range(6))) == {SYSTEM_BUSY, UNAVAILABLE}
    assert proxy.dump()["parked_requests"] == 0


def test_control_plane_is_slow_then_down_then_restarted(cleanup, proxy, plane, brokers):
    proxy.wait_for_queues("orders", a=(4, 4), b=(4, 4))
    brokers[0].create("bills")
    load = Load(cleanup, proxy)
    with paused(plane.process):
        assert proxy.lookup("bills").code == UNAVAILABLE
        load.progress()
    proxy.wait_for_queues("bills", a=(4, 4))

    plane.process.kill()
    wait_until(lambda: proxy.topic("orders")["stale"])
    assert "gantry_proxy_xds_stale_topics 2" in http_get(proxy.admin, "/metrics")[1]
    assert proxy.is_ready()
    assert proxy.queues("orders") == {"a": (4, 4), "b": (4, 4)}
    assert proxy.send("unknown", "a").code == UNAVAILABLE
    brokers[1].create("bills")
    load.progress()

    restart(plane)
    proxy.wait_for_queues("bills", a=(4, 4), b=(4, 4))
    wait_until(lambda: proxy.lookup("unknown").code == TOPIC_NOT_EXIST)
    wait_until(lambda: not proxy.topic("orders")["stale"])
    load.assert_all_stored_once(brokers)


@pytest.mark.long
def test_proxy_leaves_a_hung_replica(cleanup, plane, brokers, tmp_path):
    replica = cleanup.enter_context(ControlPlane("--config", tmp_path / "routes.yaml"))
    proxy = XdsProxy(cleanup, "--xds", f"{plane.address};{replica.address}")
    load = Load(cleanup, proxy)
    load.progress()
    with paused(plane.process):
        wait_until(lambda: proxy.dump()["server"] == replica.address)
        assert proxy.lookup("unknown").code == TOPIC_NOT_EXIST
    load.assert_all_stored_once(brokers)


def test_brokers_change_and_then_the_name_server_fails(cleanup, brokers, tmp_path):
    a, b = brokers
    names = cleanup.enter_context(FakeNameServer({"a": {0: a.broker}}, {"orders": {"a": 4, "b": 4}}))
    (tmp_path / "routes").write_text(
        "routes: [{name: any, match: {topic: orders}, retries: 1, to: [{cluster: default}]}]"
    )
    plane = cleanup.enter_context(ControlPlane("--namesrv", names.address, "--config", tmp_path / "routes"))
    proxy = XdsProxy(cleanup, "--xds", plane.address)
    proxy.wait_for_queues("orders", a=(4, 4))
    load = Load(cleanup, proxy)
    load.progress()

    names.brokers["b"] = {0: b.broker}
    wait_until(lambda: b.stored("orders") > 0, "sends to the new broker")

    names.read_only.add("b")
    wait_until(lambda: proxy.dump()["read_only_brokers"] == ["b"])
    load.progress()
    stored = b.stored("orders")
    load.progress()
    assert b.stored("orders") == stored

    names.topics["orders"] = {"a": 4}
    proxy.wait_for_queues("orders", a=(4, 4))
    load.progress()

    names.stop()
    wait_until(lambda: proxy.topic("orders")["stale"])
    assert "name server" in proxy.dump()["stale_reason"]
    assert proxy.lookup("unknown").code == UNAVAILABLE
    load.assert_all_stored_once(brokers)


def test_proxy_starts_before_its_control_plane(cleanup, plane):
    plane.process.kill()
    proxy = XdsProxy(cleanup, "--xds", plane.address, ready=False)
    assert not proxy.is_ready()
    assert "cannot connect" in proxy.lookup("orders").remark
    restart(plane)
    proxy.wait_for_queues("orders", a=(4, 4), b=(4, 4))


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("xds: {servers: localhost}", "xds.servers: expected host:port"),
        ("xds: {servers: 'localhost:1', protocol: fast}", "xds.protocol"),
        ("xds: {servers: 'localhost:1', idle_timeout: 5ms}", "at least 1s"),
        ("xds: {servers: 'localhost:1', tls: {cert: tls.crt}}", "the key is not given"),
        ("xds: {servers: 'localhost:1'}\nroutes: []", "proxy.yaml:2: routes"),
        ("xds: {servers: 'localhost:1'}\npullViaPop: [a b]", "proxy.yaml:2: pullViaPop[0]: expected a consumer group"),
        ("pullViaPop: [billing, a b]", "proxy.yaml:1: pullViaPop[1]: expected a consumer group"),
    ],
)
def test_invalid_configuration_is_explained(tmp_path, text, error):
    (tmp_path / "proxy.yaml").write_text(text)
    done = gantry.command("proxy", "--config", tmp_path / "proxy.yaml", "--check", check=False)
    assert done.returncode != 0
    assert error in done.stderr


def test_file_lists_converted_groups_beside_xds(tmp_path):
    (tmp_path / "proxy.yaml").write_text("xds: {servers: 'localhost:1'}\npullViaPop: [billing]")
    done = gantry.command("proxy", "--config", tmp_path / "proxy.yaml", "--pull-via-pop", "audit", "--check")
    assert "consumer group audit: pull via POP\nconsumer group billing: pull via POP\n" in done.stdout
