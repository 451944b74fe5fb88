"""`gantry init --all` for real Kafka consumers, each of which connects from its pod's address."""

import contextlib
import itertools
import os
import re
import socket
import struct
import sys

import pytest
from confluent_kafka import ShareConsumer, admin
from kafka_broker import Broker, results, until_accepted
from local_kafka import background
from support import kafka_pod, pod_identity
from support.kube_objects import Objects, address_of, bounds_of, follow, groups_of, objects_of
from support.waiting import eventually

# The members of an earlier test stay in their groups until their sessions end.
SKIPPED_ADDRESSES = itertools.count(0, 20)


class Site(contextlib.ExitStack):
    def __init__(self, gantry, broker, directory):
        super().__init__()
        self.gantry, self.broker, self.directory = gantry, broker, directory
        self.objects = Objects(next(SKIPPED_ADDRESSES))
        self._library = pod_identity.build(directory)
        self._members = {}
        self._processes = 0

    def run(self, addresses, *members):
        """Starts a process at each address. A member is GROUP:TOPIC[:CLIENT_ID]."""
        for address in addresses:
            self._processes += 1
            environment = os.environ | pod_identity.environment(self._library, "pod", address)
            command = [sys.executable, kafka_pod.__file__, self.broker.bootstrap, *members]
            self.enter_context(background(command, self.directory / f"{self._processes}.log", environment))
            for member in members:
                group = member.partition(":")[0]
                self._members[group] = self._members.get(group, 0) + 1

    def _is_stable(self):
        groups = until_accepted(lambda: self.broker.admin.describe_consumer_groups(list(self._members)))
        return all((len(one.members), one.state.name) == (self._members[one.group_id], "STABLE") for one in groups)

    def init(self, *arguments):
        eventually(self._is_stable, "stable groups", timeout_s=120)
        workloads = self.objects.write(self.directory / "cluster.json")
        command = ["--bootstrap-server", self.broker.bootstrap, "--all", "--workloads", workloads, "--watch=1s"]
        return self.gantry.run("init", *command, *arguments)


@pytest.fixture
def site(gantry, broker, tmp_path):
    with Site(gantry, broker, tmp_path) as running:
        yield running


def test_threads_are_counted_and_no_gateway_is_the_match(site, broker, name):
    objects = site.objects
    broker.create_topic(name, 12)
    broker.create_topic(f"{name}-retry-1", 2)
    site.run(map(address_of, objects.workload("threads", 2)), *[f"{name}.threads:{name}"] * 3, f"{name}.second:{name}")
    site.run(map(address_of, objects.workload("api", 2)), f"{name}.web:{name}")
    objects.service("api")
    retries = f"{name}.retries"
    site.run(map(address_of, objects.workload("retries", 1)), f"{retries}:{name}", f"{retries}:{name}-retry-1")
    # The broker sees only these addresses for the members behind them.
    site.run([address_of(objects.workload("edge", 1)[0])] * 2, f"{name}.behind:{name}")
    objects.service("edge", 9192)
    site.run(["127.0.0.6"], f"{name}.meshed:{name}")
    done = site.init()
    found = objects_of(done)
    assert {workload: (groups_of(one), bounds_of(one)) for workload, one in found.items()} == {
        "threads": ({f"{name}.threads": 3, f"{name}.second": 1}, (1, 12)),
        "api": ({f"{name}.web": 1}, (2, 12)),
        "retries": ({retries: 1}, (1, 12)),
    }
    assert f"{name}.behind is left out: its members connect from Deployment shop/edge, which may be" in done.stderr
    assert f"{name}.meshed is left out: a member has the address 127.0.0.6, as behind Istio" in done.stderr


def test_kedas_trigger_is_converted_only_for_its_own_cluster(site, broker, name):
    broker.create_topic(name, 4)
    for workload, servers in {"here": broker.bootstrap, "mirror": "other.example.com:9092"}.items():
        group = f"{name}.{workload}"
        site.run(map(address_of, site.objects.workload(workload, 1)), f"{group}:{name}")
        options = {"bootstrapServers": servers, "consumerGroup": group, "topic": name, "activationLagThreshold": "3"}
        spec = {"scaleTargetRef": {"name": workload}, "maxReplicaCount": 3, "cooldownPeriod": 77}
        spec["triggers"] = [{"type": "kafka", "name": "lag", "metadata": options}]
        site.objects.add("keda.sh/v1alpha1", "ScaledObject", f"old-{workload}", spec=spec)
    assert site.init().returncode == 1
    found = objects_of(site.init("--take-over"))
    (converted,) = found["old-here"]["spec"]["triggers"]
    assert (converted["type"], converted["name"], bounds_of(found["old-here"])) == ("external", "lag", (0, 3))
    assert converted["metadata"].items() >= {"offsetResetPolicy": "latest", "activationLagThreshold": "3"}.items()
    assert found["old-here"]["spec"]["cooldownPeriod"] == 77
    assert [one["type"] for one in found["old-mirror"]["spec"]["triggers"]] == ["kafka", "external"]


def test_each_group_that_is_left_out_gets_a_true_reason(site, broker, name):
    objects = site.objects
    broker.create_topic(name, 4)
    for pod in objects.workload("masked", 2):
        site.run(["127.0.0.9"], f"{name}.masked:{name}:app-{pod['metadata']['name']}")
    for version, kind in (("core.strimzi.io/v1beta2", "StrimziPodSet"), ("apps.kruise.io/v1alpha1", "CloneSet")):
        pod = objects.pod(objects.add(version, kind, kind.lower()), kind)
        site.run([address_of(pod)], f"{name}.{kind}:{name}")
    broker.commit(f"{name}.job", name, [0])
    with contextlib.closing(ShareConsumer({"bootstrap.servers": broker.bootstrap, "group.id": name})) as consumer:
        consumer.subscribe([name])
        eventually(lambda: broker.produce(name, [1]) or len(consumer.poll(1)), "shared record")
        join_as_connect_worker(broker, f"{name}.workers")
        done = site.init()
    until_accepted(lambda: broker.admin.delete_consumer_groups([name]))  # Later tests count the share groups.
    assert {workload: groups_of(one) for workload, one in objects_of(done).items()} == {"masked": {f"{name}.masked": 1}}
    assert f"Group {name} is left out: group {name} is a share group" in done.stderr
    assert f"{name}.workers" not in done.stderr
    assert re.search(rf"assign their own partitions.*{name}\.job", done.stderr)
    assert f"{name}.StrimziPodSet is left out" in done.stderr
    assert f"-g {name}.StrimziPodSet" not in done.stderr and f"-g {name} " not in done.stderr
    target = objects_of(follow(done, "CloneSet"))["cloneset"]["spec"]["scaleTargetRef"]
    assert target == {"apiVersion": "apps.kruise.io/v1alpha1", "kind": "CloneSet", "name": "cloneset"}


def join_as_connect_worker(broker, group):
    """Sends JoinGroup v0 with Kafka Connect's protocol type."""

    def string(text):
        return struct.pack(">h", len(text)) + text.encode()

    request = struct.pack(">hhi", 11, 0, 1) + string("worker") + string(group) + struct.pack(">i", 60_000)
    request += string("") + string("connect") + struct.pack(">i", 1) + string("sessioned") + struct.pack(">i", 0)
    host, port = broker.bootstrap.split(":")
    with socket.create_connection((host, int(port)), timeout=60) as connection, connection.makefile("rb") as response:
        connection.sendall(struct.pack(">i", len(request)) + request)
        assert struct.unpack(">iih", response.read(10))[2] == 0


def test_a_second_run_adds_topics_and_keeps_edits(site, broker, name):
    for topic in (name, f"{name}-second", f"{name}-retry-1"):
        broker.create_topic(topic, 2)
    addresses = [address_of(pod) for pod in site.objects.workload("worker", 1)]
    site.run(addresses, f"{name}:{name}")
    site.objects.apply(site.init().stdout.replace('targetDelaySeconds: "60"', 'targetDelaySeconds: "20"'))
    before = dict(site.objects.items[-1]["spec"]["triggers"][0]["metadata"])
    site.run(addresses, f"{name}:{name}-second", f"{name}:{name}-retry-1")
    done = site.init()
    (trigger,) = objects_of(done)["worker"]["spec"]["triggers"]
    assert trigger["metadata"] == before | {"topic": f"{name},{name}-second", "followAssignment": "true"}
    site.objects.apply(done.stdout)
    assert site.init().stdout == done.stdout


def test_a_group_that_the_user_may_not_read_stops_nothing(gantry, tmp_path):
    broker = Broker(tmp_path / "broker")
    broker.settings = {
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "allow.everyone.if.no.acl.found": "true",
    }
    with broker, Site(gantry, broker, tmp_path) as site:
        broker.create_topic("orders", 2)
        broker.commit("secret", "orders", [0])
        site.run(map(address_of, site.objects.workload("worker", 1)), "open:orders")
        rule = admin.AclBinding("group", "secret", "literal", "User:other", "*", "read", "allow")
        results(broker.admin.create_acls([rule]))
        eventually(lambda: "Group secret is left out: not authorized" in site.init().stderr, "the listed group")
        assert groups_of(objects_of(site.init())["worker"]) == {"open": 1}
        assert "secret" not in site.init("--exclude-group", "secret").stderr
        single = ["--bootstrap-server", broker.bootstrap, "-g", "open", "--workloads", tmp_path / "cluster.json"]
        assert list(objects_of(gantry.run("init", *single, "--watch=0s"))) == ["worker"]
