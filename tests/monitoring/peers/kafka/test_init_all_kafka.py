"""`gantry init --all` for real Kafka consumers, each of which connects from its pod's address."""

import contextlib
import os
import sys

import pytest
from kafka_broker import until_accepted
from local_kafka import background
from support import kafka_pod, pod_identity
from support.kube_objects import Objects, address_of, bounds_of, groups_of, objects_of
from support.waiting import eventually


class Site(contextlib.ExitStack):
    def __init__(self, gantry, broker, directory):
        super().__init__()
        self.gantry, self.broker, self.directory = gantry, broker, directory
        self.objects = Objects()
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
