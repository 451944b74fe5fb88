"""Slow messages, large messages and acknowledgements, on an Apache broker that is 30 ms away."""

import contextlib
import json
import time

import pytest
from support import gantry, grpc_calls, ports
from support.codes import ACK_MESSAGE, BATCH_ACK_MESSAGE
from support.distant_broker import DistantBroker
from support.faulty_link import FaultyLink
from support.process import Process

pytestmark = pytest.mark.seconds(240)
CLIENTS = pytest.mark.parametrize("client", ["java", "go", pytest.param("5.5.1", marks=pytest.mark.long)])


@pytest.fixture(scope="module")
def distant(tmp_path_factory):
    with DistantBroker(tmp_path_factory.mktemp("distant")) as server:
        yield server


def held(proxy):
    return proxy.metric("gantry_proxy_pop_held_messages")


def distant_proxy(group, round_trip_s):
    """Returns the proxy, and the address at which its clients reach it."""
    link = group.enter_context(FaultyLink(round_trip_s=round_trip_s))
    proxy = group.proxy("--advertise", link.address)
    link.target = proxy.address
    return proxy, link.address


@CLIENTS
def test_only_the_slow_messages_stay_held_and_return_after_a_crash(new_group, distant, client):
    group = new_group(distant, queues=1)
    slow = {"m-5", "m-300"}
    proxy, address = distant_proxy(group, 0.04)
    group.send(600, "m", "--batch=50")
    consumer = group.start(client, address, hang="|".join(slow), work_ms=10, start="first")
    group.drain(group.sent - slow)
    group.wait(lambda: held(proxy) == len(slow), "acknowledgement of the finished messages")
    consumer.kill()
    group.start("go", address)
    group.drain()
    assert group.history.repeats() == len(slow)


@pytest.mark.parametrize("client", ["java", pytest.param("go", marks=pytest.mark.long)])
def test_consumers_that_are_killed_behind_a_slow_message_lose_nothing(new_group, distant, client):
    group = new_group(distant, queues=1)
    proxy, address = distant_proxy(group, 0.2)
    for sequence in "abc":
        keys = group.send(400, sequence, "--batch=50", "--in-flight=1")
        hanging = "|".join(f"{sequence}-{number}" for number in (0, 90, 120, 121, 170))
        consumer = group.start(client, address, hang=hanging, work_ms=30, start="first")
        group.wait(lambda keys=keys: len(keys & group.history.done) > 200, "progress behind the slow messages")
        consumer.kill()
    group.start("go", address)
    group.drain()
    group.wait(lambda: held(proxy) == 0, "the last acknowledgement")


@pytest.mark.parametrize("client", ["java"])
def test_a_queue_that_its_client_stops_pulling_leaves_the_others_flowing(new_group, distant, client):
    group = new_group(distant, queues=1)
    other = new_group(distant, queues=1)
    group.send(2_500, "m", "--batch=100", "--in-flight=1")
    group.start(client, group.proxy().address, hang="m-0|m-2100", also=other.topic, start="first")
    group.drain({"m-2099"})
    group.drain(other.send(300, "other", "--batch=100"))


@pytest.mark.parametrize("broker", ["distant", "apache"])
def test_the_broker_redelivers_nothing_that_a_batch_has_acknowledged(new_group, distant, broker):
    group = new_group(distant if broker == "distant" else None, queues=4)
    group.send(2_000, "m", "--batch=50")
    distant.requests.clear()
    proxy = group.proxy("--pull-via-pop-invisible=6s")
    consumer = group.start("go", proxy.address, start="first", hang="last-0")
    group.drain()
    group.send(1, "last")
    group.wait(lambda: len(group.history.of("start")) > 2_000 and held(proxy) == 1, "the acknowledgements")
    proxy.kill()
    consumer.kill()
    group.wait(group.redeliveries, "the end of the last message's invisible time")
    time.sleep(3)  # The broker has several revive queues.
    assert (group.redeliveries(), group.history.repeats()) == (1, 0)
    if broker == "distant":
        assert 0 < distant.requests[BATCH_ACK_MESSAGE] < 200 - distant.requests[ACK_MESSAGE]


def send_large(group, count):
    for number in range(count):
        group.sent.add(f"large-{number}")
        group.server.send_large(group.topic, number % group.queues, f"large-{number}", 3_000_000)


@pytest.mark.parametrize("client", ["java"])
def test_large_messages_of_many_queues_arrive_at_their_first_attempt(new_group, distant, client):
    group = new_group(distant, queues=8)
    group.start(client, group.proxy().address, start="first", work_ms=5_000)
    group.drain(group.send(1, "first"))
    group.send(20, "busy", "--batch=20")
    group.wait(lambda: len(group.history.of("start")) == 21, "a busy consumer")
    send_large(group, 16)
    group.drain()
    assert {event.attempt for event in group.history.events} == {0}


@pytest.mark.parametrize(("fifo", "buffer_mib"), [(False, 1024), (True, 1024), (False, 64)])
def test_large_messages_reach_a_grpc_consumer_at_their_first_attempt(new_group, distant, fifo, buffer_mib):
    group, endpoint = new_group(distant, queues=24), ports.free_address()
    group.command("group", "create", group.name, *(["--ordered"] if fifo else []))
    group.proxy("--grpc-listen", endpoint, f"--buffer-mib-max={buffer_mib}", convert=False)
    with contextlib.closing(grpc_calls.Client(endpoint)) as consumer:
        assert consumer.receive(group.topic, group.name) == []
        send_large(group, 24)
        messages = consumer.collect(group.topic, group.name, 24)
    assert {message.system_properties.delivery_attempt for message in messages} == {1}


@pytest.mark.parametrize("broker", ["embedded", "apache"])
@pytest.mark.parametrize("fifo", [False, True])
def test_small_messages_reach_a_grpc_consumer_in_whole_batches(new_group, fifo):
    """One POP may take only seven messages here. A FIFO group gets at most that many from one queue."""
    group, endpoint = new_group(queues=32), ports.free_address()
    group.command("group", "create", group.name, *(["--ordered"] if fifo else []))
    group.proxy("--grpc-listen", endpoint, "--buffer-mib-max=128", convert=False)
    with contextlib.closing(grpc_calls.Client(endpoint)) as consumer:
        assert consumer.receive(group.topic, group.name) == []
        group.send(128, "m", "--size=8")
        batches = [consumer.receive(group.topic, group.name, attempt_id=f"attempt{n}") for n in range(2)]
        messages = [message for batch in batches for message in batch]
        assert [len(batch) for batch in batches] == [32, 32]
        assert len({message.system_properties.keys[0] for message in messages}) == 64
        assert {consumer.ack(group.name, message).code for message in messages} == {grpc_calls.OK}


@pytest.mark.parametrize("client", ["java"])
def test_doctor_and_the_switch_warn_of_an_ordered_queue_near_its_ceiling(new_group, distant, client):
    def warnings():
        done = group.command("doctor", "--pull-via-pop", group.name, "-o", "json", check=False)
        return json.dumps(json.loads(done.stdout)).count("ordered conversion delivers at most")

    group = new_group(distant, queues=1)
    group.start(client, group.proxy(convert=False).address, mode="orderly", start="first")
    group.drain(group.send(1))
    group.wait(group.committed, "a commit")
    assert warnings() == 0
    sender = Process([gantry.path(), "send", "--namesrv", distant.namesrv, "-t", group.topic, "-c9999", "--rate=30"])
    group.callback(sender.kill)
    group.wait(warnings, "the doctor's warning")
    switched = group.command("group", "switch", group.name, "--to", "pop", timeout_s=180)
    assert "ordered conversion delivers at most" in switched.stderr
