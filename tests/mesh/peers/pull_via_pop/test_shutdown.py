"""A consumer's last commit counts, whether it arrives before or after its UNREGISTER_CLIENT."""

import json
import socket

import pytest
from support import wire
from support.codes import HEART_BEAT, PULL_MESSAGE, QUERY_CONSUMER_OFFSET, UNREGISTER_CLIENT, UPDATE_CONSUMER_OFFSET

ONE_WAY = 2
COMMITS_AND_SUSPENDS = "3"


def join_and_pull(connection, group, queue):
    """Returns the virtual offset after the one message that it has received."""
    subscription = {"topic": group.topic, "subString": "*", "expressionType": "TAG"}
    consumer = {"groupName": group.name, "consumeType": "CONSUME_PASSIVELY", "subscriptionDataSet": [subscription]}
    heartbeat = {"clientID": "leaver", "consumerDataSet": [consumer]}
    assert connection.call(HEART_BEAT, {}, json.dumps(heartbeat).encode()).code == 0
    offset = connection.call(QUERY_CONSUMER_OFFSET, queue).fields["offset"]
    pull = {**queue, "queueOffset": offset, "commitOffset": offset, "maxMsgNums": "1", "subVersion": "0"}
    pull |= {"sysFlag": COMMITS_AND_SUSPENDS, "suspendTimeoutMillis": "1000"}
    response = group.wait(lambda: (it := connection.call(PULL_MESSAGE, pull)).code == 0 and it, "a message")
    return response.fields["nextBeginOffset"]


@pytest.mark.parametrize("is_orderly", [False, True], ids=["concurrent", "orderly"])
@pytest.mark.parametrize("disconnects", [False, True], ids=["stays", "disconnects"])
@pytest.mark.parametrize("steps", ["commit,unregister", "unregister,commit", "unregister"])
def test_only_an_uncommitted_message_goes_to_the_successor(new_group, steps, disconnects, is_orderly):
    group = new_group(queues=1)
    group.send(1)
    # The message comes back within the test's timeout only if the proxy releases it.
    proxy = group.proxy("--pull-via-pop-invisible", "5m", *(("--pull-via-pop-orderly", group.name) * is_orderly))
    queue = {"consumerGroup": group.name, "topic": group.topic, "queueId": "0"}
    with wire.Connection(proxy.address) as connection:
        commit = {**queue, "commitOffset": join_and_pull(connection, group, queue)}
        frames = {
            "commit": wire.request(UPDATE_CONSUMER_OFFSET, commit, flag=ONE_WAY),
            "unregister": wire.request(UNREGISTER_CLIENT, {"clientID": "leaver", "consumerGroup": group.name}),
        }
        connection.socket.sendall(b"".join(frames[step] for step in steps.split(",")))
        assert connection.receive().code == 0
        if disconnects:
            connection.socket.shutdown(socket.SHUT_RDWR)
        if "commit" in steps:
            group.wait(lambda: group.lag()["lag"] == 0, "the acknowledgement", timeout_s=20)
            assert group.redeliveries() == 0
        else:
            group.start("go", proxy.address)
            group.drain(timeout_s=30)
