"""SQL filters, request-reply, recall and light queues of `gantry broker`, compared with the Apache broker."""

import json
import random
import struct
import uuid

import pytest
from support import gantry, java, ports, wire
from support.codes import (
    CHECK_CLIENT_CONFIG,
    GET_CONSUMER_CONNECTION_LIST,
    GET_MAX_OFFSET,
    GET_ROUTEINFO_BY_TOPIC,
    HEART_BEAT,
    PULL_MESSAGE,
    SEND_MESSAGE,
    SEND_REPLY_MESSAGE,
    UPDATE_AND_CREATE_TOPIC,
    VIEW_BROKER_STATS_DATA,
)
from support.servers import gantry_running, java_running

PARSE_FAILED = 23
RESULTS = {"request": "pong", "sql": "[m3, m5]", "invalid-sql": "23", "light-queue": "boxed at 0", "recall": "[kept]"}
LONG = pytest.mark.long


@pytest.fixture(scope="module")
def embedded(binary, tmp_path_factory):
    with gantry_running(None, binary, tmp_path_factory.mktemp("embedded")) as server:
        yield server


@pytest.fixture(scope="module")
def apache(peer, tmp_path_factory):
    features = ["enablePropertyFilter", "enableLmq", "enableMultiDispatch", "recallMessageEnable"]
    with java_running(None, tmp_path_factory.mktemp("apache"), *(f"{name}=true" for name in features)) as server:
        yield server


@pytest.fixture(params=["embedded", pytest.param("apache", marks=LONG)])
def either(request):
    return request.getfixturevalue(request.param)


def new_topic(server):
    topic = server.name("features")
    fields = {"topic": topic, "defaultTopic": "TBW102", "readQueueNums": "1", "writeQueueNums": "1", "perm": "6"}
    assert (
        server.request(UPDATE_AND_CREATE_TOPIC, {**fields, "topicFilterType": "SINGLE_TAG", "order": "false"}).code == 0
    )
    wire.wait_until(lambda: wire.call(server.namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": topic}).code == 0, 30, "route")
    return topic


def send(server, topic, properties, code=SEND_MESSAGE):
    """Writes booleans as the C++ client does."""
    properties = {**properties, "UNIQ_KEY": uuid.uuid4().hex}
    fields = dict.fromkeys(["queueId", "sysFlag", "bornTimestamp", "flag", "unitMode", "batch"], "0")
    fields |= {"producerGroup": "p", "topic": topic, "defaultTopic": "TBW102", "defaultTopicQueueNums": "1"}
    fields["properties"] = "".join(f"{name}\x01{value}\x02" for name, value in properties.items())
    return server.request(code, fields, body=b"x")


def topic_with(server, messages):
    topic = new_topic(server)
    for properties in messages:
        assert send(server, topic, properties).code == 0
    wire.wait_until(lambda: server.queue_sum(GET_MAX_OFFSET, topic, queues=1) == len(messages), 30, "indexed messages")
    return topic


def select(connection, topic, expression):
    """The offsets that pass the filter, or None if it is rejected."""
    subscription = {"topic": topic, "expressionType": "SQL92", "subString": expression}
    check = json.dumps({"clientId": "c", "group": "g", "subscriptionData": subscription}).encode()
    if connection.call(CHECK_CLIENT_CONFIG, {}, check).code == PARSE_FAILED:
        return None
    fields = dict.fromkeys(["queueId", "queueOffset", "commitOffset", "suspendTimeoutMillis", "subVersion"], "0")
    fields |= {"consumerGroup": "g", "topic": topic, "maxMsgNums": "32", "sysFlag": "4"}
    response = connection.call(PULL_MESSAGE, {**fields, "expressionType": "SQL92", "subscription": expression})
    return [struct.unpack_from(">q", record, 20)[0] for record in wire.records(response.body)]


def random_filter(rng, depth):
    if depth and rng.random() < 0.6:
        form = rng.choice(["{} AND {}", "{} or {}", "({}) AND NOT ({})", "NOT ({})", "NOT {}", "({}) = ({})"])
        return form.format(random_filter(rng, depth - 1), random_filter(rng, depth - 1))
    values = ["a", "b"] * 8 + ["0", "5", "-3", "7L", "5000000000", "2.5", "5.", "1e1"] * 2
    values += ["absent", "-a", "0.0", "'5'", "'abc'", "TRUE", "false", "NULL"]
    left, right, high = rng.choices(values, k=3)
    negation, text = rng.choice(["", "NOT "]), rng.choice(["'a'", "'5'", "''", "'abc'", "'it''s'"])
    forms = [f"{operator} {right}" for operator in ["=", "<>", "<", "<=", ">", ">="]]
    forms += [f"{negation}{operator} {text}" for operator in ["CONTAINS", "STARTSWITH", "ENDSWITH"]]
    forms += [f"{negation}BETWEEN {right} AND {high}", f"{negation}IN ({text}, 'true')", f"IS {negation}NULL", ""]
    return f"{left} {rng.choice(forms)}"


def check_java_client(server, directory, version, steps):
    source = java.SCRIPT.parent / "programs" / "BrokerFeatures.java"
    client = java.program(source, directory, server.namesrv, new_topic(server), *steps, version=version)
    try:
        client.wait_for(lambda process: any(line.startswith(steps[-1]) for line in process.out), 70, "last step")
    finally:
        client.kill()
    printed = [line.strip() for line in client.out if line.startswith(tuple(steps))]
    assert printed == [f"{step}: {RESULTS[step]}" for step in steps], client.tail()


@LONG
def test_the_default_java_client(peer, either, tmp_path):
    # In 5.3.3, request() stops waiting once the request is sent, with any broker. The other versions cover it.
    check_java_client(either, tmp_path, None, list(RESULTS)[1:])


@LONG
@pytest.mark.parametrize(("version", "steps"), [("4.9.8", list(RESULTS)[:-1]), ("5.5.0", list(RESULTS))])
def test_other_client_versions(peer, embedded, tmp_path, version, steps):
    check_java_client(embedded, tmp_path, version, steps)


@LONG
def test_random_filters_select_what_apache_selects(embedded, apache):
    rng = random.Random(1)
    values = ["5", "+5", "05", " 5", "5.0", "5d", "-3", "0", "2.5", "1e1", "5000000000", "NaN", "abc", "it's", "True"]
    messages = [{}, {"a": "5"}, *({"a": value, "b": rng.choice(values)} for value in values * 2)]
    ours, theirs = topic_with(embedded, messages), topic_with(apache, messages)
    with wire.Connection(embedded.broker) as left, wire.Connection(apache.broker) as right:
        filters = [random_filter(rng, 2) for _ in range(2000)]
        results = [(text, select(left, ours, text), select(right, theirs, text)) for text in filters]
    differences = [f"{text}: {got}, not {expected}" for text, got, expected in results if got != expected]
    assert not differences, "\n".join(sorted(differences, key=len)[:20])
    assert sum(0 < len(expected or []) < len(messages) for _, _, expected in results) > 300


def test_a_reply_without_a_connected_requester_fails(either):
    for properties in [{}, {"REPLY_TO_CLIENT": "nobody"}]:
        assert send(either, "DefaultCluster_REPLY_TOPIC", properties, SEND_REPLY_MESSAGE).code == 1


def test_heartbeats_can_give_enums_by_ordinal(either):
    consumer = {"groupName": "cpp", "consumeType": 1, "messageModel": 1, "consumeFromWhere": 4}
    with wire.Connection(either.broker) as connection:
        heartbeat = json.dumps({"clientID": "c", "consumerDataSet": [consumer]}).encode()
        assert connection.call(HEART_BEAT, {}, heartbeat).code == 0
        group = json.loads(connection.call(GET_CONSUMER_CONNECTION_LIST, {"consumerGroup": "cpp"}).body)
    assert group["consumeType"] == "CONSUME_PASSIVELY"
    assert group["messageModel"] == "CLUSTERING"
    assert group["consumeFromWhere"] == "CONSUME_FROM_FIRST_OFFSET"


def test_statistics_count_stored_and_delivered_messages(embedded):
    topic = topic_with(embedded, [{"n": n} for n in range(5)])
    with wire.Connection(embedded.broker) as connection:
        assert select(connection, topic, "n >= 3") == [3, 4]
    for name, key, count in [("TOPIC_PUT_NUMS", topic, 5), ("GROUP_GET_NUMS", f"{topic}@g", 2)]:
        assert (
            json.loads(embedded.request(VIEW_BROKER_STATS_DATA, {"statsName": name, "statsKey": key}).body)["statsDay"][
                "sum"
            ]
            == count
        )


def test_routes_have_the_advertised_port(binary, tmp_path):
    address = f"localhost:{ports.free(1)}"
    broker = gantry.Broker(binary, tmp_path, "--advertise", address)
    try:
        assert f'"{address}"' in wire.call(broker.namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": "TBW102"}).body.decode()
    finally:
        broker.stop()
