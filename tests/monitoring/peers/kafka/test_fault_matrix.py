"""Every fault against every reader. A value is right or unknown, and what does not depend on the fault is right.

Each case starts without lag, so a reader that is out of date shows up as a false zero. With -s it prints its results.
"""

import json
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from confluent_kafka import TopicPartition
from confluent_kafka.admin import NewPartitions, OffsetSpec
from gantry_process import scrape
from kafka_broker import results, until_accepted
from kafka_cluster import group_at
from support import ports
from support.waiting import eventually

pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]
DEFAULT_TIMEOUTS = {"readingMaxAge": "100ms"}
UNKNOWN = "unknown"
# What a reading needs from broker 2: its topic's replicas, and its group's coordinator.
LAYOUTS = {
    "only-replica": ([[1], [2]], 1),
    "leader": ([[2, 1]], 1),
    "coordinator": ([[1]], 2),
    "nothing": ([[1]], 1),
}


class Readers:
    """One topic and group for each layout, and the readers that follow them from before the fault until after it."""

    def __init__(self, cluster, gantry, scaler, exporter_port, prefix):
        self.cluster, self.gantry, self.scaler, self.exporter_port = cluster, gantry, scaler, exporter_port
        self.names = {layout: group_at(LAYOUTS[layout][1], f"{prefix}-{layout}") for layout in LAYOUTS}
        self.lags = dict.fromkeys(LAYOUTS, 0)
        self.outcomes = {}
        for layout, (replicas, _) in LAYOUTS.items():
            self.create(layout, replicas)
        self.wait_until_right()

    def create(self, layout, replicas):
        name = self.names[layout]
        self.cluster.direct.create_topic(name, len(replicas), replica_assignment=replicas)
        self.cluster.direct.commit(name, name, [0] * len(replicas))

    def write(self, partition=0, layouts=LAYOUTS):
        for layout in layouts:
            self.cluster.direct.produce(self.names[layout], [0] * partition + [10])
            self.lags[layout] += 10

    def by_command(self, layout):
        name = self.names[layout]
        bootstrap = ",".join(reversed(self.cluster.addresses))
        done = self.gantry.run("lag", "--bootstrap-server", bootstrap, "-g", name, "-t", name, "-o", "json")
        assert done.returncode in {0, 1}, done.stderr
        lag = json.loads(done.stdout)["lag"] if done.returncode == 0 else None
        return UNKNOWN if lag is None else lag

    def by_scaler(self, layout, scaler=None):
        options = {"offsetResetPolicy": "earliest", "commitIntervalSeconds": "0"}
        value = (scaler or self.scaler).trigger(self.cluster.bootstrap, self.names[layout], **options).value()
        return UNKNOWN if isinstance(value, str) else value

    def by_exporter(self, layout):
        samples, name = scrape(self.exporter_port), self.names[layout]
        committed = samples.get(("kafka_consumergroup_lag_sum", name, name))
        others = samples.get(("gantry_kafka_consumergroup_lag_without_commit", name, name), 0)
        return UNKNOWN if committed is None else committed + others

    def wait_until_right(self, layouts=LAYOUTS):
        for layout in layouts:
            for read in (self.by_scaler, self.by_exporter):
                eventually(lambda read=read, layout=layout: read(layout) == self.lags[layout], f"lag of {layout}")

    def check(self, may_be_unknown=()):
        """Reads all layouts at the same time, so that they share the scaler's batches."""

        def poll(reader, read, layout, times):
            for _ in range(times):
                value = read(layout)
                allowed = {self.lags[layout], UNKNOWN} if layout in may_be_unknown else {self.lags[layout]}
                assert value in allowed, f"{reader}, {layout}"
                self.outcomes.setdefault(f"{reader}: {layout}", set()).add(UNKNOWN if value == UNKNOWN else "right")

        def poll_all(reader, read, times):
            with ThreadPoolExecutor(len(LAYOUTS)) as pool:
                list(pool.map(lambda layout: poll(reader, read, layout, times.get(layout, 1)), LAYOUTS))

        repeated = dict.fromkeys(LAYOUTS, 2) | {"nothing": 15}
        poll_all("scaler", self.by_scaler, repeated)
        with self.gantry.scaler(DEFAULT_TIMEOUTS) as restarted:
            poll_all("restarted scaler", lambda layout: self.by_scaler(layout, restarted), repeated)
        poll_all("lag", self.by_command, {})
        # This topic is written last, so the cycle that has its lag follows all writes.
        eventually(lambda: self.by_exporter("nothing") == self.lags["nothing"], "exporter cycle")
        poll_all("exporter", self.by_exporter, {})


@pytest.fixture(scope="module")
def servers(cluster, gantry):
    port = ports.free(1)
    arguments = ["--bootstrap-server", cluster.bootstrap, "--interval", "1s", "--listen", f"127.0.0.1:{port}"]
    with gantry.scaler(DEFAULT_TIMEOUTS) as scaler, gantry.server(port, "exporter", *arguments):
        yield scaler, port


@pytest.fixture
def readers(cluster, gantry, servers, name):
    following = Readers(cluster, gantry, *servers, name)
    yield following
    cluster.wait_until_healthy()
    print(json.dumps({key: sorted(seen) for key, seen in sorted(following.outcomes.items())}))
    following.write()
    following.wait_until_right()


def test_a_silent_broker(cluster, gantry, readers):
    with cluster.silent_broker():
        readers.write()
        readers.check(may_be_unknown={"only-replica", "leader", "coordinator"})
        eventually(lambda: scrape(readers.exporter_port).get(("gantry_kafka_broker_up", "2")) == 0)
        samples = scrape(readers.exporter_port)
        assert (samples["gantry_kafka_up",], samples["kafka_brokers",], samples["gantry_kafka_broker_up", "1"]) == (
            1,
            2,
            1,
        )
        assert samples["kafka_topic_partition_in_sync_replica", "0", readers.names["leader"]] == 2
        assert samples["gantry_kafka_groups_unread",] >= 1
        log = (gantry.directory / f"{readers.exporter_port}.log").read_text()
        assert f"no response from broker 2 ({cluster.addresses[1]})" in log


def test_a_silent_broker_that_is_the_only_bootstrap_server(cluster, readers):
    trigger = readers.scaler.trigger(cluster.addresses[1], readers.names["nothing"])
    assert trigger.value() == 0
    with cluster.silent_broker():
        readers.write()
        assert [trigger.value() for _ in range(20)] == [10] * 20


def test_a_slow_broker(cluster, readers):
    with cluster.slow_broker():
        readers.write()
        readers.check(may_be_unknown={"only-replica", "leader", "coordinator"})


def test_a_dead_broker(cluster, readers):
    readers.write()
    with cluster.dead_broker():
        readers.check(may_be_unknown={"only-replica", "leader", "coordinator"})
        eventually(lambda: cluster.brokers() == {1})
        readers.wait_until_right({"leader", "coordinator"})


def test_a_broker_that_is_out_of_date(cluster, readers):
    with cluster.outdated_broker():
        cluster.direct.reconnect()
        readers.write()
        # Readers that were connected only to this broker take 20 metadata requests to notice.
        readers.wait_until_right({"leader", "coordinator"})
        readers.check(may_be_unknown={"only-replica"})


@pytest.mark.parametrize("fault", ["dead_controller", "silent_controller", "slow_controller"])
def test_a_failed_controller(cluster, readers, fault):
    with getattr(cluster, fault)():
        readers.write()
        readers.check()


def wait_for_metadata():
    time.sleep(1.1)  # readers cache a small cluster's metadata for a second


def test_added_partitions(cluster, readers):
    name = readers.names["leader"]
    results(cluster.direct.admin.create_partitions([NewPartitions(name, 2, replica_assignment=[[2, 1]])]))
    cluster.direct.reconnect()
    until_accepted(lambda: cluster.direct.admin.list_offsets({TopicPartition(name, 1): OffsetSpec.latest()}))
    readers.write(1, ["leader"])
    wait_for_metadata()
    readers.write(0, ["nothing"])
    readers.check()


def test_a_moved_topic(cluster, readers):
    cluster.move(readers.names["leader"], [1])
    readers.write()
    readers.check()


def test_a_recreated_topic(cluster, readers):
    readers.write(0, ["leader"])
    readers.wait_until_right(["leader"])
    cluster.direct.delete_topic(readers.names["leader"])
    readers.lags["leader"] = 0
    readers.create("leader", [[1], [2]])
    readers.write(1, ["leader"])
    readers.write(1, ["leader"])
    wait_for_metadata()
    readers.write(0, ["nothing"])
    readers.check()
