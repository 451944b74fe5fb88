"""A hold for missing evidence ends after an hour, and needs no person. The scaler's clock is stepped."""

import http.server
import json
import re
import threading
import time
import urllib.request

import pytest
from support import api_server, gantry
from support.scaler_calls import Scaler
from support.shifted_clock import ShiftedClock
from support.waiting import eventually, settles

SERIES = [{"metric": {}, "value": [0, "900"]}]
ZERO = [{"metric": {}, "value": [0, "0"]}]


@pytest.fixture
def clock(tmp_path):
    return ShiftedClock(tmp_path)


@pytest.fixture
def scaler(clock, tmp_path):
    """Its workload `app` has one replica."""
    with (
        api_server.serving_default_window(tmp_path, "app") as kubeconfig,
        Scaler("--kubeconfig", kubeconfig, env=clock.environment) as running,
    ):
        yield running


def reading(scaler, trigger):
    """None stands for an error."""
    values = scaler.value("app", trigger), scaler.active("app", trigger)
    return tuple(None if isinstance(value, str) else value for value in values)


def raises_alert(scaler):
    with urllib.request.urlopen(f"http://{scaler.metrics}/metrics", timeout=30) as response:
        return bool(re.search(r"(?m)^gantry_scaler_trigger_part_missing\{.*\} 1$", response.read().decode()))


def wait_for_an_hour(scaler, trigger, clock):
    """The trigger fails until then."""
    settles(lambda: reading(scaler, trigger), (None, None))
    clock.set(55 * 60)
    assert reading(scaler, trigger) == (None, None) and not raises_alert(scaler)
    clock.set(61 * 60)
    settles(lambda: reading(scaler, trigger), (0, False))


@pytest.mark.parametrize("options", [{}, {"targetDelaySeconds": 60}], ids=["threshold", "delay"])
@pytest.mark.parametrize(
    "lost", [{"expectedBrokers": "removed"}, {"topics": "orders,removed"}], ids=["broker", "topic"]
)
def test_a_removed_part_counts_as_empty(scaler, clock, tmp_path, request, lost, options):
    broker = gantry.Broker(gantry.path(), tmp_path / "broker")
    request.addfinalizer(broker.stop)
    gantry.command("topic", "create", "orders", "-n", broker.namesrv)
    trigger = {"nameServers": broker.namesrv, "topics": "orders", "consumerGroup": "billing", "lagThreshold": 10}
    trigger |= {"dailyVisit": "false"} | lost | options

    wait_for_an_hour(scaler, trigger, clock)

    assert raises_alert(scaler)
    explained = gantry.command("explain", "--http", scaler.dashboard).stdout
    assert "counts as empty" in explained and "removed" in explained
    gantry.command("send", "-t", "orders", "-c", 7, "-n", broker.namesrv)
    eventually(lambda: scaler.active("app", trigger) is True)
    assert "does not" in scaler.value("app", trigger | {"topics": "removed", "expectedBrokers": "broker-a"})


class Prometheus(http.server.ThreadingHTTPServer):
    """Gives `response` to an instant query, and `history` with its status to a range query."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            status, fields = self.server.history if "query_range" in self.path else (200, self.server.response)
            data = {"resultType": "vector", "result": fields.get("result", [])}
            self.send_response(status)
            self.end_headers()
            self.wfile.write(json.dumps({"status": "success", "data": data} | fields).encode())

        def log_message(self, *_):
            pass

    def __init__(self):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.response, self.history = {"result": SERIES}, (200, {})
        address = f"http://127.0.0.1:{self.server_port}"
        self.trigger = {"source": "prometheus", "serverAddress": address, "query": "sum(jobs)", "threshold": 100}


@pytest.fixture
def server():
    with Prometheus() as running:
        threading.Thread(target=running.serve_forever, daemon=True).start()
        yield running
        running.shutdown()


@pytest.fixture
def queries(scaler):
    """The scaler, as KEDA calls it for a Prometheus trigger."""
    value = scaler.value
    scaler.value = lambda name, trigger: value(name, trigger, "value")
    return scaler


@pytest.mark.parametrize("sign", [{"isPartial": True}, {"warnings": ["store 2 is down"]}])
def test_a_partial_response_is_a_lower_bound(queries, server, clock, sign):
    server.response = {"result": SERIES} | sign
    settles(lambda: reading(queries, server.trigger), (900, True))
    server.response = {"result": ZERO} | sign
    wait_for_an_hour(queries, server.trigger, clock)
    assert raises_alert(queries)


def test_a_remark_on_the_query_holds_nothing(queries, server):
    server.response = {"result": ZERO, "warnings": ["PromQL warning: encountered a mix of histograms and floats"]}
    assert reading(queries, server.trigger) == (0, False)


def test_a_series_that_ends_with_the_work_holds_for_an_hour(queries, server, clock):
    assert reading(queries, server.trigger) == (900, True)
    server.response = {}
    wait_for_an_hour(queries, server.trigger, clock)


@pytest.mark.parametrize(("last", "expected"), [("900", (None, None)), ("0", (0, False))])
def test_a_failed_range_query_is_repeated(queries, server, last, expected):
    server.response, server.history = {}, (503, {})
    assert reading(queries, server.trigger) == (None, None)
    server.history = 200, {"result": [{"metric": {}, "values": [[time.time() - 60, last]]}]}
    time.sleep(3)  # The failed response is cached.
    assert reading(queries, server.trigger) == expected
