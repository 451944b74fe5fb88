"""Controllers at their default settings, without the state of a replica set whose brokers are running."""

import contextlib
import json
import socket
import time

import pytest
from support import codes, gantry, ports, replicas, wire
from support.controller_node import ControllerNode

SET = {"clusterName": replicas.CLUSTER, "brokerName": replicas.SET}


@pytest.fixture(autouse=True)
def default_wait(monkeypatch):
    monkeypatch.delenv("GANTRY_NEW_SET_WAIT")


def start_empty(directory, address, *flags):
    node = ControllerNode(address, "--peers", f"n0-{address}", "--data", directory / "empty", *flags)
    node.wait_until_ready()
    return node


def apply_for_id(node, name, broker_id=1, address="127.0.0.1:9"):
    fields = SET | {"brokerName": name, "appliedBrokerId": str(broker_id), "registerCheckCode": f"{address};1"}
    return wire.call(node.address, codes.CONTROLLER_APPLY_BROKER_ID, fields)


def apply_until_decided(node, name):
    while (response := apply_for_id(node, name)).code == codes.CONTROLLER_NOT_LEADER:
        assert "try again" in response.remark
    return response


def send_heartbeat(connection, broker_id, address, timeout_ms=600_000):
    fields = {"brokerId": str(broker_id), "brokerAddr": address, "heartbeatTimeoutMills": str(timeout_ms)}
    connection.call(codes.BROKER_HEARTBEAT, SET | fields)


def test_a_new_leader_creates_only_the_sets_of_which_it_hears_no_broker(tmp_path):
    with start_empty(tmp_path, ports.free_address()) as node, wire.Connection(node.address) as running:
        assert apply_for_id(node, replicas.SET).code == codes.CONTROLLER_NOT_LEADER
        send_heartbeat(running, 1, "127.0.0.1:1")
        restarted = SET | {"brokerName": "restarted", "brokerId": "1", "brokerAddress": "127.0.0.1:2"}
        wire.call(node.address, codes.CONTROLLER_REGISTER_BROKER, restarted)

        assert apply_until_decided(node, "new").code == 0
        assert "second master" in apply_for_id(node, replicas.SET).remark
        assert "second master" in apply_for_id(node, "restarted").remark

        node.terminate()
        node.start().wait_until_ready()
        assert apply_for_id(node, "new", 2).code == 0, "a known set does not wait"


@pytest.mark.parametrize("old_id", [1, 2], ids=["the new broker's ID", "an ID that was never given"])
def test_a_broker_that_arrives_after_its_set_was_created_again_is_named_no_master(tmp_path, old_id):
    def ask(connection):
        return connection.call(codes.CONTROLLER_GET_REPLICA_INFO, SET).fields.get("masterAddress")

    with contextlib.ExitStack() as stack:
        node = stack.enter_context(start_empty(tmp_path, ports.free_address(), "--new-set-wait", "0s"))
        new, old, without_heartbeats = (stack.enter_context(wire.Connection(node.address)) for _ in range(3))
        assert apply_for_id(node, replicas.SET).code == 0
        send_heartbeat(new, 1, "127.0.0.1:9")
        assert new.call(codes.CONTROLLER_ELECT_MASTER, SET | {"brokerId": "1"}).code == 0
        assert ask(without_heartbeats) == "127.0.0.1:9"

        def answers_while_the_old_broker_runs():
            send_heartbeat(old, old_id, "127.0.0.1:1", timeout_ms=5_000)
            return [ask(connection) for connection in (new, old, without_heartbeats)]

        assert answers_while_the_old_broker_runs() == ["127.0.0.1:9", None, None]
        wire.wait_until(lambda: ask(without_heartbeats), 30, "a response once the old broker is silent")


@pytest.mark.parametrize(
    ("beside_s", "restarts"),
    [(8, False), (8, True), (0, False), (0, True)],
    ids=["an old broker runs on", "an old broker restarts", "a moved member runs", "a moved member restarts"],
)
def test_only_a_moved_member_takes_the_place_of_a_stopped_one(tmp_path, beside_s, restarts):
    """A broker that has run beside the member has another store, which it would cut as the slave of broker 2."""
    claimant = "127.0.0.1:1"
    with contextlib.ExitStack() as stack:
        node = stack.enter_context(start_empty(tmp_path, ports.free_address(), "--new-set-wait", "0s"))
        connections = {broker_id: stack.enter_context(wire.Connection(node.address)) for broker_id in (1, 2)}
        own = stack.enter_context(wire.Connection(node.address))
        for broker_id, connection in connections.items():
            assert apply_for_id(node, replicas.SET, broker_id, f"127.0.0.{broker_id}:9").code == 0
            send_heartbeat(connection, broker_id, f"127.0.0.{broker_id}:9")
        assert connections[2].call(codes.CONTROLLER_ELECT_MASTER, SET | {"brokerId": "2"}).code == 0

        def is_admitted_within(seconds):
            for _ in range(2 * seconds):
                for broker_id, connection in connections.items():
                    send_heartbeat(connection, broker_id, f"127.0.0.{broker_id}:9")
                if restarts:
                    own.call(codes.CONTROLLER_REGISTER_BROKER, SET | {"brokerId": "1", "brokerAddress": claimant})
                else:
                    send_heartbeat(own, 1, claimant)
                (stored,) = gantry.document("controller", "sets", "--endpoints", node.address)
                if stored["replicas"][0]["address"] == claimant:
                    return True
                time.sleep(0.5)
            return False

        assert not is_admitted_within(beside_s)
        connections.pop(1).socket.shutdown(socket.SHUT_RDWR)
        assert is_admitted_within(13) == (beside_s == 0)
        connections.pop(2).socket.shutdown(socket.SHUT_RDWR)
        assert is_admitted_within(13), "without a live member, it follows nobody"


def log_end(broker):
    return json.loads(wire.call(broker.address, codes.GET_BROKER_EPOCH_CACHE).body)["maxOffset"]


@contextlib.contextmanager
def orphaned_set(directory):
    """Two brokers with 200 messages, whose controller is gone: (its address, the name server, master, slave)."""
    with replicas.two_in_sync(directory, "gantry", 1, "allAckInSyncStateSet=true") as (controllers, namesrv, brokers):
        topic = "--namesrv", namesrv, "--topic", "kept"
        wire.wait_until(lambda: gantry.command("topic", "create", *topic, check=False).returncode == 0, 60, "the topic")
        gantry.command("send", *topic, "--count", "200")
        master = replicas.by_address(brokers, replicas.state(controllers.leader_address)["address"])
        controllers.close()
        yield controllers.list[0], namesrv, master, next(broker for broker in brokers if broker is not master)


@pytest.mark.long
@pytest.mark.seconds(600)
def test_an_empty_broker_does_not_take_over_a_running_set(peer, tmp_path):
    with orphaned_set(tmp_path) as (address, namesrv, master, slave), contextlib.ExitStack() as stack:
        stored = log_end(slave)
        assert stored > 0
        # It already requests an ID when the controller starts, before the old brokers have found that.
        empty = replicas.Replica(tmp_path / "empty-broker", namesrv, address)
        stack.callback(empty.kill)
        empty.up()
        node = stack.enter_context(start_empty(tmp_path, address))
        node.wait_for_log("second master")

        master.kill()
        master.start().up()
        time.sleep(40)  # The slave takes its master's address from the name server every 30 s.
        assert gantry.document("controller", "sets", "--endpoints", address) == []
        assert log_end(slave) == stored


@pytest.mark.long
@pytest.mark.seconds(600)
def test_brokers_that_find_the_controller_two_minutes_late_keep_their_messages(peer, tmp_path):
    with orphaned_set(tmp_path) as (_, namesrv, master, slave), contextlib.ExitStack() as stack:
        stored = log_end(slave)
        node = stack.enter_context(start_empty(tmp_path, ports.free_address()))
        empty = replicas.Replica(tmp_path / "empty-broker", namesrv, node.address)
        stack.callback(empty.kill)
        replicas.wait_for_state([node.address], lambda state: state["master"], 90, "a master")

        for broker in master, slave:
            wire.call(broker.address, codes.UPDATE_BROKER_CONFIG, body=f"controllerAddr={node.address}".encode())
        wire.wait_until(lambda: node.status()["unknown_brokers"] or time.sleep(1), 150, "the old brokers")
        time.sleep(60)  # They find the leader within 10 s, poll it every 5 s, and get an address every 30 s.
        assert [log_end(master), log_end(slave)] == [stored, stored]


@pytest.mark.long
@pytest.mark.seconds(600)
def test_an_old_master_that_takes_a_new_brokers_id_keeps_its_messages(peer, tmp_path):
    with orphaned_set(tmp_path) as (_, namesrv, master, slave), contextlib.ExitStack() as stack:
        stored, old_id = log_end(master), stored_id(master)
        slave.kill()
        master.terminate(60)
        node = stack.enter_context(start_empty(tmp_path, ports.free_address(), "--new-set-wait", "0s"))
        new = [replicas.Replica(tmp_path / f"new-{n}", namesrv, node.address) for n in range(2)]
        for broker in new:
            stack.callback(broker.kill)
        replicas.wait_for_state([node.address], lambda state: len(state["in_sync"]) == 2, 120, "the new set")
        next(broker for broker in new if stored_id(broker) == old_id).kill()
        replicas.wait_for_state([node.address], lambda state: state["in_sync"] == [3 - old_id], 60, "one broker")

        old = replicas.Replica(master.directory, namesrv, node.address, port=master.port)
        stack.callback(old.kill)
        old.up()

        def has_outcome():
            time.sleep(1)
            stuck = any(alert["kind"] == "slave_stuck" for alert in node.status()["alerts"])
            return stuck or len(replicas.state(node.address)["in_sync"]) == 2

        wire.wait_until(has_outcome, 120, "the alert, or the old master in the sync-state set")
        assert log_end(old) == stored > 0
        assert replicas.state(node.address)["in_sync"] == [3 - old_id]


def stored_id(broker):
    return int((broker.directory / "store/brokerIdentity").read_text().split("#")[-1])
