"""Applications that are built on RocketMQ's clients, on `gantry broker` and through the proxy before Apache brokers."""

import json
import os
import socket
import urllib.request
import uuid

import pytest
from support import gantry, grpc_servers, java, ports, wire
from support.codes import GET_BROKER_CLUSTER_INFO
from support.process import Process

pytestmark = pytest.mark.seconds(400)
PROGRAMS = java.SCRIPT.parent / "programs"
CONNECT_CLIENT = "4.9.8"
LINES = [f"line {n}" for n in range(100)]


@pytest.fixture(scope="module")
def embedded(peer, tmp_path_factory):
    directory = tmp_path_factory.mktemp("embedded")
    with grpc_servers.embedded(directory, "--vip-channel", broker_port=ports.free(3) + 2) as server:
        yield server, server.namesrv


@pytest.fixture(scope="module")
def proxied(peer, tmp_path_factory):
    """Admin requests name no broker, so two brokers need a port each."""
    address, first = f"127.0.0.1:{ports.free(3) + 2}", ports.free(8) + 2
    options = "--listen", address, "--vip-channel", "--broker-ports", f"{first}-{first + 5}"
    with grpc_servers.two_apache_brokers(tmp_path_factory.mktemp("apache")) as server:
        yield from behind_proxy(server, address, options)


@pytest.fixture(scope="module")
def proxied_on_one_port(peer, tmp_path_factory):
    namesrv, port, address = ports.free(1), ports.free(4) + 2, f"127.0.0.1:{ports.free(3) + 2}"
    cluster = java.cluster(tmp_path_factory.mktemp("apache"), namesrv, port, "waitTimeMillsInSendQueue=5000")
    try:
        server = grpc_servers.Server(None, f"127.0.0.1:{namesrv}", {"broker-a": f"127.0.0.1:{port}"})
        yield from behind_proxy(server, address, ("--listen", address, "--vip-channel"))
    finally:
        cluster.kill()


def behind_proxy(server, address, options):
    proxy = Process([gantry.path(), "proxy", "--namesrv", server.namesrv, *options])
    try:
        wire.wait_for_broker(address)
        yield server, address
    finally:
        proxy.stop()


@pytest.fixture(
    scope="module", params=["embedded", "proxied_on_one_port", pytest.param("proxied", marks=pytest.mark.long)]
)
def site(request):
    """The servers, and the name server address for clients."""
    return request.getfixturevalue(request.param)


def output_of(source, directory, *arguments, version=None):
    program = java.program(source, directory, *arguments, version=version)
    try:
        program.wait(300)
    finally:
        program.kill()
    assert program.code == 0, program.tail()
    return program.out


def new_name():
    return f"t{uuid.uuid4().hex[:10]}"


def test_connect_workers_find_each_other_and_copy_a_file(site, tmp_path):
    lines = output_of(
        PROGRAMS / "ConnectWorker.java", tmp_path, site[1], new_name(), len(LINES), version=CONNECT_CLIENT
    )
    assert {"workers 1", "notified true", "workers 2", "connectors 1"} <= set(lines)
    assert sorted(line for line in lines if line.startswith("line ")) == sorted(LINES)


def test_the_dashboards_pages_work_over_the_vip_channel(site, tmp_path):
    lines = output_of(PROGRAMS / "Dashboard.java", tmp_path, site[1], new_name())
    assert lines[-4:] == ["cluster true", "group true", "topic true", "lag 1"]


@pytest.mark.long
def test_the_spring_cloud_stream_binder_sends_consumes_and_retries(site, tmp_path):
    server, address = site
    expected = sorted(f"received m{n}" for n in (0, *range(20)))
    application = java.program(PROGRAMS.parent / "binder" / "Binder.java", tmp_path, address, server.topic(), 20)

    def received(it):
        return sorted(line for line in it.out if line.startswith("received "))

    try:
        application.wait_for(lambda it: len(received(it)) >= len(expected), 300, "the messages and the retry")
    finally:
        application.kill()
    assert received(application) == expected


@pytest.mark.long
def test_a_connect_sink_is_scaled_by_its_lag(site, tmp_path):
    (server, address), page, logs = site, ports.free_address(), tmp_path / "logs"
    topic = server.group(server.topic())
    gantry.command("send", "-n", server.namesrv, "--topic", topic, "--count", 50)
    command = ["env", f"ROCKETMQ_VERSION={CONNECT_CLIENT}", java.SCRIPT, "run", tmp_path / "sink"]
    command += PROGRAMS / "ConnectWorker.java", address, topic, "sink"
    pod = {"containers": [{"name": "sink", "command": [str(word) for word in command]}]}
    labels = {"app": "sink"}
    deployment = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
    trigger = {"scalerAddress": "gantry-scaler:6000", "nameServers": server.namesrv, "lagThreshold": "100"}
    trigger |= {"topic": topic, "consumerGroup": topic, "offsetResetPolicy": "earliest"}
    scaling = {"scaleTargetRef": {"name": "sink"}, "pollingInterval": 2, "cooldownPeriod": 5, "maxReplicaCount": 1}
    objects = (
        ("apps/v1", "Deployment", deployment | {"replicas": 0}),
        ("keda.sh/v1alpha1", "ScaledObject", scaling | {"triggers": [{"type": "external", "metadata": trigger}]}),
    )
    documents = (
        {"apiVersion": api, "kind": kind, "metadata": {"name": "sink"}, "spec": it} for api, kind, it in objects
    )
    (tmp_path / "sink.yaml").write_text("\n---\n".join(map(json.dumps, documents)))
    flags = "-f", tmp_path / "sink.yaml", "--namesrv", server.namesrv, "--http", page, "--logs", logs
    up, sizes = Process([gantry.path(), "up", *flags]), [0]

    def has_stopped():
        with urllib.request.urlopen(f"http://{page}/api/state", timeout=30) as response:
            sizes.extend({json.load(response)["scaled_objects"][0]["desired"]} - {sizes[-1], None})
        return len(sizes) > 2

    try:
        wire.wait_until(has_stopped, 300, "a start and a stop")
    finally:
        up.stop(60)
    assert (sizes, gantry.document("lag", "-n", server.namesrv, "-t", topic, "-g", topic)["lag"]) == ([0, 1, 0], 0)


@pytest.fixture
def host():
    """A loopback address of this process alone, on which the default port is free."""
    return f"127.68.{os.getpid() // 250 % 250}.{os.getpid() % 250 + 1}"


@pytest.mark.parametrize(
    ("port", "options", "listens"), [(10911, (), True), (10911, ("--no-vip-channel",), False), (10921, (), False)]
)
def test_a_broker_takes_the_vip_port_unasked_only_below_its_default_port(tmp_path, host, port, options, listens):
    with grpc_servers.embedded(tmp_path, *options, broker_port=port, host=host), socket.socket() as probe:
        assert (probe.connect_ex((host, port - 2)) == 0) == listens


def test_a_taken_vip_port_stops_only_a_broker_that_asks_for_it(tmp_path, host):
    with socket.create_server((host, 10909)):
        with grpc_servers.embedded(tmp_path, broker_port=10911, host=host) as server:
            assert wire.call(server.brokers["broker-a"], GET_BROKER_CLUSTER_INFO).code == 0
        options = "--listen", f"{host}:10911", "--namesrv-listen", f"{host}:0", "--grpc-listen", "off", "--vip-channel"
        broker = Process([gantry.path(), "broker", "--data", tmp_path, *options])
        broker.wait(60)
        assert (broker.code, "--vip-channel" in broker.tail()) == (1, True)
