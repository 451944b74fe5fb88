"""Wrong clocks, rotated keys and the fewest rights, on Apache brokers that apply ACL 2.0."""

import contextlib
import json
import time
import types

import pytest
from support import acl, grpc_calls, grpc_servers, servers, wire, wrong_clock
from support.acl import ADMIN, entry
from support.codes import AUTH_UPDATE_USER

pytestmark = pytest.mark.seconds(240)


@pytest.fixture(scope="module", params=["5.3.3", pytest.param("5.5.1", marks=pytest.mark.long)])
def secured(request, tmp_path_factory):
    settings = *acl.STORE, "authenticationEnabled=true", "authorizationEnabled=true", "waitTimeMillsInSendQueue=5000"
    with servers.java_running(None, tmp_path_factory.mktemp("secured"), *settings, version=request.param) as server:
        users = grpc_servers.Server(None, server.namesrv, {"broker-a": server.broker}, None, ADMIN)
        yield types.SimpleNamespace(namesrv=server.namesrv, broker=server.broker, users=users)


@pytest.fixture
def group(new_group, secured):
    return new_group(secured, queues=1, admin=ADMIN)


@pytest.fixture
def user(group):
    rights = entry(f"Topic:{group.topic}", "Sub"), entry(f"Group:{group.name}", "Sub")
    return acl.create_user(group.server.users, group.name, *rights)


def start_proxy(group, *options, own=ADMIN, prefix=()):
    keys = "--acl", "--acl-credentials", acl.key_file(group.directory / "own", own)
    proxy = acl.Proxy("--namesrv", group.server.namesrv, *keys, "--pull-via-pop", group.name, *options, prefix=prefix)
    group.processes.append(proxy.process)
    return group.enter_context(proxy)


@pytest.mark.parametrize("offset_s", [-90, 90])
@pytest.mark.parametrize("mode", ["push", "orderly"])
def test_a_converted_group_ignores_the_proxys_clock(group, user, mode, offset_s):
    proxy = start_proxy(group, prefix=wrong_clock.wall_clock(offset_s))
    group.start("go", proxy.address, mode=mode, user=":".join(user), start="first")
    for sequence in "ab":
        group.drain(group.send(20, sequence))
    # Without the broker's settings, which this user may not read, it would also warn of RocksDB mode.
    assert [line for line in proxy.process.err if f"group {group.name}" in line and "[warning]" in line] == []


@pytest.mark.parametrize("offset_s", [-90, 90])
def test_a_grpc_consumer_ignores_the_proxys_clock(group, user, offset_s):
    group.command("group", "create", group.name)
    proxy = start_proxy(group, prefix=wrong_clock.wall_clock(offset_s))
    with contextlib.closing(grpc_calls.Client(proxy.endpoint, user=user)) as consumer:
        began = time.monotonic()
        assert consumer.receive(group.topic, group.name, wait_s=3) == []
        assert time.monotonic() - began > 1, "the broker did not hold the request"
        group.send(1)
        assert len(consumer.receive(group.topic, group.name, wait_s=20)) == 1


@pytest.mark.parametrize("first", ["file", "broker"])
def test_the_proxys_own_key_is_rotated_under_a_consumer(group, user, first):
    name, secret = acl.create_user(group.server.users, f"proxy-{group.name}", userType="Super")
    proxy = start_proxy(group, "--acl-refresh=1s", "--acl-max-age=5s", own=(name, secret))
    group.start("go", proxy.address, user=":".join(user), start="first")
    group.drain(group.send(5, "before"))

    if first == "file":
        acl.key_file(group.directory / "own", (name, "rotated"))
        proxy.wait_for_log("reloaded the keys of --acl-credentials")
        group.drain(group.send(12, "between", "--rate=2"))
    body = json.dumps(acl.user_info(name, password="rotated", userType="Super")).encode()
    assert wire.call(group.server.broker, AUTH_UPDATE_USER, {"username": name}, body, credentials=ADMIN).code == 0
    if first == "broker":
        proxy.wait_for_log("denies all checked requests")
        acl.key_file(group.directory / "own", (name, "rotated"))
    group.drain(group.send(14, "after", "--rate=2"))
    assert proxy.log().count("denies all checked requests") == (first == "broker")
