"""Starts each server role, and describes its load: functions that make one request and say whether it succeeded."""

import dataclasses
import itertools
import json
import time
import urllib.request
from collections.abc import Callable

from support import gantry, grpc_calls, ports, wire
from support.codes import (
    CONTROLLER_APPLY_BROKER_ID,
    CONTROLLER_GET_NEXT_BROKER_ID,
    GET_ROUTEINFO_BY_TOPIC,
    HEART_BEAT,
    POP_MESSAGE,
    PULL_MESSAGE,
    SEND_MESSAGE,
)
from support.process import Process
from support.scaler_calls import Scaler

TOPIC = "orders"
_numbers = itertools.count()


@dataclasses.dataclass
class Role:
    process: Process
    load: list[Callable[[], bool]]


def start(stack, *arguments):
    process = Process([gantry.path(), *arguments])
    stack.callback(process.stop)
    return process


def get(address, path):
    def request():
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{address}{path}", timeout=30):
            return True

    return request


def heartbeat(group, *topics):
    subscriptions = [{"topic": topic, "subString": "*", "expressionType": "TAG"} for topic in topics]
    consumer = {"groupName": group, "consumeType": "CONSUME_PASSIVELY", "messageModel": "CLUSTERING"}
    consumer["subscriptionDataSet"] = subscriptions
    return json.dumps({"clientID": f"client-{next(_numbers)}", "consumerDataSet": [consumer]}).encode()


def pull_fields(topic, group, wait_ms):
    fields = {"consumerGroup": group, "topic": topic, "queueId": "1", "queueOffset": "0", "maxMsgNums": "8"}
    fields |= {"sysFlag": "6", "commitOffset": "0", "subVersion": "0", "subscription": "*", "expressionType": "TAG"}
    return fields | {"suspendTimeoutMillis": str(wait_ms)}


def remoting_load(namesrv, broker):
    """Each request has a new connection, so some are always being opened or closed. Queue 1 stays empty."""
    message = {"producerGroup": "p", "topic": TOPIC, "defaultTopic": "TBW102", "defaultTopicQueueNums": "2"}
    message |= {"queueId": "0", "sysFlag": "0", "bornTimestamp": "1", "flag": "0"}

    def consume():
        with wire.Connection(broker, 30) as connection:
            joined = connection.call(HEART_BEAT, body=heartbeat("pullers", TOPIC)).code == 0
            connection.socket.sendall(wire.request(PULL_MESSAGE, pull_fields(TOPIC, "pullers", 600_000)))
            return connection.call(PULL_MESSAGE, pull_fields(TOPIC, "pullers", 50)) and joined

    def pop():
        fields = {"consumerGroup": "poppers", "topic": TOPIC, "queueId": "-1", "maxMsgNums": "4", "initMode": "0"}
        fields |= {"invisibleTime": "60000", "pollTime": "100", "bornTime": str(int(time.time() * 1000))}
        return wire.call(broker, POP_MESSAGE, fields, timeout_s=30).code == 0

    return [
        lambda: wire.call(broker, SEND_MESSAGE, message, b"body", timeout_s=30).code == 0,
        lambda: wire.call(namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": TOPIC}, timeout_s=30).code == 0,
        lambda: (
            wire.call(namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": f"missing-{next(_numbers)}"}, timeout_s=30).code != 0
        ),
        consume,
        pop,
    ]


def grpc_load(stack, address):
    client = grpc_calls.Client(address)
    stack.callback(client.close)

    def receive():
        first, *_ = client.start_receive(TOPIC, "receivers", push_from=("", -1))
        return first.status.code in (grpc_calls.OK, grpc_calls.NO_MESSAGE)

    return [lambda: client.try_send("events", b"body").status.code == grpc_calls.OK, receive]


def broker(stack, _upstream, directory):
    namesrv, listen, grpc = ports.free_address(), ports.free_address(), ports.free_address()
    addresses = "--namesrv-listen", namesrv, "--listen", listen, "--grpc-listen", grpc
    process = start(stack, "broker", *addresses, "--data", directory, "--flush", "sync")
    wire.wait_for_broker(namesrv)
    for topic in (TOPIC, "events"):
        gantry.command("topic", "create", topic, "--queues", 2, "-n", namesrv)
    return Role(process, [*remoting_load(namesrv, listen), *grpc_load(stack, grpc)])


def _proxy(stack, directory, *discovery):
    listen, admin, grpc = ports.free_address(), ports.free_address(), ports.free_address()
    addresses = "--listen", listen, "--admin-listen", admin, "--grpc-listen", grpc
    process = start(stack, "proxy", *discovery, *addresses, "--access-log", directory / "access.log")
    pages = [get(admin, "/metrics"), get(admin, f"/explain?topic={TOPIC}")]
    return Role(process, [*remoting_load(listen, listen), *grpc_load(stack, grpc), *pages])


def proxy(stack, upstream, directory):
    return _proxy(stack, directory, "--namesrv", upstream.namesrv)


def converting_proxy(stack, upstream, directory):
    return _proxy(stack, directory, "--namesrv", upstream.namesrv, "--pull-via-pop", "pullers")


def _mesh(stack, upstream, directory):
    listen, admin = ports.free_address(), ports.free_address()
    plane = start(stack, "xds", "--namesrv", upstream.namesrv, "--listen", listen, "--admin-listen", admin)
    return Role(plane, [get(admin, "/metrics")]), _proxy(stack, directory, "--xds", listen)


def xds_proxy(stack, upstream, directory):
    return _mesh(stack, upstream, directory)[1]


def xds(stack, upstream, directory):
    plane, client = _mesh(stack, upstream, directory)
    return Role(plane.process, [*plane.load, *client.load[:3]])


def exporter(stack, upstream, _directory):
    listen = ports.free_address()
    process = start(stack, "exporter", "--namesrv", upstream.namesrv, "--listen", listen, "--interval", "100ms")
    return Role(process, [get(listen, "/metrics"), *remoting_load(upstream.namesrv, upstream.broker)])


def scaler(stack, upstream, _directory):
    server = stack.enter_context(Scaler())
    trigger = {"nameServers": upstream.namesrv, "topic": TOPIC, "lagThreshold": 10}

    def read(**options):
        name = f"group-{next(_numbers) % 50}"
        return not isinstance(server.value(name, {**trigger, "consumerGroup": name, **options}), str)

    def watch():
        stream = server.watch("watched", {**trigger, "consumerGroup": "watched"})
        next(stream, None)
        return stream.cancel()

    delay_target = lambda: read(targetDelaySeconds=10)  # noqa: E731
    return Role(server.process, [read, delay_target, watch, get(server.metrics, "/metrics")])


def controller(stack, _upstream, directory):
    listen, http = f"127.0.0.1:{ports.free(2)}", ports.free_address()
    process = start(stack, "controller", "--peers", f"n0-{listen}", "--data", directory, "--http", http)

    def call(code, **fields):
        replica_set = {"clusterName": "c", "brokerName": f"set-{next(_numbers)}"}
        return wire.call(listen, code, replica_set | fields, timeout_s=30).code == 0

    write = lambda: call(CONTROLLER_APPLY_BROKER_ID, appliedBrokerId="1", registerCheckCode="127.0.0.1:1;1")  # noqa: E731
    return Role(process, [write, write, lambda: call(CONTROLLER_GET_NEXT_BROKER_ID), get(http, "/metrics")])


def up(stack, _upstream, _directory):
    namesrv, listen, http = ports.free_address(), ports.free_address(), ports.free_address()
    addresses = "--namesrv-listen", namesrv, "--listen", listen, "--grpc-listen", "off", "--http", http
    process = start(stack, "up", "-f", gantry.ROOT / "examples/orders.yaml", *addresses)
    return Role(process, [get(http, "/api/state"), *remoting_load(namesrv, listen)[:2]])


ROLES = [broker, proxy, converting_proxy, xds_proxy, xds, exporter, scaler, controller, up]
