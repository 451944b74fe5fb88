"""Apache's name server and one replica set of three brokers. The test administers them without Gantry."""

import json
import os
import pathlib
from collections.abc import Sequence

from support import codes, gantry, ports, replicas, wire
from support.waiting import eventually

from . import workload
from .controllers import Controllers
from .network import Broker

VERSION = "5.5.1"
QUICK_START = "-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote"
JAVA = {"ROCKETMQ_VERSION": VERSION, "PEER_JVM": QUICK_START}
ALL_JARS = {"WITH_PROXY_JARS": "1"}
RECOMMENDED = pathlib.Path(os.environ.get("APPLICATION_BROKER_CONF") or gantry.ROOT / "deploy/rocketmq/broker.conf")
# The launcher departs from Apache's defaults in these settings, and otherwise only in the sizes of files.
DEFAULTS = ("timerFlushIntervalMs=1000", "enablePropertyFilter=false")
PULL_HAS_SUBSCRIPTION = 4


def _texts(fields):
    return {name: str(value) for name, value in fields.items()}


class Cluster:
    def __init__(self, directory, stack, has_gantry_controller, network, security):
        self._directory, self._stack, self._network, self._security = directory, stack, network, security
        self._java = JAVA | {"PEER_JVM": f"{QUICK_START} {security.server_jvm}"}
        if security.server_jvm:  # With the JDK's own TLS, a broker that lacks CPU never catches up with the handshakes.
            self._java |= ALL_JARS
        port = ports.free(1)
        arguments = "namesrv", directory / "namesrv", port, f"bindAddress={network.host}"
        self.name_server = self._own(replicas.Server(*arguments, env=self._java, ready="success"))
        self._nearby_namesrv = f"{network.host}:{port}"
        self.namesrv = network.path_to(self._nearby_namesrv)
        options = security.options("controller")
        self.controllers = Controllers(directory, stack, has_gantry_controller, JAVA, network.host, options)
        self.controllers.leader()
        self.brokers = [self._start_broker(directory / f"broker-{number}") for number in range(3)]
        for broker in self.brokers:
            self._create_users(broker.up().address)
        self.wait_until_in_sync()
        self.second_broker = self.second_address = None

    def _call(self, address, code, fields=None, body=None):
        texts = _texts(fields or {})
        response = wire.call(address, code, texts, json.dumps(body).encode() if body else b"", 30, self._security.admin)
        assert response.code == 0, f"request {code} {texts} to {address}: {response.code} {response.remark}"
        return response

    def _start_broker(self, directory):
        recommended = [line for line in RECOMMENDED.read_text().splitlines() if line and not line.startswith("#")]
        settings = *DEFAULTS, *recommended, *self._security.broker_settings
        servers = self._nearby_namesrv, self.controllers.endpoints
        return self._own(Broker(self._network, directory, *servers, *settings, env=self._java))

    def add_second_broker(self, queues_by_topic: dict[str, int], groups: Sequence[workload.Group]) -> None:
        """It has no replicas. Both it and the replica set get these topics and groups."""
        host, port = self._network.host, ports.free(4) + 2
        settings = "brokerName=broker-b", f"brokerIP1={host}", f"bindAddress={host}", "autoCreateTopicEnable=false"
        # By default, the broker itself would drop a part of the one-way messages that follow its pause.
        settings += "waitTimeMillsInSendQueue=30000", "osPageCacheBusyTimeOutMills=30000"
        settings += *DEFAULTS, *self._security.broker_settings
        arguments = "broker", self._directory / "broker-b", port, self._nearby_namesrv, *settings
        self.second_broker = self._own(replicas.Server(*arguments, env=self._java, ready="The broker[")).up()
        self.second_address = f"{host}:{port}"
        self._create_users(self.second_address)
        for address in (self.master().address, self.second_address):
            self.create_topics(queues_by_topic, address)
            self.create_groups(groups, address)
        for topic in queues_by_topic:
            self.wait_for_route(topic, brokers=2)

    def add_topic_to_second_broker(self, group: workload.Group) -> None:
        self.create_topics({group.topic: 1}, self.second_address)
        for address in (self.master().address, self.second_address):
            self.create_groups([group], address)

    def _create_users(self, address):
        for name, user in self._security.users.items():
            self._call(address, codes.AUTH_CREATE_USER, {"username": name}, user)
            if (policy := self._security.policy(name))["policies"]:
                self._call(address, codes.AUTH_CREATE_ACL, {"subject": policy["subject"]}, policy)

    def update_user(self, name):
        for broker in self.brokers:
            self._call(broker.address, codes.AUTH_UPDATE_USER, {"username": name}, self._security.users[name])

    def lose_machine(self, broker):
        """No peer sees a connection close."""
        self._network.cut(broker.machine)
        broker.kill()

    def start_on_new_machine(self, broker):
        self.brokers[self.brokers.index(broker)] = self._start_broker(broker.directory).up()

    def commit_log_bytes(self):
        response = self._call(self.master().address, codes.GET_BROKER_RUNTIME_INFO)
        return int(json.loads(response.body)["table"]["commitLogMaxOffset"])

    def _own(self, server):
        self._stack.callback(server.kill)
        return server

    def start_apache_proxy(self):
        """Returns its gRPC address."""
        port = ports.free(2)
        arguments = "proxy", self._directory / "apache-proxy", port, self.namesrv, *self._security.apache_proxy_settings
        self._own(replicas.Server(*arguments, env=self._java, ready="startup successfully")).up()
        return f"127.0.0.1:{port + 1}"

    def _state_when(self, condition, what):
        def read():
            states = filter(None, map(replicas.state, self.controllers.addresses))
            return next((state for state in states if state["address"] and condition(state)), None)

        return eventually(read, what)

    def master(self, other_than=None):
        excluded = other_than.address if other_than else None
        state = self._state_when(lambda state: state["address"] != excluded, "a master")
        return replicas.by_address(self.brokers, state["address"])

    def slaves(self):
        master = self.master()
        return [broker for broker in self.brokers if broker is not master]

    def wait_until_in_sync(self):
        self._state_when(lambda state: len(state["in_sync"]) == 3, "three brokers in sync")

    def elect(self, broker):
        broker_id = (broker.directory / "store" / "brokerIdentity").read_text().split("#")[2]
        if self.controllers.is_gantry:
            self.controllers.command("elect", replicas.SET, "--broker-id", broker_id, "--wait")
            return
        leader = self.controllers.addresses[self.controllers.leader_number()]
        fields = {"clusterName": replicas.CLUSTER, "brokerName": replicas.SET, "brokerId": broker_id}
        self._call(leader, codes.CONTROLLER_ELECT_MASTER, fields | {"designateElect": "true"})

    def create_topics(self, queues_by_topic, master=None):
        master = master or self.master().address
        for topic, queues in queues_by_topic.items():
            fields = {"topic": topic, "readQueueNums": queues, "writeQueueNums": queues, "perm": 6, "order": "false"}
            fields |= {"defaultTopic": "TBW102", "topicFilterType": "SINGLE_TAG"}
            if topic == workload.FIFO_TOPIC:
                fields["attributes"] = "+message.type=FIFO"
            self._call(master, codes.UPDATE_AND_CREATE_TOPIC, fields)
        for topic in queues_by_topic:
            self.wait_for_route(topic)

    def wait_for_route(self, topic, brokers=1):
        lookup = self.namesrv, codes.GET_ROUTEINFO_BY_TOPIC, {"topic": topic}
        eventually(lambda: wire.call(*lookup).body.count(b"brokerAddrs") >= brokers, f"route of {topic}")

    def create_groups(self, groups, master=None):
        """They have the topics for retries and dead letters, like groups that have run for a while."""
        master = master or self.master().address
        for group in groups:
            settings = {"groupName": group.name, "consumeMessageOrderly": group.client == "fifo"}
            self._call(master, codes.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, body=settings)
            if group.client == "pop":
                mode = {"topic": group.topic, "consumerGroup": group.name, "mode": "POP"}
                self._call(master, codes.SET_MESSAGE_REQUEST_MODE, body=mode)
        pushed = [group for group in groups if group.client in ("push", "orderly")]
        self.create_topics({f"%{kind}%{group.name}": 1 for group in pushed for kind in ("RETRY", "DLQ")}, master)

    def reset_offsets(self, group, to_ms):
        fields = {"group": group.name, "topic": group.topic, "timestamp": to_ms, "isForce": "true", "queueId": -1}
        self._call(self.master().address, codes.INVOKE_BROKER_TO_RESET_OFFSET, fields)

    def uncommitted(self, group, queues):
        """How many of the topic's messages follow the offsets that the master has stored for the group."""
        master, count = self.master().address, 0
        for number in range(queues):
            queue = {"consumerGroup": group.name, "topic": group.topic, "queueId": number}
            stored = wire.call(master, codes.QUERY_CONSUMER_OFFSET, _texts(queue), credentials=self._security.admin)
            end = self._call(master, codes.GET_MAX_OFFSET, queue)
            count += int(end.fields["offset"]) - int(stored.fields.get("offset", 0))
        return count

    def dead_letters(self, group):
        """The keys in the group's dead-letter topic."""
        master, keys = self.master().address, []
        queue = {"topic": f"%DLQ%{group.name}", "queueId": 0}
        pull = {"consumerGroup": "TOOLS_CONSUMER", "maxMsgNums": 32, "commitOffset": 0, "suspendTimeoutMillis": 0}
        pull |= {"sysFlag": PULL_HAS_SUBSCRIPTION, "subscription": "*", "subVersion": 0, "expressionType": "TAG"}
        while len(keys) < int(self._call(master, codes.GET_MAX_OFFSET, queue).fields["offset"]):
            response = self._call(master, codes.PULL_MESSAGE, queue | pull | {"queueOffset": len(keys)})
            for record in wire.records(response.body):
                pairs = (pair.split("\1", 1) for pair in wire.properties(record).decode().split("\2") if pair)
                keys.append(dict(pairs)["KEYS"])
        return keys
