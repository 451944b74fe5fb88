"""Changes of master with Apache brokers under load. Every acknowledged message must be stored at the end."""

import os
import pathlib
import re
import subprocess
import time

import pytest
import yaml
from support import gantry, netns, replica_cluster, replica_faults, replica_metadata

pytestmark = [pytest.mark.long, pytest.mark.seconds(1200)]
MANUAL = pathlib.Path(gantry.ROOT / "docs/failover/controller-maintenance.md")


def start_cluster(directory, *settings, **options):
    if reason := netns.lacking():
        pytest.skip(reason)
    return replica_cluster.ReplicaCluster(directory, *settings, **options)


def assert_nothing_lost(cluster):
    events = cluster.count()
    print(*events, sep="\n")
    assert all(event.acknowledged > 0 for event in events), events
    assert [event for event in events if event.lost or event.metadata_lost or event.out_of_sync] == []


def run_pre_stop_hook(cluster, broker):
    """Runs the manual's hook as a kubelet would: on the pod's network, with only the container's environment."""
    container = yaml.safe_load(re.search(r"```yaml\n(.*?)```", MANUAL.read_text(), re.DOTALL)[1])
    values = {"ROCKETMQ_CONTROLLER_ADDR": cluster.endpoints, "POD_IP": broker.machine.address}
    env = {variable["name"]: values[variable["name"]] for variable in container["env"]}
    env["PATH"] = f"{pathlib.Path(gantry.path()).parent}:{os.defpath}"
    with broker.machine:
        subprocess.run(container["lifecycle"]["preStop"]["exec"]["command"], env=env, check=True, timeout=300)


def test_rolling_restart_with_acl_loses_nothing(peer, tmp_path):
    with start_cluster(tmp_path, *replica_cluster.RECOMMENDED, with_acl=True) as cluster:
        cluster.start_producers()
        for broker in cluster.brokers:
            with cluster.event("restart") as event:
                replica_metadata.add(cluster, cluster.master(), len(cluster.events))
                before = replica_metadata.read(cluster, cluster.master())
                run_pre_stop_hook(cluster, broker)
                assert cluster.master() is not broker
                event.metadata_lost = replica_metadata.lost(before, replica_metadata.read(cluster, cluster.master()))
                broker.terminate(90)
                broker.start().up()
        assert_nothing_lost(cluster)


@pytest.mark.parametrize("fault", ["slave-vanishes", "master-returns-short", "power-loss"])
def test_a_set_with_the_recommended_settings_recovers_and_every_message_is_readable(peer, tmp_path, fault):
    with start_cluster(tmp_path, *replica_cluster.RECOMMENDED, version=replica_cluster.NEWEST) as cluster:
        cluster.start_producers()
        with cluster.event(fault):
            replica_faults.FAULTS[fault](cluster)
        assert_nothing_lost(cluster)


def test_partition_switch_and_restore_lose_nothing_on_the_newest_brokers(peer, tmp_path):
    with start_cluster(tmp_path, version=replica_cluster.NEWEST) as cluster:
        cluster.start_producers()
        cluster.command("backup", tmp_path / "backup")
        with cluster.event("two-sites"):
            replica_faults.two_sites(cluster)
        with cluster.event("switch"):
            cluster.command("elect", "broker-a", "--broker-id", str(cluster.id_of(cluster.slaves()[0])), "--wait")
            assert len(cluster.state()["in_sync"]) == 3
        with cluster.event("switch, then the leader is killed"):
            leader = cluster.leader()
            cluster.designate(cluster.slaves()[0])
            time.sleep(0.1)
            leader.kill()
            leader.start()
        before = cluster.state()
        with cluster.event("restore"):
            for node in cluster.controllers:
                node.terminate(60)
            cluster.restore(tmp_path / "backup")
            after = cluster.wait_for(lambda state: state["epoch"] > before["epoch"], 120, "an epoch above the brokers'")
            assert after["master"] == before["master"]
        assert_nothing_lost(cluster)
