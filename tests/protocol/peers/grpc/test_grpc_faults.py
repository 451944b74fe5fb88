"""Replicas, restarts and clients that fail. A test that names a number repeats that report against Apache's proxy."""

import collections
import contextlib
import dataclasses
import pathlib
import re
import signal
import threading
import time
import uuid

import grpc
import pytest
from support import gantry, grpc_servers, java, wire
from support.codes import GET_ROUTEINFO_BY_TOPIC
from support.grpc_calls import NO_MESSAGE, OK


def test_receipts_and_transactions_work_at_another_replica_10278_9431(cluster, connect):
    topic, group = cluster.topic(queues=1), cluster.group(consumeMessageOrderly=True)
    survivor = connect(cluster)
    with grpc_servers.proxied(cluster) as first:
        client = connect(first)
        half = client.send(topic, b"half", message_type="TRANSACTION")
        for body in b"held", b"behind":
            client.send(topic, body, message_group="g")
        (held,) = (
            m
            for name in cluster.brokers
            for m in client.receive(topic, group, push_from=(name, 0), batch_size=1, wait_s=3)
        )
        first.process.kill()
    assert (survivor.ack(group, held).code, survivor.end(topic, half).code) == (OK, OK)
    assert sorted(message.body for message in survivor.collect(topic, group, 2)) == [b"behind", b"half"]


class Traffic:
    """FIFO producers and consumers that retry like stock clients, and record what was acknowledged."""

    GROUPS = "abcd"

    def __init__(self, server, connect, topic, group):
        self.sent, self.received = collections.Counter(), collections.defaultdict(list)
        self.errors, self.is_sending, self.is_receiving = [], True, True
        self._threads = [threading.Thread(target=self._send, args=(connect(server), topic, key)) for key in self.GROUPS]
        self._threads += [
            threading.Thread(target=self._receive, args=(connect(server), topic, group)) for _ in range(2)
        ]

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.is_sending = self.is_receiving = False
        for thread in self._threads:
            thread.join()

    @contextlib.contextmanager
    def _retrying(self):
        try:
            yield
        except grpc.RpcError as error:
            self.errors.append(error.code())
            time.sleep(0.05)

    def _send(self, client, topic, key):
        while self.is_sending:
            with self._retrying():
                if client.try_send(topic, b"%d" % self.sent[key], message_group=key).status.code == OK:
                    self.sent[key] += 1
            time.sleep(0.01)

    def _receive(self, client, topic, group):
        while self.is_receiving:
            with self._retrying():
                first, *rest = client.start_receive(topic, group, invisible_s=8)
                time.sleep(0 if first.status.code in {OK, NO_MESSAGE} else 0.05)
                for response in rest[1:]:  # After the delivery timestamp.
                    self.received[response.message.system_properties.message_group].append(int(response.message.body))
                    client.ack(group, response.message)

    def advance(self):
        """Waits until every producer has sent ten more messages."""
        before = self.sent.copy()
        wire.wait_until(lambda: all(self.sent[key] >= before[key] + 10 for key in self.GROUPS), 90, "sends")

    def check(self):
        """Every acknowledged message arrived, and none before its predecessor."""
        self.is_sending = False
        for thread in self._threads[: len(self.GROUPS)]:
            thread.join()
        wire.wait_until(
            lambda: all(set(range(n)) <= set(self.received[key]) for key, n in self.sent.items()), 90, "all"
        )
        for numbers in self.received.values():
            first_deliveries = list(dict.fromkeys(numbers))
            assert first_deliveries == list(range(len(first_deliveries)))
        assert grpc.StatusCode.DEADLINE_EXCEEDED not in self.errors


def test_traffic_survives_a_killed_and_a_drained_proxy_9170(cluster, connect):
    topic, group = cluster.topic(), cluster.group(consumeMessageOrderly=True)
    with grpc_servers.proxied(cluster) as server, Traffic(server, connect, topic, group) as traffic:
        for number in signal.SIGKILL, signal.SIGTERM:
            traffic.advance()
            server.process.signal(number)
            wire.wait_until(lambda: not server.process.runs(), 30, "exit")
            server.process.start()
        traffic.advance()
        traffic.check()


def test_traffic_survives_a_killed_broker(tmp_path, connect):
    with grpc_servers.embedded(tmp_path) as broker, grpc_servers.proxied(broker) as server:
        topic, group = server.topic(), server.group(consumeMessageOrderly=True)
        namesrv_port, port = (int(address.split(":")[1]) for address in (broker.namesrv, broker.brokers["broker-a"]))
        with Traffic(server, connect, topic, group) as traffic:
            traffic.advance()
            broker.process.kill()
            restarted = gantry.Broker(
                gantry.path(), tmp_path, "--grpc-listen", "off", namesrv_port=namesrv_port, broker_port=port
            )
            try:
                traffic.advance()
                traffic.check()
            finally:
                restarted.stop()


@pytest.mark.long
def test_traffic_survives_a_killed_apache_broker(peer, tmp_path, connect):
    with grpc_servers.two_apache_brokers(tmp_path) as brokers, grpc_servers.proxied(brokers) as server:
        only_b = dataclasses.replace(server, brokers={"broker-b": server.brokers["broker-b"]})
        topic, group = only_b.topic(), server.group(consumeMessageOrderly=True)
        port = server.brokers["broker-b"].rpartition(":")[2]
        saved = tmp_path / "b" / "store" / "config"
        wire.wait_until(lambda: group in (saved / "subscriptionGroup.json").read_text(), 30, "the saved group")
        with Traffic(server, connect, topic, group) as traffic:
            traffic.advance()
            brokers.process.kill()
            restarted = java.broker(tmp_path / "b", port, server.namesrv, "brokerName=broker-b")
            try:
                traffic.advance()
                traffic.check()
                route = wire.call(server.namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": topic})
                assert b"broker-a" not in route.body, "the topic was created again on the other broker"
            finally:
                restarted.kill()


def test_a_drain_ends_receives_without_an_error(embedded, connect):
    with grpc_servers.proxied(embedded) as server:
        client, topic = connect(server), server.topic()
        waiting = client.start_receive(topic, "drained", wait_s=20)
        assert client.route(topic).status.code == OK  # So the receive has arrived.
        server.process.signal(signal.SIGTERM)
        assert [response.status.code for response in waiting] == [NO_MESSAGE]
        wire.wait_until(lambda: not server.process.runs(), 15, "exit")


def test_memory_is_bounded_with_a_client_that_does_not_read(tmp_path, connect):
    with grpc_servers.embedded(tmp_path) as broker, grpc_servers.proxied(broker) as server:
        topic = server.topic(queues=1)
        connect(broker).send(topic, bytes(4 * 1024 * 1024))
        client = connect(server, window_bytes=65535)
        calls = []
        for n in range(100):  # Each group gets the message, 400 MiB in all.
            calls.append(client.start_receive(topic, f"group{n}"))
            client.route(topic)
        for call in calls:
            call.initial_metadata()  # Waits for the start of its response.
        process = pathlib.Path(f"/proc/{server.process.pid}")
        if "libasan" not in (process / "maps").read_text():  # The sanitizer holds freed memory back.
            assert int(re.search(r"VmHWM:\s+(\d+)", (process / "status").read_text())[1]) < 250 * 1024
        connect(server).send(topic, b"others are served")


def test_departed_clients_of_a_shared_connection_are_forgotten(tmp_path, connect):
    def resident_kib():
        return int((process / "status").read_text().partition("RssAnon:")[2].split()[0])

    def depart(count):
        for _ in range(count):
            client.metadata[0] = "x-mq-client-id", uuid.uuid4().hex * 7
            assert client.call("NotifyClientTermination").status.code == OK

    with grpc_servers.embedded(tmp_path) as server:
        client, process = connect(server), pathlib.Path(f"/proc/{server.process.pid}")
        depart(1000)
        before = resident_kib()
        depart(6000)  # Their IDs alone take 1,300 KiB.
        assert resident_kib() - before < 600 or "libasan" in (process / "maps").read_text()
