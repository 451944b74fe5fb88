"""The scaler continues from a stored guard record of each version, and works as before without a usable one."""

import contextlib
import hashlib
import http.server
import json
import pathlib
import threading
import time

import observe
import pytest
from support import gantry
from support.scaler_calls import Scaler
from support.waiting import eventually

SAMPLES = sorted(pathlib.Path(__file__).parent.glob("guard-record-*.json"))
BACKLOG, THRESHOLD, LIMIT = 80, 10, 3
UNRESPONSIVE = None


class ApiServer(http.server.ThreadingHTTPServer):
    """Has one ConfigMap, and responds to each patch with `status`."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def respond(self, status, body):
            self.send_response(status)
            self.end_headers()
            self.wfile.write(body.encode())

        def do_GET(self):
            is_state = "/configmaps?" in self.path
            if "watch=1" not in self.path:
                items = [{"data": self.server.data}] if is_state else []
                self.respond(200, json.dumps({"metadata": {"resourceVersion": "1"}, "items": items}))
                return
            self.respond(200, "")
            if is_state:
                self.server.is_watched.set()
            self.rfile.read()

        def do_PATCH(self):
            self.server.patches.append(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["data"])
            if self.server.status is UNRESPONSIVE:
                self.rfile.read()
            else:
                self.respond(self.server.status, "{}")

    def __init__(self, data, status):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.data, self.status, self.patches, self.is_watched = data, status, [], threading.Event()


@pytest.fixture
def trigger(tmp_path):
    with observe.broker(tmp_path / "broker") as broker:
        gantry.command("topic", "create", "orders", "--queues", 8, "-n", broker.namesrv)
        gantry.command("send", "-n", broker.namesrv, "-t", "orders", "-c", BACKLOG)
        names = {"nameServers": broker.namesrv, "topic": "orders", "consumerGroup": "billing"}
        yield names | {"lagThreshold": THRESHOLD, "targetDelaySeconds": 60}


def key_of(trigger):
    parts = ["tests", "rocketmq", trigger["nameServers"], "billing", "orders", "1", *[""] * 7]
    return "tests_billing." + hashlib.sha256("".join(f"{len(one)}:{one}" for one in parts).encode()).hexdigest()[:32]


def record_of(sample, age_s=10, **fields):
    return json.dumps(json.loads(sample.read_text()) | {"saved_unix_ms": round(1000 * (time.time() - age_s))} | fields)


@pytest.fixture
def start(trigger, tmp_path, monkeypatch):
    """Returns a scaler that has loaded the record, and its API server."""
    monkeypatch.setenv("GANTRY_SCALER_STATE", "gantry-system/gantry-scaler-state")
    with contextlib.ExitStack() as stack:

        def start_with(record, status=200):
            api = stack.enter_context(ApiServer({key_of(trigger): record}, status))
            threading.Thread(target=api.serve_forever).start()
            stack.callback(api.shutdown)
            config = {
                "current-context": "test",
                "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
                "clusters": [{"name": "test", "cluster": {"server": f"http://127.0.0.1:{api.server_port}"}}],
                "users": [{"name": "test", "user": {}}],
            }
            (tmp_path / "kubeconfig").write_text(json.dumps(config))
            scaler = stack.enter_context(Scaler("--kubeconfig", tmp_path / "kubeconfig"))
            assert api.is_watched.wait(60)
            return scaler, api

        yield start_with


@pytest.mark.parametrize("sample", SAMPLES, ids=lambda path: path.stem)
def test_a_record_opens_whole_and_belongs_to_its_group(start, trigger, sample):
    scaler, api = start(record_of(sample))
    assert scaler.value("orders", trigger) == LIMIT * THRESHOLD
    assert scaler.value("orders", trigger | {"targetDelaySeconds": 90, "lagThreshold": 5}) == LIMIT * 5
    assert scaler.value("orders", trigger | {"consumerGroup": "audit"}) == BACKLOG
    assert scaler.value("orders", trigger, namespace="other") == BACKLOG
    written = json.loads(eventually(lambda: api.patches, "write")[0][key_of(trigger)])
    stored = json.loads(sample.read_text())
    assert written["phase"] == "limited"
    for field in ("best_rate", "unit_topic", "last", "calm", "settled", "base", "tried"):
        assert written[field] == stored[field]


@pytest.mark.parametrize(
    ("fields", "warning"),
    [({"age_s": 7200}, ""), ({"age_s": -7200}, "future"), ({"version": 99}, "version 99"), ({"tried": 1}, "tried")],
)
def test_an_old_or_damaged_record_is_ignored(start, trigger, fields, warning):
    scaler, _ = start(record_of(SAMPLES[-1], **fields))
    assert scaler.value("orders", trigger) == BACKLOG
    eventually(lambda: warning in scaler.process.tail(), "warning")


@pytest.mark.parametrize("status", [403, UNRESPONSIVE])
def test_a_failed_write_is_repeated_and_affects_no_reading(start, trigger, status):
    scaler, api = start(record_of(SAMPLES[-1]), status)
    for writes in (0, 1, 2):
        eventually(lambda writes=writes: len(api.patches) >= writes, "write")
        assert scaler.value("orders", trigger) == LIMIT * THRESHOLD
    assert "cannot patch the ConfigMap gantry-system/gantry-scaler-state" in scaler.process.tail()
    assert scaler.process.stop() == 0
