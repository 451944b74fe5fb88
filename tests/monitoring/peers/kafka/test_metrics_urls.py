"""The scaler scrapes a trigger's metricsUrls only if its configuration allows them, and never depends on them."""

import http.server
import threading

import pytest
import yaml
from gantry_process import UNCACHED
from support.init_groups import doctor
from support.waiting import eventually
from test_assignors import members


@pytest.fixture
def exporter():
    """The address of an endpoint with metrics only at /otel, and the paths that were requested from it."""
    paths = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            paths.append(self.path)
            self.send_response(200 if self.path == "/otel" else 404)
            self.end_headers()
            self.wfile.write(b'messaging_process_duration_sum{messaging_system="kafka"} 12.5\n')

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever).start()
        yield f"127.0.0.1:{server.server_port}", paths
        server.shutdown()


def test_only_allowed_addresses_are_scraped(gantry, broker, name, exporter):
    address, paths = exporter
    broker.backlog(name, [5], [2])
    options = {"targetDelaySeconds": "60", "metricsUrls": f"http://{address}/metrics"}
    with gantry.scaler(UNCACHED | {"allowedAddresses": [broker.bootstrap]}) as scaler:
        refusal = scaler.trigger(broker.bootstrap, name, **options).value()
    assert f"{address} is not in sources.kafka.allowedAddresses" in refusal and paths == []

    with gantry.scaler(UNCACHED | {"allowedAddresses": [broker.bootstrap, address]}) as scaler:
        trigger = scaler.trigger(broker.bootstrap, name, **options)
        eventually(lambda: trigger.active() is True and paths, "scrape")
        assert set(paths) == {"/metrics"}
        assert trigger.value() > 0


@pytest.mark.parametrize(("path", "reason"), [("otel", "1 consumer, but the group has 2 members"), ("metrics", "404")])
def test_doctor_says_why_the_metrics_give_no_capacity(gantry, broker, name, exporter, tmp_path, path, reason):
    broker.backlog(name, [5] * 12, [5] * 12)
    with members(broker, name, [[name]] * 2, {}):
        done = gantry.run("init", "--bootstrap-server", broker.bootstrap, "-g", name, "--deployment=a", "--watch=0s")
        manifest = yaml.safe_load(done.stdout)
        manifest["spec"]["triggers"][0]["metadata"]["metricsUrls"] = f"http://{exporter[0]}/{path}"
        _, findings = doctor(tmp_path / "object.yaml", manifest)
    assert "metricsUrls gives no busy share" in findings and reason in findings, findings
