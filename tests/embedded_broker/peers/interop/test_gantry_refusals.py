"""The tools refuse a change that would cost a group its messages, against both servers."""

import json

import pytest
from support import gantry, wire

pytestmark = pytest.mark.usefixtures("binary")
GET_TOPIC_CONFIG, UPDATE_TOPIC = 351, 17


def run(server, *arguments):
    return gantry.command(*arguments, "--namesrv", server.namesrv, check=False)


def test_a_live_group_is_protected_unless_forced(server):
    topic, group = server.topic(), server.name("group")
    server.start("push", topic, group, tag="A || B").started()
    wire.wait_until(lambda: "A || B" in run(server, "group", "describe", group).stdout, 30, "its consumer")
    consume = "consume", "--topic", topic, "--group", group, "--namesrv", server.namesrv, "--one", "--wait", "1s"
    assert "skip messages" not in gantry.command(*consume, "--tag", "B||A", "--exec", "true").stderr
    refused = gantry.command(*consume, "--tag", "C", "--exec", "true", check=False)
    assert (refused.returncode, "skip messages" in refused.stderr) == (1, True)
    for deletion in ("group", "delete", group), ("topic", "delete", topic):
        refused = run(server, *deletion)
        assert (refused.returncode, "--force" in refused.stderr) == (1, True)
    assert run(server, "topic", "describe", topic).returncode == 0
    assert run(server, "topic", "delete", topic, "--force").returncode == 0
    assert run(server, "group", "delete", group, "--force").returncode == 0


def test_a_reset_does_not_create_a_mistyped_group(server):
    topic, group = server.topic(), server.name("typo")
    reset = "group", "reset", group, "--topic", topic, "--to", "earliest"
    assert "does not exist" in run(server, *reset).stderr
    assert group not in run(server, "group", "list").stdout
    assert run(server, "group", "create", group).returncode == 0
    assert run(server, *reset).returncode == 0


def test_a_bare_create_changes_no_setting(server):
    topic = server.name("kept")
    settings = {"readQueueNums": 4, "writeQueueNums": 4, "perm": 4, "order": True}
    fields = {"topic": topic, "defaultTopic": "TBW102", "topicFilterType": "SINGLE_TAG"}
    assert wire.call(server.broker, UPDATE_TOPIC, fields | {k: json.dumps(v) for k, v in settings.items()}).code == 0
    wire.wait_until(lambda: topic in run(server, "topic", "list").stdout, 30, "the topic")

    def stored():
        return json.loads(wire.call(server.broker, GET_TOPIC_CONFIG, {"topic": topic}).body).items()

    assert run(server, "topic", "create", topic).returncode == 0
    assert stored() >= settings.items()
    assert run(server, "topic", "create", topic, "--queues", 6).returncode == 0
    assert stored() >= (settings | {"readQueueNums": 6, "writeQueueNums": 6}).items()
