"""A proxy that checks nobody, before brokers that store users and leave the checks to their proxy. Needs no JVM."""

import concurrent.futures
import json
import urllib.error

import pytest
from support import acl, gantry, grpc_servers, ports, wire
from support.codes import (
    AUTH_CREATE_USER,
    AUTH_GET_USER,
    AUTH_LIST_ACL,
    AUTH_LIST_USER,
    GET_BROKER_CLUSTER_INFO,
    GET_BROKER_CONFIG,
    GET_CONSUMER_LIST_BY_GROUP,
    HEART_BEAT,
    NO_PERMISSION,
    SEND_MESSAGE_V2,
    UPDATE_BROKER_CONFIG,
    VIEW_MESSAGE_BY_ID,
)
from support.waiting import eventually

UNCHECKED, WITHOUT_USERS, SILENT = acl.STORE, ("authenticationMetadataProvider=",), None
CHECKED = (*acl.STORE, "authenticationEnabled=true")
ALERT = "\ngantry_proxy_acl_unchecked 1\n"
SUBSCRIPTION = {"topic": "orders", "subString": "*", "subVersion": 1, "expressionType": "TAG"}
CONSUMER = {"groupName": "billing", "consumeType": "CONSUME_PASSIVELY", "messageModel": "CLUSTERING"}
HEARTBEAT = json.dumps({"clientID": "c", "consumerDataSet": [CONSUMER | {"subscriptionDataSet": [SUBSCRIPTION]}]})


@pytest.fixture
def broker():
    with acl.FakeBroker() as started:
        started.settings = WITHOUT_USERS
        yield started


@pytest.fixture
def second():
    with acl.FakeBroker("broker-b") as started:
        yield started


def public_proxy(broker, *options):
    return acl.Proxy("--namesrv", broker.address, *options, is_public=True)


def send(proxy, name="broker-a"):
    return proxy.call(None, SEND_MESSAGE_V2, acl.send_fields("orders") | {"n": name}, b"x")


def readiness(proxy):
    try:
        return proxy.get("/ready").strip()
    except urllib.error.HTTPError as refusal:
        with refusal:
            return refusal.read().decode()


def client_requests(broker):
    others = [one.code for one in broker.requests if one.code not in (GET_BROKER_CONFIG, AUTH_LIST_USER)]
    return others + [SEND_MESSAGE_V2] * broker.sends


@pytest.mark.parametrize("public", ["--listen", "--grpc-listen"])
def test_the_proxy_exits_at_its_start_and_names_both_choices(broker, second, public):
    broker.peers.append(second)
    listeners = {"--listen": ports.free_address(), public: f":{ports.free(1)}"}

    done = gantry.command("proxy", "--namesrv", broker.address, *map("=".join, listeners.items()), check=False)

    assert done.returncode == 2
    assert all(text in done.stderr for text in (second.address, "with --acl to", "--acl=false")), done.stderr


@pytest.mark.parametrize(("is_public", "options"), [(True, ["--acl=false"]), (False, [])])
def test_a_chosen_or_a_local_proxy_serves_the_broker_without_a_reading(broker, is_public, options):
    broker.settings = UNCHECKED
    with acl.Proxy("--namesrv", broker.address, *options, is_public=is_public) as proxy:
        assert (send(proxy).code, broker.count(GET_BROKER_CONFIG)) == (0, 0)
        assert ALERT not in proxy.get("/metrics")


@pytest.mark.parametrize("settings", [WITHOUT_USERS, CHECKED])
def test_a_safe_broker_needs_no_setting_and_one_reading(broker, settings):
    broker.settings = settings
    with public_proxy(broker) as proxy:
        assert [send(proxy).code for _ in range(20)] == [0] * 20
        assert (broker.count(GET_BROKER_CONFIG), readiness(proxy)) == (1, "LIVE")
        assert proxy.call(None, GET_BROKER_CONFIG).body.decode() == "\n".join(settings)


def test_an_empty_store_needs_no_setting_until_it_has_a_user(broker):
    broker.settings, broker.users = UNCHECKED, {}
    with public_proxy(broker) as proxy:
        assert [send(proxy).code, proxy.call(None, GET_BROKER_CONFIG).code] == [0, 0]
        broker.add("alice")
        assert proxy.call(None, AUTH_GET_USER, {"username": "alice"}).code == NO_PERMISSION


def test_a_timeout_is_not_a_safe_result(broker):
    broker.settings = SILENT
    with public_proxy(broker) as proxy:
        assert "cannot read whether broker" in send(proxy).remark
        assert "--acl=false" in readiness(proxy)
        assert broker.sends == 0

        broker.settings = WITHOUT_USERS
        eventually(lambda: send(proxy).code == 0)
        eventually(lambda: readiness(proxy) == "LIVE")


def test_the_first_requests_wait_for_the_reading_and_keep_their_order(broker, second):
    second.settings, second.holds_settings = WITHOUT_USERS, True
    with public_proxy(broker) as proxy, concurrent.futures.ThreadPoolExecutor() as pool:
        assert send(proxy).code == 0
        broker.peers.append(second)
        with wire.Connection(proxy.address, 30) as client:
            eventually(lambda: second.count(GET_BROKER_CONFIG), every_s=0.01)
            queries = [{"consumerGroup": f"g{number}", "bname": "broker-b"} for number in range(10)]
            client.socket.sendall(b"".join(wire.request(GET_CONSUMER_LIST_BY_GROUP, one) for one in queries))
            sent = pool.submit(send, proxy, "broker-b")
            assert client_requests(second) == []
            second.holds_settings = False
            assert [client.receive().code for _ in queries] + [sent.result().code] == [0] * 11
    assert [one.fields for one in second.requests if one.code == GET_CONSUMER_LIST_BY_GROUP] == queries


def test_a_later_broker_gets_no_request_until_it_checks_its_users(broker, second):
    with public_proxy(broker) as proxy, wire.Connection(proxy.address, 30) as consumer:
        assert send(proxy).code == 0
        broker.peers.append(second)

        eventually(lambda: "--acl=false" in send(proxy, "broker-b").remark)
        assert proxy.call(None, AUTH_GET_USER, {"username": "rocketmq", "bname": "broker-b"}).code != 0
        assert proxy.call(None, VIEW_MESSAGE_BY_ID, {"topic": "orders", "offset": "0"}).code != 0
        assert consumer.call(HEART_BEAT, body=HEARTBEAT.encode()).code == 0
        assert consumer.call(GET_CONSUMER_LIST_BY_GROUP, {"consumerGroup": "billing"}).code == 0
        assert (send(proxy).code, client_requests(second), readiness(proxy)) == (0, [], "LIVE")
        assert ALERT in proxy.get("/metrics")

        second.settings = CHECKED
        eventually(lambda: send(proxy, "broker-b").code == 0)
        assert ALERT not in proxy.get("/metrics")


@pytest.mark.parametrize(
    "code", [GET_BROKER_CONFIG, UPDATE_BROKER_CONFIG, AUTH_CREATE_USER, AUTH_GET_USER, AUTH_LIST_ACL]
)
def test_a_served_broker_keeps_its_clients_and_hides_its_users(broker, code):
    with public_proxy(broker) as proxy:
        assert send(proxy).code == 0
        broker.settings = UNCHECKED

        denied = proxy.call(None, code, {"username": "rocketmq"})

        assert (denied.code, denied.body, code in client_requests(broker)) == (NO_PERMISSION, b"", False)
        assert (send(proxy).code, readiness(proxy), ALERT in proxy.get("/metrics")) == (0, "LIVE", True)


def test_a_served_broker_that_returns_at_a_new_address_raises_the_alert(broker):
    with public_proxy(broker) as proxy, acl.FakeBroker("broker-a") as moved:
        assert send(proxy).code == 0
        broker.peers = [moved]

        eventually(lambda: proxy.call(None, GET_BROKER_CLUSTER_INFO) and ALERT in proxy.get("/metrics"))
        assert (send(proxy).code, moved.sends) == (0, 1)


@pytest.mark.long
@pytest.mark.seconds(300)
def test_a_served_broker_that_restarts_in_place_raises_the_alert(broker):
    with public_proxy(broker) as proxy:
        assert send(proxy).code == 0
        broker.settings = UNCHECKED
        broker.disconnect()

        eventually(lambda: send(proxy).code == 0 and ALERT in proxy.get("/metrics"), timeout_s=200, every_s=1)


@pytest.mark.parametrize(("options", "unsigned"), [([], NO_PERMISSION), (["--acl=false"], 0)])
def test_grpc_credentials_close_the_remoting_port_to_stored_users_passwords(broker, tmp_path, options, unsigned):
    broker.settings = UNCHECKED
    with public_proxy(broker, "--grpc-credentials", acl.key_file(tmp_path / "keys", acl.ADMIN), *options) as proxy:
        assert proxy.send(acl.ADMIN, "orders").code == 0
        assert [send(proxy).code, proxy.call(None, AUTH_GET_USER, {"username": "rocketmq"}).code] == [unsigned] * 2


@pytest.mark.parametrize("checks", [False, True])
def test_the_keys_of_grpc_credentials_also_admit_remoting_clients(tmp_path, checks):
    alice = acl.key("alice")
    users = ["--user", ":".join(alice)] * checks
    with grpc_servers.embedded(tmp_path / "data", *users, credentials=alice if checks else None) as server:
        topic, keys = server.topic(), acl.key_file(tmp_path / "keys", alice)
        with acl.Proxy("--namesrv", server.namesrv, "--grpc-credentials", keys) as proxy:
            denied = None, acl.key("bob"), ("alice", "wrong")
            assert [proxy.send(user, topic).code for user in denied] == [NO_PERMISSION] * 3
            flags = "-n", proxy.address, "-t", topic, "--access-key", alice[0], "--secret-key", alice[1]
            gantry.command("send", *flags, "--body=hello")
            assert "consumed 1 in all" in gantry.command("consume", *flags, "-g", "billing", "-c", 1).stdout


@pytest.mark.parametrize("user", [None, acl.key("alice")])
def test_a_public_proxy_needs_no_setting_before_gantrys_broker(tmp_path, user):
    keys = ["--access-key", user[0], "--secret-key", user[1]] if user else []
    users = ["--user", ":".join(user)] if user else []
    with grpc_servers.embedded(tmp_path / "data", *users, credentials=user) as server:
        topic = server.topic()
        with acl.Proxy("--namesrv", server.namesrv, is_public=True) as proxy:
            flags = "-n", proxy.address, "-t", topic, *keys
            gantry.command("send", *flags, "--body=hello")
            assert "consumed 1 in all" in gantry.command("consume", *flags, "-g", "billing", "-c", 1).stdout
