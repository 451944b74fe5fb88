"""A new group starts where its unconverted twin does, on a topic whose oldest messages have expired."""

import contextlib
import json
import time
import types

import pytest
from support import servers, wire
from support.codes import GET_MIN_OFFSET, GET_ROUTEINFO_BY_TOPIC, HEART_BEAT, PULL_MESSAGE, QUERY_CONSUMER_OFFSET
from support.workers import Group

pytestmark = pytest.mark.seconds(300)
QUEUES = 4
CLIENTS = [("go", "push"), ("go", "orderly"), ("go", "pull"), ("java", "push"), ("java", "orderly"), ("java", "lite")]
QUICK = {"embedded-go-pull-first", "embedded-go-push-last", "embedded-go-push-time", "embedded-java-lite-first"}
CASES = [
    pytest.param(
        broker, client, mode, start, marks=() if f"{broker}-{client}-{mode}-{start}" in QUICK else pytest.mark.long
    )
    for broker in ("embedded", "apache", "rocksdb")
    for client, mode in CLIENTS
    for start in ("first", "last", "time")
]


@contextlib.contextmanager
def expiring_broker(kind, binary, directory):
    if kind == "embedded":
        with servers.gantry_running(None, binary, directory, "--retention-bytes", "1mb") as server:
            yield server
        return
    hours = ";".join(f"{hour:02}" for hour in range(24))
    settings = ["fileReservedTime=0", f"deleteWhen={hours}", "cleanResourceInterval=1000"]
    if kind == "rocksdb":
        settings += ["popConsumerKVServiceInit=true", "popConsumerKVServiceEnable=true"]
    with servers.java_running(None, directory, *settings, version="5.5.0") as server:
        yield server


def expire_first_messages(owner):
    filler = Group(owner.server, owner.directory)
    owner.send(10 * QUEUES, "expired")  # A retried send can skip a queue.
    filler.send(140, "filler", "--size", 1_000_000)

    def have_expired():
        offsets = (owner.request(GET_MIN_OFFSET, topic=owner.topic, queueId=queue) for queue in range(QUEUES))
        return all(int(response.fields["offset"]) > 0 for response in offsets)

    owner.wait(have_expired, "expiry of the first messages", 150)


@pytest.fixture(scope="module")
def old_topics(binary, tmp_path_factory):
    """Returns a function that gives the old topic of a kind of broker. One broker runs at a time."""
    running = {}

    def old_topic(kind):
        if kind not in running:
            stack.close()
            running.clear()
            directory = tmp_path_factory.mktemp(kind)
            owner = Group(stack.enter_context(expiring_broker(kind, binary, directory)), directory, QUEUES)
            expire_first_messages(owner)
            early = owner.send(100, "early")
            time_s = int(time.time()) + 2
            wire.wait_until(lambda: time.time() > time_s + 0.1, 10, "the start time")
            owner.send(100, "late")
            running[kind] = types.SimpleNamespace(owner=owner, early=early, time_s=time_s)
        return running[kind]

    with contextlib.ExitStack() as stack:
        yield old_topic


@pytest.mark.parametrize(("broker", "client", "mode", "start"), CASES)
def test_a_new_group_starts_where_its_twin_does(old_topics, new_group, broker, client, mode, start):
    old = old_topics(broker)
    owner = old.owner
    stored = {key for key in owner.sent if not key.startswith("expired")}
    converted, twin = (new_group(owner.server, queues=QUEUES, topic=owner.topic) for _ in range(2))
    proxy = converted.proxy()
    for group, address in ((converted, proxy.address), (twin, owner.server.namesrv)):
        group.start(client, address, mode=mode, start=old.time_s if start == "time" else start)
    if start == "first":
        # An unconverted push consumer takes up to 30 s to correct an expired offset, and then reads all.
        converted.drain(stored)
    elif start == "time":
        for group in (converted, twin):
            group.drain(stored - old.early)
            assert group.history.done == stored - old.early
    else:
        for group in (converted, twin):

            def reads_every_queue(group=group):
                probes = owner.send(QUEUES, f"probe{len(owner.sent)}")
                with contextlib.suppress(AssertionError):
                    group.drain(probes, timeout_s=2)
                return probes <= group.history.done

            group.wait(reads_every_queue, "delivery from every queue")
            assert not group.history.done & stored
    assert converted.history.repeats() == 0
    assert "cannot" not in proxy.tail()


@pytest.mark.long
def test_no_start_is_lost_when_all_queues_are_pulled_at_once(old_topics, new_group):
    """The broker can lose a group's first commits if they arrive together, which few of many groups show."""
    owner = old_topics("apache").owner
    names, start, lost = [f"{owner.name}-{number}" for number in range(500)], "30", []
    group = new_group(owner.server, queues=QUEUES, topic=owner.topic)
    proxy = group.proxy(*(f"--pull-via-pop={name}" for name in names))
    assert wire.call(proxy.address, GET_ROUTEINFO_BY_TOPIC, {"topic": owner.topic}).code == 0
    for name in names:
        queues = [{"consumerGroup": name, "topic": owner.topic, "queueId": str(queue)} for queue in range(QUEUES)]
        heartbeat = {"clientID": "c", "consumerDataSet": [{"groupName": name, "consumeType": "CONSUME_PASSIVELY"}]}
        pulls = (wire.request(PULL_MESSAGE, one | {"queueOffset": start}, opaque=i) for i, one in enumerate(queues))
        with wire.Connection(proxy.address) as connection:
            assert connection.call(HEART_BEAT, {}, json.dumps(heartbeat).encode()).code == 0
            connection.socket.sendall(b"".join(pulls))
            for response in (connection.receive() for _ in queues):
                assert "nextBeginOffset" in response.fields, response.remark
        lost += [one for one in queues if owner.request(QUERY_CONSUMER_OFFSET, **one).fields.get("offset") != start]
    assert lost == []
