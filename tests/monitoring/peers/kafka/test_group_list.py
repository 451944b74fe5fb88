"""A list of groups is complete only if every broker gave its part.

A real coordinator is loading only for a moment, so these brokers are mocks that speak version 0 of four requests.
"""

import contextlib
import socketserver
import struct
import threading
import time

import pytest
from gantry_process import scrape
from local_kafka import free_ports
from support.waiting import eventually

METADATA, DESCRIBE_GROUPS, LIST_GROUPS, API_VERSIONS = 3, 15, 16, 18
COORDINATOR_LOAD_IN_PROGRESS, UNSUPPORTED_VERSION = 14, 35


def array(items):
    return struct.pack(">i", len(items)) + b"".join(items)


def strings(*texts):
    return b"".join(struct.pack(">h", len(text)) + text.encode() for text in texts)


class MockBroker(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, cluster, list_error, list_delay_s):
        super().__init__(("127.0.0.1", 0), Connection)
        self.cluster, self.list_error, self.list_delay_s = cluster, list_error, list_delay_s

    def respond(self, key, version):
        if key == API_VERSIONS:
            keys = [
                struct.pack(">hhh", known, 0, 0) for known in (METADATA, DESCRIBE_GROUPS, LIST_GROUPS, API_VERSIONS)
            ]
            return struct.pack(">h", UNSUPPORTED_VERSION if version else 0) + array(keys)
        if key == METADATA:
            ports = [broker.server_address[1] for broker in self.cluster]
            brokers = [struct.pack(">ih9si", number, 9, b"127.0.0.1", port) for number, port in enumerate(ports)]
            return array(brokers) + array([])
        if key == DESCRIBE_GROUPS:
            return array([struct.pack(">h", 0) + strings("billing", "Empty", "consumer", "") + array([])])
        time.sleep(self.list_delay_s)
        return struct.pack(">h", self.list_error) + array([] if self.list_error else [strings("billing", "consumer")])


class Connection(socketserver.StreamRequestHandler):
    def handle(self):
        with contextlib.suppress(ConnectionError):
            while size := self.rfile.read(4):
                key, version, correlation = struct.unpack_from(">hhi", self.rfile.read(int.from_bytes(size)))
                body = self.server.respond(key, version)
                self.wfile.write(struct.pack(">ii", 4 + len(body), correlation) + body)


@pytest.mark.parametrize(("error", "unread"), [(0, 0), (COORDINATOR_LOAD_IN_PROGRESS, 1)])
def test_an_early_error_is_not_hidden_by_a_later_response(gantry, error, unread):
    cluster = []
    cluster += [MockBroker(cluster, error, 0), MockBroker(cluster, 0, 0.5)]
    [port] = free_ports(1)
    with contextlib.ExitStack() as stack:
        for broker in cluster:
            stack.enter_context(broker)
            threading.Thread(target=broker.serve_forever).start()
            stack.callback(broker.shutdown)
        bootstrap = f"127.0.0.1:{cluster[1].server_address[1]}"
        options = [f"--listen=127.0.0.1:{port}", "--group.filter=^none$"]  # The mocks have no offsets to read.
        with gantry.server(port, "exporter", "--bootstrap-server", bootstrap, *options):
            samples = eventually(lambda: (found := scrape(port)).get(("gantry_kafka_up",)) and found, "first cycle")
    assert samples["gantry_kafka_groups_unread",] == unread
