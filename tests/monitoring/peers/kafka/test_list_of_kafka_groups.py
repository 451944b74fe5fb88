"""`gantry lag` without a group, on Kafka."""

import json
import time

from kafka_cluster import group_at


def listed(gantry, bootstrap, *options):
    done = gantry.run("lag", "--bootstrap-server", bootstrap, "-o", "json", *options)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def test_groups_are_listed_with_the_longest_wait_first(broker, gantry, name):
    old, large = f"{name}-old", f"{name}-large"
    broker.create_topic(old)
    broker.produce(old, [3], timestamp=int(time.time() - 3600) * 1000)
    broker.commit(old, old, [1])
    broker.backlog(large, [50, 50], [10, 10])
    broker.commit(old, large, [50, 45])
    with broker.member(large):
        everything = listed(gantry, broker.bootstrap)
    rows = [(it["group"], it["lag"], it["consumers"]) for it in everything["groups"] if it["group"].startswith(name)]
    assert rows == [(old, 7, 0), (large, 80, 1)]

    def lags(*options):
        return {it["group"]: it["lag"] for it in listed(gantry, broker.bootstrap, *options)["groups"] if it["topics"]}

    assert lags("-t", old) == {old: 2}
    assert lags("-t", large) == lags("--topic-pattern", f"{name}-l.*") == {old: 5, large: 80}
    done = gantry.run("lag", "--bootstrap-server", broker.bootstrap, "-t", f"{name}-typo")
    assert (done.returncode, done.stdout) == (1, "")
    assert "does not exist" in done.stderr


def test_watching_a_stopped_group_shows_that_it_does_not_catch_up(broker, gantry, name):
    broker.backlog(name, [10], [4])
    of_list = listed(gantry, broker.bootstrap, "-t", name, "--watch", "1s")["groups"][0]
    for row in of_list, gantry.lag(broker.bootstrap, name, "--watch", "1s"):
        assert (row["lag"], row["in_per_second"], row["out_per_second"], row["catch_up_seconds"]) == (6, 0, 0, None)


def test_a_silent_broker_makes_the_list_incomplete(cluster, gantry, name):
    cluster.wait_until_healthy()
    cluster.direct.create_topic(name, 2, replica_assignment=[[1], [2]])
    cluster.direct.produce(name, [10, 20])
    for coordinator in 1, 2:
        cluster.direct.commit(group_at(coordinator, name), name, [1, 1])
    assert listed(gantry, cluster.bootstrap, "-t", name)["lag"] == 56
    with cluster.silent_broker():
        document = listed(gantry, cluster.bootstrap, "-t", name)
    assert document["lag"] is None
    assert document["unknown"] == ["a broker did not list its groups in time"]
    [group] = [it for it in document["groups"] if it["group"] == group_at(1, name)]
    assert (group["lag"], group["lag_at_least"], group["certainty"]) == (None, 9, "lower_bound")


def test_a_group_that_has_left_a_topic_follows_one_that_is_behind(broker, gantry, name):
    moved, former, late = f"{name}-moved", f"{name}-former", f"{name}-late"
    for topic, hours in (former, 60), (late, 1):
        broker.create_topic(topic)
        broker.produce(topic, [3], timestamp=int(time.time() - hours * 3600) * 1000)
    broker.backlog(moved, [1], [1])
    for group, topic in (moved, former), (former, former), (late, late):
        broker.commit(group, topic, [1])
    with broker.member(moved):
        groups = listed(gantry, broker.bootstrap, "--include-groups", name)["groups"]
        options = "--include-groups", name, "--exclude-groups", "former$"
        table = gantry.run("lag", "--bootstrap-server", broker.bootstrap, *options).stdout
    assert groups[0]["group"] == late
    left = [(it["group"], topic["topic"]) for it in groups for topic in it["topics"] if topic["left"]]
    assert left == [(moved, former)]
    assert f"left {former}" in table and "2 groups" in table, table


def test_a_topic_gives_the_rows_of_the_whole_list(broker, gantry, name):
    other = f"{name}-other"
    broker.backlog(name, [10])
    broker.backlog(other, [5], [1])
    broker.commit(f"{name}-stopped", name, [4])

    def lags(*options):
        groups = listed(gantry, broker.bootstrap, "--include-groups", name, *options)["groups"]
        return {it["group"]: topic["lag"] for it in groups for topic in it["topics"] if topic["topic"] == name}

    with broker.member(name), broker.member(other):  # The first one has an assignment, but no commit.
        assert lags("-t", name) == lags() == {name: 10, f"{name}-stopped": 6}
