"""A consumer sends its last commits as one-way requests, and disconnects without reading its pending responses."""

import os
import signal
import socket

import pytest
from support import gantry, wire
from support.codes import QUERY_CONSUMER_OFFSET, UPDATE_CONSUMER_OFFSET

QUEUES = range(8)


@pytest.mark.parametrize("through_proxy", [True, False])
def test_commits_behind_unread_responses_arrive(binary, tmp_path, request, through_proxy):
    broker = gantry.Broker(binary, tmp_path)
    request.addfinalizer(broker.stop)
    gantry.command("topic", "create", "orders", "--queues", len(QUEUES), "-n", broker.namesrv)
    gantry.command("send", "-n", broker.namesrv, "-t", "orders", "-c", 80)
    queues = [{"topic": "orders", "consumerGroup": "billing", "queueId": str(queue)} for queue in QUEUES]
    # The server responds to these at once, and its writes fail before it has come to the commits.
    frames = [wire.request(9999, body=bytes(1000))] * 40
    frames += [wire.request(UPDATE_CONSUMER_OFFSET, {**queue, "commitOffset": "1"}, flag=2) for queue in queues]

    with gantry.Proxy(binary, broker.namesrv) as proxy:
        send_signal = proxy.signal if through_proxy else lambda number: os.kill(broker.pid, number)
        if through_proxy:  # The proxy itself rejects a request for an unknown broker.
            frames[:40] = [wire.request(QUERY_CONSUMER_OFFSET, {**queues[0], "bname": "none"})] * 40
        host, port = (proxy.address if through_proxy else broker.broker).split(":")
        send_signal(signal.SIGSTOP)
        try:
            with socket.create_connection((host, int(port))) as client:
                client.sendall(b"".join(frames))
        finally:
            send_signal(signal.SIGCONT)

        def committed():
            return [wire.call(broker.broker, QUERY_CONSUMER_OFFSET, queue).fields.get("offset") for queue in queues]

        wire.wait_until(lambda: committed() == ["1"] * len(QUEUES), 10, "commit of every queue")
