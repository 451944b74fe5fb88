"""Files with a token, a password or keys, as Windows PowerShell writes them."""

import base64
import http.server
import threading

import pytest
from support import gantry

ENCODINGS = ["utf-8-sig", "utf-16"]
SECRET = "hünter2"


@pytest.fixture
def logins():
    """The URL of a server that rejects every request, and the Authorization headers that it has received."""
    received = set()

    class Handler(http.server.BaseHTTPRequestHandler):
        def reject(self):
            received.add(self.headers["Authorization"])
            self.send_error(401)

        do_GET = do_POST = reject  # noqa: N815

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}", received
        server.shutdown()


@pytest.mark.usefixtures("binary")
@pytest.mark.parametrize("encoding", ENCODINGS)
def test_prometheus_gets_only_the_secret(logins, tmp_path, encoding):
    url, received = logins
    (tmp_path / "token").write_text("abc\r\n", encoding)
    (tmp_path / "password").write_text(SECRET + "\r\n", encoding)
    for flags in (
        ["--prometheus-token-file", tmp_path / "token"],
        ["--prometheus-user", "reader", "--prometheus-password-file", tmp_path / "password"],
    ):
        gantry.command("survey", "--prometheus", url, *flags, check=False)
    assert received == {"Bearer abc", "Basic " + base64.b64encode(f"reader:{SECRET}".encode()).decode()}


@pytest.mark.parametrize("encoding", ENCODINGS)
def test_a_server_reads_its_users(binary, tmp_path, encoding):
    keys = ("the-access-key", "the-secret-key")
    (tmp_path / "users").write_text(":".join(keys) + "\r\n", encoding)
    broker = gantry.Broker(binary, tmp_path / "data", "--user-file", tmp_path / "users", credentials=keys)
    try:
        create = ["topic", "create", "orders", "-n", broker.namesrv, "--access-key", keys[0], "--secret-key"]
        assert gantry.command(*create, "another-key", check=False).returncode == 1
        assert gantry.command(*create, keys[1], check=False).returncode == 0
    finally:
        broker.stop()
