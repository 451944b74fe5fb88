"""A Prometheus on loopback whose queries all return 5, or fail with an error that quotes the request's headers."""

import contextlib
import http.server
import json
import threading


class _Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status, body = 200, {"status": "success", "data": {"resultType": "scalar", "result": [0, "5"]}}
        if "query=rejected" in self.path:
            quoted = " ".join(self.headers.get(name, "") for name in ("Authorization", "X-Key"))
            status, body = 400, {"status": "error", "errorType": "bad_data", "error": f"bad headers: {quoted}"}
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def serving():
    """Yields the port."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), _Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield server.server_port
        finally:
            server.shutdown()


def trigger(host, port, query="up", **options):
    return {"source": "prometheus", "serverAddress": f"http://{host}:{port}", "query": query, "threshold": 1, **options}
