"""Faults for a ReplicaCluster. Each lasts for a fixed time, so that all controllers face the same, and then heals."""

import contextlib
import shutil
import subprocess
import threading
import time

from . import replica_metadata, replicas


def _down(servers, seconds):
    for server in servers:
        server.kill()
    time.sleep(seconds)
    for server in servers:
        server.start()


def _hung(server, seconds):
    server.suspend()
    time.sleep(seconds)
    server.resume()


def _cut(cluster, one_side, other_side, seconds):
    with cluster.partition(one_side, other_side):
        time.sleep(seconds)


def _isolated(cluster, server, seconds):
    everyone = (cluster.network.hub, *cluster.network.machines)
    _cut(cluster, [server.machine], [machine for machine in everyone if machine is not server.machine], seconds)


def master_killed(cluster):
    """Returns the seconds until a controller named another master, or None if none did while the master was down."""
    master, election_s = cluster.master(), None
    killed = time.monotonic()
    master.kill()
    with contextlib.suppress(AssertionError):
        replicas.wait_for_state(
            cluster.addresses, lambda s: s["master"] and s["address"] != master.address, 10, "a master"
        )
        election_s = round(time.monotonic() - killed, 3)
    time.sleep(max(0, killed + 10 - time.monotonic()))
    master.start()
    return election_s


def master_terminated(cluster):
    """SIGTERM without a drain. Returns as master_killed does."""
    master, began = cluster.master(), time.monotonic()
    stopping = threading.Thread(target=master.terminate, args=(90,))
    stopping.start()
    cluster.wait_for(lambda state: state["master"] and state["address"] != master.address, 60, "another master")
    election_s = round(time.monotonic() - began, 3)
    stopping.join()
    master.start()
    return election_s


def planned_switch(cluster, successor, stall_s=0, stall_after_s=0):
    """Adds metadata to the master, switches at once, and returns the entries that the new master lacks.

    The successor is suspended for `stall_s`, from `stall_after_s` after the request. A negative value is before it.
    """
    master = cluster.master()
    replica_metadata.add(cluster, master, len(cluster.events))
    before = replica_metadata.read(cluster, master)
    stall = threading.Timer(max(0, stall_after_s), _hung, (successor, stall_s))
    if stall_s:
        stall.start()
        time.sleep(max(0, -stall_after_s))
    if cluster.kind == "gantry":
        cluster.command("elect", replicas.SET, "--broker-id", str(cluster.id_of(successor)), "--wait")
    else:
        cluster.designate(successor)
        cluster.wait_for_sync(120)
    if stall_s:
        stall.join()
    assert cluster.master() is successor
    return replica_metadata.lost(before, replica_metadata.read(cluster, successor))


def two_sites(cluster):
    """The master, a slave and the clients lose their link to the other slave and the controllers."""
    near, far = cluster.slaves()
    remote = [far.machine, *(node.machine for node in cluster.controllers)]
    _cut(cluster, [cluster.master().machine, near.machine, cluster.network.hub], remote, 40)


def master_loses_controllers(cluster):
    _cut(cluster, [cluster.master().machine], [node.machine for node in cluster.controllers], 25)


def two_brokers_hang(cluster):
    """The master hangs, and a second later the slave that would be elected. Only the master resumes at first."""
    master, slave = cluster.master(), min(cluster.slaves(), key=cluster.id_of)
    master.suspend()
    time.sleep(1)
    slave.suspend()
    time.sleep(14)
    master.resume()
    time.sleep(25)
    slave.resume()


def slave_vanishes(cluster):
    """Its machine dies without closing a socket, and it returns at another address."""
    slave = cluster.slaves()[0]
    cluster.network.cut(slave.machine)
    slave.kill()
    time.sleep(30)
    cluster.network.readdress(slave.machine)
    cluster.network.heal(slave.machine)
    slave.start_at_new_address().up()
    cluster.wait_for_sync(120)
    time.sleep(2)  # The master adopts the new sync-state set.


def master_keeps_only_clients(cluster):
    master = cluster.master().machine
    _cut(cluster, [master], [machine for machine in cluster.network.machines if machine is not master], 40)


@contextlib.contextmanager
def _writes_lost(cluster, brokers):
    """The block must kill these brokers. They then lack their last seconds of writes, as after a power loss."""
    for broker in brokers:
        broker.suspend()
        subprocess.run(["cp", "-a", broker.directory / "store", broker.directory / "flushed"], check=True)
        broker.resume()
    cluster.wait_for_sends(200)
    time.sleep(2)
    yield
    for broker in brokers:
        shutil.rmtree(broker.directory / "store")
        (broker.directory / "flushed").rename(broker.directory / "store")


def master_returns_short(cluster):
    """The master loses power, and its successor dies before the third broker joins. The old master returns first."""
    master, slaves = cluster.master(), cluster.slaves()
    with _writes_lost(cluster, [master]), cluster.partition([slaves[0].machine], [slaves[1].machine]):
        master.kill()
        cluster.wait_for(lambda state: state["master"] and state["address"] != master.address, 60, "a successor")
        successor = cluster.master()
        time.sleep(2)
        successor.kill()
    master.start().up()
    time.sleep(15)
    successor.start()


def power_loss(cluster):
    """All brokers stop at once. The two that have lost writes return first."""
    master, (slave, whole) = cluster.master(), cluster.slaves()
    with _writes_lost(cluster, [master, slave]):
        for broker in cluster.brokers:
            cluster.network.cut(broker.machine)
        for broker in cluster.brokers:
            broker.kill()
    time.sleep(15)
    for broker in cluster.brokers:
        cluster.network.heal(broker.machine)
    for broker in [master.start(), slave.start()]:
        broker.up()
    time.sleep(15)
    whole.start()


FAULTS = {
    "master-killed": master_killed,
    "master-terminated": master_terminated,
    "master-hangs": lambda cluster: _hung(cluster.master(), 25),
    "master-isolated": lambda cluster: _isolated(cluster, cluster.master(), 30),
    "slave-killed": lambda cluster: _down(cluster.slaves()[:1], 5),
    "slave-hangs": lambda cluster: _hung(cluster.slaves()[0], 40),
    "slave-vanishes": slave_vanishes,
    "master-keeps-only-clients": master_keeps_only_clients,
    "master-loses-slave": lambda cluster: _cut(cluster, [cluster.master().machine], [cluster.slaves()[0].machine], 25),
    "master-loses-leader": lambda cluster: _cut(cluster, [cluster.master().machine], [cluster.leader().machine], 15),
    "master-loses-controllers": master_loses_controllers,
    "two-sites": two_sites,
    "two-brokers-hang": two_brokers_hang,
    "leader-killed": lambda cluster: _down([cluster.leader()], 10),
    "leader-hangs": lambda cluster: _hung(cluster.leader(), 15),
    "leader-isolated": lambda cluster: _isolated(cluster, cluster.leader(), 15),
    "leader-and-master-killed": lambda cluster: _down([cluster.leader(), cluster.master()], 25),
    "controllers-killed": lambda cluster: _down(cluster.controllers, 5),
    "master-returns-short": master_returns_short,
    "power-loss": power_loss,
}
