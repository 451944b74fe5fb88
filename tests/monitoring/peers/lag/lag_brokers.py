"""Starts the brokers under test, and prepares topics and offsets on them."""

import dataclasses
import json
import re
import time

from support import gantry, java, ports, wire
from support.codes import (
    GET_BROKER_CLUSTER_INFO,
    GET_ROUTEINFO_BY_TOPIC,
    POP_MESSAGE,
    SEND_MESSAGE,
    SET_MESSAGE_REQUEST_MODE,
    UPDATE_AND_CREATE_SUBSCRIPTIONGROUP,
    UPDATE_AND_CREATE_TOPIC,
    UPDATE_CONSUMER_OFFSET,
)
from support.waiting import settles

NAME = "room@a"  # The machine room strategy allocates only the queues of brokers named like this.
# A busy machine must not make the broker drop sends: one-way producers would not notice.
PATIENT = ("brokerFastFailureEnable=false", "osPageCacheBusyTimeOutMills=60000")


@dataclasses.dataclass
class Broker:
    namesrv: str
    address: str
    process: object

    def request(self, code, body=b"", **fields):
        response = wire.call(self.address, code, {key: str(value) for key, value in fields.items()}, body, 60)
        assert response.code == 0, response.remark
        return response

    def update_topic(self, topic, read=2, write=None, perm=6):
        write = write or read
        defaults = {"defaultTopic": "TBW102", "perm": perm, "topicFilterType": "SINGLE_TAG", "order": "false"}
        self.request(UPDATE_AND_CREATE_TOPIC, topic=topic, readQueueNums=read, writeQueueNums=write, **defaults)

        def routed():
            route = wire.call(self.namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": topic}).body.decode()
            return self.address in route and f'"writeQueueNums":{write}' in route

        wire.wait_until(routed, 60, f"the route of {topic}")

    def commit(self, topic, group, offsets=(0, 0)):
        self.request(UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, json.dumps({"groupName": group}).encode())
        for queue, offset in enumerate(offsets):
            self.request(UPDATE_CONSUMER_OFFSET, topic=topic, consumerGroup=group, queueId=queue, commitOffset=offset)

    def switch_to_pop(self, topic, group):
        self.request(
            SET_MESSAGE_REQUEST_MODE, json.dumps({"topic": topic, "consumerGroup": group, "mode": "POP"}).encode()
        )

    def send(self, topic, count, queues=2, first_queue=0, **properties):
        fields = {"producerGroup": "test", "defaultTopic": "TBW102", "defaultTopicQueueNums": 2, "flag": 0}
        fields["properties"] = "".join(f"{key}\1{value}\2" for key, value in properties.items())
        for number in range(count):
            queue = first_queue + number % queues
            self.request(SEND_MESSAGE, b"body", topic=topic, queueId=queue, sysFlag=0, bornTimestamp=1, **fields)

    def pop(self, topic, group, count, invisible_ms, tags="*"):
        """Receives without a heartbeat, as Apache's proxy does for gRPC consumers."""
        fields = {"queueId": -1, "pollTime": 20_000, "bornTime": int(time.time() * 1000), "initMode": 0, "exp": tags}
        self.request(
            POP_MESSAGE, topic=topic, consumerGroup=group, maxMsgNums=count, invisibleTime=invisible_ms, **fields
        )


def registered(namesrv):
    """Broker ids by address."""
    text = wire.quote_keys(wire.call(namesrv, GET_BROKER_CLUSTER_INFO, timeout_s=60).body.decode())
    return {address: int(number) for number, address in re.findall(r'"(\d+)":"([\d.:]+)"', text)}


def start_embedded(stack, directory):
    process = gantry.Broker(gantry.path(), directory / "data", "--name", NAME)
    stack.callback(process.kill)
    return Broker(process.namesrv, process.broker, process)


def start_apache(stack, directory, *settings, version=None):
    """A name server and a broker in one JVM."""
    assert java.setup(version=version) is None
    namesrv, port = ports.free(1), ports.free(4) + 2
    process = java.cluster(directory / "data", namesrv, port, *PATIENT, *settings, version=version)
    stack.callback(process.kill)
    wire.wait_for_broker(f"127.0.0.1:{namesrv}", 90)
    return Broker(f"127.0.0.1:{namesrv}", f"127.0.0.1:{port}", process)


def add_apache(stack, directory, namesrv, *settings):
    port = ports.free(4) + 2
    process = java.broker(directory, port, namesrv, *PATIENT, *settings)
    stack.callback(process.kill)
    return Broker(namesrv, f"127.0.0.1:{port}", process)


def start_dledger(stack, directory):
    """Three replicas. Returns the leader."""
    assert java.setup() is None
    port = ports.free(1)
    stack.callback(java.namesrv(directory / "namesrv", port).kill)
    namesrv = f"127.0.0.1:{port}"
    peers = ";".join(f"n{number}-127.0.0.1:{ports.free(1)}" for number in range(3))
    settings = [f"brokerName={NAME}", "enableDLegerCommitLog=true", "dLegerGroup=test", f"dLegerPeers={peers}"]
    replicas = [add_apache(stack, directory / f"n{n}", namesrv, *settings, f"dLegerSelfId=n{n}") for n in range(3)]
    settles(lambda: 0 in registered(namesrv).values(), True)
    return next(replica for replica in replicas if registered(namesrv).get(replica.address) == 0)
