"""Retry topics and the gaps of a compacted topic are no work. test_streams_tasks.py covers tables."""

import concurrent.futures

from support.init_groups import spec_of, trigger_of
from support.waiting import eventually


def init(gantry, broker, group, watch="0s"):
    target = ["-g", group, "--deployment=worker", f"--watch={watch}"]
    return gantry.run("init", "--bootstrap-server", broker.bootstrap, *target)


def test_records_in_a_retry_topic_ask_for_no_replicas(gantry, broker, scaler, name):
    retry, dead = f"{name}-retry", f"{name}-dlt"
    broker.backlog(name, [1] * 3, [1] * 3)
    for topic in (retry, dead):
        broker.backlog(topic, [901] * 4)
        broker.commit(name, topic, [1] * 4)
    done = init(gantry, broker, name)
    written = trigger_of(done) | {"replicaCapacity": "1", "targetDelaySeconds": "10"}
    assert (written["topic"], written["followAssignment"], spec_of(done)["maxReplicaCount"]) == (name, "true", 3)
    assert retry not in done.stdout and dead not in done.stdout
    threshold = int(written["lagThreshold"])

    as_work = scaler.trigger(broker.bootstrap, name, **written | {"backgroundTopics": "none"})
    as_written = scaler.trigger(broker.bootstrap, name, **written)
    listed = {"topic": f"{name},{retry},{dead}", "backgroundTopics": f"{dead},{retry}", "followAssignment": "false"}
    as_listed = scaler.trigger(broker.bootstrap, name, **written | listed)
    eventually(lambda: as_written.value() is not None and as_work.value() == 11 * threshold, "a replica per partition")
    assert 0 < as_written.value() <= threshold
    assert 0 < as_listed.value() <= threshold
    assert as_written.active() is True


def test_a_compacted_topic_gives_no_capacity(gantry, broker, name):
    broker.create_topic(name, config={"cleanup.policy": "compact"})
    broker.produce(name, [5000], key="key")
    with (
        broker.member(name, {"enable.auto.commit": True, "auto.commit.interval.ms": 1000}) as consumer,
        concurrent.futures.ThreadPoolExecutor() as pool,
    ):
        running = pool.submit(init, gantry, broker, name, watch="15s")
        while concurrent.futures.wait([running], 0.05).not_done:
            consumer.poll(0)
    done = running.result()
    assert "replicaCapacity" not in trigger_of(done) and trigger_of(done)["lagThreshold"] == "100"
    assert f"No replicaCapacity: {name} is compacted" in done.stdout


def test_init_warns_of_static_members(gantry, broker, name):
    broker.backlog(name, [1, 1], [1, 1])
    with broker.member(name, {"group.instance.id": "worker-0"}):
        assert "cannot be held across a scale-in unless session.timeout.ms" in init(gantry, broker, name).stdout
