"""The same users, policies and requests at Apache's proxy or broker, and at `gantry proxy --acl`."""

import collections
import contextlib
import itertools
import json
import random
import select
import time

import grpc
import pytest
from acl_layouts import *  # noqa: F403
from support import acl, grpc_calls, java, ports, wire
from support.acl import ADMIN, entry
from support.codes import (
    AUTH_DELETE_ACL,
    AUTH_DELETE_USER,
    AUTH_LIST_USER,
    AUTH_UPDATE_USER,
    GET_ROUTEINFO_BY_TOPIC,
    NO_PERMISSION,
)
from support.process import Process

pytestmark = pytest.mark.seconds(600)
TOPICS = "orders", "orders-eu", "payroll"
GROUPS = "billing", "audit"
SYSTEM_TOPIC = "SCHEDULE_TOPIC_XXXX"
APP = entry("Topic:orders"), entry("Group:billing")
USERS = {
    "app": APP,
    "no-policy": (),
    "publisher": (entry("Topic:orders", "Pub"),),
    "reader": (entry("Topic:orders", "Sub,Get"), entry("Group:billing", "Sub,Get")),
    "group-only": (entry("Group:billing"),),
    "prefixes": (entry("Topic:orders*", "All"), entry("Group:bill*", "All")),
    "all-but-payroll": (entry("Topic:*", "All"), entry("Group:*", "All"), entry("Topic:payroll", "All", "Deny")),
    "everything": (entry("*", "All"),),
    "dead-letters": (entry("Topic:%DLQ%billing", "Sub"), entry("Group:audit")),
    "cluster-reader": (entry("Cluster:DefaultCluster", "Get"),),
    "near": tuple(it | {"sourceIps": ["127.0.0.0/8"]} for it in APP),
    "far": tuple(it | {"sourceIps": ["10.0.0.0/8", "192.0.2.1"]} for it in APP),
    "barred-here": (entry("*", "All"), entry("Topic:*", "All", "Deny", ["127.0.0.1"])),
}
CALLERS = {name: acl.key(name) for name in (*USERS, "disabled", "unknown", ADMIN[0])}
CALLERS |= {"wrong key": ("everything", "mistyped"), "unsigned": None}


def populate(server):
    for topic in (*TOPICS, "%DLQ%billing", "%RETRY%billing", "%RETRY%audit"):
        server.topic(topic, "NORMAL", queues=1)
    for group in GROUPS:
        server.group(group)
    for name, entries in USERS.items():
        acl.create_user(server, name, *entries)
    acl.create_user(server, "disabled", entry("*", "All"), userStatus="disable")


@pytest.fixture(scope="module")
def populated(stores):
    populate(stores.server)
    wire.wait_until(
        lambda: "is disabled" in (stores.proxy.send(acl.key("disabled"), "orders").remark or ""), 60, "users"
    )
    return stores


@pytest.fixture(scope="module")
def apache_proxy(populated):
    """Its remoting address and its gRPC address."""
    port, package = ports.free(2), "org.apache.rocketmq.proxy.auth"
    settings = '"authenticationEnabled":true', '"authorizationEnabled":true', '"enableTopicMessageTypeCheck":false'
    settings += (f'"authenticationMetadataProvider":"{package}.ProxyAuthenticationMetadataProvider"',)
    settings += (f'"authorizationMetadataProvider":"{package}.ProxyAuthorizationMetadataProvider"',)
    settings += ('"grpcClientConsumerMinLongPollingTimeoutMillis":1',)
    command = [java.SCRIPT, "proxy", populated.directory / "proxy", port, populated.server.namesrv, *settings]
    proxy = Process(command, env={"ROCKETMQ_VERSION": populated.version})
    try:
        proxy.wait_for(lambda it: any("startup successfully" in line for line in it.out), 500, "Apache's proxy")
        yield f"127.0.0.1:{port}", f"127.0.0.1:{port + 1}"
    finally:
        proxy.kill()


def client_requests(topic, group):
    """(name, code, fields, body) of what Apache's proxy serves over remoting."""
    queue = {"topic": topic, "consumerGroup": group, "queueId": "0", "bname": "broker-a"}
    pull = {"queueOffset": "0", "maxMsgNums": "1", "sysFlag": "4", "commitOffset": "0", "subVersion": "0"}
    pull |= {"suspendTimeoutMillis": "0", "subscription": "*", "expressionType": "TAG"}
    receipt = {"extraInfo": "0 1 1 0 0 broker-a 0 0", "offset": "0"}
    subscription = {"topic": topic, "subString": "*", "subVersion": 1}
    consumer = {"groupName": group, "consumeType": "CONSUME_PASSIVELY", "messageModel": "CLUSTERING"}
    heartbeat = {"clientID": "c", "consumerDataSet": [consumer | {"subscriptionDataSet": [subscription]}]}
    lock = {
        "clientId": "c",
        "consumerGroup": group,
        "mqSet": [{"topic": topic, "brokerName": "broker-a", "queueId": 0}],
    }
    end = {"producerGroup": "p", "tranStateTableOffset": "0", "commitLogOffset": str(2**40), "commitOrRollback": "8"}
    end |= {"fromTransactionCheck": "false", "msgId": "0", "transactionId": "0"}
    back = {"group": group, "offset": str(2**40), "delayLevel": "0", "originTopic": topic, "bname": "broker-a"}
    yield "route", 105, {"topic": topic}, b""
    yield "send", 310, acl.send_fields(topic, group), b"x"
    yield "send as a producer", 310, acl.send_fields(topic), b"x"
    yield "recall", 370, queue | {"recallHandle": "x", "producerGroup": "p"}, b""
    yield "end transaction", 37, queue | end, b""
    yield "send back", 36, back, b""
    yield "pull", 11, queue | pull, b""
    yield "lite pull", 361, queue | pull, b""
    yield "ack", 200051, queue | receipt, b""
    yield "change invisible time", 200053, queue | receipt | {"invisibleTime": "1000"}, b""
    yield "query offset", 14, queue, b""
    yield "commit", 15, queue | {"commitOffset": "0"}, b""
    yield "max offset", 30, queue, b""
    yield "min offset", 31, queue, b""
    yield "search offset", 29, queue | {"timestamp": "0"}, b""
    yield "members", 38, queue, b""
    yield "connections", 203, queue, b""
    yield "heartbeat", 34, {}, json.dumps(heartbeat).encode()
    yield "unregister", 35, {"clientID": "c", "consumerGroup": group}, b""
    yield "lock", 41, {"bname": "broker-a"}, json.dumps(lock).encode()
    yield "unlock", 42, {"bname": "broker-a"}, json.dumps(lock).encode()


def admin_requests(topic, group):
    """What only brokers serve. They change nothing that the other tests use."""
    names = {"topic": topic, "group": group, "consumerGroup": group, "queueId": "0", "bname": "broker-a"}
    create = {"defaultTopic": "TBW102", "perm": "6", "topicFilterType": "SINGLE_TAG", "order": "false"}
    create |= {"topic": f"{topic}-new", "readQueueNums": "1", "writeQueueNums": "1"}
    pop = {"maxMsgNums": "1", "invisibleTime": "600000", "pollTime": "0", "bornTime": "1", "initMode": "1"}
    query = {"key": "none", "maxNum": "1", "beginTimestamp": "0", "endTimestamp": "1"}
    yield "pop", 200050, names | pop, b""
    yield "query by key", 12, names | query, b""
    yield "view by ID", 33, names | {"offset": str(2**40)}, b""
    yield "create topic", 17, names | create, b""
    yield "delete topic", 215, names | {"topic": f"{topic}-absent"}, b""
    yield "delete group", 207, {"groupName": f"{group}-absent", "bname": "broker-a"}, b""
    yield "reset offset", 222, names | {"topic": f"{topic}-absent", "timestamp": "0", "isForce": "false"}, b""
    yield "get user", 3004, {"username": ADMIN[0], "bname": "broker-a"}, b""
    yield "delete user", 3003, {"username": "absent", "bname": "broker-a"}, b""
    for name, code in ("topic stats", 202), ("consume stats", 208), ("topic config", 351), ("group config", 352):
        yield name, code, names, b""
    for name, code in ("time span", 303), ("producers", 328), ("list users", 3005), ("list policies", 3010):
        yield name, code, names, b""


def is_denial(text):
    return any(
        words in text for words in ("no permission", "is not found", "is disabled", "signature", "cannot be null")
    )


def remoting_verdicts(address, requests, *more_topics):
    """Apache's proxy never responds to an ACK or a delay that it has allowed, so these get connections of their own."""
    verdicts, topics = {}, (*TOPICS, "%DLQ%billing", "%RETRY%billing", "%RETRY%audit", *more_topics)

    def is_allowed(response):
        return response.code != NO_PERMISSION and not is_denial(response.remark or "")

    for caller, user in CALLERS.items():
        with contextlib.ExitStack() as stack:
            shared, pending = stack.enter_context(wire.Connection(address, 60)), {}
            for topic, group in itertools.product(topics, GROUPS):
                for name, code, fields, body in requests(topic, group):
                    case, signed = (caller, name, topic, group), wire.signed(fields, body, *user) if user else fields
                    if code in (200051, 200053):
                        pending[case] = stack.enter_context(wire.Connection(address, 60))
                        pending[case].socket.sendall(wire.request(code, signed, body))
                    else:
                        verdicts[case] = is_allowed(shared.call(code, signed, body))
            deadline = time.monotonic() + 2
            for case, connection in pending.items():
                has_response = select.select([connection.socket], [], [], max(0, deadline - time.monotonic()))[0]
                verdicts[case] = not has_response or is_allowed(connection.receive())
    return verdicts


def first_status(responses):
    try:
        return next(responses).status.code
    except grpc.RpcError as error:
        return 40300 if is_denial(error.details()) or error.code().name == "UNAUTHENTICATED" else error.code()
    finally:
        responses.cancel()


def grpc_codes(client, topic, group):
    names = {"topic": {"name": topic}, "group": {"name": group}}
    handle = f"0 1 1 0 0 broker-a 0 0 {2**40}"
    endpoints = {"scheme": "IPv4", "addresses": [{"host": "127.0.0.1", "port": 1}]}
    calls = {
        "QueryRoute": {"topic": names["topic"], "endpoints": endpoints},
        "QueryAssignment": names | {"endpoints": endpoints},
        "SendMessage": {"messages": [client.message(topic, b"x")]},
        "EndTransaction": {"topic": names["topic"], "transaction_id": f"0:{2**40}:broker-a", "resolution": "COMMIT"},
        "RecallMessage": {"topic": names["topic"], "recall_handle": "x"},
        "Heartbeat": {"group": names["group"], "client_type": "SIMPLE_CONSUMER"},
        "AckMessage": names | {"entries": [{"receipt_handle": handle}]},
        "ChangeInvisibleDuration": names | {"receipt_handle": handle, "invisible_duration": {"seconds": 30}},
        "ForwardMessageToDeadLetterQueue": names | {"receipt_handle": handle},
    }
    subscription = {"group": names["group"], "subscriptions": [{"topic": names["topic"]}]}
    yield "producer", first_status(client.telemetry(client_type="PRODUCER", publishing={"topics": [names["topic"]]}))
    yield "consumer", first_status(client.telemetry(client_type="SIMPLE_CONSUMER", subscription=subscription))
    yield "ReceiveMessage", first_status(client.start_receive(topic, group, wait_s=0.01, broker="broker-a"))
    for name, fields in calls.items():
        yield name, client.call(name, **fields).status.code
    yield "NotifyClientTermination", client.call("NotifyClientTermination", group=names["group"]).status.code


def grpc_verdicts(endpoint):
    verdicts = {}
    for caller, user in CALLERS.items():
        with contextlib.closing(grpc_calls.Client(endpoint, user=user)) as client:
            for topic in (*TOPICS, "%DLQ%billing", "%RETRY%billing", SYSTEM_TOPIC):
                for group in GROUPS:
                    for name, code in grpc_codes(client, topic, group):
                        verdicts[caller, name, topic, group] = code not in (40100, 40300)
    return verdicts


def compare(apache, ours, may_be_stricter):
    counts = collections.Counter((apache[case], ours[case]) for case in apache)
    print(f"{len(apache)} cases, by (Apache allows, Gantry allows): {dict(counts)}")
    assert [case for case in apache if ours[case] and not apache[case]] == []
    assert [case for case in apache if apache[case] and not ours[case] and not may_be_stricter(*case)] == []
    assert min(counts[True, True], counts[False, False]) > len(apache) / 10


def test_grpc_calls_get_apaches_decisions(populated, apache_proxy):
    def may_be_stricter(caller, name, topic, group):
        """Apache's proxy does not check the topic of this call, and takes a retry topic for an ordinary one.

        It authorizes calls for a system topic, and then rejects its name."""
        return name == "ChangeInvisibleDuration" or topic == SYSTEM_TOPIC or topic.startswith("%RETRY%")

    ours = grpc_verdicts(populated.proxy.endpoint)
    compare(grpc_verdicts(apache_proxy[1]), ours, may_be_stricter)
    assert {case[0] for case in ours if ours[case] and case[1:3] == ("ReceiveMessage", SYSTEM_TOPIC)} == {ADMIN[0]}
    assert ours["everything", "ReceiveMessage", "%RETRY%billing", "billing"]
    assert not ours["everything", "ReceiveMessage", "%RETRY%billing", "audit"]


@pytest.mark.long
def test_a_revocation_reaches_both_proxies(populated, apache_proxy):
    changes = {
        "policy-deleted": lambda name: (AUTH_DELETE_ACL, {"subject": f"User:{name}"}),
        "user-deleted": lambda name: (AUTH_DELETE_USER, {"username": name}),
        "user-disabled": lambda name: (
            AUTH_UPDATE_USER,
            {"username": name},
            json.dumps(acl.user_info(name, userStatus="disable")).encode(),
        ),
    }
    users = [acl.create_user(populated.server, name, *APP) for name in changes]

    def verdicts():
        found = set()
        for address, endpoint in apache_proxy, (populated.proxy.address, populated.proxy.endpoint):
            for user in users:
                found.add(wire.call(address, GET_ROUTEINFO_BY_TOPIC, {"topic": "orders"}, b"", 60, user).code == 0)
                with contextlib.closing(grpc_calls.Client(endpoint, user=user)) as client:
                    status = first_status(client.start_receive("orders", "billing", wait_s=0.01, broker="broker-a"))
                    found.add(status not in (40100, 40300))
        return found

    assert verdicts() == {True}
    for name, change in changes.items():
        populated.server.admin(*change(name))
    wire.wait_until(lambda: verdicts() == {False}, 200, "denials from both proxies")


@pytest.mark.long
def test_remoting_requests_get_apaches_decisions(populated, apache_proxy):
    def may_be_stricter(caller, name, topic, group):
        """Apache's proxy does not check these requests, and lets wildcards reach system and retry topics."""
        unchecked = (
            "lite pull",
            "ack",
            "change invisible time",
            "max offset",
            "min offset",
            "search offset",
            "connections",
        )
        return (
            name in unchecked or topic == SYSTEM_TOPIC or (topic.startswith("%RETRY%") and topic != f"%RETRY%{group}")
        )

    compare(
        *(remoting_verdicts(it, client_requests, SYSTEM_TOPIC) for it in (apache_proxy[0], populated.proxy.address)),
        may_be_stricter,
    )


@pytest.mark.long
def test_admin_requests_get_the_decisions_of_a_broker_that_checks(populated, checks):
    def may_be_stricter(caller, name, topic, group):
        """Users and policies are for super users, and no wildcard reaches another group's retry topic."""
        is_foreign_retry = topic.startswith("%RETRY%") and topic != f"%RETRY%{group}"
        return "user" in name or name == "list policies" or (name == "pop" and is_foreign_retry)

    populate(checks.server)
    compare(
        remoting_verdicts(checks.server.brokers["broker-a"], admin_requests),
        remoting_verdicts(populated.proxy.address, admin_requests),
        may_be_stricter,
    )


@pytest.mark.long
def test_conflicting_entries_are_ranked_as_by_apache(populated, apache_proxy):
    chance = random.Random(1)
    resources = "*", "Topic:*", "Topic:o*", "Topic:ord*", "Topic:orders*", "Topic:orders", "Topic:orders-eu"

    def entries(count):
        return [
            entry(
                resource,
                chance.choice(["Pub", "Sub", "All", "All", "Create"]),
                chance.choice(["Allow", "Deny"]),
                chance.choice([None, None, None, ["127.0.0.1"], ["::/0"], ["10.0.0.0/8"]]),
            )
            for resource in chance.sample(resources, count)
        ]

    users = [
        acl.create_user(populated.server, f"random-{n}", *entries(chance.randint(1, 6)), defaults=entries(n % 3))
        for n in range(200)
    ]

    def verdicts(address):
        routes = {
            (user[0], topic): wire.call(address, GET_ROUTEINFO_BY_TOPIC, {"topic": topic}, b"", 60, user)
            for user in users
            for topic in TOPICS
        }
        return {case: response.code == 0 for case, response in routes.items()}

    # Until it has listed them, the proxy looks up only a few new names in a second.
    count = len(json.loads(wire.call(populated.server.brokers["broker-a"], AUTH_LIST_USER).body))
    wire.wait_until(lambda: f"gantry_proxy_acl_users {count}\n" in populated.proxy.get("/metrics"), 60, "the list")
    # Before 5.4.0, Apache can let an Allow win over a more specific Deny.
    compare(verdicts(apache_proxy[0]), verdicts(populated.proxy.address), lambda *_: populated.version == "5.3.3")
