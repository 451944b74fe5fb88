"""The scaler scrapes a trigger's metricsUrls only if its configuration allows them, and never depends on them."""

import http.server
import threading

import pytest
from gantry_process import UNCACHED
from support.waiting import eventually


@pytest.fixture
def exporter():
    """The address of an endpoint without Streams metrics, and the paths that were requested from it."""
    paths = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            paths.append(self.path)
            self.send_error(404)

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
