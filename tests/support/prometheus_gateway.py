"""A gateway on loopback in front of a test's Prometheus, which can refuse, drop or change what passes."""

import contextlib
import dataclasses
import http.server
import json
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any


@dataclasses.dataclass
class Request:
    number: int
    at_s: float
    query: str
    span_s: float
    step_s: float
    headers: dict[str, str]  # with names in lower case
    parameters: dict[str, str]


@dataclasses.dataclass
class Refusal:
    status: int  # 0 closes the connection without a response
    headers: dict[str, str] = dataclasses.field(default_factory=dict)
    error: str = ""  # as Prometheus reports one


@dataclasses.dataclass
class Gateway:
    url: str
    requests: list[Request]


@contextlib.contextmanager
def serving(
    upstream: str,
    refuse: Callable[[Request], Refusal | None] = lambda _: None,
    change: Callable[[Request, dict[str, Any]], None] = lambda *_: None,
) -> Iterator[Gateway]:
    requests: list[Request] = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            given = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
            span_s, headers = (
                float(given["end"]) - float(given["start"]),
                {k.lower(): v for k, v in self.headers.items()},
            )
            request = Request(
                len(requests), time.monotonic(), given["query"], span_s, float(given["step"]), headers, given
            )
            requests.append(request)
            if refusal := refuse(request):
                error = {"status": "error", "errorType": "execution", "error": refusal.error}
                if refusal.status:
                    self.respond(refusal.status, refusal.headers, error if refusal.error else "busy")
                return
            try:
                response = urllib.request.urlopen(upstream + self.path, timeout=120)
            except urllib.error.HTTPError as failure:
                response = failure
            with response:
                document = json.load(response)
            change(request, document)
            self.respond(response.status, {}, document)

        def respond(self, status: int, headers: dict[str, str], document: object) -> None:
            with contextlib.suppress(ConnectionError):  # The client may have given up.
                self.send_response(status)
                for name, value in headers.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(json.dumps(document).encode())

        def log_message(self, *_: object) -> None:
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield Gateway(f"http://127.0.0.1:{server.server_port}", requests)
        finally:
            server.shutdown()
