"""Converted consumers on brokers with access control."""

import pytest
from support import wire
from support.codes import AUTH_CREATE_ACL, AUTH_CREATE_USER, PULL_MESSAGE

from .matrix import peers

pytestmark = pytest.mark.seconds(240)
ADMIN = ("rocketmq", "12345678")


@pytest.fixture
def group(request, new_group, broker):
    server = request.getfixturevalue("java_acl_server" if broker == "apache" else "gantry_acl_server")
    return new_group(server, queues=1, admin=ADMIN)


def proxy_with_users(group, *users, convert=True):
    file = group.directory / "users"
    file.write_text("".join(f"{access_key}:{secret_key}\n" for access_key, secret_key in users))
    return group.proxy("--pull-via-pop-credentials", file, "--pull-via-pop-invisible=6s", convert=convert)


def pull(group, proxy, user):
    fields = {"consumerGroup": group.name, "topic": group.topic, "queueId": "0", "queueOffset": str(2**60)}
    fields |= {"maxMsgNums": "1", "sysFlag": "6", "subscription": "*", "subVersion": "0", "commitOffset": "0"}
    return wire.call(
        proxy.address, PULL_MESSAGE, {**fields, "suspendTimeoutMillis": "15000"}, timeout_s=20, credentials=user
    )


def redeliver_and_dead_letter(group, client, proxy, user):
    """Makes the proxy send every kind of request, on the topic and on both retry topics."""
    group.send(5)
    stuck = group.start(client, proxy.address, user=":".join(user), work_ms=600_000)
    group.wait(lambda: len(group.history.of("start")) >= 5, "delivery")
    stuck.kill()
    group.start(client, proxy.address, user=":".join(user), fail="m-3", retries=2)
    group.drain(group.sent - {"m-3"})
    group.wait(group.dead_letters, "dead letter")


@peers("embedded-go")
def test_the_proxy_signs_as_the_consumers_user(group, client):
    redeliver_and_dead_letter(group, client, proxy_with_users(group, ADMIN), ADMIN)


@peers("embedded-raw", clients=["raw"])
def test_unverified_requests_get_no_messages(group):
    group.send(1)
    assert "--pull-via-pop-credentials FILE" in pull(group, group.proxy(), ADMIN).remark
    proxy = proxy_with_users(group, ADMIN)
    assert "signature" in pull(group, proxy, (ADMIN[0], "mistyped")).remark
    assert "is not in the proxy's" in pull(group, proxy, ("unlisted", "secret")).remark
    assert not pull(group, proxy, None).body
    assert group.committed() == 0


@peers("embedded-go", clients=["go"])
def test_a_proxy_without_the_key_passes_the_consumer_through_and_stops_a_switch(group, client):
    proxy = group.proxy()
    group.start(client, proxy.address, user=":".join(ADMIN), start="first")
    group.drain(group.send(5))
    assert (group.mode(), proxy.converted_consumers(group.name)) == ("unset", 0)
    assert "--pull-via-pop-credentials FILE" in proxy.tail()
    refused = group.command("group", "switch", group.name, "--to", "pop", check=False)
    assert refused.returncode != 0
    assert f':{proxy.address.split(":")[1]}" lacks the key of consumer' in refused.stderr


def create_user(group, stem, *actions):
    """The actions apply to the topic, the group, and the group that the POP retry topic's name implies."""
    name, password = f"{stem}-{group.name}", f"secret-of-{stem}"
    user = {"username": name, "password": password, "userType": "Normal"}
    assert group.request(AUTH_CREATE_USER, user, username=name).code == 0
    if actions:
        resources = (f"Topic:{group.topic}", f"Group:{group.name}", f"Group:{group.name}_{group.topic}")
        entries = [{"resource": resource, "actions": actions, "decision": "Allow"} for resource in resources]
        acl = {"subject": f"User:{name}", "policies": [{"entries": entries}]}
        assert group.request(AUTH_CREATE_ACL, acl, subject=acl["subject"]).code == 0
    return name, password


@peers(brokers=["apache"], clients=["java"])
def test_the_broker_still_applies_each_users_permissions(group, client):
    allowed, denied = create_user(group, "allowed", "Sub"), create_user(group, "denied")
    proxy = proxy_with_users(group, allowed, denied)
    assert "no permission" in pull(group, proxy, denied).remark
    redeliver_and_dead_letter(group, client, proxy, allowed)
    assert "cannot acknowledge" not in proxy.tail()
    assert {event.topic for event in group.history.events} == {group.topic}


@peers(brokers=["apache"], clients=["go"])
def test_with_the_documented_grants_a_retry_is_stored_under_its_own_topic(group, client):
    user = create_user(group, "reader", "Sub", "Get")
    redeliver_and_dead_letter(group, client, proxy_with_users(group, user), user)
    fields = {"consumerGroup": "reader", "queueId": 0, "queueOffset": 0, "maxMsgNums": 1, "sysFlag": 4}
    fields |= {"subscription": "*", "subVersion": 0, "commitOffset": 0, "suspendTimeoutMillis": 0}
    (record,) = wire.records(group.request(PULL_MESSAGE, topic=f"%DLQ%{group.name}", **fields).body)
    assert f"RETRY_TOPIC\x01{group.topic}".encode() in wire.properties(record).split(b"\x02")


@peers(brokers=["apache"], clients=["go"])
def test_a_user_who_may_only_subscribe_gets_the_pop_retries_after_a_conversion(group, client):
    group.send(5)
    stuck = group.start(client, proxy_with_users(group, ADMIN).address, user=":".join(ADMIN), work_ms=600_000)
    group.wait(lambda: len(group.history.of("start")) == 5, "delivery")
    stuck.kill()
    group.wait(lambda: group.redeliveries() == 5, "the POP retries")
    group.switch("pull")
    user = create_user(group, "subscriber", "Sub")
    group.start(client, proxy_with_users(group, user, convert=False).address, user=":".join(user))
    group.drain(timeout_s=100)
