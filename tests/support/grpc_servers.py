"""Servers with a gRPC port: `gantry broker`, and `gantry proxy` in front of it or of two Apache brokers."""

import contextlib
import dataclasses
import json
import uuid

from . import gantry, java, ports, wire
from .codes import (
    GET_BROKER_CLUSTER_INFO,
    GET_ROUTEINFO_BY_TOPIC,
    UPDATE_AND_CREATE_SUBSCRIPTIONGROUP,
    UPDATE_AND_CREATE_TOPIC,
)
from .process import Process

LITE_SETTINGS = "enableLmq=true", "enableMultiDispatch=true"  # Of Apache's brokers.


@dataclasses.dataclass
class Server:
    endpoint: str  # gRPC
    namesrv: str
    brokers: dict  # Addresses by name.
    process: object = None
    credentials: tuple = None
    remoting: str = None  # Of Apache's proxy.

    def admin(self, code, fields=None, body=b""):
        for address in self.brokers.values():
            response = wire.call(address, code, fields, body, 30, self.credentials)
            assert response.code == 0, response.remark

    def topic(self, name=None, message_type=None, queues=2):
        name = name or f"t{uuid.uuid4().hex[:10]}"
        fields = {
            "topic": name,
            "defaultTopic": "TBW102",
            "perm": "6",
            "topicFilterType": "SINGLE_TAG",
            "order": "false",
        }
        fields |= {"readQueueNums": str(queues), "writeQueueNums": str(queues)}
        self.admin(
            UPDATE_AND_CREATE_TOPIC, fields | ({"attributes": f"+message.type={message_type}"} if message_type else {})
        )

        def is_routed():
            route = wire.call(self.namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": name}).body
            return all(broker.encode() in route for broker in self.brokers)

        wire.wait_until(is_routed, 60, f"route of {name}")
        return name

    def group(self, name=None, **settings):
        name = name or f"g{uuid.uuid4().hex[:10]}"
        self.admin(UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, body=json.dumps({"groupName": name, **settings}).encode())
        return name


@contextlib.contextmanager
def embedded(directory, *options, credentials=None, **arguments):
    endpoint = ports.free_address()
    broker = gantry.Broker(
        gantry.path(), directory, "--grpc-listen", endpoint, *options, credentials=credentials, **arguments
    )
    try:
        yield Server(endpoint, broker.namesrv, {"broker-a": broker.broker}, broker, credentials)
    finally:
        broker.stop()


@contextlib.contextmanager
def proxied(behind, *options):
    endpoint = ports.free_address()
    options = "--grpc-listen", endpoint, *options
    with gantry.Proxy(gantry.path(), behind.namesrv, *options, credentials=behind.credentials) as proxy:
        yield dataclasses.replace(behind, endpoint=endpoint, process=proxy)


@contextlib.contextmanager
def two_apache_brokers(directory, *settings, version=None):
    """They have no gRPC endpoint. `process` is the JVM of broker-b."""
    namesrv_port, port_a, port_b = ports.free(1), ports.free(4) + 2, ports.free(4) + 2
    namesrv, env = f"127.0.0.1:{namesrv_port}", {"PEER_JVM": "-XX:MaxDirectMemorySize=1g"}
    # A check that comes before the broker has recorded the last outcome would commit the message twice.
    settings = (
        "transactionCheckInterval=6000",
        "transactionOpBatchInterval=200",
        "recallMessageEnable=true",
        "waitTimeMillsInSendQueue=5000",
        *settings,
    )
    with contextlib.ExitStack() as stack:
        stack.callback(java.cluster(directory / "a", namesrv_port, port_a, *settings, env=env, version=version).kill)
        second = java.broker(
            directory / "b", port_b, namesrv, "brokerName=broker-b", *settings, env=env, version=version
        )
        stack.callback(second.kill)
        wire.wait_until(lambda: b"broker-b" in wire.call(namesrv, GET_BROKER_CLUSTER_INFO).body, 60, "broker-b")
        yield Server(None, namesrv, {"broker-a": f"127.0.0.1:{port_a}", "broker-b": f"127.0.0.1:{port_b}"}, second)


@contextlib.contextmanager
def apache_proxy(directory, behind, version=None, settings=None, jvm=None):
    port = ports.free(2)
    environment = ({"ROCKETMQ_VERSION": version} if version else {}) | ({"PEER_JVM": jvm} if jvm else {})
    members = [f"{json.dumps(name)}:{json.dumps(value)}" for name, value in (settings or {}).items()]
    proxy = Process([java.SCRIPT, "proxy", directory, port, behind.namesrv, *members], env=environment)
    try:
        proxy.wait_for(lambda it: "startup successfully" in it.tail(), 300, "Apache's proxy")
        yield dataclasses.replace(behind, endpoint=f"127.0.0.1:{port + 1}", remoting=f"127.0.0.1:{port}", process=proxy)
    finally:
        proxy.kill()
