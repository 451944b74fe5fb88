"""Apache slaves on which consumers would miss messages, when their master crashes."""

import contextlib
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from support import acl, codes, gantry, replicas, wire
from test_added_broker import grown  # noqa: F401
from test_equal_successor import Pair

pytestmark = [pytest.mark.long, pytest.mark.seconds(900)]


def test_an_unfit_slave_that_must_win_gets_lower_offsets(grown):  # noqa: F811
    first, second = grown.brokers
    grown.wait_for_alert(True)
    assert "broker 2 is unfit" in grown.run("explain", replicas.SET).stdout
    ready = grown.run("ready", replicas.SET, "--broker", second.address)
    assert (ready.returncode, "unfit" in ready.stdout) == (0, True)
    fields = {"topic": "mixed", "queueId": 0, "consumerGroup": "g"}
    assert grown.call(second, codes.QUERY_CONSUMER_OFFSET, fields).fields["offset"] == "100"

    first.kill()
    replicas.wait_for_state(grown.controllers.list, lambda state: state["address"] == second.address, 60, "a master")
    grown.send("mixed", 0, 10)
    assert grown.offset(codes.GET_MAX_OFFSET, "mixed") - grown.offset(codes.QUERY_CONSUMER_OFFSET, "mixed") == 10


def test_a_slave_that_recovers_its_discarded_tail_is_reported_and_not_switched_to(peer, tmp_path):
    with contextlib.ExitStack() as stack:
        pair = Pair(stack, tmp_path, "minInSyncReplicas=1")
        old, new = pair.master, pair.slave

        def wait_until_alone():
            def is_alone(state):
                return (state["address"], len(state["in_sync"])) == (new.address, 1)

            replicas.wait_for_state(pair.controllers.list, is_alone, 90, "the new master alone")

        def alerts():
            time.sleep(1)
            status = gantry.document("controller", "status", "--endpoints", pair.controllers.addresses)
            return [alert["kind"] for alert in status["alerts"]]

        def send(broker, body):
            for _ in range(4):
                with contextlib.suppress(OSError):  # Without its slave, the master stores it and does not respond.
                    wire.call(broker.address, codes.SEND_MESSAGE_V2, acl.send_fields("t"), body, timeout_s=0.3)

        gantry.command("topic", "create", "t", "--queues", 1, "--namesrv", pair.namesrv)
        pair.send("t", 1)
        new.suspend()
        time.sleep(1.5)
        send(old, b"old")
        old.kill()
        new.resume()
        wait_until_alone()
        old.start().up()
        pair.find_master()
        time.sleep(10)
        assert alerts() == [], "its log is cut, and equals the master's"
        old.kill()
        wait_until_alone()
        send(new, b"new")
        old.start().up()
        pair.find_master()

        wire.wait_until(lambda: "log_mismatch" in alerts(), 60, "the alert")
        refused = pair.switch(check=False)
        assert (refused.returncode, "other messages than the master" in refused.stderr) == (1, True)


def test_a_slave_with_half_a_message_is_reported_until_it_is_restarted(peer, tmp_path):
    with contextlib.ExitStack() as stack:
        trio = Pair(stack, tmp_path, names="abc")
        old, slaves = trio.master, [broker for broker in trio.brokers if broker is not trio.master]

        def stuck():
            time.sleep(1)
            status = gantry.document("controller", "status", "--endpoints", trio.controllers.addresses)
            return [alert["message"] for alert in status["alerts"] if alert["kind"] == "slave_stuck"]

        def send(_):
            with contextlib.suppress(OSError):
                wire.call(old.address, codes.SEND_MESSAGE_V2, acl.send_fields("t"), bytes(1_000_000), timeout_s=1.5)

        gantry.command("topic", "create", "t", "--queues", 1, "--namesrv", trio.namesrv)
        trio.send("t", 8, bytes(1_000_000))
        for slave in slaves:
            slave.suspend()
        with ThreadPoolExecutor(16) as pool:
            list(pool.map(send, range(16)))
        old.kill()
        for slave in slaves:
            slave.resume()

        (message,) = wire.wait_until(stuck, 90, "the alert")
        (slave,) = (one for one in slaves if one.address in message)
        assert slave.address != replicas.state(trio.controllers.leader_address)["address"]
        slave.kill()
        slave.start().up()
        replicas.wait_for_state(trio.controllers.list, lambda state: len(state["in_sync"]) == 2, 120, "its return")
        wire.wait_until(lambda: not stuck(), 30, "the alert's end")
