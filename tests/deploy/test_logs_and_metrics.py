"""What every role has: log options with chart values, common metrics, and errors without secrets."""

import base64
import contextlib
import datetime
import json
import os
import pathlib
import subprocess
import time
import urllib.request

import grpc
import pytest
from prometheus_client.parser import text_string_to_metric_families
from support import gantry, grpc_calls, mock_prometheus, ports, wire
from support.codes import GET_BROKER_CLUSTER_INFO
from support.process import Process
from support.scaler_calls import Scaler
from test_chart_names import helm  # noqa: F401

ANY = "127.0.0.1:0"
SECRET = "s3cr3t/T0ken+0123456789=="


def get(address, path="/metrics"):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://{address}{path}", timeout=30) as response:
        return response.read().decode()


def samples(address):
    families = text_string_to_metric_families(get(address))
    return {(s.name, *(v for _, v in sorted(s.labels.items()))): s.value for f in families for s in f.samples}


def arguments(role, directory, address):
    """`address` is that of /metrics, or of the name server for the broker."""
    closed = ports.free_address()
    return {
        "scaler": ["--grpc-listen", ANY, "--metrics-listen", address],
        "exporter": ["--namesrv", closed, "--listen", address],
        "proxy": ["--namesrv", closed, "--listen", ANY, "--admin-listen", address],
        "xds": ["--namesrv", closed, "--listen", ANY, "--admin-listen", address],
        "controller": ["--peers", f"n0-{closed}", "--data", directory, "--http", address],
        "broker": ["--namesrv-listen", address, "--listen", ANY, "--grpc-listen", "off", "--data", directory],
    }[role]


@contextlib.contextmanager
def running(role, directory, *flags, env=None):
    address = ports.free_address()
    process = Process([gantry.path(), role, *arguments(role, directory, address), *flags], env=env)
    try:
        wire.wait_until(
            lambda: wire.call(address, GET_BROKER_CLUSTER_INFO) if role == "broker" else get(address), 60, role
        )
        yield process, address
    finally:
        process.stop(30)
        process.wait(30)


@pytest.mark.parametrize("role", ["scaler", "exporter", "proxy", "xds", "controller", "broker"])
def test_every_line_of_a_json_log_is_an_entry(tmp_path, role):
    with running(role, tmp_path / "a", "--log-format=json", env={"TZ": "Asia/Tokyo"}) as (process, address):
        refused = gantry.command(role, *arguments(role, tmp_path / "b", address), "--log-format=json", check=False)
    entries = [json.loads(line) for line in process.err]
    assert any(entry["level"] == "info" and role in entry["message"] for entry in entries)
    assert abs(datetime.datetime.fromisoformat(entries[0]["time"]).timestamp() - time.time()) < 600
    *_, last = (json.loads(line) for line in refused.stderr.splitlines())
    assert (last["level"], "the port is in use" in last["message"]) == ("error", True)


@pytest.mark.parametrize(
    ("flags", "expected"), [([], {"info"}), (["--log-level=debug"], {"debug", "info"}), (["--log-level=warn"], set())]
)
def test_the_level_selects_entries(tmp_path, flags, expected):
    with running("controller", tmp_path, *flags) as (process, address):
        wire.wait_until(lambda: get(address, "/readyz"), 60, "an election")
    assert {level for level in ("debug", "info") if any(f"[{level}]" in line for line in process.err)} == expected
    assert any("[debug] raft: " in line for line in process.err) == ("debug" in expected)


def test_an_unknown_level_is_rejected():
    done = gantry.command("up", "--log-level=loud", "-f", gantry.ROOT / "examples/orders.yaml", check=False)
    assert (done.returncode, "loud not in {debug,info,warn,error}" in done.stderr) == (2, True)


@pytest.mark.parametrize("role", ["scaler", "exporter", "proxy", "xds", "controller"])
def test_version_and_process_metrics(tmp_path, role):
    began = time.time()
    with running(role, tmp_path) as (process, address):
        found = samples(address)
        descriptors = len(os.listdir(f"/proc/{process.pid}/fd"))
        resident = int(pathlib.Path(f"/proc/{process.pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGESIZE")
    ((_, _, version),) = (key for key in found if key[0] == "gantry_build_info")
    assert gantry.command("--version").stdout.split() == ["gantry", version]
    assert began <= found["process_start_time_seconds",] <= time.time()
    assert found["process_open_fds",] == pytest.approx(descriptors, abs=4)
    assert found["process_resident_memory_bytes",] == pytest.approx(resident, rel=0.3)
    assert found["process_virtual_memory_bytes",] > resident
    assert found["process_max_fds",] > descriptors
    assert found["process_cpu_seconds_total",] > 0
    assert found["process_threads",] >= 1
    assert found["gantry_internal_errors_total",] == 0


def test_the_proxy_counts_grpc_calls_by_method_and_status(tmp_path):
    endpoint, admin = (ports.free_address() for _ in range(2))
    with contextlib.ExitStack() as stack:
        broker = gantry.Broker(gantry.path(), tmp_path, "--no-auto-create", "--grpc-listen", "off")
        stack.callback(broker.kill)
        gantry.command("topic", "create", "orders", "-n", broker.namesrv)
        flags = ["--grpc-listen", endpoint, "--admin-listen", admin]
        stack.enter_context(gantry.Proxy(gantry.path(), broker.namesrv, *flags))
        client = stack.enter_context(contextlib.closing(grpc_calls.Client(endpoint)))
        for _ in range(3):
            client.send("orders", b"x")
        client.route("missing")
        with pytest.raises(grpc.RpcError):
            client.channel.unary_unary("/some.Service/Invented")(b"", timeout=30)
        stream = client.telemetry(client_type="PRODUCER", publishing={})
        next(stream)
        stream.cancel()
        expected = {
            ("SendMessage", "OK"): 3,
            ("QueryRoute", "TOPIC_NOT_FOUND"): 1,
            ("unknown", "UNIMPLEMENTED"): 1,
            ("Telemetry", "CANCELLED"): 1,
        }

        def counted():
            return {key[1:]: value for key, value in samples(admin).items() if key[0] == "gantry_grpc_calls_total"}

        wire.wait_until(lambda: sum(counted().values()) >= 6, 30, "six calls")
        assert counted() == expected


@pytest.mark.parametrize(
    "parameters",
    [
        {"authModes": "bearer", "bearerToken": SECRET},
        {"authModes": "basic", "username": "app", "password": SECRET},
        {"authModes": "custom", "customAuthHeader": "X-Key", "customAuthValue": SECRET},
    ],
    ids=lambda parameters: parameters["authModes"],
)
def test_a_secret_that_a_server_quotes_reaches_neither_keda_nor_the_log_nor_the_dashboard(tmp_path, parameters):
    with mock_prometheus.serving() as port:
        (tmp_path / "credentials/main").mkdir(parents=True)
        for name, value in (parameters | {"addresses": f"127.0.0.1:{port}"}).items():
            (tmp_path / "credentials/main" / name).write_text(value)
        (tmp_path / "scaler.yaml").write_text(json.dumps({"credentials": {"directory": str(tmp_path / "credentials")}}))
        with Scaler("--config", tmp_path / "scaler.yaml", "--log-level=debug") as scaler:
            trigger = mock_prometheus.trigger("127.0.0.1", port, "rejected", credentials="main")
            texts = [scaler.value("workers", trigger, "value"), get(scaler.dashboard, "/api/scaled-objects")]
            scaler.process.wait_for(lambda process: "bad headers" in process.tail(), 30, "the error")
            texts.append(scaler.process.tail())
    for text in texts:
        assert "bad headers: " in text
        for secret in (SECRET, base64.b64encode(f"app:{SECRET}".encode()).decode()):
            assert secret[:6] not in text
            assert secret[-12:] not in text


@pytest.mark.parametrize(
    ("chart", "profile", "flags", "containers"),
    [
        ("controller", "controller", [], 1),
        ("proxy", "proxy", [], 1),
        ("scaler", "scaler", ["--set=exporter.enabled=true,exporter.nameServers=ns:9876"], 2),
        ("sidecar", "sidecar", [], 1),
        ("xds", "xds", [], 1),
    ],
)
def test_chart_values_become_flags(helm, chart, profile, flags, containers):  # noqa: F811
    directory = gantry.ROOT / f"deploy/helm/gantry-{chart}"
    command = [helm, "template", directory, "--kube-version=1.36.0", "-f", directory / f"profiles/{profile}.yaml"]
    assert "--log-" not in subprocess.check_output([*command, *flags], text=True)
    rendered = subprocess.check_output([*command, *flags, "--set=log.level=debug,log.format=json"], text=True)
    assert (rendered.count("--log-level=debug"), rendered.count("--log-format=json")) == (containers, containers)
