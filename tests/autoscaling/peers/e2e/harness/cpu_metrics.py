"""A stand-in for metrics-server: every pod uses 10 millicores."""

import contextlib
import http.server
import json
import re
import ssl
import threading
import time

from .daemon import wait_until

GROUP, VERSION = "metrics.k8s.io", "v1beta1"
SERVICE, NAMESPACE = "metrics-server", "kube-system"
RESOURCES = {
    "kind": "APIResourceList",
    "apiVersion": "v1",
    "groupVersion": f"{GROUP}/{VERSION}",
    "resources": [{"name": "pods", "singularName": "", "namespaced": True, "kind": "PodMetrics", "verbs": ["list"]}],
}


def pod_metrics(pods):
    # Ahead of the clock, because the HPA ignores a sample from before its pod became ready.
    sample = {"timestamp": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 5)), "window": "1s"}
    sample["containers"] = [{"name": "consumer", "usage": {"cpu": "10m", "memory": "1Mi"}}]
    items = [{"metadata": {key: pod["metadata"][key] for key in ("name", "namespace")}, **sample} for pod in pods]
    return {"kind": "PodMetricsList", "apiVersion": f"{GROUP}/{VERSION}", "metadata": {}, "items": items}


@contextlib.contextmanager
def serving(plane):
    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_GET(self):
            status, body = 404, {}
            if pods := re.search(r"/namespaces/.*", self.path):
                status, body = 200, pod_metrics(plane.api.get(f"/api/v1{pods[0]}")["items"])
            elif self.path.partition("?")[0].endswith(VERSION):
                status, body = 200, RESOURCES
            text = json.dumps(body).encode()
            self.send_response(status)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text)

        def log_message(self, *_):
            pass

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*plane.extension_certificate(SERVICE, NAMESPACE))
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        plane.add_api_service(GROUP, VERSION, SERVICE, NAMESPACE, server.server_port)
        try:
            wait_until(lambda: plane.api_service_is_available(GROUP, VERSION), 90, "resource metrics", every_s=0.5)
            yield
        finally:
            plane.api.kubectl("delete", "apiservice", f"{VERSION}.{GROUP}")
            server.shutdown()
