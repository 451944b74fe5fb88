"""Readings through Apache's proxy, which serves only the requests of clients, beside direct ones."""

import contextlib
import dataclasses
import json
import socket
import subprocess
import time
import types

import pytest
import yaml
from lag_brokers import Broker
from lag_readers import Readers
from support import acl, gantry, grpc_calls, grpc_servers, java, ports, wire
from support.codes import CONSUMER_NOT_ONLINE, GET_CONSUME_STATS, GET_CONSUMER_CONNECTION_LIST
from support.waiting import settles
from support.workers import Group

pytestmark = pytest.mark.seconds(600)
COMPARED = ("lag", "retry", "dlq", "consumers", "mode")
VERSIONS = ["5.3.3", pytest.param("5.5.1", marks=pytest.mark.long)]


@pytest.fixture(scope="module", params=VERSIONS)
def server(request, tmp_path_factory):
    directory = tmp_path_factory.mktemp("behind-proxy")
    with (
        grpc_servers.two_apache_brokers(directory, version=request.param) as brokers,
        grpc_servers.apache_proxy(directory / "proxy", brokers, request.param) as proxied,
    ):
        yield proxied


def broker_of(server, name):
    return Broker(server.namesrv, server.brokers[name], None)


def lag(address, topic, group, *options):
    return gantry.document("lag", "--namesrv", address, "--topic", topic, "--group", group, *options)


def compared(reading):
    queues = [
        (row["broker"], row["queue_id"], row["broker_offset"], row["consumer_offset"], row["lag"])
        for row in reading["queues"]
    ]
    return {name: reading[name] for name in COMPARED} | {"queues": queues}


def consumers_of(server, tmp_path, topic):
    """A group whose commands go to the name server."""
    direct = types.SimpleNamespace(namesrv=server.namesrv, broker=server.brokers["broker-a"])
    return Group(direct, tmp_path, topic=topic)


def test_every_reader_sees_what_a_direct_one_sees_and_changes_nothing(server, stack):
    topic, group = server.topic(), server.group()
    first, second = broker_of(server, "broker-a"), broker_of(server, "broker-b")
    first.send(topic, 10, TAGS="a")
    first.commit(topic, group, (2, 5))
    second.send(topic, 6, TAGS="b")  # The group has no offset here.
    first.update_topic(f"%RETRY%{group}", read=1)
    first.send(f"%RETRY%{group}", 2, queues=1)
    settles(lambda: lag(server.namesrv, topic, group)["lag"], 9)
    before = first.request(GET_CONSUME_STATS, consumerGroup=group, topic=topic).body

    settles(lambda: compared(lag(server.remoting, topic, group)), compared(lag(server.namesrv, topic, group)))
    through = lag(f"http://{server.remoting}", topic, group)
    assert (through["lag"], through["retry"], through["in_flight"], through["unknown"]) == (9, 2, 0, [])
    assert abs(through["oldest_age_ms"] - lag(server.namesrv, topic, group)["oldest_age_ms"]) < 5_000
    filtered = lag(server.remoting, topic, group, "--tag-filter", "b")
    assert (filtered["lag"], filtered["estimates"]) == (6, [])
    assert lag(server.remoting, topic, group, "--offset-reset-policy", "latest")["lag"] == 3

    readers = Readers(stack, server.remoting, f"--group={topic}@{group}")
    readers.expect(9, topic, group, includeRetry="false")
    assert readers.scaler(topic, group) == 11
    assert readers.exporter("retry_messages", group=group) == 2
    assert first.request(GET_CONSUME_STATS, consumerGroup=group, topic=topic).body == before
    assert (
        wire.call(server.remoting, GET_CONSUMER_CONNECTION_LIST, {"consumerGroup": group}).code == CONSUMER_NOT_ONLINE
    )  # Nobody has joined.


def test_a_topic_with_256_queues_is_read_whole(server):
    topic, group = server.topic(queues=128), server.group()
    for name in server.brokers:
        broker_of(server, name).send(topic, 128, queues=128)
    settles(lambda: lag(server.namesrv, topic, group)["lag"], 256)
    for _ in range(5):
        began = time.monotonic()
        reading = lag(server.remoting, topic, group)
        print(f"reading in s: {time.monotonic() - began:.2f}")
        assert (reading["lag"], reading["unknown"]) == (256, [])


def test_the_namespace_is_sent_in_the_java_clients_header_fields():
    with socket.create_server(("127.0.0.1", 0)) as endpoint:
        endpoint.settimeout(30)
        address = f"http://127.0.0.1:{endpoint.getsockname()[1]}"
        gantry.command("lag", "-n", address, "-t", "orders", "-g", "billing", "--namespace-v2", "rmq-1", check=False)
        with endpoint.accept()[0] as connection, connection.makefile("rb") as stream:
            prefix = stream.read(4)
            fields = wire.parse(prefix + stream.read(int.from_bytes(prefix, "big"))).fields
    assert (fields["nsd"], fields["ns"]) == ("true", "rmq-1")


def test_doctor_recognizes_the_proxy(server):
    done = gantry.command("doctor", "--namesrv", server.remoting, "-o", "json")
    (finding,) = json.loads(done.stdout)
    assert "as Apache's proxy and hosted services do" in finding["found"]
    broker = gantry.command("doctor", "--namesrv", server.brokers["broker-a"], check=False)
    assert "this is a broker" in broker.stdout


def test_remoting_consumers_are_counted_at_the_proxy_and_unknown_at_the_brokers(server, tmp_path):
    topic = server.topic()
    with consumers_of(server, tmp_path, topic) as group:
        group.start("java", server.remoting, work_ms=100, threads=1, start="first")
        group.send(600)
        group.wait(lambda: group.history.done, "consumption")
        through = lag(server.remoting, topic, group.name)
        assert (through["consumers"], through["in_flight"], through["mode"]) == (1, None, "classic")

        init = ["init", "--group", group.name, "--deployment", "workers", "--replicas", "1", "--watch", "12s"]
        at_proxy = gantry.command(*init, "--namesrv", server.remoting, timeout_s=90)
        assert ": 1 consumer" in at_proxy.stderr
        trigger = next(iter(yaml.safe_load_all(at_proxy.stdout)))["spec"]["triggers"][0]["metadata"]
        assert (trigger["nameServers"], trigger["topic"]) == (server.remoting, topic)
        direct = gantry.command(*init, "--namesrv", server.namesrv, timeout_s=90)
        assert "consumers unknown" in direct.stderr
        assert "counts the workload's replicas instead" in direct.stderr


@contextlib.contextmanager
def grpc_consumer_that_holds_four(server, broker, topic, group):
    with contextlib.closing(grpc_calls.Client(server.endpoint)) as client:
        client.metadata[0] = ("x-mq-client-id", "pod@7@0@k3x9a2zp")  # As the stock clients name themselves.
        subscription = {"topic": {"name": topic}, "expression": {"type": "TAG", "expression": "*"}}
        stream = client.telemetry(
            client_type="PUSH_CONSUMER", subscription={"group": {"name": group}, "subscriptions": [subscription]}
        )
        next(stream)
        broker_of(server, broker).send(topic, 4)
        client.collect(topic, group, 4, acknowledge=False, push_from=(broker, -1), wait_s=5)
        yield


def test_what_grpc_consumers_hold_is_unknown(server):
    topic, group = server.topic(message_type="NORMAL"), server.group()
    with grpc_consumer_that_holds_four(server, "broker-a", topic, group):
        expected = {"lag": 0, "in_flight": None, "consumers": 1, "mode": "pop"}
        settles(lambda: {name: lag(server.remoting, topic, group)[name] for name in expected}, expected)
        init = ["init", "--group", group, "--deployment", "workers", "--namesrv", server.remoting, "--watch", "1s"]
        assert 'replicaCapacity: "20"' in gantry.command(*init, "--capacity", "20", timeout_s=60).stdout


@pytest.mark.long
def test_grpc_consumers_keep_a_replica_for_as_long_as_they_acknowledge(server, stack):
    topic, group = server.topic(message_type="NORMAL"), server.group()
    readers = Readers(stack, server.namesrv)
    subscription = {"topic": {"name": topic}, "expression": {"type": "TAG", "expression": "*"}}
    with contextlib.closing(grpc_calls.Client(server.endpoint)) as client:
        stream = client.telemetry(
            client_type="PUSH_CONSUMER", subscription={"group": {"name": group}, "subscriptions": [subscription]}
        )
        stack.callback(stream.cancel)
        next(stream)
        client.receive(topic, group, broker="broker-a", invisible_s=600)
        broker_of(server, "broker-a").send(topic, 20)
        held = client.collect(topic, group, 20, acknowledge=False, broker="broker-a", invisible_s=600)
        settles(lambda: readers.active(topic, group), True)  # The broker samples its statistics every ten seconds.
        for message in held:  # It takes longer than the broker shows the deliveries.
            assert (readers.scaler(topic, group), readers.active(topic, group)) == (1, True)
            assert client.ack(group, message).code == grpc_calls.OK
            time.sleep(5)
        assert readers.cli(topic, group)["lag"] == 0
        settles(lambda: (readers.scaler(topic, group), readers.active(topic, group)), (0, False))


@pytest.mark.long
def test_an_idle_grpc_group_reaches_zero_if_it_is_read_through_the_proxy(server, stack):
    topic, group = server.topic(message_type="NORMAL"), server.group()
    readers = Readers(stack, server.remoting)
    subscription = {"topic": {"name": topic}, "expression": {"type": "TAG", "expression": "*"}}
    with contextlib.closing(grpc_calls.Client(server.endpoint)) as client:
        stream = client.telemetry(
            client_type="PUSH_CONSUMER", subscription={"group": {"name": group}, "subscriptions": [subscription]}
        )
        stack.callback(stream.cancel)
        next(stream)
        client.receive(topic, group, broker="broker-a")
        broker_of(server, "broker-a").send(topic, 6)
        client.collect(topic, group, 6, broker="broker-a")
        settles(lambda: readers.cli(topic, group)["lag"], 0)
        settles(lambda: (readers.scaler(topic, group), readers.active(topic, group)), (1, True))
        settles(lambda: (readers.scaler(topic, group), readers.active(topic, group)), (0, False), timeout_s=150)
        assert readers.cli(topic, group)["consumers"] == 1


@pytest.mark.long
@pytest.mark.parametrize("version", ["5.3.3", "5.5.1"])
def test_in_local_mode_the_broker_gives_the_lag(stack, tmp_path, version):
    namesrv_port, port = ports.free(1), ports.free(4) + 2
    stack.callback(java.namesrv(tmp_path / "namesrv", namesrv_port, version=version).kill)
    behind = grpc_servers.Server(None, f"127.0.0.1:{namesrv_port}", {"broker-a": f"127.0.0.1:{port}"})
    java.broker(tmp_path / "broker", port, behind.namesrv, version=version).kill()  # It leaves its configuration.
    settings = {"proxyMode": "LOCAL", "brokerConfigPath": str(tmp_path / "broker" / "broker.conf")}
    server = stack.enter_context(grpc_servers.apache_proxy(tmp_path / "proxy", behind, version, settings))
    topic, group = server.topic(message_type="NORMAL"), server.group()
    with grpc_consumer_that_holds_four(server, "broker-a", topic, group):
        broker_of(server, "broker-a").send(topic, 3)
        reading = lag(server.namesrv, topic, group)
        print(reading)
        assert (reading["mode"], reading["consumers"]) == ("pop", 1)
        assert (reading["certainty"], reading["lag"], reading["in_flight"]) == ("complete", 3, None)
        at_proxy = gantry.command("lag", "-n", server.remoting, "-t", topic, "-g", group, "-o", "json", check=False)
        # In both versions, the proxy's routes send remoting clients to its gRPC port.
        assert (at_proxy.returncode, at_proxy.stdout) == (1, "")
        assert f"broker-a: the connection with {server.endpoint} was lost" in at_proxy.stderr


@pytest.mark.long
@pytest.mark.parametrize("version", ["5.3.3", "5.5.1"])
def test_a_consumers_keys_suffice_over_tls(tmp_path, version):
    certificate, key = tmp_path / "proxy.pem", tmp_path / "proxy.key"
    request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=proxy", "-days", "2"]
    request += ["-addext", "subjectAltName=IP:127.0.0.1", "-out", certificate, "-keyout", key]
    subprocess.run(request, check=True, capture_output=True)
    package = "org.apache.rocketmq.proxy.auth"
    settings = {
        "authenticationEnabled": True,
        "authorizationEnabled": True,
        "authenticationMetadataProvider": f"{package}.ProxyAuthenticationMetadataProvider",
        "authorizationMetadataProvider": f"{package}.ProxyAuthorizationMetadataProvider",
        "tlsTestModeEnable": False,
        "tlsCertPath": str(certificate),
        "tlsKeyPath": str(key),
    }
    with grpc_servers.two_apache_brokers(tmp_path, *acl.STORE, version=version) as brokers:
        brokers = dataclasses.replace(brokers, credentials=acl.ADMIN)
        topic, group = brokers.topic(), brokers.group()
        broker_of(brokers, "broker-b").send(topic, 5)
        user = acl.create_user(
            brokers, "app", acl.entry(f"Topic:{topic}", "Sub,Get"), acl.entry(f"Group:{group}", "Sub")
        )
        jvm = "-Dtls.server.mode=permissive"
        with grpc_servers.apache_proxy(tmp_path / "proxy", brokers, version, settings, jvm) as proxy:
            keys = ["--tls-ca", certificate, "--access-key", user[0], "--secret-key", user[1]]
            reading = lag(proxy.remoting, topic, group, *keys)
            print(reading["unknown"])
            assert (reading["lag"], reading["retry"]) == (5, 0)
            assert not reading["consumers"]  # Apache's proxy fails the member list of an empty group.
            arguments = ["lag", "-n", proxy.remoting, "-t", topic, "-g", brokers.group(), *keys]
            assert "check --access-key" in gantry.command(*arguments, check=False).stderr
