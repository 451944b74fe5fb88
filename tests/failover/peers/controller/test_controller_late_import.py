"""docs/failover/controller-migration.md, "If the Java controllers are already stopped", with real peers."""

import contextlib
import shlex

import pytest
from support import gantry, replicas, wire
from support.codes import GET_ALL_TOPIC_CONFIG
from support.controller_node import ControllerNode
from support.process import Process


def succeeds(*arguments):
    return gantry.command(*arguments, check=False).returncode == 0


def send_messages(namesrv, brokers):
    """Stores 50 messages and returns the options that name their topic."""
    topic = ["--namesrv", namesrv, "--topic", "kept"]
    wire.wait_until(lambda: succeeds("topic", "create", *topic, "--queues", "1"), 60, "the topic")
    wire.wait_until(
        lambda: all(b'"kept"' in wire.call(b.address, GET_ALL_TOPIC_CONFIG).body for b in brokers),
        60,
        "its replication",
    )
    gantry.command("send", *topic, "--count", "50")
    return topic


@pytest.mark.long
@pytest.mark.seconds(900)
@pytest.mark.parametrize("kind", ["dledger", "jraft"])
def test_import_after_gantry_was_started_without_one(peer, tmp_path, kind):
    with replicas.two_in_sync(tmp_path, kind, 1) as (old, namesrv, brokers), contextlib.ExitStack() as stack:

        def wait_for_set(wanted, what):
            return replicas.wait_for_state(old.list, wanted, 180, what)[0]

        topic = send_messages(namesrv, brokers)
        before = replicas.state(old.leader_address)

        # The mistake: Gantry starts on the Java controller's file and store, and then the master restarts.
        old.close()
        properties = tmp_path / "controller-0" / "controller.conf"
        node = stack.enter_context(ControllerNode(old.list[0], "--properties", properties))
        advice = node.wait_for_log("has not been imported").split("`")[1]
        command = shlex.split(advice.replace("NAMESRV_HOST:9876", namesrv))[1:]
        node.wait_for_status(lambda status: status["unknown_brokers"] == 2, "both unknown brokers")
        assert "no Java controller is running" in gantry.command(*command, check=False).stderr
        master = replicas.by_address(brokers, before["address"])
        master.kill()

        node.terminate()
        old.nodes[0].start().up()
        master.start().up()
        wait_for_set(lambda state: state["master"] and len(state["in_sync"]) == 2, "recovery under Java")
        importing = Process([gantry.path(), *command])
        stack.callback(importing.kill)
        importing.wait_for(lambda process: any("Now stop all" in line for line in process.err), 60, "the prompt")
        old.close()
        node.start()
        assert importing.wait(120) == 0, importing.tail()
        node.wait_for_status(lambda status: status["brokers_alive"] == 2 and not status["alerts"], "no alert")

        imported = wait_for_set(lambda state: state["master"] and len(state["in_sync"]) == 2, "both in sync")
        replicas.by_address(brokers, imported["address"]).kill()
        wait_for_set(lambda state: state["master"] not in (None, imported["master"]), "a new master")
        messages = gantry.lines("consume", *topic, "--group", "late", "--mode", "pull", "--count", "50", timeout_s=120)
        assert len(messages) == 50


@pytest.mark.long
@pytest.mark.seconds(400)
def test_replication_resumes_after_the_master_restarted_without_a_controller(peer, tmp_path):
    with replicas.two_in_sync(tmp_path, "gantry", 1) as (controllers, namesrv, brokers):
        topic = send_messages(namesrv, brokers)
        before = replicas.state(controllers.leader_address)
        master = replicas.by_address(brokers, before["address"])

        controllers.close()
        master.kill()
        master.start().up()
        controllers.nodes[0].start().up()

        after, _ = replicas.wait_for_state(
            controllers.list,
            lambda state: state["in_sync_epoch"] > before["in_sync_epoch"] and len(state["in_sync"]) == 2,
            90,
            "both in sync again",
        )
        assert after["epoch"] > before["epoch"]
        messages = gantry.lines("consume", *topic, "--group", "g", "--mode", "pull", "--count", "50", timeout_s=120)
        assert len(messages) == 50


@pytest.mark.long
@pytest.mark.seconds(900)
def test_registering_brokers_again_keeps_the_messages(peer, tmp_path):
    with replicas.two_in_sync(tmp_path, "dledger", 1) as (old, namesrv, brokers):
        topic = send_messages(namesrv, brokers)
        master = replicas.by_address(brokers, replicas.state(old.leader_address)["address"])
        slave = next(broker for broker in brokers if broker is not master)
        old.close()
        with ControllerNode(old.list[0], "--properties", tmp_path / "controller-0" / "controller.conf") as node:
            node.wait_for_status(lambda status: status["unknown_brokers"] == 2, "both unknown brokers")
            for broker in brokers:
                broker.terminate(60)
            store = master.directory / "store"
            for file in [store / "brokerIdentity", *store.glob("epochFileCheckpoint*")]:
                file.unlink()
            master.start()
            replicas.wait_for_state(old.list, lambda state: state["address"] == master.address, 180, "the master")
            (slave.directory / "store").rename(slave.directory / "old-store")
            slave.start()
            replicas.wait_for_state(old.list, lambda state: len(state["in_sync"]) == 2, 180, "both in sync")
            wire.wait_until(
                lambda: b'"kept"' in wire.call(slave.address, GET_ALL_TOPIC_CONFIG).body, 60, "the topic on the slave"
            )
            master.kill()
            replicas.wait_for_state(old.list, lambda state: state["address"] == slave.address, 60, "a new master")
            messages = gantry.lines("consume", *topic, "--group", "g", "--mode", "pull", "--count", "50", timeout_s=120)
            assert len(messages) == 50
