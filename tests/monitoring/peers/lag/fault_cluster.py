"""Two Apache name servers and two Apache brokers, and the faults that they can have."""

import contextlib
import signal
import threading

import lag_brokers
from support import java, ports, wire
from support.codes import DELETE_TOPIC_IN_BROKER, DELETE_TOPIC_IN_NAMESRV, UNREGISTER_BROKER
from support.faulty_link import FaultyLink
from support.waiting import settles

SETTINGS = (*lag_brokers.PATIENT, "registerNameServerPeriod=10000", "flushConsumerOffsetInterval=500")


class Server:
    """A JVM that can be started again with the same address and data."""

    def __init__(self, stack, port, launch):
        self.address = f"127.0.0.1:{port}"
        self._launch = launch
        self.process = launch()
        stack.callback(lambda: self.process.kill())

    @contextlib.contextmanager
    def dead(self):
        self.process.kill()
        try:
            yield
        finally:
            self.process = self._launch()

    @contextlib.contextmanager
    def silent(self):
        self.process.signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.signal(signal.SIGCONT)

    @contextlib.contextmanager
    def slow(self):
        """Pauses it for 0.6 s at a time, like a JVM that is short of memory."""
        ended = threading.Event()

        def stutter():
            while not ended.wait(0.1):
                with self.silent():
                    ended.wait(0.6)

        thread = threading.Thread(target=stutter)
        thread.start()
        try:
            yield
        finally:
            ended.set()
            thread.join()


class Cluster:
    """Faults hit the first name server and broker-b. `a` and `b` send requests to the brokers."""

    def __init__(self, stack, directory):
        assert java.setup() is None
        self.name_servers = [self._name_server(stack, directory / name) for name in ("ns1", "ns2")]
        first, second = (server.address for server in self.name_servers)
        self.namesrv = f"{first};{second}"
        self._link = FaultyLink()  # From broker-b to the first name server.
        self._link.target = first
        stack.callback(self._link.close)
        self.a, _ = self._broker(stack, directory, "broker-a", self.namesrv)
        self.b, self.server_b = self._broker(stack, directory, "broker-b", f"{self._link.address};{second}")
        self.wait_until_healthy()

    @staticmethod
    def _name_server(stack, directory):
        port = ports.free(1)
        return Server(stack, port, lambda: java.namesrv(directory, port))

    def _broker(self, stack, directory, name, namesrv):
        port = ports.free(4) + 2
        settings = (*SETTINGS, f"brokerName={name}")
        server = Server(stack, port, lambda: java.broker(directory / name, port, namesrv, *settings))
        return lag_brokers.Broker(self.name_servers[1].address, server.address, None), server

    def wait_until_healthy(self):
        for server in self.name_servers:
            settles(lambda server=server: len(lag_brokers.registered(server.address)), 2)

    def create(self, topic, *brokers, queues=2):
        for broker in brokers:
            broker.update_topic(topic, queues)

    def delete(self, topic, *brokers, name_servers=None):
        for broker in brokers:
            broker.request(DELETE_TOPIC_IN_BROKER, topic=topic)
        for server in name_servers or self.name_servers:
            wire.call(server.address, DELETE_TOPIC_IN_NAMESRV, {"topic": topic}, timeout_s=60)

    @contextlib.contextmanager
    def _first_name_server_lacks_b(self):
        first = self.name_servers[0].address
        fields = {"brokerName": "broker-b", "brokerAddr": self.b.address, "clusterName": "DefaultCluster"}
        self._link.is_up.clear()

        def unregister():
            wire.call(first, UNREGISTER_BROKER, fields | {"brokerId": "0"}, timeout_s=60)
            return list(lag_brokers.registered(first))

        try:
            settles(unregister, [self.a.address])
            yield
        finally:
            self._link.is_up.set()

    @contextlib.contextmanager
    def fault(self, name):
        faults = {
            "name server dead": self.name_servers[0].dead,
            "name server silent": self.name_servers[0].silent,
            "name server slow": self.name_servers[0].slow,
            "name server lacks a broker": self._first_name_server_lacks_b,
            "broker dead": self.server_b.dead,
            "broker silent": self.server_b.silent,
            "broker slow": self.server_b.slow,
        }
        with contextlib.ExitStack() as stack:
            stack.callback(self.wait_until_healthy)
            stack.enter_context(faults[name]())
            yield
