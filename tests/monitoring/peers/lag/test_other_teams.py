"""Other teams' groups and messages change neither a reading nor its cost."""

import json
import re
import time

import pytest
from lag_brokers import start_apache, start_embedded
from support import acl, gantry, grpc_servers, wire
from support.codes import (
    GET_ALL_SUBSCRIPTIONGROUP_CONFIG,
    GET_MAX_OFFSET,
    QUERY_SUBSCRIPTION_BY_CONSUMER,
    SEND_MESSAGE_V2,
    UPDATE_AND_CREATE_SUBSCRIPTIONGROUP,
    UPDATE_CONSUMER_OFFSET,
)
from support.scaler_calls import Scaler
from support.waiting import eventually, settles


@pytest.mark.parametrize("runs", [{"A": 1_100, "B": 125_000}, {"B": 125_000, "A": 5_000}], ids=["first", "last"])
def test_a_filtered_backlog_is_found_wherever_it_is(stack, tmp_path, runs):
    broker = start_embedded(stack, tmp_path)
    broker.update_topic("orders", 1)
    broker.commit("orders", "billing", [0])
    with wire.Connection(broker.address, timeout_s=60) as connection:
        for tag, count in runs.items():
            fields = acl.send_fields("orders", properties=f"TAGS\1{tag}\2")
            connection.socket.sendall(wire.request(SEND_MESSAGE_V2, fields, b"x", flag=wire.ONEWAY_FLAG) * count)
        settles(
            lambda: int(broker.request(GET_MAX_OFFSET, topic="orders", queueId=0).fields["offset"]), sum(runs.values())
        )
    trigger = {"nameServers": broker.namesrv, "topic": "orders", "consumerGroup": "billing", "lagThreshold": 10**6}
    scaler = stack.enter_context(Scaler())
    settles(lambda: scaler.value("billing", trigger | {"tagFilter": "A"}), pytest.approx(runs["A"], 0.15))


@pytest.mark.seconds(300)
def test_idle_triggers_beside_many_groups_wait_without_naming_their_own(stack, tmp_path):
    broker = start_apache(stack, tmp_path)
    broker.update_topic("orders")
    broker.commit("orders", "deleted")
    for number in range(60):
        broker.request(UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, json.dumps({"groupName": f"other-{number}"}).encode())
    scaler, trigger = stack.enter_context(Scaler()), {"nameServers": broker.namesrv, "topic": "orders"}
    streams = [scaler.watch(group, trigger | {"consumerGroup": group}, 200) for group in ("deleted", "typo")]
    for stream in streams:
        stack.callback(stream.cancel)
        assert not next(stream).result
    # A pull leaves its subscription behind.
    eventually(
        lambda: (
            b"subString" in broker.request(QUERY_SUBSCRIPTION_BY_CONSUMER, group="TOOLS_CONSUMER", topic="orders").body
        )
    )
    gantry.command("group", "delete", "deleted", "--keep-offsets", "-n", broker.namesrv)
    broker.send("orders", 1)
    assert [next(stream).result for stream in streams] == [True, True]
    assert not re.search(rb'"(deleted|typo)"', broker.request(GET_ALL_SUBSCRIPTIONGROUP_CONFIG).body)


@pytest.mark.long
@pytest.mark.seconds(300)
def test_a_user_who_may_list_groups_but_not_pull_creates_no_deleted_group(stack, java_acl_server):
    namesrv = java_acl_server.namesrv
    server = grpc_servers.Server("", namesrv, {"a": java_acl_server.broker}, credentials=acl.ADMIN)
    as_admin = "-n", namesrv, "--access-key", acl.ADMIN[0], "--secret-key", acl.ADMIN[1]
    gantry.command("topic", "create", "unpulled", "--queues", 1, *as_admin)
    for name in "deleted", *(f"other-{number}" for number in range(60)):
        server.admin(UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, {}, json.dumps({"groupName": name}).encode())
    server.admin(
        UPDATE_CONSUMER_OFFSET, {"topic": "unpulled", "consumerGroup": "deleted", "queueId": "0", "commitOffset": "0"}
    )
    gantry.command("group", "delete", "deleted", "--keep-offsets", *as_admin)
    rights = [acl.entry(resource, "Get,Sub") for resource in ("Topic:unpulled", "Group:deleted*")]
    key = acl.create_user(server, "lister", *rights, acl.entry("Group:*", "Get,List"))
    trigger = {"nameServers": namesrv, "topic": "unpulled", "consumerGroup": "deleted"}
    trigger |= {"accessKeyFromEnv": key[0], "secretKeyFromEnv": key[1]}
    stream = stack.enter_context(Scaler()).watch("deleted", trigger, 200)
    stack.callback(stream.cancel)
    assert not next(stream).result
    time.sleep(5)  # Its pull is denied, and it tries the next kind of long poll.
    gantry.command("send", "-t", "unpulled", *as_admin)
    assert next(stream).result
    groups = wire.call(java_acl_server.broker, GET_ALL_SUBSCRIPTIONGROUP_CONFIG, credentials=acl.ADMIN).body
    assert b'"other-0"' in groups
    assert b'"deleted"' not in groups
