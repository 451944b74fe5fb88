"""A push consumer keeps its messages while its client ID lives, whatever happens to connections and proxies."""

import contextlib
import signal
import time

import pytest
from support import balancers, grpc_calls, grpc_servers, push_runs, wire
from support.grpc_calls import OK

LEASE_S = 6
SHORT = "--grpc-lease", f"{LEASE_S}s", "--grpc-client-timeout", "6s"
EXPIRY_S = LEASE_S + 6  # Apache's brokers take some seconds to notice an expiry.
CONSUMER_LIST = 38


class Consumer:
    """One client ID. It has a topic with an unordered and a FIFO group, and holds each message for both."""

    def __init__(self, server, connect, bodies):
        self.connect, self.topic = connect, server.topic(queues=1)
        self.groups = server.group(), server.group(consumeMessageOrderly=True)
        self.observer = connect(server)
        for body in bodies:
            self.observer.send(self.topic, body, message_group="g")
        self.clients = {group: connect(server) for group in self.groups}
        self.held = {group: {} for group in self.groups}
        for group, client in self.clients.items():
            while len(self.held[group]) < len(bodies):
                for name in server.brokers:
                    self.held[group] |= {m.body: m for m in client.receive(self.topic, group, push_from=(name, 0))}
                    self.heartbeat()

    def move_to(self, server):
        for group, former in self.clients.items():
            self.clients[group] = self.connect(server)
            self.clients[group].metadata = former.metadata
            former.close()

    def state_settings(self):
        for group, client in self.clients.items():
            subscription = {"group": {"name": group}, "subscriptions": [{"topic": {"name": self.topic}}]}
            next(client.telemetry(client_type="PUSH_CONSUMER", subscription=subscription))

    def heartbeat(self):
        for client in self.clients.values():
            assert client.call("Heartbeat").status.code == OK

    def ack(self, body):
        return [client.ack(group, self.held[group][body]).code for group, client in self.clients.items()]

    def redelivered(self, seconds, is_alive=True, count=None):
        """What others get within that time, or until there are `count`: (is FIFO, body, attempt)."""
        got, deadline = [], time.monotonic() + seconds
        while time.monotonic() < deadline and len(got) != count:
            for is_fifo, group in enumerate(self.groups):
                if is_alive:
                    self.heartbeat()
                for message in self.observer.receive(self.topic, group, wait_s=0.3):
                    got.append((bool(is_fifo), message.body, message.system_properties.delivery_attempt))
                    assert self.observer.ack(group, message).code == OK
        return sorted(got)


def both(body):
    return [(False, body, 2), (True, body, 2)]


@pytest.fixture(params=["broker", pytest.param("apache_proxied", marks=pytest.mark.long)])
def short(request, tmp_path):
    if request.param == "broker":
        started = grpc_servers.embedded(tmp_path, *SHORT)
    else:
        started = grpc_servers.proxied(request.getfixturevalue(request.param), *SHORT)
    with started as server:
        yield server


def test_messages_outlive_connections_and_return_after_silence(short, connect):
    consumer = Consumer(short, connect, [b"done", b"held"])
    assert consumer.redelivered(3) == []
    consumer.move_to(short)
    assert consumer.redelivered(EXPIRY_S) == []
    assert consumer.ack(b"done") == [OK, OK]
    assert consumer.redelivered(60, is_alive=False, count=2) == both(b"held")
    assert consumer.redelivered(2, is_alive=False) == []


def test_a_fifo_consumer_in_a_converted_group_keeps_its_queue_without_a_connection(cluster, connect):
    topic, group = cluster.topic(queues=1), cluster.group(consumeMessageOrderly=True)
    with grpc_servers.proxied(cluster, "--pull-via-pop", group) as server:
        holder, other = connect(server), connect(server)
        other.send(topic, b"held", message_group="g")
        wire.wait_until(
            lambda: any(holder.receive(topic, group, push_from=(name, 0)) for name in server.brokers), 30, "delivery"
        )
        waiting = holder.start_receive(topic, group, push_from=("broker-a", 0), wait_s=20)
        holder.route(topic)  # So the receive has arrived.
        holder.close()
        wire.wait_until(waiting.done, 15, "the end of the receive")
        assert other.receive(topic, group, wait_s=3) == []


def test_termination_releases_at_once(server, connect):
    consumer = Consumer(server, connect, [b"done", b"held"])
    assert consumer.ack(b"done") == [OK, OK]
    for client in consumer.clients.values():
        assert client.call("NotifyClientTermination").status.code == OK
    assert consumer.redelivered(30, is_alive=False, count=2) == both(b"held")


def test_a_closed_connection_cancels_its_long_poll(embedded_proxied, connect):
    server, topic, group = embedded_proxied, embedded_proxied.topic(queues=1), embedded_proxied.group()

    def is_registered():
        return wire.call(server.brokers["broker-a"], CONSUMER_LIST, {"consumerGroup": group}).body.count(b"@gantry-")

    victim, other = connect(server), connect(server)
    victim.receive(topic, group, push_from=("broker-a", 0), wait_s=0.1)
    waiting = victim.start_receive(topic, group, push_from=("broker-a", 0), wait_s=20)
    victim.route(topic)  # So the receive has arrived.
    assert is_registered()
    victim.close()
    wire.wait_until(lambda: waiting.done() and not is_registered(), 15, "the client's end")
    other.send(topic, b"x")
    assert [message.system_properties.delivery_attempt for message in other.collect(topic, group, 1)] == [1]


def test_another_replica_settles_renewed_messages(cluster, connect):
    with grpc_servers.proxied(cluster, *SHORT) as first, grpc_servers.proxied(cluster, *SHORT) as second:
        consumer = Consumer(first, connect, [b"early", b"late", b"failed"])
        assert consumer.ack(b"early") == [OK, OK]
        consumer.move_to(second)
        consumer.state_settings()
        assert consumer.redelivered(EXPIRY_S) == []
        assert consumer.ack(b"late") == [OK, OK]
        for group, client in consumer.clients.items():
            failed = consumer.held[group][b"failed"]
            delayed = client.settle("ChangeInvisibleDuration", group, failed, invisible_duration=grpc_calls.duration(1))
            assert delayed.status.code == OK
        assert consumer.redelivered(60, count=2) == both(b"failed")
        assert consumer.redelivered(6 + EXPIRY_S, is_alive=False) == []


@pytest.mark.parametrize("behind", ["embedded", pytest.param("apache_proxied", marks=pytest.mark.long)])
def test_a_draining_proxy_hands_its_leases_over(request, behind, connect):
    cluster = request.getfixturevalue(behind)
    with grpc_servers.proxied(cluster, *SHORT) as first, grpc_servers.proxied(cluster, *SHORT) as second:
        consumer = Consumer(first, connect, [b"done", b"held"])
        assert consumer.redelivered(LEASE_S - 1) == []
        consumer.observer = connect(second)
        consumer.move_to(second)
        consumer.state_settings()
        first.process.signal(signal.SIGTERM)
        assert consumer.redelivered(EXPIRY_S) == []
        assert not first.process.runs()
        assert consumer.ack(b"done") == [OK, OK]
        assert consumer.redelivered(60, is_alive=False, count=2) == both(b"held")


@pytest.mark.parametrize("limit", ["--grpc-hold-max", "--grpc-invisible"])
def test_a_hung_handlers_message_returns_at_the_limit(embedded, connect, limit):
    with grpc_servers.proxied(embedded, *SHORT, limit, "5s") as server:
        assert Consumer(server, connect, [b"held"]).redelivered(40, count=2) == both(b"held")


def test_keep_messages_neither_renews_nor_releases(embedded, connect):
    with grpc_servers.proxied(embedded, "--grpc-keep-messages") as server:
        consumer = Consumer(server, connect, [b"held"])
        for group, client in consumer.clients.items():
            assert consumer.held[group][b"held"].system_properties.invisible_duration.seconds >= 899
            assert client.call("NotifyClientTermination").status.code == OK
        assert consumer.redelivered(3, is_alive=False) == []


def test_messages_return_when_consumer_and_proxy_die_together(embedded, connect):
    with grpc_servers.proxied(embedded, *SHORT) as sidecar:
        consumer = Consumer(sidecar, connect, [b"held"])
        sidecar.process.kill()
    consumer.observer = connect(embedded)
    assert consumer.redelivered(30, is_alive=False, count=2) == both(b"held")


def test_a_batch_whose_response_was_lost_is_not_renewed(embedded, connect):
    with grpc_servers.proxied(embedded, *SHORT) as server:
        topic, group, client = server.topic(queues=1), server.group(), connect(server)
        client.send(topic, b"lost")
        attempts, deadline = [], time.monotonic() + 40
        while len(attempts) < 2 and time.monotonic() < deadline:
            got = client.receive(topic, group, push_from=("broker-a", 0), attempt_id="repeated")
            attempts += [message.system_properties.delivery_attempt for message in got]
        assert attempts == [1, 2]


STOCK = [
    pytest.param(
        balancer, proxies, fifo, marks=[] if (balancer, proxies, fifo) == ("nginx", 2, False) else pytest.mark.long
    )
    for balancer in ("nginx", "haproxy")
    for proxies in (1, 2)
    for fifo in (False, True)
]


@pytest.mark.parametrize(("balancer", "proxies", "fifo"), STOCK)
def test_a_stock_consumer_behind_a_balancer_repeats_nothing(apache_proxied, tmp_path, balancer, proxies, fifo):
    messages, seconds = (160, 0.7) if fifo else (300, 1)  # About 15 s, so most are renewed.
    topic, group = push_runs.backlog(apache_proxied, messages, fifo)
    with contextlib.ExitStack() as stack:
        replicas = [
            stack.enter_context(grpc_servers.proxied(apache_proxied, "--grpc-lease", "9s")) for _ in range(proxies)
        ]
        front = stack.enter_context(getattr(balancers, balancer)(tmp_path, *replicas))
        consumer = push_runs.start(front.endpoint, topic, group, seconds, tmp_path)
        stack.callback(consumer.kill)
        if balancer == "haproxy":
            push_runs.wait_for(consumer, messages // 3, 120)
            front.process.reset()
        push_runs.wait_for(consumer, messages, 180)
        counts = push_runs.count(consumer, apache_proxied, group, quiet_s=3)
        assert (counts["duplicates"], counts["dead_letters"], fifo and counts["backwards"]) == (0, False, 0)
        for replica in replicas:  # Whatever a proxy still renews would return now.
            replica.process.kill()
        client = grpc_calls.Client(apache_proxied.endpoint)
        stack.callback(client.close)
        assert client.receive(topic, group, wait_s=15) == []
