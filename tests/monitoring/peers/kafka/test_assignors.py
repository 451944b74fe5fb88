"""A group that reads several topics is sized by what its assignor would give to further members."""

import contextlib

import pytest
import yaml
from confluent_kafka import Consumer
from kafka_broker import closing_together
from support.init_groups import comment_on, doctor, spec_of
from support.waiting import eventually

THRESHOLD = 1000
# With three members, every one of these gives each member one partition of each topic, or could do so.
ASSIGNORS = {
    "range": ({"partition.assignment.strategy": "range"}, 3),
    "roundrobin": ({"partition.assignment.strategy": "roundrobin"}, 12),
    "cooperative-sticky": ({"partition.assignment.strategy": "cooperative-sticky"}, 12),
    "kip-848-uniform": ({"group.protocol": "consumer"}, 12),
    "kip-848-range": ({"group.protocol": "consumer", "group.remote.assignor": "range"}, 3),
}


@pytest.fixture
def topics(broker, name):
    """Four topics of three partitions, each with a large backlog of the group `name`."""
    names = [f"{name}.{letter}" for letter in "abcd"]
    for topic in names:
        broker.backlog(topic, [201] * 3)
        broker.commit(name, topic, [1] * 3)
    return names


@contextlib.contextmanager
def members(broker, group, subscriptions, settings):
    common = {"bootstrap.servers": broker.bootstrap, "group.id": group, "enable.auto.commit": False}
    with closing_together([Consumer(common | settings) for _ in subscriptions]) as consumers:
        for consumer, subscription in zip(consumers, subscriptions, strict=True):
            consumer.subscribe(subscription)

        def is_balanced():
            for consumer in consumers:
                consumer.poll(0.05)
            return all(len(consumer.assignment()) == 12 // len(consumers) for consumer in consumers)

        eventually(is_balanced, "even assignment")
        yield


def init(gantry, broker, group, *options):
    target = ["-g", group, "--deployment=worker", "--watch=0s"]
    return gantry.run("init", "--bootstrap-server", broker.bootstrap, *target, *options)


@pytest.mark.parametrize("assignor", ASSIGNORS)
def test_the_size_and_the_maximum_follow_the_assignor(gantry, broker, name, topics, assignor):
    settings, useful = ASSIGNORS[assignor]
    with members(broker, name, [topics] * 3, settings), gantry.scaler() as scaler:
        done = eventually(lambda: "(assignor" in (done := init(gantry, broker, name)).stdout and done, "stable group")
        assert spec_of(done)["maxReplicaCount"] == useful
        assert not comment_on(done, "maxReplicaCount").startswith("ASSUMED")
        options = {"lagThreshold": str(THRESHOLD), "targetDelaySeconds": "10", "replicaCapacity": "1"}
        trigger = scaler.trigger(broker.bootstrap, name, topic=",".join(topics), **options)
        eventually(lambda: trigger.value() == useful * THRESHOLD, "every replica that can work")


@pytest.mark.parametrize(
    ("assignor", "maximum", "warns"), [("roundrobin", 3, True), ("roundrobin", 8, False), ("range", 3, False)]
)
@pytest.mark.usefixtures("topics")
def test_doctor_warns_of_a_maximum_that_counts_one_topic(gantry, broker, name, tmp_path, assignor, maximum, warns):
    with members(broker, name, [[f"^{name}.*"]], ASSIGNORS[assignor][0]):
        manifest = yaml.safe_load(init(gantry, broker, name).stdout)
        manifest["spec"]["maxReplicaCount"] = maximum
        _, findings = doctor(tmp_path / "object.yaml", manifest)
    assert ("warning worker maximum" in findings and "raise it to 12" in findings) == warns, findings


@pytest.mark.parametrize(
    ("assignor", "client", "capacity", "warns"),
    [
        ("cooperative-sticky", "consumer-billing-1", [], True),
        ("cooperative-sticky", "consumer-billing-1", ["--capacity=5"], True),
        ("cooperative-sticky", "consumer-billing-1", ["--capacity=50"], False),
        ("cooperative-sticky", "rdkafka", [], False),
        ("roundrobin", "consumer-billing-1", [], False),
    ],
)
def test_init_warns_of_long_polls_in_a_cooperative_rebalance(
    gantry, broker, name, topics, assignor, client, capacity, warns
):
    with members(broker, name, [topics], ASSIGNORS[assignor][0] | {"client.id": client}):
        done = init(gantry, broker, name, *capacity)
    assert ("lower max.poll.records" in done.stdout) == warns
    if warns:
        behavior = spec_of(done)["advanced"]["horizontalPodAutoscalerConfig"]["behavior"]
        assert behavior["scaleUp"] == {"policies": [{"type": "Pods", "value": 12, "periodSeconds": 15}]}


def test_listeners_with_their_own_topics_add_up(gantry, broker, name, topics):
    with members(broker, name, [topics[:2], topics[2:]], ASSIGNORS["range"][0]):
        assert spec_of(init(gantry, broker, name))["maxReplicaCount"] == 6


def test_a_delay_target_sizes_each_listener_by_itself(gantry, broker, name, topics):
    """Each pod has both listeners, and each listener's three partitions need three pods."""
    with members(broker, name, [topics[:2], topics[2:]], ASSIGNORS["range"][0]), gantry.scaler() as scaler:
        options = {"lagThreshold": str(THRESHOLD), "targetDelaySeconds": "10", "replicaCapacity": "1"}
        trigger = scaler.trigger(broker.bootstrap, name, topic=",".join(topics), **options)
        eventually(lambda: trigger.value() == 3 * THRESHOLD, "a replica for each partition of a listener")


@pytest.mark.usefixtures("topics")
def test_without_members_the_larger_maximum_is_assumed(gantry, broker, name):
    done = init(gantry, broker, name)
    assert spec_of(done)["maxReplicaCount"] == 12
    assert comment_on(done, "maxReplicaCount").startswith("ASSUMED")
