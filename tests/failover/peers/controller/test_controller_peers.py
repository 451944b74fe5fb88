"""Controllers under real brokers in controller mode: ours, and the real ones, which prove that these fixtures show what they should.
Ours with three nodes and one DLedger node always; the other groups only with --long."""

import contextlib

import pytest

from support import gantry, replicas, wire


def group(kind, size):
    marks = () if (kind, size) == ("gantry", 3) else (pytest.mark.long,)
    return pytest.param((kind, size), id=f"{kind}-{size}", marks=marks)


@pytest.fixture
def two_replicas(request, peer, tmp_path):
    """Controllers, a name server and a set of two brokers that are both in sync."""
    kind, size = request.param
    with replicas.two_in_sync(tmp_path, kind, size) as (controllers, _, brokers):
        yield controllers, brokers


@pytest.mark.seconds(180)
@pytest.mark.parametrize("two_replicas", [group("gantry", 3), group("gantry", 1), group("dledger", 1), group("dledger", 3),
                                          group("jraft", 1), group("jraft", 3)], indirect=True)
def test_given_two_replicas_when_the_master_is_killed_then_the_other_is_elected_and_the_old_one_comes_back_as_a_slave(two_replicas):
    controllers, brokers = two_replicas
    before = replicas.state(controllers.leader_address)
    assert before["in_sync"] == [1, 2]
    old = replicas.by_address(brokers, before["address"])
    new, = (broker for broker in brokers if broker is not old)

    old.kill()
    after, _ = replicas.wait_for_state([controllers.leader_address], lambda s: s["master"] not in (None, before["master"]), 30,
                                       "new master")
    assert after["address"] == new.address
    assert after["epoch"] == before["epoch"] + 1
    assert after["in_sync"] == [after["master"]]
    assert after["in_sync_epoch"] > before["in_sync_epoch"]

    old.start()
    again, _ = replicas.wait_for_state([controllers.leader_address], lambda s: s["in_sync"] == [1, 2], 90, "old master in sync again")
    assert (again["master"], again["epoch"]) == (after["master"], after["epoch"])


@pytest.mark.seconds(150)
@pytest.mark.long
@pytest.mark.parametrize("two_replicas", [group("gantry", 3), group("dledger", 1)], indirect=True)
def test_given_two_replicas_when_the_master_hangs_then_the_other_is_elected_after_its_heartbeat_timeout(two_replicas):
    controllers, brokers = two_replicas
    before = replicas.state(controllers.leader_address)
    hung = replicas.by_address(brokers, before["address"])
    hung.suspend()
    try:
        after, took_s = replicas.wait_for_state([controllers.leader_address], lambda s: s["master"] not in (None, before["master"]), 40,
                                                "new master")
    finally:
        hung.resume()
    assert after["epoch"] == before["epoch"] + 1
    assert took_s > 5  # a heartbeat timeout (10 s) less what had passed of it
    if controllers.kind == "gantry":
        assert took_s < 11  # and at most 100 ms later; the real one finds it by a scan every 5 s
    wire.wait_until(lambda: replicas.state(controllers.leader_address)["in_sync"] == [1, 2], 60, "both in sync")


@pytest.mark.seconds(150)
@pytest.mark.long
@pytest.mark.parametrize("two_replicas", [group("jraft", 3)], indirect=True)
def test_given_the_real_jraft_controller_when_the_master_hangs_then_it_is_not_replaced(two_replicas):
    """Of 5.3.3, whose search for silent brokers never runs there: what our migration guide may promise to mend."""
    controllers, brokers = two_replicas
    before = replicas.state(controllers.leader_address)
    hung = replicas.by_address(brokers, before["address"])
    hung.suspend()
    try:
        with pytest.raises(AssertionError, match="no new master"):
            replicas.wait_for_state(controllers.list, lambda s: s["master"] not in (None, before["master"]), 40, "new master")
    finally:
        hung.resume()


@pytest.mark.seconds(180)
@pytest.mark.long
@pytest.mark.parametrize("is_default", [True, False])
def test_given_apaches_default_settings_then_the_leader_warns_of_lost_messages(peer, tmp_path, is_default):
    settings = ["allAckInSyncStateSet=false", "minInSyncReplicas=1"] if is_default else []
    with replicas.two_in_sync(tmp_path, "gantry", 1, *settings) as (controllers, _, _):
        def warnings():
            return [line for line in controllers.nodes[0].lines if 'a failover of "broker-a" can lose acknowledged messages' in line]

        # The warning about the brokers' version does not depend on their settings, and comes last.
        wire.wait_until(lambda: any("5.3.2 and 5.3.3" in line for line in warnings()), 15, "the warning")
        causes = {line.split("messages: ")[1].split(":")[0] for line in warnings() if "5.3.2 and 5.3.3" not in line}
        assert causes == set(settings)


@pytest.mark.parametrize("kind", ["gantry", "dledger", pytest.param("jraft", marks=pytest.mark.long)])
def test_doctor_warns_of_what_apaches_controllers_lose(peer, tmp_path, kind):
    with contextlib.closing(replicas.Controllers(tmp_path, kind, 1)) as controllers:
        done = gantry.command("doctor", "--controllers", controllers.addresses, check=False, timeout_s=60)
    assert ("drops the POP retries" in done.stdout) == (kind != "gantry"), done.stdout
