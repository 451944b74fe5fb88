"""What `gantry broker` protects without being asked: acknowledged messages, its files and its ports."""

import contextlib
import re
import stat
import subprocess

import pytest
from support import gantry, grpc_servers, ports
from support.process import Process


@contextlib.contextmanager
def broker(*options, host="127.0.0.1"):
    """Yields its server and its log so far."""
    port = ports.free(5)
    listen = ["--namesrv-listen", f"{host}:{port + 3}", "--listen", f"{host}:{port + 2}", "--vip-channel"]
    listen += ["--grpc-listen", f"{host}:{port + 4}", "--advertise", "127.0.0.1"]
    process = Process([gantry.path(), "broker", *listen, *options], stdin=True)
    try:
        process.wait_for(lambda running: "serves gRPC clients" in running.tail(), 30, "start")
        yield grpc_servers.Server(f"127.0.0.1:{port + 4}", f"127.0.0.1:{port + 3}", {}), process.tail()
    finally:
        assert process.stop() == 0


@pytest.mark.parametrize(
    ("options", "flush"),
    [([], "sync"), (["--flush=async"], "async"), (["--fixture"], "async"), (["--flush=sync", "--fixture"], "sync")],
)
def test_only_a_fixture_acknowledges_before_the_fsync(tmp_path, options, flush):
    with broker("--data", tmp_path, *options) as (_, log):
        assert f"flush {flush}" in log


def test_other_users_cannot_read_the_messages(tmp_path):
    shared, created = tmp_path / "shared", tmp_path / "created"
    (shared / "log").mkdir(parents=True)
    shared.chmod(0o1777)
    (shared / "log").chmod(0o775)
    with broker("--data", shared), broker("--data", created):
        modes = [stat.S_IMODE(path.stat().st_mode) for path in (created, shared, shared / "log")]
    assert modes == [0o700, 0o1777, 0o770]


@pytest.mark.parametrize(
    ("host", "options", "names"),
    [("", [], ["name server", "broker", "VIP", "gRPC"]), ("", ["--user=a:secret"], []), ("localhost", [], [])],
)
def test_each_port_that_is_open_to_other_machines_gets_a_warning(tmp_path, host, options, names):
    with broker("--data", tmp_path, *options, host=host) as (_, log):
        assert re.findall(r"the ([\w ]+) port \d+ is open", log) == names


@pytest.mark.parametrize("has_ca", [True, False])
def test_a_client_ca_requires_tls_on_every_port(tmp_path, connect, has_ca):
    certificate, key = tmp_path / "cert.pem", tmp_path / "key.pem"
    request = "openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=x -addext subjectAltName=IP:127.0.0.1"
    subprocess.run([*request.split(), "-out", certificate, "-keyout", key], check=True, capture_output=True)
    identity, ca = ["--tls-cert", certificate, "--tls-key", key], ["--tls-ca", certificate]
    with broker("--data", tmp_path / "data", *identity, *(ca if has_ca else [])) as (server, _):

        def is_served(address, *options):
            return gantry.command("topic", "list", "--namesrv", address, *options, check=False).returncode == 0

        host, port = server.namesrv.split(":")
        for address in (f"{host}:{int(port) - below}" for below in (0, 1, 3)):  # The broker serves routes too.
            assert [is_served(address, *ca, *identity), is_served(address, *ca), is_served(address)] == [
                True,
                not has_ca,
                not has_ca,
            ]
        assert (connect(server).try_send("t", b"x").status.code == 40300) == has_ca
