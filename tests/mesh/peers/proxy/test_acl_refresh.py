"""How the proxy follows the users and policies of brokers that change, disagree or stop responding."""

import json
import time
import urllib.error

import pytest
from support import acl, gantry, grpc_calls, wire
from support.acl import entry
from support.codes import (
    AUTH_GET_USER,
    AUTH_LIST_USER,
    GET_BROKER_CLUSTER_INFO,
    GET_ROUTEINFO_BY_TOPIC,
    LOCK_BATCH_MQ,
    NO_PERMISSION,
    NOTIFY_BROKER_ROLE_CHANGED,
    PULL_MESSAGE,
    QUERY_CONSUMER_OFFSET,
    SEND_MESSAGE_V2,
)

UNAVAILABLE = 14
QUICK = "--acl-refresh", "1s"
SLOW = "--acl-refresh", "1h", "--acl-max-age", "2h"
UNLISTED_PER_SECOND = 20


@pytest.fixture
def broker():
    with acl.FakeBroker() as fake:
        yield fake


@pytest.fixture
def second(broker):
    with acl.FakeBroker("broker-b") as fake:
        broker.peers.append(fake)
        yield fake


def checking(broker, *options):
    return acl.Proxy("--namesrv", broker.address, "--acl", *options)


def wait_for_readings(broker, count):
    target = broker.count(AUTH_LIST_USER) + count
    wire.wait_until(lambda: broker.count(AUTH_LIST_USER) >= target, 60, f"{count} more readings")


class Sender:
    """Sends over both protocols, on connections that stay open."""

    def __init__(self, proxy, user):
        self.user, self.grpc = user, grpc_calls.Client(proxy.endpoint, user=user)
        self.connection = wire.Connection(proxy.address, 30)

    def codes(self, topic="orders"):
        fields = wire.signed(acl.send_fields(topic), b"x", *self.user)
        return self.connection.call(SEND_MESSAGE_V2, fields, b"x").code, self.grpc.try_send(topic, b"x").status.code

    def wait_for(self, codes):
        wire.wait_until(lambda: self.codes() == codes, 30, f"responses {codes}")


SENT, FORBIDDEN, UNKNOWN = (0, 20000), (NO_PERMISSION, 40300), (NO_PERMISSION, 40100)


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        (lambda broker: broker.add("alice", entry("Topic:orders", decision="Deny")), FORBIDDEN),
        (lambda broker: broker.policies.clear(), FORBIDDEN),
        (lambda broker: broker.add("alice", userStatus="disable"), UNKNOWN),
        (lambda broker: broker.add("alice", password="another"), UNKNOWN),
        (lambda broker: broker.users.pop("alice"), UNKNOWN),
    ],
    ids=["denied", "last policy deleted", "disabled", "new password", "deleted"],
)
def test_a_change_reaches_open_connections(broker, change, expected):
    alice = broker.add("alice", entry("Topic:orders"))
    with checking(broker, *QUICK) as proxy:
        sender = Sender(proxy, alice)
        assert sender.codes() == SENT
        change(broker)
        sender.wait_for(expected)
        stored = broker.sends
        assert (sender.codes(), broker.sends) == (expected, stored)


def test_a_new_user_works_at_once_and_each_name_is_looked_up_once(broker):
    with checking(broker, *SLOW) as proxy:
        assert proxy.send(acl.ADMIN, "orders").code == 0
        assert Sender(proxy, broker.add("alice", entry("Topic:orders"))).codes() == SENT
        stranger = Sender(proxy, ("stranger", "guess"))
        assert {stranger.codes() for _ in range(50)} == {UNKNOWN}
        asked = [request.fields["username"] for request in broker.requests if request.code == AUTH_GET_USER]
        assert (asked, broker.count(AUTH_LIST_USER)) == ([acl.ADMIN[0], "alice", "stranger"], 1)


def test_unknown_names_cause_few_lookups_and_keep_no_user_out(broker):
    users = [broker.add(f"user-{n}", entry("Topic:orders")) for n in range(30)]
    with checking(broker, *SLOW) as proxy, wire.Connection(proxy.address, 30) as flood:
        started = time.monotonic()
        for user in users:
            for n in range(100):
                fields = wire.signed(acl.send_fields("orders"), b"x", f"{user[0]}-{n}", "guess")
                assert flood.call(SEND_MESSAGE_V2, fields, b"x").code == NO_PERMISSION
            assert proxy.send(user, "orders").code == 0
        allowed = UNLISTED_PER_SECOND * (time.monotonic() - started + 1)
    assert broker.count(AUTH_GET_USER) <= len(users) + allowed


def test_an_idle_user_is_not_refreshed_but_read_before_its_next_request(broker):
    alice = broker.add("alice", entry("Topic:orders"))
    with checking(broker, *QUICK) as proxy:
        assert proxy.send(alice, "orders").code == 0
        wait_for_readings(broker, 4)
        lookups = broker.count(AUTH_GET_USER)
        broker.add("alice", entry("Topic:orders", decision="Deny"))
        wait_for_readings(broker, 2)
        assert (broker.count(AUTH_GET_USER), proxy.send(alice, "orders").code) == (lookups, NO_PERMISSION)


def test_users_can_share_a_connection(broker):
    users = [broker.add(f"user-{n}", entry("Topic:orders")) for n in range(5)]
    requests = (
        wire.request(SEND_MESSAGE_V2, wire.signed(acl.send_fields("orders"), b"x", *user), b"x") for user in users
    )
    with checking(broker) as proxy, wire.Connection(proxy.address, 30) as connection:
        connection.socket.sendall(b"".join(requests))
        assert [connection.receive().code for _ in users] == [0] * len(users)


@pytest.mark.parametrize("revoke", [lambda it: it.policies.clear(), lambda it: it.users.pop("alice")])
def test_a_remoting_consumer_that_loses_its_permission_is_disconnected(broker, revoke):
    alice, bob = (broker.add(name, entry("Topic:orders"), entry("Group:billing")) for name in ("alice", "bob"))
    pull = {"topic": "orders", "consumerGroup": "billing", "queueId": "0", "queueOffset": "0", "bname": "broker-a"}
    with checking(broker, *QUICK) as proxy, wire.Connection(proxy.address, 30) as consumer:
        producer = Sender(proxy, bob)
        assert (consumer.call(PULL_MESSAGE, wire.signed(pull, b"", *alice)).code, producer.codes()) == (0, SENT)
        revoke(broker)
        with pytest.raises(ConnectionError):
            consumer.receive()
        assert producer.connection.call(GET_BROKER_CLUSTER_INFO, wire.signed({}, b"", *bob)).code == 0


def test_every_request_needs_its_own_signature(broker):
    alice = broker.add("alice", entry("Topic:orders"))
    with checking(broker) as proxy, wire.Connection(proxy.address) as connection:
        signed = wire.signed(acl.send_fields("orders"), b"x", *alice)
        requests = (signed, b"x"), (signed, b"y"), (signed | {"e": "1"}, b"x"), (acl.send_fields("orders"), b"x")
        assert [connection.call(SEND_MESSAGE_V2, *request).code for request in requests] == [0] + [NO_PERMISSION] * 3
        assert broker.sends == 1


def test_the_last_policies_apply_for_a_bounded_time(broker):
    alice = broker.add("alice", entry("Topic:orders"))
    with checking(broker, *QUICK, "--acl-max-age", "8s") as proxy:
        sender = Sender(proxy, alice)
        assert sender.codes() == SENT
        broker.ignores_lists = True
        assert (sender.codes(), sender.codes("payroll")) == (SENT, FORBIDDEN)
        sender.wait_for((UNAVAILABLE, 50001))
        assert "--acl-max-age" in proxy.send(acl.ADMIN, "orders").remark
        with pytest.raises(urllib.error.HTTPError, match="503"):
            proxy.get("/ready")
        broker.ignores_lists = False
        sender.wait_for(SENT)


def test_nothing_passes_before_the_first_reading(broker, tmp_path):
    broker.ignores_lists = True
    keys = acl.key_file(tmp_path / "keys", acl.ADMIN)
    with acl.Proxy("--namesrv", broker.address, "--grpc-credentials", keys) as proxy:
        status = grpc_calls.Client(proxy.endpoint, user=acl.ADMIN).try_send("orders", b"x").status
        assert (status.code, "has not yet read" in status.message, broker.sends) == (50001, True, 0)


def test_brokers_that_disagree_must_all_allow(broker, second):
    alice = broker.add("alice", entry("Topic:orders"), entry("Topic:payroll"))
    second.add("alice", entry("Topic:orders"))
    with checking(broker, *QUICK) as proxy:
        proxy.wait_for_log("applies the brokers' access control")
        assert [Sender(proxy, alice).codes(topic) for topic in ("orders", "payroll")] == [SENT, FORBIDDEN]


def send_to(proxy, user, name):
    return proxy.call(user, SEND_MESSAGE_V2, acl.send_fields("orders") | {"n": name}, b"x").code


def test_a_brokers_gaps_affect_only_requests_to_that_broker(broker, second):
    older = broker.add("older", entry("Topic:orders"))
    newer, _ = (it.add("newer", entry("Topic:orders")) for it in (broker, second))
    with checking(broker, *QUICK) as proxy:
        proxy.wait_for_log("brokers have different users")
        assert [send_to(proxy, older, name) for name in ("broker-a", "broker-b")] == [0, NO_PERMISSION]
        sender = Sender(proxy, older)
        assert ({sender.codes() for _ in range(4)}, second.sends) == ({SENT}, 0)
        routes = [proxy.call(user, GET_ROUTEINFO_BY_TOPIC, {"topic": "orders"}).body for user in (older, newer)]
        assert [b"broker-b" in route for route in routes] == [False, True]
        second.add("older", entry("Topic:orders"))
        wire.wait_until(lambda: send_to(proxy, older, "broker-b") == 0, 30, "a send to broker-b")


def test_a_broker_that_stops_restores_no_deleted_user(broker, second):
    for it in broker, second:
        alice, bob = (it.add(name, entry("Topic:orders")) for name in ("alice", "bob"))
    with checking(broker, *QUICK) as proxy:
        sender = Sender(proxy, alice)
        sender.wait_for(SENT)
        wait_for_readings(second, 2)
        del second.users["alice"], second.policies["alice"]
        sender.wait_for(UNKNOWN)
        second.ignores_lists = True
        broker.peers.remove(second)
        second.disconnect()
        proxy.wait_for_log("cannot read the users and policies of broker broker-b")
        wait_for_readings(broker, 3)
        assert (sender.codes(), send_to(proxy, bob, "broker-a")) == (UNKNOWN, 0)
        assert "was deleted on broker broker-b" in proxy.send(alice, "orders").remark


def test_a_broker_that_returns_empty_locks_nobody_out(broker, second):
    for it in broker, second:
        alice = it.add("alice", entry("Topic:orders"))
    with checking(broker, *QUICK) as proxy:
        sender = Sender(proxy, alice)
        sender.wait_for(SENT)
        second.ignores_lists = True
        del second.users["alice"], second.policies["alice"]
        second.disconnect()
        second.ignores_lists = False
        wait_for_readings(second, 3)
        assert sender.codes() == SENT


def test_doctor_names_the_users_that_differ(broker, second):
    def finding():
        listed = gantry.document("doctor", "--namesrv", broker.address, check=False)
        return next((it["state"], it["found"]) for it in listed if it["check"] == "cluster Main users")

    entries = entry("Topic:orders"), entry("Group:billing")
    for name in "same", "rotated", "narrowed":
        broker.add(name, *entries)
        second.add(name, *reversed(entries))
    assert finding() == ("ok", "2 brokers have the same 4 users")
    broker.add("older")
    second.add("rotated", password="hunter2")
    second.add("narrowed", entries[0])
    assert finding() == (
        "warning",
        '"narrowed" has another policy on broker-b than on broker-a; "older" is missing on broker-b; '
        '"rotated" has another password on broker-b than on broker-a',
    )


@pytest.mark.parametrize("is_silent", [False, True], ids=["new and empty", "silent"])
def test_one_broker_locks_nobody_out(broker, second, is_silent):
    second.ignores_lists = is_silent
    alice = broker.add("alice", entry("Topic:orders"))
    with checking(broker) as proxy:
        sender = Sender(proxy, alice)
        sender.wait_for(SENT)
        assert sender.codes("payroll") == FORBIDDEN


def test_an_empty_broker_does_not_keep_old_policies_alive(broker, second):
    alice = broker.add("alice", entry("Topic:orders"))
    with checking(broker, *QUICK, "--acl-max-age", "4s") as proxy:
        sender = Sender(proxy, alice)
        sender.wait_for(SENT)
        broker.ignores_lists = True
        sender.wait_for((UNAVAILABLE, 50001))


def test_a_policy_applies_to_the_renamed_group(broker):
    def allow(name, group):
        return broker.add(name, entry("Topic:orders"), entry(f"Group:{group}"))

    old, canary = allow("old", "billing"), allow("canary", "billing-canary")
    with checking(broker, "--consumer-group", "billing=billing-canary") as proxy:
        fields = {"topic": "orders", "consumerGroup": "billing", "queueId": "0", "bname": "broker-a"}
        assert [proxy.call(user, QUERY_CONSUMER_OFFSET, fields).code for user in (old, canary)] == [NO_PERMISSION, 0]
        assert [it.fields["consumerGroup"] for it in broker.requests if it.code == QUERY_CONSUMER_OFFSET] == [
            "billing-canary"
        ]
        heartbeat = {"group": {"name": "billing"}, "client_type": "SIMPLE_CONSUMER"}
        clients = [grpc_calls.Client(proxy.endpoint, user=user) for user in (old, canary)]
        assert [client.call("Heartbeat", **heartbeat).status.code for client in clients] == [40300, 20000]


def test_brokers_get_only_the_names_that_were_checked(broker):
    alice = broker.add("alice", entry("Topic:orders"), entry("Group:billing"))
    body = {"clientId": "c", "consumerGroup": "billing", "consumer_group": "payroll", "mqSet": []}
    with checking(broker) as proxy:
        assert proxy.call(alice, LOCK_BATCH_MQ, {"bname": "broker-a"}, json.dumps(body).encode()).code == 0
    (lock,) = (request for request in broker.requests if request.code == LOCK_BATCH_MQ)
    assert (b"billing" in lock.body, b"payroll" in lock.body) == (True, False)


def test_denials_are_logged_and_counted(broker, tmp_path):
    alice, log = broker.add("alice", entry("Topic:orders")), tmp_path / "log"
    with checking(broker, "--access-log", log) as proxy:
        assert Sender(proxy, alice).codes("payroll") == FORBIDDEN
        assert Sender(proxy, (alice[0], "mistyped")).codes() == UNKNOWN
        assert proxy.send(alice, "orders").code == 0
        assert (
            "no access rule for request code 1008"
            in proxy.call(acl.ADMIN, NOTIFY_BROKER_ROLE_CHANGED, {"bname": "broker-a"}).remark
        )
        assert (
            proxy.call(alice, GET_ROUTEINFO_BY_TOPIC, {"topic": "TBW102"}).code == NO_PERMISSION
        )  # It is not counted.
        metrics = proxy.get("/metrics")
    assert 'gantry_proxy_acl_denied_total{reason="forbidden"} 3\n' in metrics
    assert 'gantry_proxy_acl_denied_total{reason="unauthenticated"} 2\n' in metrics
    lines = [json.loads(line) for line in log.read_text().splitlines()]
    seen = [(line["user"], line["topic"], line["response"], "denied" in line) for line in lines[:5]]
    denied = [("alice", topic, NO_PERMISSION, True) for topic in ("payroll", "payroll", "orders", "orders")]
    assert seen == [*denied, ("alice", "orders", 0, False)]
    assert alice[1] not in log.read_text() + proxy.log()


def test_doctor_says_when_a_broker_does_not_check_its_users(broker):
    listed = json.loads(gantry.command("doctor", "--namesrv", broker.address, "-o", "json", check=False).stdout)
    assert [finding["state"] for finding in listed if finding["check"].endswith("access control")] == ["warning"]
