"""What `init`, `doctor` and the delay target make of real Kafka Streams applications."""

import contextlib
import os

import pytest
from local_kafka import WORD_COUNT, background, wait_for_log
from support.init_groups import spec_of, trigger_of
from support.waiting import eventually


@pytest.fixture
def start(broker, name, tmp_path):
    """Starts an instance of the application `name`, which reads the 4 partitions of the topic `name`."""
    broker.create_topic(name, 4)
    broker.create_topic(f"{name}.out")
    common = os.environ | {
        "KAFKA_BOOTSTRAP_SERVERS": broker.bootstrap,
        "INPUT_TOPIC": name,
        "OUTPUT_TOPIC": f"{name}.out",
        "RECORD_COST_MS": "0",
        "TMPDIR": str(tmp_path),
        "STREAMS_APPLICATION_ID": name,
        "STREAMS_COMMIT_INTERVAL_MS": "1000",
    }
    with contextlib.ExitStack() as stack:

        def start_instance(instance, **settings):
            log, state = tmp_path / f"{instance}.log", {"STREAMS_STATE_DIR": str(tmp_path / instance)}
            process = stack.enter_context(background([WORD_COUNT, "app"], log, common | state | settings))
            wait_for_log(process, log, "state RUNNING")

        yield start_instance


def init(gantry, broker, name, *arguments, watch="0s"):
    target = ["-g", name, "--deployment", "worker", "--watch", watch]
    return gantry.run("init", "--bootstrap-server", broker.bootstrap, *target, *arguments)


def test_the_maximum_counts_the_tasks_of_all_sub_topologies(gantry, broker, name, start):
    broker.create_topic(f"{name}.more", 4)
    start("a", SPLIT_VALUES="true", STREAMS_NUM_STREAM_THREADS="2", SIDE_TOPIC=f"{name}.more")
    done = eventually(
        lambda: "12 tasks" in (done := init(gantry, broker, name)).stdout and done, "three sub-topologies"
    )
    assert (spec_of(done)["maxReplicaCount"], trigger_of(done)["consumersPerReplica"]) == (6, "2")


def test_a_warm_up_is_named(gantry, broker, name, start):
    broker.create_topic(f"{name}-counts-changelog", 4, config={"cleanup.policy": "compact"})
    broker.produce(f"{name}-counts-changelog", [11_000] * 4, key="old", value=bytes(8))
    start("a")
    start("b")

    def doctor():
        return gantry.run("doctor", "--bootstrap-server", broker.bootstrap, "-g", name).stdout

    findings = eventually(lambda: "warm-up" in (text := doctor()) and text, "warm-up")
    assert "1 of 2 members without a task" in findings and "replicas x threads" not in findings
    assert "lower probing.rebalance.interval.ms" in init(gantry, broker, name).stdout
    assert "the target of 60 s cannot be held when the load rises" in init(gantry, broker, name).stdout
    assert "cannot be held" not in init(gantry, broker, name, "--target-delay=30m").stdout


@pytest.mark.parametrize("protocol", ["classic", "streams"])
def test_a_joined_table_is_a_background_topic(gantry, broker, name, start, protocol):
    table = f"{name}.table"
    broker.create_topic(table, 4, config={"cleanup.policy": "compact"})
    start("a", TABLE_TOPIC=table, STATEFUL="false", STREAMS_GROUP_PROTOCOL=protocol)
    for topic in (table, name):
        broker.produce(topic, [1] * 4, key="word")
    done = eventually(lambda: "backgroundTopics" in (done := init(gantry, broker, name)).stdout and done, "the table")
    assert (trigger_of(done)["backgroundTopics"], spec_of(done)["maxReplicaCount"]) == (table, 4)
    assert "rebalanceCostSeconds" not in trigger_of(done)


def test_a_kip_1071_group_is_recognised(gantry, broker, name, start):
    start("a", STATEFUL="false", STREAMS_GROUP_PROTOCOL="streams")
    broker.produce(name, [1] * 4, key="word")
    done = eventually(lambda: (done := init(gantry, broker, name)).returncode == 0 and done, "first commit")
    assert "4 tasks" in done.stdout and "set --consumers-per-replica" in done.stdout
    assert spec_of(init(gantry, broker, name, "--consumers-per-replica=2"))["maxReplicaCount"] == 2
