"""A real Kafka cluster of one controller and two brokers, in which broker 2 and the controller can be made to fail."""

import asyncio
import contextlib
import json
import struct
import subprocess
import threading

from confluent_kafka import ElectionType, TopicPartition
from confluent_kafka.admin import AdminClient
from kafka_broker import Broker
from local_kafka import KAFKA
from support import ports
from support.waiting import eventually

CONTROLLER_ID = 9
SLOW_RESPONSE_S = 0.7


class Relay:
    """Forwards a port. It can delay the responses, or hold all traffic of the clients that `holds` selects by id."""

    def __init__(self, target):
        self.target, self.port = target, ports.free(1)
        self.delay_s = 0
        self.holds = lambda _client_id: False
        self._started = threading.Event()
        self._thread = threading.Thread(target=lambda: asyncio.run(self._serve()), daemon=True)

    def __enter__(self):
        self._thread.start()
        self._started.wait()
        return self

    def __exit__(self, *exception):
        self._loop.call_soon_threadsafe(self._stop.set)
        self._thread.join()

    async def _serve(self):
        self._loop, self._stop = asyncio.get_running_loop(), asyncio.Event()
        server = await asyncio.start_server(self._connect, "127.0.0.1", self.port)
        self._started.set()
        await self._stop.wait()
        server.close()

    async def _connect(self, reader, writer):
        ended = contextlib.suppress(OSError, EOFError, asyncio.CancelledError)
        with ended, contextlib.closing(writer):
            header = await reader.readexactly(14)  # size, API key, version, correlation id, length of the client id
            client_id = await reader.readexactly(max(0, struct.unpack(">h", header[-2:])[0]))
            upstream_reader, upstream_writer = await asyncio.open_connection("127.0.0.1", self.target)
            upstream_writer.write(header + client_id)
            await asyncio.gather(
                self._copy(reader, upstream_writer, client_id, delayed=False),
                self._copy(upstream_reader, writer, client_id, delayed=True),
            )

    async def _copy(self, reader, writer, client_id, delayed):
        with contextlib.suppress(OSError), contextlib.closing(writer):
            while data := await reader.read(1 << 20):
                if delayed and self.delay_s:
                    await asyncio.sleep(self.delay_s)
                while self.holds(client_id):  # noqa: ASYNC110 (another thread changes it)
                    await asyncio.sleep(0.2)
                writer.write(data)


def group_at(coordinator, prefix):
    """A group name whose coordinator is this broker: Kafka takes the name's Java hash modulo the two partitions."""
    names = (f"{prefix}-{suffix}" for suffix in "ab")
    return next(name for name in names if sum(name.encode()) % 2 == coordinator - 1)


class Cluster:
    """`bootstrap` leads through the relays. `direct` is broker 1 with clients that no relay affects."""

    def __init__(self, directory):
        self._stack = contextlib.ExitStack()
        self.controller = self._node(directory, CONTROLLER_ID)
        self.to_controller = self._stack.enter_context(Relay(self.controller.controller_port))
        self.controller.settings |= {
            "process.roles": "controller",
            "controller.quorum.voters": f"{CONTROLLER_ID}@127.0.0.1:{self.to_controller.port}",
            "listeners": f"CONTROLLER://127.0.0.1:{self.controller.controller_port}",
            "advertised.listeners": f"CONTROLLER://127.0.0.1:{self.to_controller.port}",
        }
        self.direct, self.to_first = self._broker(directory, 1)
        self.second, self.to_second = self._broker(directory, 2)
        self.addresses = [f"127.0.0.1:{relay.port}" for relay in (self.to_first, self.to_second)]
        self.bootstrap = ",".join(self.addresses)

    def _node(self, directory, node_id):
        node = Broker(directory / f"node-{node_id}")
        node.settings = {
            "node.id": node_id,
            "offsets.topic.num.partitions": 2,
            "offsets.topic.replication.factor": 2,
            "auto.create.topics.enable": "false",
            "auto.leader.rebalance.enable": "false",
        }
        self._stack.callback(node.kill)
        return node

    def _broker(self, directory, node_id):
        broker = self._node(directory, node_id)
        relay = self._stack.enter_context(Relay(ports.free(1)))
        direct = f"PLAINTEXT://{broker.bootstrap}"
        broker.settings |= {
            "process.roles": "broker",
            "controller.quorum.voters": f"{CONTROLLER_ID}@127.0.0.1:{self.to_controller.port}",
            "listeners": f"{direct},CLIENTS://127.0.0.1:{relay.target}",
            "advertised.listeners": f"{direct},CLIENTS://127.0.0.1:{relay.port}",
            "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CLIENTS:PLAINTEXT",
        }
        return broker, relay

    def __enter__(self):
        with self._stack as stack:
            for node in (self.controller, self.direct, self.second):
                if node is not self.controller:
                    node.join(self.controller)
                node.start()
            eventually(lambda: self.brokers() == {1, 2})
            compacted = {"cleanup.policy": "compact"}
            self.direct.create_topic("__consumer_offsets", 2, replica_assignment=[[1, 2], [2, 1]], config=compacted)
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *exception):
        self._stack.close()

    def metadata(self):
        """As broker 1 has it. An older client might ask broker 2."""
        admin = AdminClient({"bootstrap.servers": self.direct.bootstrap, "log_level": 0})
        return admin.list_topics(timeout=30)

    def brokers(self):
        return set(self.metadata().brokers)

    def wait_until_healthy(self):
        """Both brokers are back, all replicas are in sync, and each partition is led by its first replica."""

        def is_healthy():
            metadata = self.metadata()
            partitions = [(name, one) for name, topic in metadata.topics.items() for one in topic.partitions.values()]
            if len(metadata.brokers) < 2 or any(len(one.isrs) < len(one.replicas) for _, one in partitions):
                return False
            moved = [TopicPartition(name, one.id) for name, one in partitions if one.leader != one.replicas[0]]
            if moved:
                self.direct.admin.elect_leaders(ElectionType.PREFERRED, moved).exception()
            return not moved

        eventually(is_healthy, "healthy cluster")
        self.direct.reconnect()

    def move(self, topic, replicas):
        """Reassigns the topic's first partition."""
        plan = self.direct.directory / "reassignment.json"
        plan.write_text(
            json.dumps({"version": 1, "partitions": [{"topic": topic, "partition": 0, "replicas": replicas}]})
        )
        tool = [KAFKA, "class", "org.apache.kafka.tools.reassign.ReassignPartitionsCommand", "--execute"]
        arguments = ["--bootstrap-server", self.direct.bootstrap, "--reassignment-json-file", plan]
        subprocess.run([*tool, *arguments], check=True, capture_output=True)
        eventually(lambda: self.metadata().topics[topic].partitions[0].replicas == replicas, "reassignment")

    @contextlib.contextmanager
    def _holding(self, relay, holds):
        before, relay.holds = relay.holds, holds
        try:
            yield
        finally:
            relay.holds = before

    def silent_broker(self):
        """Broker 2 accepts connections and stays in the cluster, but its clients get no response."""
        return self._holding(self.to_second, lambda _client_id: True)

    def silent_controller(self):
        return self._holding(self.to_controller, lambda _client_id: True)

    @contextlib.contextmanager
    def outdated_broker(self):
        """Broker 2 is cut off from the controller. It loses its partitions, but goes on serving them to clients."""
        with self._holding(self.to_controller, lambda client_id: client_id.endswith(b"2")):
            eventually(lambda: self.brokers() == {1}, "fenced broker")
            yield

    @contextlib.contextmanager
    def _slow(self, relay):
        relay.delay_s = SLOW_RESPONSE_S
        try:
            yield
        finally:
            relay.delay_s = 0

    def slow_broker(self):
        return self._slow(self.to_second)

    def slow_controller(self):
        return self._slow(self.to_controller)

    @contextlib.contextmanager
    def _dead(self, node):
        node.kill()
        try:
            yield
        finally:
            node.start()

    def dead_broker(self):
        return self._dead(self.second)

    def dead_controller(self):
        return self._dead(self.controller)
