"""Watching a cluster changes nothing in it, shows no secret, and can do without the consumers' reports."""

import contextlib
import json
import urllib.request

import pytest
from lag_brokers import start_apache, start_embedded
from lag_readers import Readers
from request_relay import start_behind_relay
from support import gantry, ports, wire
from support.codes import GET_CONSUMER_RUNNING_INFO, HEART_BEAT
from support.process import Process
from support.reporting_members import Member
from support.scaler_calls import Scaler
from support.waiting import eventually, settles

TABLES = {21: "topicConfigTable", 43: "offsetTable", 201: "subscriptionGroupTable"}
VERSIONS = ["5.3.3", *(pytest.param(version, marks=pytest.mark.long) for version in ("4.8.0", "5.5.1"))]


def trigger(broker, group="billing", topic="orders", **options):
    return {"nameServers": broker.namesrv, "topic": topic, "consumerGroup": group, "lagThreshold": "100", **options}


def metrics_of(scaler):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://{scaler.metrics}/metrics", timeout=30) as response:
        return response.read().decode()


def start_scaler_with_exporter(stack, directory, broker, *flags):
    config = directory / "scaler.yaml"
    config.write_text(json.dumps({"exporter": {"nameServers": broker.namesrv, "interval": "1s"}}))
    scaler = stack.enter_context(Scaler("--config", config, *flags))
    stack.callback(scaler.process.stop)
    eventually(lambda: "gantry_rocketmq_group_lag_messages{" in metrics_of(scaler))
    return scaler


def stored_state(broker):
    tables = {
        name: json.loads(wire.quote_keys(broker.request(code).body.decode()))[name] for code, name in TABLES.items()
    }
    # A broker's own background tasks create these.
    return {name: {k: v for k, v in table.items() if "RMQ_SYS" not in k.upper()} for name, table in tables.items()}


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.seconds(300)
def test_every_reader_works_and_changes_nothing(stack, tmp_path, version):
    broker = start_apache(stack, tmp_path, version=version)
    for topic in ("orders", "empty"):
        broker.update_topic(topic)
        broker.commit(topic, "billing")
    broker.send("orders", 32, TAGS="A")
    before = stored_state(broker)

    scaler = stack.enter_context(Scaler())
    streams = [scaler.watch(group, trigger(broker, group, "empty"), 200) for group in ("billing", "typo", "new")]
    for stream in streams:
        stack.callback(stream.cancel)
        assert not next(stream).result
    readers = Readers(stack, broker.namesrv)
    readers.expect(32, "orders", "billing", includeDelayed="true")
    assert readers.series("gantry_rocketmq_broker_up") == 1
    assert readers.series("gantry_exporter_errors_total", request="producers") is None
    settles(lambda: readers.scaler("orders", "typo", tagFilter="B"), 2)  # Each queue awaits a first commit.
    assert readers.cli("orders", "typo")["lag"] == 32
    assert gantry.document("group", "describe", "billing", "-n", broker.namesrv)["topics"] == ["empty", "orders"]
    gantry.command("topic", "describe", "orders", "-n", broker.namesrv)
    assert "in time" not in gantry.command("doctor", "-n", broker.namesrv, check=False).stdout
    init = ("init", "-n", broker.namesrv, "-g", "billing", "--deployment", "billing", "--watch", "1s")
    assert "kind: ScaledObject" in gantry.command(*init).stdout

    broker.send("empty", 1)
    assert [next(stream).result for stream in streams] == [True] * 3
    assert stored_state(broker) == before


@pytest.mark.long
@pytest.mark.seconds(300)
def test_a_deleted_group_stays_deleted(stack, tmp_path):
    broker = start_apache(stack, tmp_path)
    broker.update_topic("orders")
    broker.commit("orders", "billing")
    stream = stack.enter_context(Scaler()).watch("billing", trigger(broker), 200)
    stack.callback(stream.cancel)
    assert not next(stream).result
    readers = Readers(stack, broker.namesrv)
    eventually(lambda: readers.cycles() >= 2)
    gantry.command("group", "delete", "billing", "--keep-offsets", "-n", broker.namesrv)
    eventually(lambda: readers.cycles() >= 18, "the end of a long poll")
    assert "billing" not in stored_state(broker)["subscriptionGroupTable"]


@pytest.mark.parametrize("switch", ["none", "flag", "variable", "trigger"])
def test_one_setting_stops_the_requests_for_reports(stack, tmp_path, monkeypatch, switch):
    broker, relay = start_behind_relay(stack, tmp_path, "a")
    gantry.command("topic", "create", "orders", "--queues", 1, "-n", broker.namesrv)
    gantry.command("send", "-t", "orders", "-c", 5, "-n", broker.namesrv)
    stack.enter_context(contextlib.closing(Member(broker, 0, "orders", ["billing"], queue=0)))
    flags = ["--no-consumer-reports"] if switch == "flag" else []
    options = trigger(broker, targetDelaySeconds="60")
    if switch == "variable":
        monkeypatch.setenv("GANTRY_CONSUMER_REPORTS", "false")
    if switch == "trigger":
        options["consumerReports"] = "false"
        scaler = stack.enter_context(Scaler())
    else:
        scaler = start_scaler_with_exporter(stack, tmp_path, broker, *flags)
        init = ["init", "-g", "billing", "--deployment", "billing", "--watch", "1s"]
        for command in (["lag", "-t", "orders", "-g", "billing"], ["doctor"], init):
            gantry.command(*command, "-n", broker.namesrv, *flags)
    assert scaler.value("billing", options) > 0
    explanation = gantry.command("explain", "--http", scaler.dashboard).stdout
    assert ("reports are switched off" in explanation) == (switch != "none")
    assert (relay.counts[GET_CONSUMER_RUNNING_INFO] > 0) == (switch == "none")


def test_a_secret_in_a_client_id_is_not_shown(stack, tmp_path):
    broker = start_embedded(stack, tmp_path)
    broker.update_topic("orders")
    broker.commit("orders", "billing")
    consumer = {"groupName": "billing", "consumeType": "CONSUME_ACTIVELY", "messageModel": "CLUSTERING"}
    heartbeat = {"clientID": "192.0.2.1@key|hunter2|billing|7", "consumerDataSet": [consumer]}
    connection = stack.enter_context(wire.Connection(broker.address))
    assert connection.call(HEART_BEAT, body=json.dumps(heartbeat).encode()).code == 0
    for text in (
        metrics_of(start_scaler_with_exporter(stack, tmp_path, broker)),
        gantry.command("group", "describe", "billing", "-n", broker.namesrv).stdout,
        gantry.command("doctor", "--pull-via-pop", "billing", "-n", broker.namesrv, check=False).stdout,
    ):
        assert "key|***|billing|7" in text and "hunter2" not in text
    assert "hunter2" not in broker.process.tail()


def test_short_lived_consumers_do_not_stop_a_scaled_job(stack, tmp_path):
    broker = start_embedded(stack, tmp_path)
    broker.update_topic("orders")
    broker.send("orders", 120)
    options = trigger(broker, scalerAddress="gantry-scaler:6000", includeInFlight="false", consumerReports="false")
    container = {"name": "job", "command": ["gantry", "consume", "-t", "orders", "-g", "billing", "--count", "20"]}
    spec = {"pollingInterval": 3, "maxReplicaCount": 1, "scalingStrategy": {"strategy": "accurate"}}
    spec["jobTargetRef"] = {"template": {"spec": {"restartPolicy": "Never", "containers": [container]}}}
    spec["triggers"] = [{"type": "external", "metadata": options}]
    job = {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledJob", "metadata": {"name": "job"}, "spec": spec}
    (tmp_path / "job.json").write_text(json.dumps(job))
    page = ports.free_address()
    up = Process([gantry.path(), "up", "-f", tmp_path / "job.json", "-n", broker.namesrv, "--http", page])
    stack.callback(up.kill)
    settles(lambda: gantry.document("lag", "-t", "orders", "-g", "billing", "-n", broker.namesrv)["lag"], 0)
    assert "reports are switched off" in gantry.command("explain", "--http", page).stdout


def test_only_a_closed_port_gets_the_advice_to_start_a_server(stack):
    scaler = stack.enter_context(Scaler())
    closed = ports.free_address()
    lag, init = ["lag", "-t", "t", "-g", "g", "-n"], ["init", "-g", "g", "--deployment", "d", "-n"]
    controllers = [["controller", verb, "--endpoints"] for verb in ("status", "sets")] + [["doctor", "--controllers"]]
    for command in (lag, init, ["doctor", "-n"], ["topic", "list", "-n"], ["explain", "--http"], *controllers):
        for address in (closed, scaler.address, scaler.metrics):
            done = gantry.command(*command, address, check=False)
            text = done.stdout + done.stderr
            assert done.returncode != 0 and "running?" not in text, text
            assert ("start one" in text) == (address == closed), text
