"""What the controller tells an operator about its configuration and about brokers it cannot serve. Needs no JVM."""

import contextlib
import json
import socket
import ssl
import urllib.request

import pytest
from support import gantry, ports, wire
from support.codes import (
    BROKER_HEARTBEAT,
    CLEAN_BROKER_DATA,
    CONTROLLER_APPLY_BROKER_ID,
    CONTROLLER_BROKER_NEED_TO_BE_REGISTERED,
    CONTROLLER_INVALID_REQUEST,
    CONTROLLER_REGISTER_BROKER,
    GANTRY_CONTROLLER_IMPORT,
    GET_CONTROLLER_CONFIG,
    NO_PERMISSION,
    UPDATE_CONTROLLER_CONFIG,
)
from support.controller_node import ControllerNode
from support.process import Process

SET = {"clusterName": "Shop", "brokerName": "broker-a"}


def write_properties(directory, peer, *lines):
    file = directory / "controller.properties"
    file.write_text(
        "\n".join(
            [
                f"controllerDLegerPeers=a-{peer}",
                "controllerDLegerSelfId=a",
                f"controllerStorePath={directory}/store",
                *lines,
            ]
        )
    )
    return file


@contextlib.contextmanager
def running(directory, *lines):
    port = ports.free(2)
    address, http = f"127.0.0.1:{port}", f"127.0.0.1:{port + 1}"
    with ControllerNode(address, "--properties", write_properties(directory, address, *lines), "--http", http) as node:
        node.wait_until_ready()
        yield node, http


def get(http, path):
    with urllib.request.urlopen(f"http://{http}{path}", timeout=30) as response:
        return response.read().decode()


def apply_for_id(node, broker_id, names=SET):
    fields = {**names, "appliedBrokerId": str(broker_id), "registerCheckCode": f"127.0.0.1:1;{broker_id}"}
    return wire.call(node.address, CONTROLLER_APPLY_BROKER_ID, fields)


@pytest.mark.parametrize("folder, kind", [("dledger-a", "DLedger"), ("raft_meta", "JRaft")])
def test_java_data_is_reported_until_it_is_imported(tmp_path, folder, kind):
    (tmp_path / "store" / folder).mkdir(parents=True)
    checked = gantry.command("controller", "--check", "--properties", write_properties(tmp_path, "127.0.0.1:9878"))
    assert "gantry controller import --from 127.0.0.1:9878 --endpoints 127.0.0.1:9878" in checked.stderr
    assert "ok" not in checked.stdout.splitlines()

    with running(tmp_path) as (node, http):
        assert "gantry controller import" in node.wait_for_log(f"{kind} data")
        node.wait_for_status(lambda status: status["alerts"], "an alert")
        assert "gantry_controller_import_pending 1" in get(http, "/metrics")
        assert node.doctor()[0] == 1

        # A restarted broker is refused and sends no heartbeats. A new one must not take over its set.
        assert (
            wire.call(
                node.address, CONTROLLER_REGISTER_BROKER, {**SET, "brokerId": "1", "brokerAddress": "127.0.0.1:1"}
            ).code
            == CONTROLLER_BROKER_NEED_TO_BE_REGISTERED
        )
        node.wait_for_status(lambda status: status["unknown_brokers"] == 1, "the refused broker")
        assert "second master" in apply_for_id(node, 1).remark

        imported = {
            "cluster": "Shop",
            "set": "broker-a",
            "next_broker_id": 2,
            "master_id": 1,
            "master_epoch": 1,
            "sync_state_set_epoch": 1,
            "in_sync": [1],
            "replicas": [{"id": 1, "address": "127.0.0.1:1"}],
        }
        wire.call(node.address, GANTRY_CONTROLLER_IMPORT, body=json.dumps({"sets": [imported]}).encode())
        node.wait_for_status(lambda status: not status["alerts"], "no alert")
        assert apply_for_id(node, 2).code == 0


def test_live_broker_of_an_unknown_set_shows_everywhere(tmp_path):
    with running(tmp_path) as (node, http):
        with wire.Connection(node.address) as broker:
            broker.call(
                BROKER_HEARTBEAT,
                {
                    "clusterName": "Shop",
                    "brokerName": "two\nlines",
                    "brokerId": "1",
                    "brokerAddr": "127.0.0.1:1",
                    "heartbeatTimeoutMills": "600000",
                },
            )
            assert r'"two\nlines" id 1' in node.wait_for_log("cannot fail over")
            assert "cannot fail over" in gantry.command("controller", "status", "--endpoints", node.address).stderr
            status = gantry.document("controller", "status", "--endpoints", node.address)
            assert status["nodes"][0]["unknown_brokers"] == 1
            assert [alert["kind"] for alert in status["alerts"]] == ["unknown_brokers"]
            assert json.loads(get(http, "/api/controller"))["alerts"] == status["alerts"]
            assert "gantry_controller_unknown_brokers 1" in get(http, "/metrics")
            assert "cannot fail over" in get(http, "/readyz")
            code, findings = node.doctor()
            assert code == 1 and "gantry controller import" in findings
        node.wait_for_status(lambda status: not status["alerts"], "no alert")
        assert node.doctor()[0] == 0


def test_broker_id_limit_is_announced_before_it_is_reached(tmp_path):
    names = {**SET, "brokerName": "it's"}
    with running(tmp_path) as (node, http):
        assert [apply_for_id(node, n, names).code for n in range(1, 25)] == [0] * 24
        assert r"-bn 'it'\''s' -b '1;2;3;" in node.wait_for_log("24 of 32 broker ids")
        node.wait_for_status(lambda status: status["alerts"], "an alert")
        code, findings = node.doctor()
        assert code == 0 and "24 of 32 broker ids" in findings
        assert "gantry_controller_sets_near_id_limit 1" in get(http, "/metrics")
        assert [apply_for_id(node, n, names).code for n in range(25, 34)] == [0] * 8 + [2005]
        node.wait_for_log("the limit of broker ids")
        wire.call(
            node.address,
            CLEAN_BROKER_DATA,
            {**names, "brokerControllerIdsToClean": "1;2", "isCleanLivingBroker": "true"},
        )
        assert apply_for_id(node, 33, names).code == 0


def test_old_broker_is_told_the_minimum_version(tmp_path):
    with running(tmp_path) as (node, _):
        response = wire.call(node.address, CONTROLLER_REGISTER_BROKER, {**SET, "brokerAddress": "127.0.0.1:1"})
        assert response.code == CONTROLLER_INVALID_REQUEST and "5.1.1 or later" in response.remark
        assert "broker-a" in node.wait_for_log("5.1.1 or later")


def test_tls_on_a_plain_port_is_named(tmp_path):
    with running(tmp_path) as (node, http):
        for address, advice in [(node.address, "--tls-cert"), (http, "use http://")]:
            host, port = address.split(":")
            with socket.create_connection((host, int(port)), 30) as plain, pytest.raises(OSError):
                ssl.create_default_context().wrap_socket(plain, server_hostname=host)
            assert "speaks TLS" in node.wait_for_log(advice)


def test_first_name_of_the_black_list_cannot_be_changed(tmp_path):
    with running(tmp_path, "configBlackList=enableElectUncleanMaster") as (node, _):
        assert (
            wire.call(node.address, UPDATE_CONTROLLER_CONFIG, body=b"enableElectUncleanMaster=true").code
            == NO_PERMISSION
        )
        assert b"enableElectUncleanMaster=false" in wire.call(node.address, GET_CONTROLLER_CONFIG).body


def test_wildcard_bind_address_listens_on_all_interfaces(tmp_path):
    with running(tmp_path, "bindAddress=0.0.0.0") as (node, _):
        node.wait_for_log("listening on all interfaces")
        assert wire.call(node.address.replace("127.0.0.1", "127.0.0.2"), GET_CONTROLLER_CONFIG).code == 0


def test_import_keeps_sets_that_a_restarted_name_server_has_forgotten(tmp_path):
    (tmp_path / "new").mkdir()
    with running(tmp_path) as (old, _), running(tmp_path / "new") as (new, _), contextlib.ExitStack() as stack:
        for name in "ab":
            assert apply_for_id(old, 1, {**SET, "brokerName": name}).code == 0
        namesrv = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        namesrv.settimeout(30)
        addresses = [
            "--from",
            old.address,
            "--endpoints",
            new.address,
            "--namesrv",
            f"127.0.0.1:{namesrv.getsockname()[1]}",
        ]
        importing = Process([gantry.path(), "controller", "import", *addresses])
        stack.callback(importing.kill)
        with namesrv.accept()[0] as connection, connection.makefile("rb") as requests:
            for known in ["ab", "a", "a"]:
                size = requests.read(4)
                request = wire.parse(size + requests.read(int.from_bytes(size, "big")))
                header = json.dumps({"code": 0, "flag": wire.RESPONSE_FLAG, "opaque": request.opaque}).encode()
                table = {name: {"brokerName": name, "cluster": "Shop", "brokerAddrs": {}} for name in known}
                frame = len(header).to_bytes(4, "big") + header + json.dumps({"brokerAddrTable": table}).encode()
                connection.sendall(len(frame).to_bytes(4, "big") + frame)
        namesrv.close()
        old.kill()
        assert importing.wait(60) == 0, importing.tail()
        assert new.status()["sets"] == 2
