"""`gantry xds` as a test server, and a name server whose contents a test controls."""

import contextlib
import json
import pathlib
import socket
import socketserver
import struct
import subprocess
import threading
import urllib.error
import urllib.request

from support import gantry, ports, time_limit, wire
from support.codes import GET_BROKER_CLUSTER_INFO
from support.process import Process

TIMEOUT_S = 60


def wait_until(condition, what="expected state"):
    return wire.wait_until(condition, TIMEOUT_S, what)


def http_get(address, path):
    """(status, text)"""
    try:
        response = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
            f"http://{address}{path}", None, 30
        )
    except urllib.error.HTTPError as error:
        response = error
    with response:
        return response.status, response.read().decode()


@time_limit.paused()
def build_adstool(directory, optimized=False):
    """Unoptimized, it shares Go's build cache with the stock server."""
    flags = ["-trimpath", "-buildvcs=false", *([] if optimized else ["-gcflags=all=-N -l"])]
    program = directory / "adstool"
    source = pathlib.Path(__file__).with_name("adstool")
    subprocess.run(["go", "build", *flags, "-o", program], cwd=source, check=True, timeout=900)
    return program


class ControlPlane:
    def __init__(self, *arguments, poll_interval="50ms"):
        self.address, self.admin = ports.free_address(), ports.free_address()
        listen = ["--listen", self.address, "--admin-listen", self.admin]
        self.process = Process([gantry.path(), "xds", *listen, "--poll-interval", poll_interval, *arguments])
        self.process.wait_for(lambda process: "admin on" in process.tail(), TIMEOUT_S, "admin listener")

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        code = self.process.stop(30)
        if failure:
            print(self.process.tail())
        assert code == 0, self.process.tail()

    def get(self, path):
        return http_get(self.admin, path)

    def json(self, path):
        return json.loads(self.get(path)[1])

    def metric(self, series):
        samples = dict(line.rsplit(" ", 1) for line in self.get("/metrics")[1].splitlines())
        return float(samples[series])


class FakeNameServer(socketserver.ThreadingTCPServer):
    """Serves `brokers` (name to {id: address}) and `topics` (name to {broker: queue count}).

    It responds to any request, so it also stands in for a running broker.
    """

    daemon_threads = True

    class Handler(socketserver.StreamRequestHandler):
        disable_nagle_algorithm = True

        def handle(self):
            self.server.connections.append(self.connection)
            with contextlib.suppress(OSError):
                while prefix := self.rfile.read(4):
                    request = wire.parse(prefix + self.rfile.read(int.from_bytes(prefix, "big")))
                    code, content = self.server.respond(request)
                    header = json.dumps({"code": code, "flag": wire.RESPONSE_FLAG, "opaque": request.opaque}).encode()
                    body = json.dumps(content).encode() if content else b""
                    if not self.server.hung:
                        self.wfile.write(struct.pack(">ii", 4 + len(header) + len(body), len(header)) + header + body)

    def __init__(self, brokers=None, topics=None):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self.brokers, self.topics = brokers or {}, topics or {}
        self.read_only = set()
        self.route_extras = {}
        self.hung = False
        self.polls = 0
        self.queried = set()
        self.connections = []
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_):
        self.stop()

    def stop(self):
        self.shutdown()
        self.server_close()
        for connection in self.connections:
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)

    def wait_for_polls(self, count=4):
        target = self.polls + count
        wait_until(lambda: self.polls >= target, "polls")

    def respond(self, request):
        brokers = {
            name: {"brokerName": name, "cluster": "c", "brokerAddrs": addresses}
            for name, addresses in self.brokers.copy().items()
        }
        if request.code == GET_BROKER_CLUSTER_INFO:
            self.polls += 1
            return 0, {"brokerAddrTable": brokers}
        topic = request.fields.get("topic")
        self.queried.add(topic)
        queues = [
            {"brokerName": name, "perm": 4 if name in self.read_only else 6, "readQueueNums": n, "writeQueueNums": n}
            for name, n in self.topics.get(topic, {}).items()
            if name in brokers
        ]
        if not queues:
            return 17, None
        return 0, {"brokerDatas": [brokers[q["brokerName"]] for q in queues], "queueDatas": queues, **self.route_extras}
