"""A Kubernetes API server that answers with fixed objects, and whose watches stay silent."""

import contextlib
import http.server
import json
import threading

SCALED_OBJECTS = "/apis/keda.sh/v1alpha1/scaledobjects"
HPAS = "/apis/autoscaling/v2/horizontalpodautoscalers"


@contextlib.contextmanager
def serving(directory, scaled_objects=(), replicas=2, hpas=()):
    """Yields a kubeconfig file. Every workload has `replicas`."""
    stopping = threading.Event()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            path, _, query = self.path.partition("?")
            items = list({SCALED_OBJECTS: scaled_objects, HPAS: hpas}.get(path, []))
            body = {"kind": "List", "metadata": {"resourceVersion": "1"}, "items": items}
            if path == "/apis/apps/v1":
                body = {"resources": [{"name": "deployments", "kind": "Deployment"}]}
            if path.endswith("/scale"):
                body = {"kind": "Scale", "spec": {"replicas": replicas}, "status": {"replicas": replicas}}
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            if "watch=" in query:
                stopping.wait()
            else:
                self.wfile.write(json.dumps(body).encode())

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        config = {
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "clusters": [{"name": "test", "cluster": {"server": f"http://127.0.0.1:{server.server_port}"}}],
            "users": [{"name": "test", "user": {"token": "none"}}],
        }
        (directory / "kubeconfig").write_text(json.dumps(config))
        try:
            yield directory / "kubeconfig"
        finally:
            stopping.set()
            server.shutdown()


def serving_default_window(directory, name):
    """One workload of one replica. Its HPA has the default scale-down window, so the scaler holds no size itself."""
    scaled_object = {"metadata": {"namespace": "tests", "name": name}, "spec": {"scaleTargetRef": {"name": name}}}
    able = {"type": "AbleToScale", "status": "True"}
    hpa = {
        "metadata": {"namespace": "tests", "name": f"keda-hpa-{name}"},
        "spec": {"maxReplicas": 100},
        "status": {"currentReplicas": 1, "desiredReplicas": 1, "conditions": [able]},
    }
    return serving(directory, [scaled_object], hpas=[hpa])
