"""A converted group while its Apache master fails, or does not respond."""

import contextlib
import json
import re
import time

import pytest
from mesh.peers.xds.control_plane import FakeNameServer
from support import gantry
from support.replica_pair import ReplicaPair

ROCKSDB = "popConsumerKVServiceInit=true", "popConsumerKVServiceEnable=true"
# By default, a new slave can be silent for 5 s. The first sends would time out, and their retries be stored too.
PROMPT_SLAVE = "haSendHeartbeatInterval=200"
WARNING = "a failover can lose the messages in progress"


@pytest.fixture
def new_pair(binary, peer, tmp_path):
    with contextlib.ExitStack() as stack:
        yield lambda *settings: ReplicaPair(stack, tmp_path, PROMPT_SLAVE, *settings)


def doctor(group, *options):
    done = group.command("doctor", *options, "-o", "json", check=False, timeout_s=90)
    return [row["found"] for row in json.loads(done.stdout) if row["state"] == "failed"]


def stats(proxy, group):
    return proxy.converted_groups()[group.name]


def hold_messages(pair, group, proxy, client, count=14):
    """Returns a consumer that is stuck on `count` messages, which the slave's offsets have passed."""
    stuck = group.start(client, proxy.address, work_ms=600_000)
    group.send(count)
    group.wait(lambda: len(group.history.of("start")) == count, "delivery")
    group.wait(lambda: pair.offset_sum(pair.slave, group) == count, "offsets on the slave")
    return stuck


@pytest.mark.long
@pytest.mark.seconds(400)
def test_messages_in_progress_survive_the_master_and_their_proxy(new_pair, new_group, client):
    pair = new_pair()
    group = new_group(pair)
    proxy = group.proxy()
    stuck = hold_messages(pair, group, proxy, client)
    assert WARNING not in proxy.tail() and not doctor(group, "--pull-via-pop", group.name)

    for process in pair.master, proxy, stuck:
        process.kill()
    pair.wait_for_new_master()
    pair.slave.start()
    group.start(client, group.proxy().address)
    group.drain(timeout_s=200)


@pytest.mark.long
@pytest.mark.seconds(400)
def test_rocksdb_mode_needs_force_and_a_surviving_proxy_loses_nothing(new_pair, new_group, client):
    pair = new_pair(*ROCKSDB)
    group = new_group(pair)
    proxy = group.proxy("--pull-via-pop-invisible=5s")
    pulling = group.start(client, proxy.address)
    group.wait(lambda: f"group {group.name} is not converted" in proxy.tail(), "the objection")
    assert WARNING in proxy.tail() and group.mode() == "unset"
    pulling.stop()
    assert WARNING in group.command("group", "switch", group.name, "--to", "pop", check=False).stderr
    group.switch("pop", "--force")
    stuck = hold_messages(pair, group, proxy, client)
    assert WARNING in proxy.tail() and WARNING in str(stats(proxy, group)["warnings"])
    assert WARNING in str(doctor(group, "--pull-via-pop", group.name))
    time.sleep(12)  # From its first statistics on, a stuck Go consumer fails to report its state.
    assert WARNING in str(doctor(group))

    pair.master.suspend()  # The election then takes longer than the invisible time.
    pair.wait_for_new_master()
    pair.slave.kill()
    pair.slave.start()
    renewals = stats(proxy, group)["renewals"]
    group.wait(lambda: stats(proxy, group)["renewals"] >= renewals + 2 * len(group.sent), "renewals", 120)
    stuck.kill()
    group.start(client, proxy.address)
    group.drain(timeout_s=200)


@pytest.mark.long
@pytest.mark.seconds(400)
def test_a_surviving_proxy_skips_the_replay_but_not_a_later_reset(new_pair, new_group, client):
    pair = new_pair()
    group = new_group(pair, queues=4)
    proxy = group.proxy()
    group.start(client, proxy.address, work_ms=20)
    group.drain(group.send(20, "first"))
    group.wait(lambda: pair.offset_sum(pair.slave, group) == 20, "offsets on the slave")

    def slave_is_behind():
        group.drain(group.send(150, f"more{len(group.sent)}"))
        group.wait(lambda: stats(proxy, group)["held_messages"] == 0, "acknowledgements")
        return len(group.sent) - pair.offset_sum(pair.slave, group) >= 150

    group.wait(slave_is_behind, "a slave with old offsets")
    pair.master.kill()
    pair.wait_for_new_master()
    group.wait(lambda: stats(proxy, group)["messages"] >= len(group.sent) + 150, "replay")
    pair.slave.start()
    pair.wait_for_sync()
    # Until now the master has dropped the acknowledgements, because it had too few replicas.
    group.wait(lambda: stats(proxy, group)["redeliveries"] >= 150, "redeliveries", 120)
    group.drain(group.send(20, "later"), 120)
    skipped = int(re.search(r"^gantry_proxy_pop_skipped_total\S* (\d+)", proxy.get("/metrics"), re.M)[1])
    print(f"skipped {skipped}, repeated {group.history.repeats()}")
    assert skipped >= 300 and group.history.repeats() == 0

    time.sleep(2)  # The proxy skips for 30 s after the outage, and the redeliveries took about that long.
    group.history.done.clear()
    group.command("group", "reset", group.name, "--topic", group.topic, "--to", "earliest")
    group.drain(timeout_s=120)


def test_doctor_does_not_call_a_group_unknown_while_its_broker_hangs(binary):
    with FakeNameServer() as broker, FakeNameServer({"a": {"0": broker.address}}) as namesrv:
        broker.hung = True
        command = "doctor", "--pull-via-pop", "g", "--namesrv", namesrv.address, "-o", "json"
        done = gantry.command(*command, check=False, timeout_s=60)

    findings = {row["check"]: row for row in json.loads(done.stdout)}
    assert done.returncode == 1 and findings["broker a"]["found"].startswith("cannot be checked")
    assert findings["group g"]["found"].startswith("not checked")
    assert "name" not in findings["group g"]["advice"]
