"""Lite topics and priority messages. The runs with Apache's proxy show that the expectations are Apache's behaviour."""

import contextlib
import dataclasses
import time

import pytest
from support import acl, gantry, grpc_calls, grpc_clients, grpc_servers, java, ports, wire
from support.codes import GET_BROKER_CONFIG, GET_ROUTEINFO_BY_TOPIC, UPDATE_BROKER_CONFIG
from support.grpc_calls import OK, duration
from support.process import Process

OURS = ["embedded", "embedded_proxied", pytest.param("apache55_proxied", marks=pytest.mark.long)]
ALL = [*OURS, pytest.param("apache55", marks=pytest.mark.long)]


@pytest.fixture
def server(request):
    return request.getfixturevalue(request.param)


def run(server, *arguments):
    return gantry.document(*arguments, "--namesrv", server.namesrv)


def lite_group(server, *options):
    """A parent topic and a group of the same name."""
    name = server.topic(message_type="LITE")
    run(server, "group", "create", name, "--lite-parent", name, *options)
    return name


class Consumer:
    def __init__(self, server, client, name):
        self.brokers, self.client, self.name = list(server.brokers), client, name
        subscription = {"group": {"name": name}, "subscriptions": [{"topic": {"name": name}}]}
        self.commands = client.telemetry(client_type="LITE_PUSH_CONSUMER", subscription=subscription)
        self.settings = next(self.commands).settings

    def try_sync(self, action, *lite_topics, **fields):
        resource = {"name": self.name}
        fields |= {"action": action, "topic": resource, "group": resource, "lite_topic_set": lite_topics}
        return self.client.call("SyncLiteSubscription", **fields).status

    def sync(self, action, *lite_topics, **fields):
        status = self.try_sync(action, *lite_topics, **fields)
        assert status.code == OK, status

    def poll(self):
        receive = self.client.receive
        return [
            it for broker in self.brokers for it in receive(self.name, self.name, push_from=(broker, -1), wait_s=0.3)
        ]

    def take(self, count, acknowledge=True):
        got, deadline = [], time.monotonic() + 60
        while len(got) < count:
            assert time.monotonic() < deadline, f"only {bodies(got)}"
            for message in self.poll():
                got.append(message)
                if acknowledge:
                    self.ack(message)
        return got

    def ack(self, message):
        system = message.system_properties
        entry = {
            "receipt_handle": system.receipt_handle,
            "lite_topic": system.lite_topic,
            "message_id": system.message_id,
        }
        status = self.client.call("AckMessage", group={"name": self.name}, topic=message.topic, entries=[entry]).status
        assert status.code == OK, status

    def settle(self, call, message, **fields):
        fields |= {
            "lite_topic": message.system_properties.lite_topic,
            "message_id": message.system_properties.message_id,
        }
        status = self.client.settle(call, self.name, message, **fields).status
        assert status.code == OK, status


def bodies(messages):
    return [message.body.decode() for message in messages]


def send(client, topic, *texts):
    """The first letter of each text is its lite topic."""
    for text in texts:
        client.send(topic, text.encode(), {"colour": "blue"}, lite_topic=text[0], message_type="LITE")


@pytest.mark.parametrize("server", ALL, indirect=True)
def test_a_consumer_gets_its_lite_topics_in_order(server, connect):
    name, producer = lite_group(server), connect(server)
    send(producer, name, *(f"{lite}{i}" for i in range(3) for lite in "abcdefx"))
    consumer = Consumer(server, connect(server), name)
    assert (
        consumer.settings.subscription.lite_subscription_quota,
        consumer.settings.subscription.max_lite_topic_size,
    ) == (2000, 64)
    consumer.sync("PARTIAL_ADD", *"abcdef")
    got = consumer.take(18)
    assert sorted(bodies(got), key=lambda text: text[0]) == [f"{lite}{i}" for lite in "abcdef" for i in range(3)]
    for message in got:
        system, (lite, offset) = message.system_properties, message.body.decode()
        assert (message.topic.name, system.lite_topic, system.queue_offset) == (name, lite, int(offset))
        assert (system.message_type, system.delivery_attempt, message.user_properties["colour"]) == (5, 1, "blue")

    assert consumer.poll() == []  # Apache's brokers look at a lite topic once more after an ack, subscribed or not.
    consumer.sync("PARTIAL_REMOVE", "a")
    send(producer, name, "a3", "b3")
    assert bodies(consumer.take(1)) == ["b3"]
    assert consumer.poll() == []
    consumer.sync("COMPLETE_ADD", "a")
    send(producer, name, "b4")
    assert bodies(consumer.take(1) + consumer.poll()) == ["a3"]


# With Apache's proxy, the dead letter comes back in place of a2.
@pytest.mark.parametrize("server", OURS, indirect=True)
def test_a_failed_message_blocks_only_its_lite_topic_and_ends_as_a_dead_letter(server, connect):
    name, producer = lite_group(server), connect(server)
    consumer = Consumer(server, connect(server), name)
    consumer.sync("PARTIAL_ADD", "a", "b")
    send(producer, name, "a0")
    (first,) = consumer.take(1, acknowledge=False)
    send(producer, name, "a1", "b0")
    assert bodies(consumer.take(1)) == ["b0"]
    consumer.settle("ChangeInvisibleDuration", first, invisible_duration=duration(1))
    again = consumer.take(2, acknowledge=False)
    assert (bodies(again), again[0].system_properties.delivery_attempt) == (["a0", "a1"], 2)
    consumer.settle("ForwardMessageToDeadLetterQueue", again[0])
    consumer.ack(again[1])
    send(producer, name, "a2")
    assert bodies(consumer.take(1) + consumer.poll()) == ["a2"]
    assert run(server, "lag", "--topic", name, "--group", name)["dlq"] == 1
    dead_letters = f"%DLQ%{name}"
    wire.wait_until(
        lambda: wire.call(server.namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": dead_letters}).code == 0, 60, "its route"
    )
    (dead,) = connect(server).collect(dead_letters, server.group(), 1)
    assert (dead.body, dead.system_properties.dead_letter_queue.topic) == (b"a0", name)
    assert (dead.system_properties.lite_topic, dict(dead.user_properties)) == ("a", {"colour": "blue"})


@pytest.mark.parametrize("server", OURS, indirect=True)
def test_a_suspension_is_no_attempt_and_a_last_attempt_is_final(server, connect):
    name = lite_group(server, "--retries", 1)
    consumer = Consumer(server, connect(server), name)
    consumer.sync("PARTIAL_ADD", "a")
    send(connect(server), name, "a0")
    attempts = []
    for suspend in False, True, False:
        (message,) = consumer.take(1, acknowledge=False)
        attempts.append(message.system_properties.delivery_attempt)
        consumer.settle("ChangeInvisibleDuration", message, invisible_duration=duration(0.2), suspend=suspend)
    assert attempts == [1, 2, 2]
    lag = "lag", "--topic", name, "--group", name
    wire.wait_until(lambda: not consumer.poll() and run(server, *lag)["dlq"] == 1, 60, "a dead letter")


@pytest.mark.parametrize("server", ALL, indirect=True)
def test_an_exclusive_subscriber_displaces_the_previous_one_and_can_rewind(server, connect):
    name, producer = lite_group(server, "--lite-mode", "exclusive"), connect(server)
    old, new = (Consumer(server, connect(server), name) for _ in range(2))
    old.sync("PARTIAL_ADD", "a")
    send(producer, name, "a0", "a1")
    old.take(2)
    assert old.poll() == []
    new.sync("PARTIAL_ADD", "a", offset_option={"offset": 1})
    assert next(old.commands).notify_unsubscribe_lite_command.lite_topic == "a"
    send(producer, name, "a2")
    assert (old.poll(), bodies(new.take(2))) == ([], ["a1", "a2"])


@pytest.mark.parametrize("server", OURS, indirect=True)
def test_a_group_can_read_all_lite_topics(server, connect):
    name, producer = lite_group(server, "--lite-mode", "all"), connect(server)
    send(producer, name, "a0")
    lag = gantry.command("lag", "--topic", name, "--group", name, "--namesrv", server.namesrv, check=False)
    if len(server.brokers) == 1:
        assert run(server, "lag", "--topic", name, "--group", name)["lag"] == 1
    else:
        assert "count only those from which it has received" in lag.stdout + lag.stderr
    consumer = Consumer(server, connect(server), name)
    consumer.sync("COMPLETE_ADD")
    send(producer, name, "b0")
    assert sorted(bodies(consumer.take(2))) == ["a0", "b0"]
    assert consumer.try_sync("PARTIAL_ADD", "a").code != OK


@pytest.mark.parametrize("server", OURS, indirect=True)
def test_lag_counts_the_groups_lite_topics(server, connect):
    name, producer = lite_group(server), connect(server)
    consumer = Consumer(server, connect(server), name)
    consumer.sync("PARTIAL_ADD", *"abcd")
    send(producer, name, "a0", "b0", "c0", "d0", "x0", "x1")
    held, *done = consumer.take(4, acknowledge=False)
    for message in done:
        consumer.ack(message)
    send(producer, name, "a1", "b1", "c1", "d1")
    lag = run(server, "lag", "--topic", name, "--group", name)
    assert (lag["lag"], lag["consumers"], 0 < lag["oldest_age_ms"] < 600_000) == (5, 1, True), lag
    assert lag["in_flight"] == (1 if len(server.brokers) == 1 else None)
    consumer.ack(held)
    consumer.take(4)
    assert run(server, "lag", "--topic", name, "--group", name)["lag"] == 0
    assert run(server, "lag", "--topic", name, "--group", server.group())["lag"] == 10
    assert run(server, "group", "describe", name)["topics"].count(name) == 1
    reset = "group", "reset", name, "--topic", name, "--to", "earliest", "--namesrv", server.namesrv
    assert "is a lite group" in gantry.command(*reset, check=False).stderr


@pytest.mark.parametrize("server", ALL, indirect=True)
def test_a_higher_priority_comes_first_on_each_broker(server, connect):
    client, topic, group = connect(server), server.topic(message_type="PRIORITY", queues=4), server.group()
    for priority in [0, 2, 1, 3] * 4:
        client.send(topic, b"x", priority=priority, message_type="PRIORITY")
    subscription = {"group": {"name": group}, "subscriptions": [{"topic": {"name": topic}}]}
    stream = client.telemetry(client_type="PUSH_CONSUMER", subscription=subscription)
    next(stream)
    total = 0
    for broker in server.brokers:
        got = []
        while batch := client.receive(topic, group, push_from=(broker, -1), batch_size=3):
            got += [message.system_properties for message in batch]
        assert all(it.message_type == 6 and it.HasField("priority") for it in got)
        assert [it.priority for it in got] == sorted((it.priority for it in got), reverse=True)
        total += len(got)
    assert total == 16


@pytest.mark.parametrize("client_name", ["python-5.1.2", "java-5.2.0"])
@pytest.mark.parametrize("server", [OURS[0], OURS[2]], indirect=True)
def test_a_stock_client(server, client_name, tmp_path):
    name, priorities = lite_group(server, "--retry-delays", "1s"), server.topic(message_type="PRIORITY")
    if client_name.startswith("java"):
        command = grpc_clients.java_command("5.2.0", grpc_clients.SOURCES / "Lite.java", tmp_path)
    else:
        command = [*grpc_clients.PYTHON, grpc_clients.SOURCES / "lite.py"]
    client = Process([*command, server.endpoint, name, priorities], env=grpc_clients.python_environment(tmp_path))
    expected = [f"got s{lite} {i}" for lite in range(4) for i in range(3)] + ["got priority 5"]
    try:
        client.wait_for(lambda it: set(expected) <= set(it.out), 120, "all messages")
        lag = "lag", "--topic", name, "--group", name
        wire.wait_until(lambda: run(server, *lag)["lag"] == 0, 60, "all acknowledgements")
    finally:
        client.kill()
    assert sorted(line for line in client.out if line.startswith("got")) == sorted([*expected, "got s0 2"])


def test_the_proxy_says_what_a_topic_or_group_lacks(embedded_proxied, connect):
    server, client = embedded_proxied, connect(embedded_proxied)
    assert "--type LITE" in client.try_send(server.topic(), b"x", lite_topic="a").status.message
    assert "--type PRIORITY" in client.try_send(server.topic(), b"x", priority=1).status.message
    name = lite_group(server)

    def subscribe(group, topic, *lite_topics):
        resources = {"topic": {"name": topic}, "group": {"name": group}}
        return client.call("SyncLiteSubscription", lite_topic_set=lite_topics, **resources).status

    assert "--lite-parent" in subscribe(server.group(), name, "a").message
    assert subscribe(name, server.topic(), "a").code == 40002
    assert subscribe(name, name, "a b").code == 40020
    assert subscribe(name, name, *map(str, range(2301))).code == 42902
    batch = [client.message(name, b"x", lite_topic="a")] * 2
    assert client.call("SendMessage", messages=batch).status.code == 50100


def test_lite_topics_need_no_setup_and_survive_a_restart(tmp_path, connect):
    name = "p" * 127
    with grpc_servers.embedded(tmp_path) as server:
        consumer = Consumer(server, connect(server), name)
        consumer.sync("PARTIAL_ADD", "a")
        send(connect(server), name, "a0")
        consumer.take(1)
        send(connect(server), name, "a1", "b0")
        consumer.take(1, acknowledge=False)
        server.process.kill()
    with grpc_servers.embedded(tmp_path) as server:
        client = connect(server)
        assert client.receive(name, name) == []  # It has not told its type, and must not get the parent's messages.
        consumer = Consumer(server, client, name)
        consumer.sync("COMPLETE_ADD", "a")
        assert bodies(consumer.take(1) + consumer.poll()) == ["a1"]
        send(client, name, "a2")
        run(server, "topic", "delete", name, "--force")
        server.topic(name)
        send(connect(server), name, "a9")
        (message,) = consumer.take(1)
        assert (message.body, message.system_properties.queue_offset) == (b"a9", 0)


@pytest.mark.long
def test_a_lite_topic_expires(embedded, connect):
    name, client = lite_group(embedded, "--lite-mode", "all"), connect(embedded)
    kept = lite_group(embedded, "--lite-mode", "all")
    run(embedded, "topic", "update", name, "--lite-expiration", "1m")
    send(client, kept, "a0")
    send(client, name, "a0")
    sent = time.monotonic()
    wire.wait_until(lambda: run(embedded, "lag", "--topic", name, "--group", name)["lag"] == 0, 120, "expiry")
    assert time.monotonic() - sent > 55
    assert run(embedded, "lag", "--topic", kept, "--group", kept)["lag"] == 1


@pytest.mark.long
@pytest.mark.parametrize("checks", ["false", "true"])
def test_a_subscription_needs_the_topic_and_the_group(peer, tmp_path, connect, checks):
    namesrv_port, port = ports.free(1), ports.free(4) + 2
    settings = (
        *acl.STORE,
        *grpc_servers.LITE_SETTINGS,
        f"authenticationEnabled={checks}",
        f"authorizationEnabled={checks}",
    )
    broker = java.cluster(
        tmp_path / "broker", namesrv_port, port, *settings, "waitTimeMillsInSendQueue=5000", version="5.5.0"
    )
    try:
        behind = grpc_servers.Server(
            None, f"127.0.0.1:{namesrv_port}", {"broker-a": f"127.0.0.1:{port}"}, None, acl.ADMIN
        )
        name = behind.topic(message_type="LITE")
        behind.group(name, attributes={"+lite.bind.topic": name})
        topic, group = acl.entry(f"Topic:{name}"), acl.entry(f"Group:{name}")
        users = [acl.create_user(behind, f"user{i}", *it) for i, it in enumerate([(topic, group), (topic,), (group,)])]
        with acl.Proxy(
            "--namesrv", behind.namesrv, "--acl", "--acl-credentials", acl.key_file(tmp_path / "key", acl.ADMIN)
        ) as proxy:
            server = dataclasses.replace(behind, endpoint=proxy.endpoint)
            for user in users[1:]:
                for action in "PARTIAL_ADD", "COMPLETE_ADD":
                    fields = {
                        "action": action,
                        "topic": {"name": name},
                        "group": {"name": name},
                        "lite_topic_set": ["a"],
                    }
                    assert connect(server, user=user).call("SyncLiteSubscription", **fields).status.code == 40300
            consumer = Consumer(server, connect(server, user=users[0]), name)
            consumer.sync("PARTIAL_ADD", "a")
            send(consumer.client, name, "a0")
            consumer.settle("ForwardMessageToDeadLetterQueue", consumer.take(1, acknowledge=False)[0])
            send(consumer.client, name, "a1")
            assert bodies(consumer.take(1)) == ["a1"]
    finally:
        broker.kill()


def test_the_proxy_can_rename_a_lite_group(embedded, connect):
    name = embedded.topic(message_type="LITE")
    run(embedded, "group", "create", f"{name}-blue", "--lite-parent", name)
    with grpc_servers.proxied(embedded, "--consumer-group", f"{name}={name}-blue") as server:
        consumer = Consumer(server, connect(server), name)
        consumer.sync("PARTIAL_ADD", "a")
        send(connect(server), name, "a0", "a1")
        first, _ = consumer.take(2, acknowledge=False)
        consumer.ack(first)
    assert run(embedded, "lag", "--topic", name, "--group", f"{name}-blue")["lag"] == 1


@pytest.mark.parametrize("lacking", ["enableLmq", "enableMultiDispatch"])
def test_a_lite_message_is_rejected_until_its_broker_can_deliver_it(lacking):
    with acl.FakeBroker() as broker, acl.Proxy("--namesrv", broker.address) as proxy:
        broker.settings, broker.topic_attributes = (f"{lacking}=false",), {"message.type": "LITE"}
        with contextlib.closing(grpc_calls.Client(proxy.endpoint)) as client:

            def send_lite():
                return client.try_send("sessions", b"x", lite_topic="a", message_type="LITE").status

            assert (f"{lacking}=true" in send_lite().message, broker.sends) == (True, 0)
            broker.settings = grpc_servers.LITE_SETTINGS
            wire.wait_until(lambda: send_lite().code == OK, 60, "an accepted message")
            readings = broker.count(GET_BROKER_CONFIG)
            assert [send_lite().code for _ in range(20)] == [OK] * 20
            assert broker.count(GET_BROKER_CONFIG) == readings


@pytest.mark.long
def test_a_broker_without_light_queues_gets_a_warning_and_no_message(apache55_proxied, connect):
    server, address = apache55_proxied, apache55_proxied.brokers["broker-b"]
    create = "topic", "create", "warned", "--type", "LITE", "--namesrv", server.namesrv
    assert gantry.command(*create).stderr == ""
    assert wire.call(address, UPDATE_BROKER_CONFIG, body=b"enableLmq=false").code == 0
    try:
        assert "broker broker-b delivers no lite messages" in gantry.command(*create).stderr
        with grpc_servers.proxied(server) as fresh:
            client = connect(fresh)
            results = [client.try_send("warned", b"x", lite_topic=it, message_type="LITE") for it in "abcdefghijkl"]
        outcomes = {"broker-b delivers no lite" in it.status.message or it.status.code for it in results}
        assert outcomes == {True, OK}
    finally:
        wire.call(address, UPDATE_BROKER_CONFIG, body=b"enableLmq=true")


@pytest.mark.parametrize(
    ("language", "version", "count"),
    [("JAVA", "5.0.7", 4), ("JAVA", "5.1.0", 5), ("JAVA", "5.2.0", 6), ("JAVA", "", 4), ("DOTNET", "5.2.0", 4)],
)
def test_a_route_lists_only_the_types_that_the_client_can_parse(embedded, connect, language, version, count):
    client = connect(embedded)
    client.metadata[1:2] = ("x-mq-language", language), ("x-mq-client-version", version)
    assert len(client.route("not-created-yet").message_queues[0].accept_message_types) == count
