"""Planned switches of Apache brokers under load. Messages, topics, groups and offsets must all arrive."""

import concurrent.futures
import shutil
import subprocess
import time

import pytest
from support import gantry, netns, replica_cluster, replica_faults, replica_metadata, replicas, wire
from support.codes import GET_BROKER_CONFIG

pytestmark = [pytest.mark.long, pytest.mark.seconds(900)]


def start_cluster(directory, **options):
    if reason := netns.lacking():
        pytest.skip(reason)
    return replica_cluster.ReplicaCluster(directory, **options)


def assert_nothing_lost(cluster):
    events = cluster.count()
    print(*events, sep="\n")
    assert all(event.acknowledged > 0 for event in events), events
    assert [event for event in events if event.lost or event.metadata_lost or event.out_of_sync] == []


def config_files(cluster):
    return [path.read_text() for broker in cluster.brokers for path in sorted(broker.directory.rglob("broker.conf"))]


def stall_once_the_master_is_stopped(cluster, pool):
    successor = cluster.slaves()[0]
    done = pool.submit(
        cluster.command, "elect", replicas.SET, "--broker-id", str(cluster.id_of(successor)), check=False
    )
    while replicas.state(cluster.addresses[0])["master"]:
        assert not done.done(), done.result()
    successor.suspend()
    return successor, done


def test_a_stalled_successor_and_a_killed_leader_lose_nothing_and_change_no_setting(peer, tmp_path):
    with (
        start_cluster(tmp_path, version=replica_cluster.NEWEST) as cluster,
        concurrent.futures.ThreadPoolExecutor() as pool,
    ):
        cluster.start_producers(bulk=True)
        configs = config_files(cluster)
        assert len(configs) == 3
        with cluster.event("the successor stalls") as event:
            event.metadata_lost = replica_faults.planned_switch(cluster, cluster.slaves()[0], 1, -0.05)

        master = cluster.master()
        with cluster.event("the successor does not catch up"):
            successor, done = stall_once_the_master_is_stopped(cluster, pool)
            assert done.result().returncode == 1
            assert f"the master is broker {cluster.id_of(master)}" in done.result().stderr
            cluster.wait_for_sends()
            successor.resume()
        with cluster.event("the leader is killed while the master is stopped"):
            leader = cluster.leader()
            successor, done = stall_once_the_master_is_stopped(cluster, pool)
            time.sleep(0.5)
            leader.kill()
            cluster.wait_for_sends()
            successor.resume()
            leader.start()
            assert done.result().returncode == 1
        assert cluster.master() is master
        assert "stopped for a planned switch" in cluster.command("explain", replicas.SET).stdout
        assert config_files(cluster) == configs
        assert_nothing_lost(cluster)


def test_topics_that_slaves_of_533_drop_are_reported_and_carried_over(peer, tmp_path):
    with start_cluster(tmp_path, flags=["--tune-brokers"]) as cluster:
        master = cluster.master()
        for number in range(40):
            replica_metadata.create_topic(cluster, master, f"orders-{number}", 1 + number % 5, "+message.type=FIFO")
        before = replica_metadata.read(cluster, master)
        cluster.start_producers()

        def alerted():
            time.sleep(1)
            status = cluster.command("status", check=False)
            return "of its master" in status.stdout + status.stderr

        wire.wait_until(alerted, 120, "the alert")
        doctor = gantry.command("doctor", "--namesrv", cluster.namesrv, timeout_s=120, check=False)
        assert doctor.returncode == 1
        assert "set broker-a replicas" in doctor.stdout
        assert "messages survive" not in doctor.stdout

        with cluster.event("drain") as event:
            drained = cluster.command("drain", "--broker", master.address)
            print(drained.stderr)
            event.metadata_lost = replica_metadata.lost(before, replica_metadata.read(cluster, cluster.master()))
        assert b"haSendHeartbeatInterval=200\n" in cluster.call(master, GET_BROKER_CONFIG).body
        wire.wait_until(alerted, 120, "the alert under the new master")
        with cluster.event("the master is killed") as event:
            replica_faults.master_killed(cluster)
            topics = {key: value for key, value in before.items() if key[0] == "topic"}
            event.metadata_lost = replica_metadata.lost(topics, replica_metadata.read(cluster, cluster.master()))
        assert_nothing_lost(cluster)


def test_a_user_without_rights_on_topics_and_groups_still_switches(peer, tmp_path):
    with start_cluster(tmp_path, version=replica_cluster.NEWEST, with_acl="cluster") as cluster:
        cluster.start_producers()
        master = cluster.master()
        with cluster.event("drain"):
            replica_metadata.add(cluster, master, 0)
            topics = {key: value for key, value in replica_metadata.read(cluster, master).items() if key[0] == "topic"}
            print(cluster.command("drain", "--broker", master.address).stderr)
        assert cluster.master() is not master
        assert not replica_metadata.lost(topics, replica_metadata.read(cluster, cluster.master()))
        assert_nothing_lost(cluster)


def test_a_learner_another_drain_and_a_master_that_shuts_down(peer, tmp_path):
    with start_cluster(tmp_path, version=replica_cluster.NEWEST, flags=["--tune-brokers"]) as cluster:
        cluster.add_learner()
        cluster.start_producers()
        master = cluster.master()
        with cluster.event("drain"):
            cluster.command("drain", "--broker", master.address, "--min-in-sync", "3")
        with cluster.event("elect"):
            cluster.command("elect", replicas.SET, "--broker-id", str(cluster.id_of(cluster.slaves()[-1])), "--wait")
        other = ("drain", "--broker", next(one.address for one in cluster.brokers if one is not master), "--timeout")
        refused = cluster.command(*other, "2s", check=False)
        assert refused.returncode == 1
        assert f"another drain has claimed {master.address}" in refused.stderr
        cluster.command("drain", "--cancel", "--broker", master.address)
        with cluster.event("the other drain"):
            cluster.command(*other, "60s")
        with cluster.event("SIGTERM"):
            replica_faults.master_terminated(cluster)
        assert any("has closed its port" in line for node in cluster.controllers for line in node.lines)
        assert_nothing_lost(cluster)


@pytest.mark.seconds(3600)  # The released binary may have to be built first.
def test_a_leader_of_the_last_release_ends_the_stop_of_a_switch(peer, tmp_path):
    released = subprocess.check_output([gantry.ROOT / "tools/released-binary"], text=True).strip()
    with start_cluster(tmp_path, released=released) as cluster, concurrent.futures.ThreadPoolExecutor() as pool:
        cluster.start_producers()
        new = cluster.controllers[0]
        if cluster.leader() is not new:
            cluster.command("transfer", "n0")
        with cluster.event("switch") as event:
            event.metadata_lost = replica_faults.planned_switch(cluster, cluster.slaves()[0])
            states = [replicas.state(address) for address in cluster.addresses]
            assert states == [states[0]] * 3
        with cluster.event("the leader is killed while the master is stopped"):
            successor, _ = stall_once_the_master_is_stopped(cluster, pool)
            time.sleep(0.5)
            new.kill()
            successor.resume()
        with cluster.event("switch under the old leader"):
            drained = cluster.command("drain", "--broker", cluster.master().address)
            assert "is unknown" not in drained.stderr
        assert_nothing_lost(cluster)


def test_brokers_that_restart_confirm_a_restored_state(peer, tmp_path):
    with start_cluster(tmp_path, version=replica_cluster.NEWEST) as cluster:
        cluster.start_producers()
        first = cluster.master()
        cluster.command("backup", tmp_path / "backup")
        with cluster.event("switch"):
            replica_faults.planned_switch(cluster, cluster.slaves()[0])
        with cluster.event("restore"):
            for server in (*cluster.controllers, *cluster.brokers):
                server.kill()
            cluster.restore(tmp_path / "backup")
            cluster.leader()
            first.start().up()
            assert b"brokerRole=SLAVE" in cluster.call(first, GET_BROKER_CONFIG).body
            assert replicas.state(cluster.addresses[0])["master"] is None
            for broker in cluster.brokers:
                if broker is not first:
                    broker.start()
        assert_nothing_lost(cluster)


def test_a_restored_set_with_a_replaced_disk_fails_over(peer, tmp_path):
    with start_cluster(tmp_path, version=replica_cluster.NEWEST) as cluster:
        cluster.start_producers()
        with cluster.event("replaced disk"):
            slave = cluster.slaves()[0]
            slave.kill()
            shutil.rmtree(slave.directory / "store")
            slave.start().up()
        cluster.command("backup", tmp_path / "backup")
        with cluster.event("restore"):
            for node in cluster.controllers:
                node.kill()
            cluster.restore(tmp_path / "backup")
        with cluster.event("killed master"):
            master = cluster.master()
            master.kill()
            cluster.wait_for(lambda state: state["master"] and state["address"] != master.address, 60, "a successor")
            master.start()
        assert_nothing_lost(cluster)
