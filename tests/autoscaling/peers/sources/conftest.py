"""Fixtures for the Prometheus and cron sources: real Prometheus servers, `gantry scaler`, and a fake API server."""

import base64
import contextlib
import functools
import http.server
import json
import os
import pathlib
import re
import socket
import ssl
import subprocess
import threading
import urllib.error
import urllib.parse
import urllib.request

import pytest
from support import exits, waiting
from support.scaler_calls import ScalerClient

ROOT = pathlib.Path(__file__).resolve().parents[4]
GANTRY = os.environ.get("GANTRY", str(ROOT / "build/release/gantry"))
PASSWORD_BCRYPT = "$2b$04$Z6IpOW5TcP.zD1MQalXt/eTdSTqdGtbQkZoX4gMWgVSzSvItVFhDG"  # of "hunter2"
wait_until = functools.partial(waiting.eventually, timeout_s=90)


def http_get(url, context=None, headers=None):
    request = urllib.request.Request(url, headers=headers or {})
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
    try:
        response = opener.open(request, timeout=30)
    except urllib.error.HTTPError as error:
        response = error
    with response:
        return response.status, response.read().decode()


def write_json(path, value):
    path.write_text(json.dumps(value, default=str))
    return path


@contextlib.contextmanager
def running(command, log):
    with log.open("a") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
        exits.watch(process, log.read_text)
        try:
            yield process
        finally:
            exits.stop(process)
            print(log.read_text())


class Pages(http.server.ThreadingHTTPServer):
    """Serves `texts` by path. A Kubernetes watch stays open without events."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            text = self.server.texts.get(self.path.partition("?")[0])
            self.send_response(404 if text is None else 200)
            self.send_header("Content-Type", "text/plain; version=0.0.4")
            self.end_headers()
            if text is not None and "watch=1" in self.path:
                self.rfile.read()
            else:
                self.wfile.write((text or "").encode())

        def log_message(self, *_):
            pass

    def __init__(self):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.texts = {}
        self.address = f"127.0.0.1:{self.server_port}"


class Certificate:
    """One self-signed certificate that is the CA, the server and the client."""

    def __init__(self, directory):
        self.cert, self.key = directory / "tls.crt", directory / "tls.key"
        command = "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=test"
        names = ["-addext", "subjectAltName=IP:127.0.0.1"]
        subprocess.run([*command.split(), *names, "-out", self.cert, "-keyout", self.key], check=True)
        self.context = ssl.create_default_context(cafile=self.cert)
        self.context.load_cert_chain(self.cert, self.key)


class Prometheus:
    """Scrapes `target` five times a second. With a certificate, it requires mTLS and the login reader:hunter2."""

    def __init__(self, directory, target, certificate=None):
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.address = f"127.0.0.1:{free.getsockname()[1]}"
        self.url = f"{'https' if certificate else 'http'}://{self.address}"
        self._context = certificate and certificate.context
        self._log = directory / "prometheus.log"
        job = {"job_name": "app", "scrape_interval": "200ms", "static_configs": [{"targets": [target]}]}
        web = {}
        if certificate:
            web["basic_auth_users"] = {"reader": PASSWORD_BCRYPT}
            web["tls_server_config"] = {
                "cert_file": certificate.cert,
                "key_file": certificate.key,
                "client_ca_file": certificate.cert,
                "client_auth_type": "RequireAndVerifyClientCert",
            }
        self._command = [
            os.environ.get("GANTRY_PROMETHEUS", "prometheus"),
            f"--config.file={write_json(directory / 'prometheus.json', {'scrape_configs': [job]})}",
            f"--web.config.file={write_json(directory / 'web.json', web)}",
            f"--web.listen-address={self.address}",
            f"--storage.tsdb.path={directory / 'data'}",
        ]
        self._process = contextlib.ExitStack()

    def start(self):
        self._process.enter_context(running(self._command, self._log))
        login = {"Authorization": "Basic " + base64.b64encode(b"reader:hunter2").decode()}
        wait_until(lambda: http_get(f"{self.url}/-/ready", self._context, login)[0] == 200)

    def close(self):
        self._process.close()

    def trigger(self, query, **options):
        return {"source": "prometheus", "serverAddress": self.url, "query": query, "threshold": "10", **options}


class Scaler:
    """Calls a running scaler about the ScaledObject shop/orders, as KEDA and the HPA do."""

    def __init__(self, client, log, certificate):
        self._client = client
        self._api = "https://127.0.0.1:" + re.search(r"API on port (\d+)", log)[1]
        self._metrics, self._dashboard = re.findall(r"scaler: \w+ (http://\S+)", log)
        self._context = certificate.context

    def value(self, metadata, metric="value", namespace=None):
        return self._client.value("orders", metadata, metric, namespace)

    def target(self, metadata):
        return self._client.target("orders", metadata)

    def active(self, metadata):
        return self._client.active("orders", metadata)

    def activity(self, metadata):
        return (response.result for response in self._client.watch("orders", metadata, timeout_s=90))

    def api(self, path, **query):
        url = f"{self._api}/apis/{path}?{urllib.parse.urlencode(query)}"
        return json.loads(http_get(url, self._context, {"X-Remote-User": "hpa"})[1])

    def series(self):
        return http_get(self._metrics)[1]

    def triggers(self):
        return json.loads(http_get(f"{self._dashboard}api/scaled-objects")[1])["triggers"]


@pytest.fixture
def eventually():
    return wait_until


@pytest.fixture
def gantry():
    return lambda *arguments: subprocess.run(
        [GANTRY, *arguments], capture_output=True, text=True, timeout=120, check=False
    )


@pytest.fixture
def spawn_gantry(tmp_path):
    """Starts a command that runs until the test ends, and returns the path of its output."""
    with contextlib.ExitStack() as stack:

        def spawn(command, *arguments):
            log = tmp_path / f"{command}.log"
            stack.enter_context(running([GANTRY, command, *arguments], log))
            return log

        yield spawn


@pytest.fixture(scope="module")
def certificate(tmp_path_factory):
    return Certificate(tmp_path_factory.mktemp("tls"))


@pytest.fixture(scope="module")
def pages():
    with Pages() as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture(scope="module")
def prometheus(tmp_path_factory, pages):
    with contextlib.closing(Prometheus(tmp_path_factory.mktemp("prometheus"), pages.address)) as server:
        server.start()
        yield server


@pytest.fixture
def secured_prometheus(tmp_path, pages, certificate):
    with contextlib.closing(Prometheus(tmp_path, pages.address, certificate)) as server:
        server.start()
        yield server


@pytest.fixture
def start_scaler(request, tmp_path, spawn_gantry, pages, certificate):
    """Takes the section metricsApi and other sections of the configuration. The API server is `pages`."""

    def start(metrics_api=None, **sections):
        tls = {"certificate": certificate.cert, "key": certificate.key}
        sections["metricsApi"] = {"tls": tls, "requestHeader": {"clientCa": certificate.cert}, **(metrics_api or {})}
        sections.setdefault("sources", {}).setdefault("prometheus", {}).setdefault("requestTimeout", "30s")
        kubeconfig = {
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "clusters": [{"name": "test", "cluster": {"server": f"http://{pages.address}"}}],
            "users": [{"name": "test", "user": {"token": "test"}}],
        }
        log = spawn_gantry(
            "scaler",
            f"--config={write_json(tmp_path / 'scaler.json', sections)}",
            f"--kubeconfig={write_json(tmp_path / 'kubeconfig', kubeconfig)}",
            *(f"--{flag}=127.0.0.1:0" for flag in ("grpc-listen", "api-listen", "metrics-listen", "http")),
        )
        wait_until(lambda: re.search(r"scaler: \w+ http://\S+/\n", log.read_text()))
        client = ScalerClient(re.search(r"scaler on (\S+)", log.read_text())[1], "shop")
        request.addfinalizer(client.close)
        return Scaler(client, log.read_text(), certificate)

    return start
