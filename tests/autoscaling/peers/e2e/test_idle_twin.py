"""The opposite of test_twin.py: an idle workload handles what a twin with one permanent replica handles, and it also
reaches zero. TWIN_SEED draws the kinds of object and group. Kafka's offsets expire after a minute."""

import concurrent.futures
import dataclasses
import json
import random
import subprocess

import pytest
from kafka_broker import Broker
from support import grpc_servers, java, workers
from test_twin import SEED, KafkaTwins, RocketmqTwins, compare  # noqa: F401

pytestmark = [pytest.mark.long, pytest.mark.seconds(1500), pytest.mark.usefixtures("keda")]
OBJECTS = ["deployment", "formula", "idle-count"]
JOBS = ["job-default", "job-custom", "job-accurate", "job-eager"]


def object_of(kind, twins, triggers):
    triggers = [{"type": "external", "name": f"lag{i}", "metadata": one} for i, one in enumerate(triggers)]
    spec = {"pollingInterval": 2, "maxReplicaCount": 4, "triggers": triggers}
    head = {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": {"name": twins.name}}
    if kind in JOBS:
        container = {"name": "worker", "image": "worker", "command": [*map(str, twins.command(twins.name)), "idle=3"]}
        pod = {
            "metadata": {"labels": {"app": twins.name}},
            "spec": {"containers": [container], "restartPolicy": "Never"},
        }
        strategy = {"strategy": kind.removeprefix("job-"), "customScalingRunningJobPercentage": "1"}
        spec |= {"jobTargetRef": {"template": pod}, "scalingStrategy": strategy}
        return head | {"kind": "ScaledJob", "spec": spec}
    spec |= {"scaleTargetRef": {"name": twins.name}, "cooldownPeriod": 3}
    if kind == "formula":
        formula = " + ".join(trigger["name"] for trigger in triggers)
        spec["advanced"] = {"scalingModifiers": {"formula": formula, "target": "100", "activationTarget": "2"}}
    if kind == "idle-count":
        spec |= {"idleReplicaCount": 0, "minReplicaCount": 1}
    return head | {"spec": spec}


def running_pods(pods):
    return [pod for pod in pods if pod["status"].get("phase") not in ("Succeeded", "Failed")]


@dataclasses.dataclass(frozen=True)
class Kind:
    autoscaler: str
    group: str  # classic, consumer (KIP-848), assign or shared
    has_second_group: bool = False
    has_empty_partition: bool = False

    @property
    def reaches_zero(self):
        """Only a commit renews the offsets of the other groups, so a replica stays. A job cannot."""
        return self.group == "classic" or self.autoscaler in JOBS


class IdleKafkaTwins(KafkaTwins):
    def __init__(self, *arguments, broker, kind):
        protocol = "consumer" if kind.group == "consumer" else "classic"
        super().__init__(*arguments, broker=broker, written_by="manual", policy="earliest", protocol=protocol)
        self.kind = kind
        self.newest = self.newest[: 1 if kind.has_empty_partition else 2]

    def groups_of(self, name):
        return [name, f"{name}.audit"] if self.kind.has_second_group else [name]

    def command(self, group):
        # The manual asks these consumers to commit without a new record.
        recommits = self.kind.group == "assign" or (self.kind.group != "classic" and self.kind.autoscaler in JOBS)
        options = [f"recommit={str(recommits).lower()}", f"assign={2 if self.kind.group == 'assign' else 0}"]
        return [*super().command(",".join(self.groups_of(group))), *options]

    def pods(self, group):
        return running_pods(super().pods(group))

    def autoscale(self, metadata):
        if self.kind.group == "shared":
            self.start_service()
        if self.kind.autoscaler in JOBS:
            self.deployment(self.name).scale(0)
        triggers = [metadata | {"consumerGroup": group, "lagThreshold": "100"} for group in self.groups_of(self.name)]
        self.plane.api.apply(json.dumps(object_of(self.kind.autoscaler, self, triggers)), self.namespace)

    def start_service(self):
        """It always runs, and reads another topic in the workload's group."""
        name = f"service-{self.name}"
        self.kafka.create_topic(name)
        command = [str(word).replace(self.topics[0], name) for word in KafkaTwins.command(self, self.name)]
        spec = {"containers": [{"name": "service", "image": "worker", "command": command}]}
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}
        self.plane.api.apply(json.dumps(pod), self.namespace)

    def expiry(self):
        """Four visits fall due meanwhile, and one may still be starting. Each starts one pod for each group at most."""
        before = set(self.directory.glob(f"{self.name}-*.log"))
        super().expiry()
        started = set(self.directory.glob(f"{self.name}-*.log")) - before
        assert len(started) <= 5 * len(self.groups_of(self.name)), self.kind

    def settle(self):
        pass


class IdlePopTwins(RocketmqTwins):
    def __init__(self, *arguments, server, autoscaler):
        super().__init__(*arguments, server=server, clock=None, written_by="manual")
        self.kind = Kind(autoscaler, "classic")
        self.set_pop_mode("broker-a")
        self.options["mode"] = "pop"

    def autoscale(self, metadata):
        self.plane.api.apply(json.dumps(object_of(self.kind.autoscaler, self, [metadata])), self.namespace)


def check(applications, events):
    def follow(twins):
        twins.start()
        return [twins.go_through(event, at_zero=True) for event in events]

    print(f"TWIN_SEED={SEED}")
    with concurrent.futures.ThreadPoolExecutor(len(applications)) as pool:
        results = list(zip(applications, pool.map(follow, applications), strict=True))
    for twins, outcomes in results:
        print(twins.kind, outcomes)
    assert [
        twins.kind for twins, outcomes in results if any(one.missing or one.extra_repeats for one in outcomes)
    ] == []
    # A new queue starts a visit, which lasts ten minutes.
    awake = [twins.kind for twins, found in results for one in found if not one.slept and one.event != "queue at zero"]
    assert [kind for kind in awake if kind.reaches_zero] == []


def test_kafka(compare, tmp_path):  # noqa: F811
    """Each kind of object has a classic group, and each other kind of group a drawn object."""
    draw = random.Random(SEED)
    pairs = [(autoscaler, "classic") for autoscaler in OBJECTS + JOBS]
    pairs += [(draw.choice([*OBJECTS, draw.choice(JOBS)]), group) for group in ("consumer", "assign", "shared")]
    kinds = [Kind(*pair, draw.random() < 0.3, draw.random() < 0.5) for pair in pairs]
    broker = Broker(tmp_path / "broker")
    broker.settings = {"offsets.retention.minutes": 1, "offsets.retention.check.interval.ms": 1000}
    with broker:
        places = [compare.place(f"{kind.autoscaler}-{kind.group}") for kind in kinds]
        applications = [IdleKafkaTwins(*at, broker=broker, kind=kind) for at, kind in zip(places, kinds, strict=True)]
        check(applications, ["expiry", "expiry"])


def test_rocketmq_pop(compare, tmp_path):  # noqa: F811
    assert java.setup() is None
    subprocess.run([java.SCRIPT, "compile", workers.JAVA_SOURCE], check=True)
    autoscaler = random.Random(SEED).choice(OBJECTS)
    with grpc_servers.two_apache_brokers(tmp_path) as server:
        check([IdlePopTwins(*compare.place("pop"), server=server, autoscaler=autoscaler)], ["restart", "queue"])
