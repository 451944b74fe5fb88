"""A paused broker loses no one-way message, and one whose admin threads are busy stays in use."""

import contextlib
import re
import signal
import time

import pytest
from support import acl, java, ports, wire
from support.busy_broker import admin_threads_busy
from support.codes import CHECK_CLIENT_CONFIG, GET_MAX_OFFSET, SEND_MESSAGE_V2, UPDATE_AND_CREATE_TOPIC

pytestmark = pytest.mark.seconds(240)
BODY_BYTES, BEFORE_PAUSE = 100_000, 200
# Otherwise the broker itself drops a part of the burst that follows its pause, also without a proxy.
PATIENT = "waitTimeMillsInSendQueue=60000", "osPageCacheBusyTimeOutMills=600000"


class Cluster:
    def __init__(self, stack, directory, *settings, **options):
        namesrv_port, port = ports.free(1), ports.free(4) + 2
        self.namesrv, self.address = f"127.0.0.1:{namesrv_port}", f"127.0.0.1:{port}"
        stack.callback(java.namesrv(directory / "namesrv", namesrv_port, version=options.get("version")).kill)
        self.process = java.broker(directory / "broker", port, self.namesrv, *settings, **options)
        stack.callback(self.process.kill)
        self.user = acl.ADMIN if options.get("acl") else None
        wire.wait_for_broker(self.namesrv)

    def create(self, topic):
        fields = {"topic": topic, "defaultTopic": "TBW102", "readQueueNums": "1", "writeQueueNums": "1", "perm": "6"}
        fields |= {"topicFilterType": "SINGLE_TAG", "topicSysFlag": "0", "order": "false"}
        assert wire.call(self.address, UPDATE_AND_CREATE_TOPIC, fields, b"", 30, self.user).code == 0
        return topic

    def stored(self, topic):
        return int(wire.call(self.address, GET_MAX_OFFSET, {"topic": topic, "queueId": "0"}).fields["offset"])

    @contextlib.contextmanager
    def paused(self):
        self.process.signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.signal(signal.SIGCONT)


@pytest.fixture(scope="module")
def cluster(peer, tmp_path_factory):
    with contextlib.ExitStack() as stack:
        yield Cluster(stack, tmp_path_factory.mktemp("cluster"), *PATIENT)


def own_ports():
    first = ports.free(6)  # The proxy keeps the two ports below its own out of the range.
    return (f"--broker-ports={first}-{first + 3}",)


def send_through_pause(cluster, driver, proxy, topic, count, pause_s, meanwhile):
    """Sends `count` one-way messages, all but the first ones after the pause has begun."""
    options = {"kind": "oneway", "size": BODY_BYTES, "pause_ms": 8, "linger": True, "timeout_s": 200}
    producer = driver.start("send", namesrv=proxy.address, topic=topic, group=topic, n=count, **options)
    wire.wait_until(lambda: cluster.stored(topic) >= BEFORE_PAUSE, 60, "the first messages")
    with cluster.paused():
        ends = time.monotonic() + pause_s
        meanwhile()
        time.sleep(max(0, ends - time.monotonic()))
    return producer.started(60)


@pytest.mark.parametrize(
    "has_ports, memory_mib, pause_s",
    [(False, None, 7), (False, None, 30), (True, 64, 7), pytest.param(True, None, 30, marks=pytest.mark.long)],
)
def test_a_pause_loses_no_oneway_message(binary, cluster, driver, has_ports, memory_mib, pause_s):
    topic, count = cluster.create(f"oneway-{has_ports}-{pause_s}"), BEFORE_PAUSE + 700
    prefix = ("prlimit", f"--data={memory_mib << 20}") if memory_mib else ()
    with acl.Proxy("--namesrv", cluster.namesrv, *(own_ports() if has_ports else ()), prefix=prefix) as proxy:

        def eject():
            assert proxy.call(None, GET_MAX_OFFSET, {"topic": topic, "queueId": "0", "bname": "broker-a"}).code != 0
            proxy.wait_for_log("is unresponsive")

        producer = send_through_pause(cluster, driver, proxy, topic, count, pause_s, eject)
        with contextlib.suppress(AssertionError):
            wire.wait_until(lambda: cluster.stored(topic) >= count, 30, "all messages")
        assert producer.stop().result()["count"] == count
        assert cluster.stored(topic) == count, proxy.log()


def test_the_shared_port_counts_and_logs_what_exceeds_its_buffer(binary, cluster, driver):
    topic, count = cluster.create("excess"), BEFORE_PAUSE + 500
    with acl.Proxy("--namesrv", cluster.namesrv, prefix=("prlimit", f"--data={64 << 20}")) as proxy:
        producer = send_through_pause(
            cluster, driver, proxy, topic, count, 7, lambda: proxy.wait_for_log("one-way requests, because the buffer")
        )

        def dropped():
            return int(re.search(r"^gantry_proxy_broker_unanswered_total\S* (\d+)", proxy.get("/metrics"), re.M)[1])

        wire.wait_until(lambda: cluster.stored(topic) + dropped() == count, 30, "each message stored or counted")
        assert 0 < dropped() < count - BEFORE_PAUSE - 80, "8 MiB wait in the proxy"
        producer.stop().result()


VERSIONS = [(version, False) for version in ("4.8.0", "4.9.7", "5.0.0", "5.1.4", "5.4.0", "5.5.1")]
VERSIONS += [("5.4.0", True), ("5.5.1", True)]


@pytest.mark.parametrize(
    "version, has_acl",
    [(None, False), (None, True), *(pytest.param(*case, marks=pytest.mark.long) for case in VERSIONS)],
)
def test_busy_admin_threads_eject_no_broker_and_a_frozen_one_is_ejected(binary, peer, tmp_path, version, has_acl):
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, tmp_path, *PATIENT, version=version, acl=has_acl)
        topic = cluster.create("busy")
        proxy = stack.enter_context(acl.Proxy("--namesrv", cluster.namesrv))
        wire.wait_until(lambda: proxy.send(cluster.user, topic).code == 0, 30, "the first send")
        assert has_acl or wire.call(cluster.address, CHECK_CLIENT_CONFIG, {}, b"{}").code == 0

        with admin_threads_busy(cluster.address, topic, cluster.user), wire.Connection(proxy.address) as waiting:
            query = {"topic": topic, "queueId": "0", "bname": "broker-a"}
            waiting.socket.sendall(wire.request(GET_MAX_OFFSET, wire.signed(query, b"", *acl.ADMIN)))
            for _ in range(2):
                time.sleep(3.5)  # A quiet proxy probes after 1.5 s, and waits for 1 s.
                assert proxy.send(cluster.user, topic).code == 0
            assert "is unresponsive" not in proxy.log()

        with cluster.paused():
            began = time.monotonic()
            fields = acl.send_fields(topic)
            assert wire.call(proxy.address, SEND_MESSAGE_V2, fields, b"x", 10, cluster.user).code != 0
            assert time.monotonic() - began < 4
            proxy.wait_for_log("is unresponsive")
