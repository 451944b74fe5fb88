"""A supervisor may stop a server the moment that its port opens."""

import socket
import time

import pytest
from support import ports
from support.process import Process

ROLES = [
    "broker --namesrv-listen {port} --listen 127.0.0.1:0 --data {data}",
    "controller --peers n0-{port} --data {data}",
    "exporter --listen {port} --namesrv {unused}",
    "proxy --listen {port} --namesrv {unused}",
    "scaler --grpc-listen {port} --http 127.0.0.1:0",
    "up --namesrv-listen {port} --listen 127.0.0.1:0 --http 127.0.0.1:0",
    "xds --listen {port} --namesrv {unused}",
]


def is_open(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@pytest.mark.parametrize("command", ROLES, ids=lambda command: command.split()[0])
def test_sigterm_just_after_the_port_opens_ends_the_server_cleanly(binary, tmp_path, command):
    port = ports.free(2)
    arguments = command.format(port=f"127.0.0.1:{port}", unused=f"127.0.0.1:{port + 1}", data=tmp_path).split()
    for _ in range(5):
        server = Process([binary, *arguments])
        deadline = time.monotonic() + 30
        while not is_open(port) and server.code is None and time.monotonic() < deadline:
            pass  # Sleeping would miss the window.
        assert server.stop(30) == 0, server.tail()
