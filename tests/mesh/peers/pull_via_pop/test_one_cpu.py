"""The proxy does not block a Java consumer that has one CPU and no offsets yet. See pull_via_pop/queue_starts.h."""

import json
import signal

import pytest
from support import wire
from support.codes import HEART_BEAT, PULL_MESSAGE, QUERY_CONSUMER_OFFSET

pytestmark = pytest.mark.seconds(240)
QUICK = {"embedded-java-lite"}
CASES = [
    pytest.param(broker, client, mode, marks=() if f"{broker}-{client}-{mode}" in QUICK else pytest.mark.long)
    for broker, client in (("embedded", "java"), ("embedded", "4.9.8"), ("apache", "java"), ("apache", "5.5.0"))
    for mode in ("push", "orderly", "lite", "assign")
]


@pytest.mark.parametrize(("broker", "client", "mode"), CASES)
def test_a_new_group_gets_its_messages_without_a_timeout(new_group, monkeypatch, tmp_path, client, mode):
    group = new_group(queues=8)
    proxy = group.proxy()
    if mode == "assign":
        group.switch("pop", "--force")
    monkeypatch.setenv("JAVA_TOOL_OPTIONS", "-XX:ActiveProcessorCount=1")
    group.start(client, proxy.address, mode=mode)
    group.wait(lambda: proxy.converted_groups()[group.name]["consumers"] == 1, "conversion")
    # The other queues stay empty, so the consumer has nothing to commit for them.
    group.drain(group.send(40, ordered=True))
    group.drain(group.send(80, "all"))
    assert "RemotingTimeoutException" not in next(tmp_path.rglob("rocketmq_client.log")).read_text()
    # With assign(), pulls from before the first heartbeat can still be open.
    assert mode == "assign" or group.history.repeats() == 0


def test_a_stopping_proxy_serves_the_first_pull_before_it_moves_a_consumer(new_group):
    group = new_group(queues=1)
    proxy = group.proxy("--linger", "35")
    queue = {"consumerGroup": group.name, "topic": group.topic, "queueId": "0"}
    heartbeat = {"clientID": "c", "consumerDataSet": [{"groupName": group.name, "consumeType": "CONSUME_PASSIVELY"}]}
    with wire.Connection(proxy.address) as connection:
        assert connection.call(HEART_BEAT, {}, json.dumps(heartbeat).encode()).code == 0
        assert "offset" not in connection.call(QUERY_CONSUMER_OFFSET, queue).fields
        proxy.signal(signal.SIGTERM)
        group.wait(lambda: "draining" in proxy.tail(), "start of the drain")
        response = connection.call(PULL_MESSAGE, {**queue, "queueOffset": "0"})
        assert int(response.fields.get("nextBeginOffset", 0)) >= 2**60, response.remark
