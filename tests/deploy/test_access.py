"""Open ports are named in the log and by `gantry doctor`, keys come from files, and foreign text stays text."""

import contextlib
import json
import urllib.request

import pytest
import yaml
from support import acl, gantry, grpc_calls, ports, wire
from support.codes import GET_BROKER_CONFIG, GET_CONTROLLER_CONFIG, GET_MAX_OFFSET, HEART_BEAT, NO_PERMISSION
from support.process import Process
from support.scaler_calls import Scaler

ROOT = gantry.ROOT
FORGED = "x\n[info] forged\x1b[2J\x9b"
ESCAPED = r"x\n[info] forged\u001b[2J\u009b"


@contextlib.contextmanager
def running(binary, *arguments, until):
    process = Process([binary, *arguments])
    try:
        process.wait_for(lambda _: until in "\n".join(process.err), 60, until)
        yield process
    finally:
        process.stop()


def access_findings(*arguments):
    findings = json.loads(gantry.command("doctor", *arguments, "-o", "json", check=False).stdout)
    return [(one["state"], one["found"]) for one in findings if one["check"].endswith(" access")]


def warnings(process, text):
    """Stops the process, so that its log is complete."""
    process.interrupt()
    process.wait(60)
    return [line for line in process.err if "[warning]" in line and text in line]


def secret(directory, files):
    for name, text in files.items():
        (directory / name).write_text(text)
    return directory


def controller_arguments(directory, port, host):
    peers = ["--peers", f"n0-127.0.0.1:{port}", "--listen-host", host]
    return ["controller", *peers, "--data", directory / "data", "--http", "127.0.0.1:0"]


def hardened_sources():
    return yaml.safe_load((ROOT / "deploy/helm/gantry-scaler/profiles/hardened.yaml").read_text())["config"]["sources"]


@pytest.mark.parametrize(
    ("host", "protection", "expected"),
    [
        ("", None, "kafka"),
        ("", "one list", "prometheus"),
        ("", "lists", None),
        ("", "mtls", None),
        ("127.0.0.1", None, None),
    ],
)
def test_an_open_scaler_is_named(binary, authority, tmp_path, host, protection, expected):
    files, metrics = secret(tmp_path, authority), ports.free_address()
    tls = {"certificate": f"{files}/tls.crt", "key": f"{files}/tls.key", "clientCa": f"{files}/ca.crt"}
    config = {
        "one list": {"sources": {"rocketmq": hardened_sources()["rocketmq"]}},
        "lists": {"sources": hardened_sources()},
        "mtls": {"grpc": {"tls": tls}},
    }.get(protection, {})
    (tmp_path / "scaler.yaml").write_text(yaml.safe_dump(config))
    arguments = ["--config", tmp_path / "scaler.yaml", "--grpc-listen", f"{host}:0", "--metrics-listen", metrics]
    with running(binary, "scaler", *arguments, until="scaler: Prometheus") as process:
        ((state, _),) = access_findings("--metrics", metrics)
        logged = warnings(process, "anyone who reaches")

    assert state == ("warning" if expected else "ok")
    assert [expected in line for line in logged] == ([True] if expected else [])


@pytest.fixture(scope="module")
def broker(binary, tmp_path_factory):
    started = gantry.Broker(binary, tmp_path_factory.mktemp("broker"))
    yield started
    started.stop()


def test_a_proxy_whose_broker_stops_checking_its_users_is_named():
    with acl.FakeBroker() as fake:
        fake.settings = (*acl.STORE, "authenticationEnabled=true")
        with acl.Proxy("--namesrv", fake.address, is_public=True) as proxy:
            assert proxy.send(None, "orders").code == 0
            assert [state for state, _ in access_findings("--metrics", proxy.admin)] == ["ok"]
            fake.settings = acl.STORE
            assert proxy.call(None, GET_BROKER_CONFIG).code == NO_PERMISSION
            assert [state for state, _ in access_findings("--metrics", proxy.admin)] == ["warning"]


def test_doctor_does_not_call_an_unknown_server_closed(binary, tmp_path):
    http = ports.free_address()
    with running(
        binary, *controller_arguments(tmp_path, ports.free(1), "127.0.0.1")[:-1], http, until="controller: page"
    ):
        urllib.request.urlopen(f"http://{http}/metrics", timeout=30).close()
        done = gantry.command("doctor", "--metrics", http, check=False)

    assert done.returncode == 1
    assert "expected a proxy or a scaler" in done.stdout


@pytest.mark.parametrize(
    "files", [{"keys": "# operators\r\n\r\nother:x\r\nops:se:cret\r\n"}, {"accessKey": "ops", "secretKey": "se:cret\n"}]
)
def test_a_controller_takes_operators_from_a_file_or_a_mounted_secret(binary, tmp_path, files):
    port, directory = ports.free(1), secret(tmp_path, files)
    path = directory / "keys" if "keys" in files else directory
    with running(
        binary, *controller_arguments(tmp_path, port, "127.0.0.1"), "--user-file", path, until="controller: page"
    ):
        codes = [
            wire.call(f"127.0.0.1:{port}", GET_CONTROLLER_CONFIG, credentials=keys).code
            for keys in (None, ("ops", "wrong"), ("ops", "se:cret"))
        ]

    assert codes == [NO_PERMISSION, NO_PERMISSION, 0]


def test_a_broker_takes_users_from_a_file(binary, tmp_path):
    keys = ("admin", "secret")
    path = secret(tmp_path, {"keys": "admin:secret"}) / "keys"
    started = gantry.Broker(binary, tmp_path / "data", "--user-file", path, credentials=keys)
    try:
        query = {"topic": "TBW102", "queueId": "0"}
        assert [wire.call(started.broker, GET_MAX_OFFSET, query, credentials=one).code for one in (None, keys)] == [
            NO_PERMISSION,
            0,
        ]
    finally:
        started.stop()


@pytest.mark.parametrize(
    ("files", "problem"),
    [({"keys": "# nobody\n"}, "has no ACCESS_KEY"), ({"keys": "a:b\nhunter2\n"}, "keys:2: expected"), ({}, "keys")],
)
def test_a_bad_user_file_stops_the_start_and_is_not_quoted(tmp_path, files, problem):
    done = gantry.command("controller", "--check", "--user-file", secret(tmp_path, files) / "keys", check=False)

    assert done.returncode == 2
    assert problem in done.stderr
    assert "hunter2" not in done.stderr


def test_a_caller_cannot_forge_a_line_in_the_scalers_log():
    with Scaler() as scaler:
        assert isinstance(scaler.value(FORGED, {FORGED: "1"}), str)
        process = scaler.process
        logged = warnings(process, ESCAPED)

    assert logged
    assert all(line.startswith("[20") and line.isprintable() for line in process.err)


@pytest.mark.parametrize("command", [["group", "describe", "workers"], ["lag", "-g", "workers", "-t", "orders"]])
@pytest.mark.parametrize("output", ["table", "json", "yaml"])
def test_a_consumer_cannot_write_to_the_terminal(broker, command, output):
    gantry.command("send", "--namesrv", broker.namesrv, "--topic", "orders", "--count", 1)
    subscription = {
        "topic": "orders",
        "subString": FORGED,
        "tagsSet": [FORGED],
        "codeSet": [1],
        "expressionType": "TAG",
    }
    consumer = {"groupName": "workers", "consumeType": "CONSUME_PASSIVELY", "messageModel": "CLUSTERING"}
    consumer |= {"consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET", "subscriptionDataSet": [subscription]}
    body = json.dumps({"clientID": FORGED, "consumerDataSet": [consumer], "producerDataSet": []}).encode()
    with wire.Connection(broker.broker) as connection:
        assert connection.call(HEART_BEAT, {}, body).code == 0
        done = gantry.command(*command, "--namesrv", broker.namesrv, "-o", output, check=False)

    assert "forged" in done.stdout
    for line in (done.stdout + done.stderr).split("\n"):
        assert line.isprintable()
        assert not line.startswith("[info]")
    if output != "table":
        assert json.dumps(FORGED)[1:-1] in json.dumps(yaml.safe_load(done.stdout))


@pytest.mark.parametrize(
    ("options", "is_accepted"),
    [([], True), (["--tls-ca=ca.crt"], False), (["--tls-ca=ca.crt", "--tls-required=false"], True)],
)
def test_a_proxy_with_a_client_ca_rejects_plaintext(broker, authority, tmp_path, monkeypatch, options, is_accepted):
    monkeypatch.chdir(secret(tmp_path, authority))
    with acl.Proxy("--namesrv", broker.namesrv, "--tls-cert=tls.crt", "--tls-key=tls.key", *options) as proxy:
        send = ["send", "--namesrv", proxy.address, "--topic", "payments", "--count", 1]
        gantry.command(*send, "--tls-insecure", "--tls-cert=tls.crt", "--tls-key=tls.key")
        with contextlib.closing(grpc_calls.Client(proxy.endpoint)) as client:
            by_grpc = client.route("payments").status.code == grpc_calls.OK

        assert [gantry.command(*send, check=False).returncode == 0, by_grpc] == [is_accepted] * 2
        assert ("--tls-required" in proxy.log()) != is_accepted
