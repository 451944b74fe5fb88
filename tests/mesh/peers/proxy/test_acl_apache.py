"""The proxy's access control before Apache brokers, in both layouts."""

import contextlib
import json
import time
import uuid

import pytest
from acl_layouts import *  # noqa: F403
from acl_layouts import start_layout
from support import acl, gantry, grpc_calls, grpc_clients, ports, wire
from support.acl import ADMIN, entry
from support.codes import (
    AUTH_DELETE_ACL,
    AUTH_GET_USER,
    CONSUMER_SEND_MSG_BACK,
    END_TRANSACTION,
    GET_BROKER_CLUSTER_INFO,
    GET_MAX_OFFSET,
    GET_ROUTEINFO_BY_TOPIC,
    HEART_BEAT,
    NO_PERMISSION,
    PULL_MESSAGE,
    SEND_MESSAGE_V2,
    VIEW_MESSAGE_BY_ID,
)
from support.grpc_calls import OK
from support.process import Process

pytestmark = pytest.mark.seconds(300)


@pytest.mark.parametrize("with_metadata_user", [True, pytest.param(False, marks=pytest.mark.long)])
def test_grpc_credentials_apply_the_stored_policies(layout, with_metadata_user):
    topic, group, alice = layout.application()
    options = ("--grpc-metadata-user", ADMIN[0]) if with_metadata_user else ()
    keys = acl.key_file(layout.directory / "keys", ADMIN, alice, acl.key("unknown"))
    with layout.start_proxy("--grpc-credentials", keys, *options) as proxy:
        client = grpc_calls.Client(proxy.endpoint, user=alice)
        denied = client.route("payroll"), client.try_send("payroll", b"x"), next(client.start_receive("payroll", group))
        assert [response.status.code for response in denied] == [40300] * 3
        assert grpc_calls.Client(proxy.endpoint, user=acl.key("unknown")).route(topic).status.code == 40100
        newcomer = acl.create_user(layout.server, f"new-{topic}", entry(f"Topic:{topic}", "Pub"))
        grpc_calls.Client(proxy.endpoint, user=newcomer).send(topic, b"retried")

        (message,) = client.collect(topic, group, 1, acknowledge=False)
        for attempt in 2, 3:
            delayed = client.settle("ChangeInvisibleDuration", group, message, invisible_duration={"seconds": 1})
            assert delayed.status.code == OK
            (message,) = client.collect(topic, group, 1, acknowledge=False, timeout_s=120)
            assert message.system_properties.delivery_attempt == attempt
        assert client.ack(group, message).code == OK


def test_source_addresses_are_the_clients(layout):
    topic = layout.server.topic(queues=1)
    for allowed, codes in ("127.0.0.1", (NO_PERMISSION, 40300)), ("127.0.0.9", (0, OK)):
        user = acl.create_user(layout.server, f"{topic}-{allowed}", entry(f"Topic:{topic}", "Pub", sources=[allowed]))
        with (
            acl.relay(layout.proxy.address, "127.0.0.9") as address,
            acl.relay(layout.proxy.endpoint, "127.0.0.9") as endpoint,
        ):
            remoting = wire.call(address, SEND_MESSAGE_V2, acl.send_fields(topic), b"x", 30, user)
            with contextlib.closing(grpc_calls.Client(endpoint, user=user)) as client:
                assert (remoting.code, client.try_send(topic, b"x").status.code) == codes


def hold_messages(layout, proxy):
    """A push consumer holds one message of each of two topics, and then loses its permission for the first."""
    topics, group = [layout.server.topic(queues=1) for _ in range(2)], layout.server.group()
    entries = [entry(f"Topic:{topic}") for topic in topics] + [entry(f"Group:{group}")]
    user = acl.create_user(layout.server, topics[0], *entries)
    consumer, other = (grpc_calls.Client(proxy.endpoint, user=key) for key in (user, ADMIN))
    held = []
    for topic in topics:
        other.send(topic, b"x")
        held += consumer.collect(topic, group, 1, acknowledge=False, push_from=("broker-a", 0))
    layout.server.admin(AUTH_DELETE_ACL, {"subject": f"User:{user[0]}", "resource": f"Topic:{topics[0]}"})
    return topics, group, consumer, other, held


def test_a_consumer_that_loses_one_topic_loses_its_messages_and_keeps_the_others(layout):
    options = "--acl", "--acl-credentials", layout.own_key(), "--acl-refresh", "1s", "--grpc-lease", "9s"
    with layout.start_proxy(*options) as proxy:
        (lost, kept), group, consumer, other, held = hold_messages(layout, proxy)

        def has_returned():
            assert consumer.call("Heartbeat", group={"name": group}, client_type="PUSH_CONSUMER").status.code == OK
            return other.receive(lost, group)

        wire.wait_until(has_returned, 120, "the message of the revoked topic")
        assert (other.receive(kept, group), [consumer.ack(group, it).code for it in held]) == ([], [40300, OK])


def test_a_long_poll_returns_nothing_after_its_permission_has_ended(stores):
    topic, group, user = stores.application()
    with stores.start_proxy("--acl", "--acl-refresh", "1s") as proxy:
        consumer, other = (grpc_calls.Client(proxy.endpoint, user=key) for key in (user, ADMIN))
        assert consumer.receive(topic, group) == []
        poll = consumer.start_receive(topic, group, wait_s=20)
        stores.server.admin(AUTH_DELETE_ACL, {"subject": f"User:{user[0]}"})
        wire.wait_until(lambda: consumer.route(topic).status.code == 40300, 60, "the revocation")
        other.send(topic, b"x")
        assert [response for response in poll if response.HasField("message")] == []
        assert len(other.collect(topic, group, 1)) == 1


def test_a_wildcard_reads_no_denied_topic_through_a_system_topic(stores):
    group = stores.server.group()
    entries = entry("Topic:*", "Sub"), entry("Group:*", "Sub"), entry("Topic:payroll", "Sub", "Deny")
    user = acl.create_user(stores.server, group, *entries)
    client = grpc_calls.Client(stores.proxy.endpoint, user=user)
    for topic in "payroll", "SCHEDULE_TOPIC_XXXX", "rmq_sys_wheel_timer", "RMQ_SYS_TRANS_HALF_TOPIC", "%RETRY%hr":
        pull = {"topic": topic, "consumerGroup": group, "queueId": "0", "bname": "broker-a"}
        codes = next(client.start_receive(topic, group)).status.code, stores.proxy.call(user, PULL_MESSAGE, pull).code
        assert codes == (40300, NO_PERMISSION), topic


def stored_offset(response):
    assert response.code == 0, response.remark
    return int(response.fields["msgId"][-16:], 16)


def test_an_offset_gives_no_access_to_another_topics_message(layout):
    topic, group = layout.server.topic(queues=1), layout.server.group()
    user = acl.create_user(layout.server, topic, entry(f"Topic:{topic}", "Pub,Sub,Get"), entry(f"Group:{group}"))
    proxy, client = layout.proxy, grpc_calls.Client(layout.proxy.endpoint, user=user)
    own, foreign = stored_offset(proxy.send(user, topic)), stored_offset(proxy.send(ADMIN, "payroll"))

    def codes(offset):
        back = {"group": group, "offset": str(offset), "delayLevel": "-1", "originTopic": topic, "bname": "broker-a"}
        names = {
            "topic": {"name": topic},
            "group": {"name": group},
            "receipt_handle": f"0 1 1 0 0 broker-a 0 0 {offset}",
        }
        return (
            proxy.call(user, VIEW_MESSAGE_BY_ID, {"topic": topic, "offset": str(offset)}).code,
            proxy.call(user, CONSUMER_SEND_MSG_BACK, back).code,
            client.call("ForwardMessageToDeadLetterQueue", **names).status.code,
        )

    assert codes(foreign) == (NO_PERMISSION, NO_PERMISSION, 40300)
    assert codes(own) == (0, 0, OK)
    dead_letters = {"topic": f"%DLQ%{group}", "queueId": "0", "bname": "broker-a"}
    assert wire.wait_until(
        lambda: int(proxy.call(ADMIN, GET_MAX_OFFSET, dead_letters).fields["offset"]) == 2, 30, "2 dead letters"
    )


@pytest.mark.long
def test_a_transaction_belongs_to_the_publishers_of_its_topic(layout):
    (topic, _, owner), (other_topic, _, other) = layout.application(), layout.application()
    properties = f"TRAN_MSG\x01true\x02PGROUP\x01{topic}\x02UNIQ_KEY\x01{uuid.uuid4().hex}\x02"
    heartbeat = json.dumps({"clientID": "c", "producerDataSet": [{"groupName": topic}]}).encode()
    with wire.Connection(layout.proxy.address, 30) as bystander:
        assert bystander.call(SEND_MESSAGE_V2, wire.signed(acl.send_fields(other_topic), b"x", *other), b"x").code == 0
        assert bystander.call(HEART_BEAT, wire.signed({}, heartbeat, *other), heartbeat).code == 0
        denials = layout.proxy.get("/metrics").split('denied_total{reason="forbidden"}')[1].split()[0]
        half = layout.proxy.call(
            owner,
            SEND_MESSAGE_V2,
            acl.send_fields(topic, topic, properties) | {"f": "4", "g": str(int(time.time() * 1000))},
            b"private",
        )
        wire.wait_until(lambda: f'"forbidden"}} {denials}\n' not in layout.proxy.get("/metrics"), 60, "a check")
        bystander.socket.sendall(wire.request(GET_BROKER_CLUSTER_INFO, wire.signed({}, b"", *other)))
        assert bystander.next_frame().is_response
    end = {"producerGroup": topic, "tranStateTableOffset": half.fields["queueOffset"], "commitOrRollback": "8"}
    end |= {"commitLogOffset": str(stored_offset(half)), "msgId": "0", "bname": "broker-a"}
    ends = (other, end), (other, end | {"topic": other_topic}), (owner, end)
    assert [layout.proxy.call(user, END_TRANSACTION, fields).code for user, fields in ends] == [
        NO_PERMISSION,
        NO_PERMISSION,
        0,
    ]


@pytest.mark.long
@pytest.mark.parametrize("broker_checks", ["false", "true"])
def test_a_broker_that_denies_lookups_under_another_topic_gives_no_access(peer, tmp_path, broker_checks):
    with start_layout(tmp_path, "5.5.1", broker_checks) as newest:
        test_an_offset_gives_no_access_to_another_topics_message(newest)
        test_a_transaction_belongs_to_the_publishers_of_its_topic(newest)


def test_a_public_proxy_without_acl_starts_only_before_brokers_that_check(stores, checks):
    done = gantry.command("proxy", "--namesrv", stores.server.namesrv, "--listen", f":{ports.free(1)}", check=False)
    assert (done.returncode, "--acl=false" in done.stderr) == (2, True)

    with acl.Proxy("--namesrv", checks.server.namesrv, is_public=True) as proxy:
        assert [proxy.send(user, "payroll").code for user in (ADMIN, None)] == [0, NO_PERMISSION]
        assert proxy.call(ADMIN, AUTH_GET_USER, {"username": ADMIN[0]}).code == 0


def test_doctor_reports_the_layout(stores, checks):
    for layout, state in (stores, "warning"), (checks, "ok"):
        options = "--namesrv", layout.server.namesrv, "--access-key", ADMIN[0], "--secret-key", ADMIN[1]
        findings = gantry.document("doctor", *options, check=False)
        assert [it["state"] for it in findings if it["check"].endswith("access control")] == [state]


@pytest.mark.long
def test_java_clients_work_with_a_policy_for_their_topic_and_group(layout, driver):
    kinds = {kind: layout.application() for kind in ("push", "converted", "pop", "transaction")}
    options = "--acl", "--acl-credentials", layout.own_key(), "--pull-via-pop", kinds["converted"][1]
    with layout.start_proxy(*options) as proxy:

        def start(what, name, **options):
            topic, group, user = kinds[name]
            where = {"namesrv": proxy.address, "topic": topic, "group": group, "timeout_s": 150}
            return driver.start(what, access_key=user[0], secret_key=user[1], **where, **options)

        for name in kinds:
            start("send", name, n=6, kind="transaction" if name == "transaction" else "normal").result()
        failing = [start("consume", it, mode="push", n=6, fail="once", delay_level=1) for it in ("push", "converted")]
        popping = start("pop-raw", "pop", n=6, ack="change", change_ms=1000)
        committed = start("consume", "transaction", mode="push", n=3)
        assert [len(consumer.result()["messages"]) for consumer in failing] == [12, 12]
        assert (popping.result()["unique"], committed.result()["unique"]) == (6, 3)


@pytest.mark.long
def test_a_workload_needs_no_key(layout, driver):
    (topic, group, user), identity = layout.application(), "spiffe://cluster.local/ns/shop/sa/billing"
    (layout.directory / "identities").write_text(f"{identity} {user[0]}\n")
    options = "--acl-identities", layout.directory / "identities", "--proxy-protocol-from", "127.0.0.6"
    main = ports.free_address()
    with acl.relay(main, "127.0.0.6", acl.proxy_header(identity)) as address:
        options += "--acl", "--acl-credentials", layout.own_key(), "--advertise", address
        with acl.Proxy("--namesrv", layout.server.namesrv, *options, address=main) as proxy:
            where = {"namesrv": address, "topic": topic, "timeout_s": 150}
            driver.run("send", n=6, **where)
            got = driver.run("consume", group=group, mode="push", n=6, fail="once", delay_level=1, **where)
            assert len(got["messages"]) == 12
            assert wire.call(address, SEND_MESSAGE_V2, acl.send_fields("payroll"), b"x").code == NO_PERMISSION
            with acl.relay(proxy.endpoint, "127.0.0.6", acl.proxy_header(identity)) as endpoint:
                with contextlib.closing(grpc_calls.Client(endpoint)) as client:
                    assert [client.try_send(it, b"x").status.code for it in (topic, "payroll")] == [OK, 40300]


def test_before_brokers_without_users_the_key_file_decides(java_server, tmp_path):
    topic, keys = java_server.topic(), acl.key_file(tmp_path / "keys", acl.key("listed"))
    for options, codes in (("--grpc-credentials", keys), [OK, 40100]), (("--acl",), [40100, 40100]):
        with acl.Proxy("--namesrv", java_server.namesrv, *options) as proxy:
            clients = (grpc_calls.Client(proxy.endpoint, user=acl.key(name)) for name in ("listed", "unlisted"))
            assert [client.try_send(topic, b"x").status.code for client in clients] == codes


PYTHON_CLIENT = """
import sys, threading
import rocketmq as mq

endpoint, topic, group, *key = sys.argv[1:]
config = mq.ClientConfiguration(endpoint, mq.Credentials(*key))

class Listener(mq.MessageListener):
    def consume(self, message):
        print("attempt", message.delivery_attempt, flush=True)
        return mq.ConsumeResult.FAILURE

mq.PushConsumer(config, group, Listener(), {topic: mq.FilterExpression()}).startup()
producer, message = mq.Producer(config, (topic,)), mq.Message()
producer.startup()
message.topic, message.body = topic, b"x"
producer.send(message)
threading.Event().wait()
"""


@pytest.mark.long
def test_a_stock_grpc_client_retries_and_dead_letters_without_a_denial(layout, tmp_path):
    topic, group, user = layout.application()
    layout.server.group(group, retryMaxTimes=1)
    with layout.start_proxy("--acl", "--acl-credentials", layout.own_key()) as proxy:
        command = [*grpc_clients.PYTHON, "-c", PYTHON_CLIENT, proxy.endpoint, topic, group, *user]
        client = Process(command, env=grpc_clients.python_environment(tmp_path))
        try:
            client.wait_for(lambda it: "attempt 2" in it.out, 200, "the retry")
            route = {"topic": f"%DLQ%{group}"}
            wire.wait_until(
                lambda: wire.call(layout.server.namesrv, GET_ROUTEINFO_BY_TOPIC, route).code == 0, 200, "a dead letter"
            )
        finally:
            client.kill()
        assert "denied" not in proxy.log()
