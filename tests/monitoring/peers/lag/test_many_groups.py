"""Commands read a cluster's groups once and only as far as they need, and say which ones they could not check."""

import contextlib

import pytest
import yaml
from lag_brokers import Broker, start_apache, start_embedded
from request_relay import start_behind_relay
from support import gantry, init_groups
from support.codes import (
    GET_ALL_CONSUMER_OFFSET,
    GET_CONSUME_STATS,
    GET_CONSUMER_CONNECTION_LIST,
    QUERY_TOPIC_CONSUME_BY_WHO,
)
from support.waiting import settles

GROUPS = 300


@pytest.fixture(scope="module")
def crowded(binary, tmp_path_factory):
    with contextlib.ExitStack() as stack:
        process, relay = start_behind_relay(stack, tmp_path_factory.mktemp("crowded"), "a")
        for number in range(GROUPS // 2):
            gantry.command("topic", "create", f"t{number}", "--queues", 2, "-n", process.namesrv)
        broker = Broker(process.namesrv, process.broker, process)
        broker.send("t1", 10)
        for number in range(GROUPS):
            broker.commit(f"t{number // 2}", f"g{number}")
        yield broker, relay


@pytest.fixture
def relay(crowded):
    crowded[1].counts.clear()
    yield crowded[1]
    crowded[1].faults.clear()


@pytest.fixture
def namesrv(crowded):
    return crowded[0].namesrv


def lags(namesrv, topics):
    return {one["group"]: one["lag"] for one in gantry.document("lag", "-n", namesrv, "-t", topics)["groups"]}


def test_a_topic_costs_only_the_requests_for_its_groups(namesrv, relay):
    assert lags(namesrv, "t1") == {"g2": 10, "g3": 10}
    assert relay.counts.total() < 40, relay.counts


@pytest.mark.parametrize("fault", ["denied", "error", "garbled"])
def test_the_whole_cluster_is_read_if_a_broker_does_not_list_the_groups_of_a_topic(namesrv, relay, fault):
    relay.faults[QUERY_TOPIC_CONSUME_BY_WHO] = fault
    assert lags(namesrv, "t1,t2") == {"g2": 10, "g3": 10, "g4": 0, "g5": 0}


@pytest.mark.parametrize("start", [start_embedded, start_apache], ids=["gantry", "java"])
def test_a_topic_gives_the_rows_of_the_whole_list(stack, tmp_path, start):
    broker = start(stack, tmp_path)
    for topic in ("orders", "other", "%RETRY%pay", "%RETRY%pay_other"):
        broker.update_topic(topic)
        broker.send(topic, 4)
    for topic, group in (("orders", "pay"), ("other", "pay"), ("%RETRY%pay_other", "pay"), ("other", "unrelated")):
        broker.commit(topic, group, (1, 0))
    broker.broker = broker.address
    new = stack.enter_context(init_groups.Group(broker))
    new.join({"orders": "*"})  # It has no offsets yet.

    def rows(*options):
        groups = gantry.document("lag", "-n", broker.namesrv, *options)["groups"]
        return {
            group["group"]: (topic["lag"], group["consumers"], group["retry"])
            for group in groups
            for topic in group["topics"]
            if topic["topic"] == "orders"
        }

    settles(rows, {"pay": (3, 0, 7), new.name: (4, 1, 0)})
    assert rows("-t", "orders") == rows()


def test_a_manifest_of_many_objects_lists_the_members_once(namesrv, relay, tmp_path):
    def scaled_object(number):
        metadata = {"scalerAddress": "gantry:6000", "nameServers": namesrv, "topic": f"t{number}"}
        trigger = {"type": "external", "metadata": metadata | {"consumerGroup": f"g{2 * number}"}}
        spec = {"scaleTargetRef": {"name": f"w{number}"}, "maxReplicaCount": 2, "triggers": [trigger]}
        return {
            "apiVersion": "keda.sh/v1alpha1",
            "kind": "ScaledObject",
            "metadata": {"name": f"w{number}"},
            "spec": spec,
        }

    code, findings = init_groups.doctor(tmp_path / "all.yaml", yaml.safe_dump_all(map(scaled_object, range(20))))
    assert code == 0 and findings.count(" value: ") == 20, findings
    assert GROUPS <= relay.counts[GET_CONSUMER_CONNECTION_LIST] < 2 * GROUPS


def unchecked(namesrv):
    done = gantry.command("doctor", "-n", namesrv, "-o", "json", check=False, timeout_s=120)
    findings = [one for one in yaml.safe_load(done.stdout) if one["check"] == "consumer groups"]
    return done.returncode, {one["state"] for one in findings}, " ".join(one["found"] for one in findings)


def test_doctor_checks_every_group(namesrv, relay):
    assert unchecked(namesrv) == (0, set(), "")
    assert relay.counts[GET_CONSUME_STATS] >= GROUPS


@pytest.mark.parametrize(
    ("request_code", "fault", "code", "state"),
    [
        (GET_ALL_CONSUMER_OFFSET, "silent", 1, "failed"),
        (GET_CONSUMER_CONNECTION_LIST, "silent", 1, "failed"),
        (GET_CONSUME_STATS, "silent", 1, "failed"),
        (GET_ALL_CONSUMER_OFFSET, "denied", 0, "warning"),
        (GET_ALL_CONSUMER_OFFSET, "garbled", 0, "warning"),
        (GET_CONSUMER_CONNECTION_LIST, "denied", 0, "warning"),
    ],
)
def test_a_timeout_fails_the_doctor_and_a_missing_permission_warns(namesrv, relay, request_code, fault, code, state):
    relay.faults[request_code] = fault
    got_code, states, found = unchecked(namesrv)
    assert (got_code, states) == (code, {state}) and "not checked: " in found
    if request_code == GET_CONSUME_STATS:
        assert f"and {GROUPS - 3} more" in found


def test_a_silent_broker_gets_a_bounded_number_of_requests(namesrv, relay):
    relay.faults[GET_CONSUMER_CONNECTION_LIST] = "silent"
    done = gantry.command("group", "list", "-n", namesrv, check=False)
    assert (done.returncode, done.stdout, relay.counts[GET_CONSUMER_CONNECTION_LIST]) == (1, "", 16)
