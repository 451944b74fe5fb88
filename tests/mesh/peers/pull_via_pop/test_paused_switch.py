"""A consumer that pauses during `gantry group switch`, as in a garbage collection, continues afterwards."""

import concurrent.futures
import contextlib
import signal
import time
import types

import pytest
from support import grpc_servers, java, ports, wire
from support.codes import GET_BROKER_CLUSTER_INFO, QUERY_CONSUMER_OFFSET

pytestmark = [pytest.mark.long, pytest.mark.seconds(240)]
CONSUMERS = [("java", "lite"), ("java", "push"), ("go", "push")]
PHASES = {"draining": 1, "releasing": 2}


def wait_for_phase(group, phase):
    record = {"consumerGroup": group.name, "topic": f"%RETRY%{group.name}", "queueId": 1023}
    deadline = time.monotonic() + 60
    while int(group.request(QUERY_CONSUMER_OFFSET, **record).fields.get("offset", 0)) // 4 % 4 != PHASES[phase]:
        assert time.monotonic() < deadline, f"no phase {phase}"


def switch_with_a_pause(group, consumer, target, phase, *options):
    """The pause starts with the phase, or before the command. It lasts until the command has ended, or for 3 s."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        if phase == "before":
            consumer.signal(signal.SIGSTOP)
        switch = pool.submit(group.switch, target, *options)
        if phase != "before":
            wait_for_phase(group, phase)
            consumer.signal(signal.SIGSTOP)
        concurrent.futures.wait([switch], timeout=3)
        time.sleep(0.5)
        consumer.signal(signal.SIGCONT)
        assert switch.result()["mode"] == target


@pytest.mark.parametrize("broker", ["embedded", "apache"])
@pytest.mark.parametrize(("client", "mode"), CONSUMERS)
def test_a_pause_in_each_phase_of_both_directions(new_group, client, mode):
    group = new_group(queues=4)
    proxy = group.proxy(convert=False)
    consumer = group.start(client, proxy.address, mode=mode, start="first")
    group.drain(group.send(8, "first"))
    for phase in ("before", "draining", "releasing"):
        for target in ("pop", "pull"):
            group.wait(lambda: group.committed() == len(group.sent), "commits")
            switch_with_a_pause(group, consumer, target, phase)
            group.drain(group.send(8, f"{phase}{target}"))
    assert "seek" not in proxy.tail()
    assert group.history.repeats() == 0, group.history.repeated_starts()


@pytest.mark.parametrize("client", ["java"])
def test_a_consumer_that_assigns_its_queues_still_gets_its_error(new_group, client):
    group = new_group()
    proxy = group.proxy(convert=False)
    consumer = group.start(client, proxy.address, mode="assign", start="first")
    group.drain(group.send(8))
    group.wait(lambda: group.committed() == 8, "commits")
    group.wait_for_members(1)
    switch_with_a_pause(group, consumer, "pop", "before", "--force")
    group.wait(lambda: "restart this consumer" in proxy.tail(), "the advice")
    group.wait(lambda: "cannot seek" in proxy.tail(), "the end of the evictions")


@pytest.fixture(scope="module")
def three_brokers(tmp_path_factory):
    directory, port = tmp_path_factory.mktemp("brokers"), ports.free(4) + 2
    with grpc_servers.two_apache_brokers(directory) as two, contextlib.ExitStack() as stack:
        stack.callback(java.broker(directory / "c", port, two.namesrv, "brokerName=broker-c").kill)
        wire.wait_until(lambda: b"broker-c" in wire.call(two.namesrv, GET_BROKER_CLUSTER_INFO).body, 60, "broker-c")
        addresses = [*two.brokers.values(), f"127.0.0.1:{port}"]
        yield types.SimpleNamespace(namesrv=two.namesrv, broker=addresses[0], addresses=addresses)


def committed_on_all(group):
    fields = {"consumerGroup": group.name, "topic": group.topic, "queueId": "0"}
    responses = (wire.call(address, QUERY_CONSUMER_OFFSET, fields) for address in group.server.addresses)
    return sum(int(response.fields.get("offset", 0)) for response in responses)


@pytest.mark.parametrize(("client", "mode"), CONSUMERS)
def test_a_pause_with_three_brokers_on_ports_of_their_own(new_group, client, mode, three_brokers):
    """Before the switch, each of the two consumers has a connection on which it reads no queue."""
    group = new_group(three_brokers, queues=1)
    first = ports.free(12)
    proxy = group.proxy(f"--broker-ports={first}-{first + 9}", convert=False)
    other, paused = (group.start(client, proxy.address, mode=mode, start="first") for _ in range(2))
    group.wait_for_members(2)
    group.warm_up(2)
    for target in ("pop", "pull", "pop"):
        group.wait(lambda: committed_on_all(group) == len(group.sent), "commits")
        switch_with_a_pause(group, paused, target, "before")
        group.drain(group.send(12, f"after{len(group.sent)}"))
    other.stop()
    group.drain(group.send(12, "alone"))
    print("repeats:", group.history.repeats())
    assert "seek" not in proxy.tail() and "keeps its queues" not in proxy.tail()
