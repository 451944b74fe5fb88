"""Servers reload their key files, and keep the last good content."""

import contextlib

import pytest
from support import acl, grpc_calls, grpc_servers, ports, wire
from support.codes import GANTRY_CONTROLLER_SNAPSHOT, GET_BROKER_CONFIG, NO_PERMISSION, UPDATE_CONSUMER_OFFSET
from support.controller_node import ControllerNode
from support.waiting import eventually

OLD, NEW, FIXED = ("app", "old-secret"), ("app", "new-secret"), ("admin", "fixed-secret")


@pytest.fixture
def stack():
    with contextlib.ExitStack() as entered:
        yield entered


def by_grpc(stack, endpoint, topic):
    clients = {
        key: stack.enter_context(contextlib.closing(grpc_calls.Client(endpoint, user=key))) for key in (OLD, NEW)
    }
    return lambda key: clients[key].try_send(topic, b"x").status.code == grpc_calls.OK


def by_remoting(address, code, fields=None):
    return lambda key: wire.call(address, code, fields, credentials=key).code != NO_PERMISSION


# Each starts a server, and returns a function that tries a key and one that reads the log.


def broker(stack, file):
    server = stack.enter_context(grpc_servers.embedded(file.parent / "data", "--user-file", file))
    return by_remoting(server.brokers["broker-a"], GET_BROKER_CONFIG), server.process.tail


def broker_grpc(stack, file):
    options = "--user", ":".join(FIXED), "--user-file", file
    server = stack.enter_context(grpc_servers.embedded(file.parent / "data", *options, credentials=FIXED))
    stack.callback(server.topic)  # The administrator of --user has stayed.
    return by_grpc(stack, server.endpoint, server.topic()), server.process.tail


def controller(stack, file):
    address = ports.free_address()
    options = "--peers", f"n0-{address}", "--data", file.parent / "data", "--http", ports.free_address()
    node = stack.enter_context(ControllerNode(address, *options, "--user-file", file))
    node.wait_until_ready()
    return by_remoting(address, GANTRY_CONTROLLER_SNAPSHOT), node.tail


def proxy_grpc(stack, file):
    server = stack.enter_context(grpc_servers.embedded(file.parent / "data"))
    proxy = stack.enter_context(acl.Proxy("--namesrv", server.namesrv, "--grpc-credentials", file))
    return by_grpc(stack, proxy.endpoint, server.topic()), proxy.log


def proxy_conversion(stack, file):
    server = stack.enter_context(grpc_servers.embedded(file.parent / "data"))
    options = "--pull-via-pop", "g", "--pull-via-pop-credentials", file
    proxy = stack.enter_context(acl.Proxy("--namesrv", server.namesrv, *options))
    commit = {"consumerGroup": "g", "topic": server.topic(), "queueId": "0", "commitOffset": str(2**60)}
    return by_remoting(proxy.address, UPDATE_CONSUMER_OFFSET, commit), proxy.log


@pytest.mark.parametrize("start", [broker, broker_grpc, controller, proxy_grpc, proxy_conversion])
def test_a_changed_file_applies_and_a_broken_one_does_not(stack, tmp_path, start):
    file = acl.key_file(tmp_path / "keys", OLD)
    accepts, log = start(stack, file)

    def replace(text):
        (tmp_path / "next").write_text(text)
        (tmp_path / "next").replace(file)

    for count, damage in enumerate((lambda: replace("app new-secret"), lambda: replace(""), file.unlink), 1):
        damage()
        eventually(lambda count=count: log().count("stay as they were") == count)
        assert (accepts(OLD), accepts(NEW)) == (True, False)
    replace(":".join(NEW))
    eventually(lambda: "reloaded the keys" in log())
    assert (accepts(OLD), accepts(NEW)) == (False, True)
    assert NEW[1] not in log()
