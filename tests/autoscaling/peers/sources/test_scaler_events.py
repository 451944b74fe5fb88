"""Events with an API server that is unresponsive or refuses them, and `gantry explain` against the scaler."""

import http.server
import json
import re
import threading

import pytest

INVALID = {"source": "cron", "timezone": "UTC", "start": "0 0 * * *", "end": "0 1 * * *", "desiredReplica": "2"}
TOKEN = "s3cr3t-t0ken-value"
ORDERS = {"metadata": {"namespace": "shop", "name": "orders", "uid": "uid-1", "generation": 1}}
SILENT = None


def list_of(*items):
    return json.dumps({"metadata": {"resourceVersion": "1"}, "items": items})


class ApiServer(http.server.ThreadingHTTPServer):
    """Has one ScaledObject, and is also a Prometheus. Responds to each Event with `status`."""

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def respond(self, status, text):
            self.send_response(status)
            if text:
                self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text.encode())

        def do_GET(self):
            if "/query" in self.path:
                self.query()
            elif not self.server.lists:
                self.rfile.read()
            elif "watch=1" in self.path:
                self.respond(200, "")
                self.rfile.read()
            else:
                self.respond(200, list_of(ORDERS) if "scaledobjects" in self.path else list_of(*self.server.hpas))

        def query(self):
            if authorization := self.headers["Authorization"]:
                self.respond(
                    400, json.dumps({"status": "error", "errorType": "bad_data", "error": f"rejected {authorization}"})
                )
            else:
                result = {"resultType": "scalar", "result": [1, "45"]}
                self.respond(200, json.dumps({"status": "success", "data": result}))

        def do_POST(self):
            status = self.server.status
            self.server.events.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.server.clients.add(self.client_address)
            self.close_connection = self.server.closes
            if status is SILENT:
                self.rfile.read()
            else:
                self.respond(status, json.dumps({"message": "events is forbidden"}))

        def log_message(self, *_):
            pass

    def __init__(self):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.address = f"127.0.0.1:{self.server_port}"
        self.lists, self.status, self.events = True, 201, []
        self.closes, self.clients, self.hpas = False, set(), []

    def trigger(self, **options):
        url = f"http://{self.address}"
        return {"source": "prometheus", "serverAddress": url, "query": "up", "threshold": "10", **options}


@pytest.fixture
def pages():
    """Replaces the API server of `start_scaler`."""
    with ApiServer() as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def outcomes(scaler):
    found = re.findall(r'gantry_scaler_events_total\{result="(\w+)"\} (\d+)', scaler.series())
    return {result: int(count) for result, count in found if count != "0"}


@pytest.mark.parametrize("status", [SILENT, 429, 500])
def test_keda_is_served_while_the_api_server_fails_and_the_event_follows(start_scaler, pages, eventually, status):
    pages.status = status
    scaler = start_scaler(events={"enabled": True})
    assert "desiredReplica" in scaler.value(INVALID)
    eventually(lambda: pages.events)

    assert scaler.value(pages.trigger()) == 45

    pages.status = 201
    eventually(lambda: outcomes(scaler).get("written") == 1)
    assert outcomes(scaler)["retried"] >= 1
    assert all(event == pages.events[0] for event in pages.events)
    assert pages.events[0]["involvedObject"]["uid"] == "uid-1"


@pytest.mark.parametrize(("closes", "connections"), [(False, 1), (True, 3)])
def test_events_share_a_connection_until_the_server_closes_it(start_scaler, pages, eventually, closes, connections):
    pages.closes = closes
    scaler = start_scaler(events={"enabled": True})

    for topic in "abc":
        scaler.target({"topic": topic})

    eventually(lambda: outcomes(scaler).get("written") == 3)
    assert (outcomes(scaler), len(pages.clients)) == ({"written": 3}, connections)


def test_keda_is_served_when_the_api_server_never_responds(start_scaler, pages):
    pages.lists = False
    scaler = start_scaler(events={"enabled": True})

    assert "desiredReplica" in scaler.value(INVALID)
    assert scaler.value(pages.trigger()) == 45
    assert not outcomes(scaler)


def test_a_refused_event_is_logged_and_not_sent_again(start_scaler, pages, eventually, tmp_path):
    pages.status = 403
    scaler = start_scaler(events={"enabled": True})
    scaler.target(INVALID)
    eventually(lambda: outcomes(scaler))

    for _ in range(10):
        scaler.target(INVALID)

    assert scaler.value(pages.trigger()) == 45
    assert (outcomes(scaler), len(pages.events)) == ({"refused": 1}, 1)
    assert "needs the permission to create events" in (tmp_path / "scaler.log").read_text()


@pytest.mark.parametrize("option", [{"bearerTokenFromEnv": TOKEN}, {"credentials": "metrics"}])
def test_a_token_that_the_server_repeats_is_removed(start_scaler, pages, eventually, option):
    named = {"metrics": {"parameters": {"bearerToken": TOKEN}, "addresses": [pages.address]}}
    scaler = start_scaler(events={"enabled": True}, credentials={"clusters": named})

    assert scaler.value(pages.trigger(authModes="bearer", **option)).endswith("Bearer <authorization>")

    (event,) = eventually(lambda: pages.events)
    assert "rejected Bearer <" in event["message"]
    assert TOKEN[:6] not in json.dumps(event)


def test_explain_works_without_events(start_scaler, pages, gantry, tmp_path):
    scaler = start_scaler()
    address = re.search(r"scaler: page (\S+)", (tmp_path / "scaler.log").read_text())[1]
    scaler.value(pages.trigger())
    scaler.target(INVALID)

    for name in (["shop/orders"], ["orders"], []):
        text = gantry("explain", *name, "--http", address).stdout
        assert text.startswith("shop/orders\n")
        assert "value 45 / 10 per replica = 5 replicas" in text
        assert re.search(r"invalid +.*desiredReplica", text)
    (explained,) = json.loads(gantry("explain", "shop/orders", "--http", address, "-o", "json").stdout)
    assert (explained["namespace"], explained["current"]) == ("shop", None)
    missing = gantry("explain", "other/orders", "--http", address)
    assert missing.returncode != 0
    assert "has not polled this scaler for other/orders" in missing.stderr
    assert "gantry_scaler_events_total" not in scaler.series()
    assert not pages.events


def test_explain_works_at_a_replica_that_keda_does_not_poll(
    start_scaler, spawn_gantry, pages, gantry, eventually, tmp_path, monkeypatch
):
    polled = start_scaler()
    polled.value(pages.trigger())
    peer = re.search(r"scaler: page http://(\S+)/", (tmp_path / "scaler.log").read_text())[1]
    monkeypatch.setenv("GANTRY_SCALER_PEERS", peer)
    log = spawn_gantry("scaler", "--grpc-listen=127.0.0.1:0", "--http=127.0.0.1:0")
    (other,) = eventually(lambda: re.findall(r"scaler: page (\S+)", log.read_text())[1:])

    assert "value 45 / 10 per replica = 5 replicas" in gantry("explain", "shop/orders", "--http", other).stdout
    assert "has not polled any scaler replica" in gantry("explain", "shop/bills", "--http", other).stderr
