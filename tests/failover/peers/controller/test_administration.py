"""Who may administer controllers that have no operators' keys."""

import contextlib
import json
import socket

import pytest
from support import codes, gantry, replicas, wire

CHANGE_MEMBERS, BOOTSTRAP, FORCE_MASTER, SWITCH_MASTER = 19011, 19014, 19021, 19023
SET = {"clusterName": "c", "brokerName": "a"}
CHANGE = json.dumps({"cluster": "c", "set": "a", "broker_id": 1}).encode()
FOR_THE_LEADER = {
    "members": (CHANGE_MEMBERS, {}, b'{"change": "remove", "name": "n7"}'),
    "elect --force": (FORCE_MASTER, {}, CHANGE),
    "clean live brokers": (codes.CLEAN_BROKER_DATA, SET | {"isCleanLivingBroker": "true"}, b""),
}
RESTRICTED = FOR_THE_LEADER | {
    "settings": (codes.UPDATE_CONTROLLER_CONFIG, {}, b"automaticRemedies=true"),
    "bootstrap": (BOOTSTRAP, {}, b""),
}
OPEN = {
    "read settings": (codes.GET_CONTROLLER_CONFIG, {}, b""),
    "clean dead brokers": (codes.CLEAN_BROKER_DATA, SET | {"isCleanLivingBroker": "false"}, b""),
    "planned switch": (SWITCH_MASTER, {}, CHANGE),
}


@pytest.fixture(scope="module")
def controllers(tmp_path_factory):
    with contextlib.closing(replicas.Controllers(tmp_path_factory.mktemp("controllers"), "gantry", 3)) as group:
        yield group


@pytest.fixture
def as_istio(monkeypatch):
    """Istio's sidecar delivers the connections of other pods from this address."""
    connect = socket.create_connection
    monkeypatch.setattr(socket, "create_connection", lambda *a, **k: connect(*a, **k, source_address=("127.0.0.6", 0)))


def follower_of(controllers):
    address = controllers.list[(controllers.leader() + 1) % 3]
    wire.wait_until(lambda: wire.call(address, replicas.METADATA).fields.get("controllerLeaderAddress"), 30, "a leader")
    return address


@pytest.mark.parametrize("name", RESTRICTED)
def test_another_host_is_refused(controllers, as_istio, name):
    response = wire.call(controllers.leader_address, *RESTRICTED[name])
    assert (response.code, "127.0.0.6" in response.remark) == (codes.NO_PERMISSION, True)


@pytest.mark.parametrize("name", RESTRICTED)
def test_the_same_host_is_admitted(controllers, name):
    assert "operators' keys" not in (wire.call(controllers.leader_address, *RESTRICTED[name]).remark or "")


@pytest.mark.parametrize("name", FOR_THE_LEADER)
def test_a_follower_names_the_leader(controllers, as_istio, name):
    response = wire.call(follower_of(controllers), *FOR_THE_LEADER[name])
    assert (response.code, controllers.leader_address in response.remark) == (codes.CONTROLLER_NOT_LEADER, True)


@pytest.mark.parametrize("name", OPEN)
def test_other_requests_stay_open_at_any_node(controllers, as_istio, name):
    assert "operators' keys" not in (wire.call(follower_of(controllers), *OPEN[name]).remark or "")


def test_a_command_finds_the_leader_among_its_endpoints(controllers):
    endpoints = f"{follower_of(controllers)};{controllers.leader_address}"
    done = gantry.command("controller", "members", "remove", "n7", "--endpoints", endpoints, check=False)
    assert "n7 is not a member" in done.stderr
