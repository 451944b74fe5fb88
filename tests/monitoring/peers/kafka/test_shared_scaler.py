"""One scaler serves many users within its memory limit, and its delay targets fetch almost nothing."""

import contextlib
import socket
import struct
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from confluent_kafka import TopicPartition
from confluent_kafka.admin import AclBinding
from gantry_process import UNCACHED, Gantry, scrape
from harness.certificates import Authority
from kafka_broker import results
from shared_cluster import FETCH, LIST_OFFSETS, SharedCluster, login, threads_of
from support import api_server
from support.waiting import eventually

USERS = 80
DELAY = {"targetDelaySeconds": 600, "replicaCapacity": 100, "commitIntervalSeconds": 0}
# A call that waited for one of these timeouts would exceed the deadline of the tests' client.
PATIENT = UNCACHED | {"requestTimeout": "200s", "readingTimeout": "400s"}


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    settings = {
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "allow.everyone.if.no.acl.found": "true",
        "super.users": "User:ANONYMOUS",
    }
    with SharedCluster(tmp_path_factory.mktemp("shared"), 1, USERS, settings) as cluster:
        cluster.direct.backlog("common", [10], [0])
        for number in range(USERS):
            cluster.direct.commit(f"group-{number}", "common", [4])
        yield cluster


@pytest.fixture
def gantry(shared, tmp_path):
    gantry = Gantry(tmp_path)
    gantry.env["SSL_CERT_FILE"] = str(shared.system_ca)
    return gantry


@contextlib.contextmanager
def dropping(link, drops):
    before, link.drops = link.drops, drops
    try:
        yield
    finally:
        link.drops = before


def lag_of(scaler, shared, number, **options):
    return scaler.trigger(shared.secure_address, f"group-{number}", topic="common", **login(number) | options).value()


def wait_s(scaler, trigger):
    assert not isinstance(value := trigger.value(), str), value
    return next((v for key, v in scrape(scaler.metrics_port).items() if "trigger_wait_seconds" in key[0]), None)


def test_a_group_that_keeps_up_needs_no_fetch_and_its_wait_ignores_timestamps(shared, gantry, name):
    broker, [link] = shared.direct, shared.plain
    broker.backlog(name, [30] * 3, [30] * 3)
    with broker.member(name) as consumer, gantry.scaler() as scaler:
        trigger = scaler.trigger(shared.plain_address, name, **DELAY)
        started = time.monotonic()
        assert wait_s(scaler, trigger) == 0
        eventually(lambda: link.connections <= 1, "the end of the client that sampled the markers")
        fetches = link.requests[FETCH]
        for end in range(30, 80, 10):
            broker.produce(name, [10] * 3, timestamp=round(1000 * (time.time() - 3600)))
            consumer.commit(offsets=[TopicPartition(name, number, end) for number in range(3)], asynchronous=False)
            for _ in range(2):
                assert 0 < wait_s(scaler, trigger) < time.monotonic() - started
        assert link.requests[FETCH] == fetches
        by_age = scaler.trigger(shared.plain_address, name, lagSecondsThreshold=10, **DELAY)
        assert by_age.value("lag-seconds") >= 3600


def test_an_old_backlog_gets_its_age_without_delaying_a_response(shared, gantry, name):
    broker, [link] = shared.direct, shared.plain
    broker.create_topic(name, 2)
    broker.produce(name, [500, 0])
    broker.produce(name, [0, 100], timestamp=round(1000 * (time.time() - 3600)))
    broker.commit(name, name, [1, 1])
    with gantry.scaler(PATIENT) as scaler:
        trigger = scaler.trigger(shared.plain_address, name, **DELAY)
        assert eventually(lambda: wait_s(scaler, trigger)) >= 3600
        eventually(lambda: link.connections <= 1, "the end of the clients that fetched")
        with dropping(link, lambda api_key, _: api_key == FETCH):
            fetches = link.requests[FETCH]
            broker.commit(name, name, [2, 2])
            eventually(lambda: wait_s(scaler, trigger) and link.requests[FETCH] > fetches, "a fetch")
            broker.commit(name, name, [3, 3])
            assert wait_s(scaler, trigger) == pytest.approx(3600, rel=0.05)


def test_markers_and_aborted_records_never_activate_a_delay_target(shared, gantry, name):
    broker = shared.direct
    broker.backlog(name, [5], [5])
    with gantry.scaler() as scaler:
        trigger = scaler.trigger(shared.plain_address, name, **DELAY)
        for end in (56, 107):  # before the first reading, and between two
            broker.begin_transaction(name, [50]).abort_transaction(60)
            broker.wait_for_end(name, end)
            assert trigger.active() is False
        producer = broker.begin_transaction(name, [50])
        assert [trigger.active(), trigger.active()] == [True, True]
        producer.abort_transaction(60)
        broker.wait_for_end(name, 158)
        assert trigger.active() is False
        broker.begin_transaction(name, [50]).commit_transaction(60)
        broker.wait_for_end(name, 209)
        assert trigger.active() is True
        broker.commit(name, name, [208])
        assert trigger.active() is False


def test_an_open_transaction_is_found_without_a_fetch(shared, gantry, name, tmp_path):
    broker, [link] = shared.direct, shared.plain
    broker.backlog(name, [30] * 6, [30] * 6)
    options = DELAY | {
        "targetDelaySeconds": 10,
        "replicaCapacity": 1,
        "lagThreshold": 1000,
        "detectBottleneck": "false",
    }
    with (
        broker.member(name),
        api_server.serving_default_window(tmp_path, name) as kubeconfig,
        gantry.scaler(PATIENT, flags=["--kubeconfig", kubeconfig]) as scaler,
    ):
        trigger = scaler.trigger(shared.plain_address, name, **options)
        assert wait_s(scaler, trigger) == 0
        with dropping(link, lambda api_key, _: api_key == FETCH):
            producer = broker.begin_transaction(name, [100] * 6)
            eventually(lambda: wait_s(scaler, trigger) > 12 and trigger.value() == 1000, "one replica for late records")
        producer.commit_transaction(60)
        eventually(lambda: trigger.value() == 6000, "a replica for each partition")


def test_a_reading_survives_a_broker_that_gives_no_stable_offsets(shared, gantry, name):
    def is_read_committed(api_key, request):
        after_client_id = 10 + struct.unpack_from(">h", request, 8)[0]
        if api_key == LIST_OFFSETS and request[after_client_id + 5] == 1:  # after the tags and the replica id
            dropped.append(request)
            return True
        return False

    broker, [link], dropped = shared.direct, shared.plain, []
    broker.backlog(name, [30], [30])
    with broker.member(name), gantry.scaler(UNCACHED | {"requestTimeout": "3s"}) as scaler:
        trigger = scaler.trigger(shared.plain_address, name, **DELAY)
        assert wait_s(scaler, trigger) == 0
        broker.produce(name, [10])
        with dropping(link, is_read_committed):
            assert all(wait_s(scaler, trigger) > 0 for _ in range(5))
        assert len(dropped) >= 4


def test_a_user_keeps_only_the_threads_of_one_client(shared, gantry):
    with gantry.scaler() as scaler, ThreadPoolExecutor(8) as pool:
        assert set(pool.map(lambda number: lag_of(scaler, shared, number), range(40))) == {6}
        eventually(lambda: threads_of(scaler.pid) < 4 * 40, "the end of idle threads")


def test_beyond_the_limit_only_new_users_are_refused(shared, gantry):
    gantry.env["GANTRY_MEMORY_LIMIT_MIB"] = "64"
    with gantry.scaler() as scaler, ThreadPoolExecutor(4) as pool:
        values = list(pool.map(lambda number: lag_of(scaler, shared, number), range(USERS)))
        served = [number for number, value in enumerate(values) if value == 6]
        refused = [number for number in range(USERS) if number not in served]
        assert len(served) >= 32 and len(refused) >= 10, values
        assert all("raise the scaler's GANTRY_MEMORY_LIMIT_MIB, which is 64 MiB" in values[one] for one in refused)
        assert set(pool.map(lambda number: lag_of(scaler, shared, number), served)) == {6}
        assert lag_of(scaler, shared, refused[0], **login(served[0])) == 6  # a new trigger of a known user
        for application, other in zip(served[1:], refused, strict=False):  # new credentials for a known trigger
            assert lag_of(scaler, shared, application, **login(other)) == 6


def test_a_user_gets_neither_the_rights_nor_the_trust_of_another(shared, tmp_path, name):
    broker = shared.direct
    broker.backlog(name, [10], [4])
    results(broker.admin.create_acls([AclBinding("group", name, "literal", "User:app0", "*", "describe", "allow")]))
    right, wrong = (ca.certificate.read_text() for ca in (shared.ca, Authority(tmp_path, "other")))
    with Gantry(tmp_path).scaler() as scaler:

        def active(**options):
            return scaler.trigger(shared.secure_address, name, **DELAY, **options).active()

        assert active(ca=wrong + right, **login(0)) is True
        assert "not authorized" in active(ca=wrong + right, **login(1))
        assert "verify failed" in active(ca=wrong, **login(0))
        assert "verify failed" in active(**login(0))


def test_a_silent_cluster_and_rejected_passwords_delay_nobody_else(shared, gantry):
    gantry.env["GANTRY_MEMORY_LIMIT_MIB"] = "256"
    with (
        ThreadPoolExecutor(60) as pool,
        socket.create_server(("127.0.0.1", 0)) as silent,
        gantry.scaler(PATIENT) as scaler,
    ):
        address = f"127.0.0.1:{silent.getsockname()[1]}"
        waiting = [pool.submit(scaler.trigger(address, f"silent-{n}", **login(n)).value) for n in range(40)]
        rejected = [pool.submit(lag_of, scaler, shared, n, passwordFromEnv="wrong") for n in range(10, 30)]
        assert [lag_of(scaler, shared, number) for number in range(10)] == [6] * 10
        assert all("authentication failed" in call.result() for call in rejected)
        assert not any(call.done() for call in waiting)
