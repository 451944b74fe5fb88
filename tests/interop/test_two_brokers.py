"""A cluster of two real brokers, behind the proxy and without it: which of them a request is for matters here."""
import contextlib

import pytest

from conftest import Server, keys, proxied
from support import golang, java, ports, wire

BROKERS = ["broker-a", "broker-b"]
GO_KINDS = ["sync", "async", "oneway", "orderly", "batch", "delayed", "transaction"]


@pytest.fixture(scope="module")
def two_brokers(driver, tmp_path_factory):
    namesrv_port = ports.free(1)
    namesrv = f"127.0.0.1:{namesrv_port}"
    with contextlib.ExitStack() as stack:
        stack.callback(java.namesrv(tmp_path_factory.mktemp("namesrv"), namesrv_port).kill)
        addresses = []
        for name in BROKERS:
            port = ports.free(4) + 2
            broker = java.broker(tmp_path_factory.mktemp(name), port, namesrv, f"brokerName={name}",
                                 "transactionCheckInterval=1000", "transactionTimeOut=500")
            stack.callback(broker.kill)
            addresses.append(f"127.0.0.1:{port}")
        wire.wait_until(lambda: all(a.encode() in wire.call(namesrv, 106).body for a in addresses), 20, "both brokers")
        yield Server("java", namesrv, addresses[0], "DefaultCluster", BROKERS[0], driver)


@pytest.fixture(scope="module")
def behind_one_port(binary, two_brokers):
    with proxied(binary, two_brokers) as server:
        yield server


@pytest.fixture(scope="module")
def behind_a_port_each(binary, two_brokers):
    options = [option for name in BROKERS for option in ("--broker-port", f"{name}={ports.free(1)}")]
    with proxied(binary, two_brokers, *options) as server:
        yield server


@pytest.fixture(params=[pytest.param("two_brokers", marks=pytest.mark.long), "behind_one_port", "behind_a_port_each"])
def server(request):
    return request.getfixturevalue(request.param)


def topic_on_all(server, name, brokers=BROKERS):
    """Made without the proxy: mqadmin says of no request which broker it is for."""
    server.admin("updateTopic", "-c", server.cluster, "-t", name, "-r", 4, "-w", 4)
    wire.wait_until(lambda: all(b.encode() in wire.call(server.namesrv, 105, {"topic": name}).body for b in brokers), 10,
                    f"a route of {name} to {brokers}")
    return name


@pytest.mark.parametrize("mode", ["push", "orderly", "pull", "pop"])
def test_given_two_brokers_then_messages_of_both_come_once_and_in_order(two_brokers, server, mode):
    topic, group = topic_on_all(two_brokers, server.name("both")), server.name("group")
    server.send(topic, 40, kind="orderly" if mode == "orderly" else "normal", groups=8)
    got = server.consume(mode, topic, group, 40)
    assert (got["unique"], got["duplicates"]) == (40, 0)
    assert {m["broker"] for m in got["messages"]} == set(BROKERS)
    if mode == "orderly":
        assert got["disorder"] == 0


@pytest.fixture(scope="module", params=[pytest.param("two_brokers", marks=pytest.mark.long), "behind_a_port_each", "gantry", "gantry_behind_proxy"])
def go_results(request, tmp_path_factory):
    """Of each kind, and the brokers that there are."""
    ours = request.param.startswith("gantry")
    server = request.getfixturevalue(f"{request.param}_server" if ours else request.param)
    straight = request.getfixturevalue("gantry_server" if ours else "two_brokers")
    brokers = [server.broker_name] if ours else BROKERS
    program, why = golang.setup(tmp_path_factory.mktemp("go"))
    if why:
        pytest.skip(why)
    prefix = server.name("go")
    for kind in GO_KINDS:
        topic_on_all(straight, f"{prefix}-{kind}", brokers)
    return golang.run(program, server.namesrv, prefix, GO_KINDS), brokers


@pytest.mark.operation("send ({kind}) and push")
@pytest.mark.parametrize("kind", GO_KINDS)
def test_given_the_go_client_which_names_no_broker_then_every_message_comes(go_results, kind):
    results, brokers = go_results
    got = results[kind]
    assert (got.get("error"), got["sent"], got["unique"]) == (None, 32, 32)
    if kind != "batch":  # one request
        assert got["brokers"] == brokers
    if kind == "orderly":
        assert got["disorder"] == 0
