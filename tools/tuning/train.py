"""Puts a usual load on the broker, the proxy and the controller of one binary, on loopback, to collect its profile."""

import contextlib
import os
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import grpc_load
import remoting_load

BINARY = sys.argv[1]
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith(("GANTRY_", "ROCKETMQ_"))}


def free_addresses(count: int) -> list[str]:
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [f"127.0.0.1:{one.getsockname()[1]}" for one in sockets]


def port_of(address: str) -> int:
    return int(address.rpartition(":")[2])


def listens(address: str) -> bool:
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port_of(address))) == 0


def wait_for(what: str, is_ready: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 60
    while not is_ready():
        if time.monotonic() > deadline:
            raise SystemExit(f"train: waited a minute for {what}")
        time.sleep(0.1)


@contextlib.contextmanager
def server(address: str, *arguments: str) -> Iterator[None]:
    """Runs a role that listens on `address`. It writes its profile when it exits, so it is not killed."""
    with subprocess.Popen([BINARY, *arguments, "--log-level", "error"], env=ENVIRONMENT) as process:
        try:
            wait_for(f"gantry {arguments[0]}", lambda: listens(address))
            yield
        finally:
            process.terminate()


def bench(directory: str, *arguments: str) -> None:
    environment = ENVIRONMENT | {"GCOV_PREFIX": f"{directory}/discarded"}  # The load generator is not to be tuned.
    command = [BINARY, "bench", *arguments, "--seconds", "1"]
    subprocess.run(command, env=environment, stdout=subprocess.DEVNULL, check=True, timeout=600)


def tls_flags(directory: str) -> list[str]:
    key, certificate = f"{directory}/key.pem", f"{directory}/certificate.pem"
    request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost"]
    subprocess.run([*request, "-keyout", key, "-out", certificate], check=True, capture_output=True)
    return ["--tls-key", key, "--tls-cert", certificate]


def train_broker_and_proxy(directory: str) -> None:
    namesrv, broker, broker_grpc, proxy, proxy_grpc = free_addresses(5)
    listen = ["--namesrv-listen", namesrv, "--listen", broker, "--grpc-listen", broker_grpc]
    proxy_listen = ["--listen", proxy, "--grpc-listen", proxy_grpc]
    with (
        server(broker_grpc, "broker", *listen, "--data", f"{directory}/broker", "--flush", "async"),
        server(proxy_grpc, "proxy", "--namesrv", namesrv, *proxy_listen, *tls_flags(directory)),
    ):
        cases = ["--case", "send,batch,pull,pop", "--in-flight", "1,64", "--size", "1024"]
        bench(directory, "broker", "--target", f"proxy={namesrv}/{proxy}", *cases)
        remoting_load.run(port_of(proxy), 1, 5_000)
        remoting_load.run(port_of(proxy), 16, 3_000)
        for tls, in_flight, rounds in (True, 1, 3_000), (True, 16, 1_500), (False, 16, 500):
            grpc_load.run(port_of(proxy_grpc), tls, in_flight, rounds)
        grpc_load.run(port_of(broker_grpc), True, 16, 300)


def train_controller(directory: str) -> None:
    addresses = free_addresses(3)
    peers = ";".join(f"n{number}-{address}" for number, address in enumerate(addresses))
    with contextlib.ExitStack() as stack:
        for number, address in enumerate(addresses):
            data = str(Path(directory, f"controller-{number}"))
            stack.enter_context(server(address, "controller", "--self", f"n{number}", "--peers", peers, "--data", data))
        endpoints = ["controller", "--endpoints", ";".join(addresses)]
        status = [BINARY, "controller", "status", *endpoints[1:]]
        wait_for("a leader", lambda: subprocess.run(status, capture_output=True, check=False).returncode == 0)
        bench(directory, *endpoints, "--case", "heartbeat,replica-info,alter,elect,mix", "--in-flight", "1,64")
        bench(directory, *endpoints, "--case", "fleet", "--sets", "2000", "--replicas", "3", "--connections", "200")


if __name__ == "__main__":
    print("train: collecting the profile takes about a minute", file=sys.stderr)
    with tempfile.TemporaryDirectory() as name:
        train_broker_and_proxy(name)
        train_controller(name)
