"""A TLS client that chooses its record boundaries, and can stop in the middle of its handshake."""

import contextlib
import socket
import ssl
from collections.abc import Iterable

CONTEXT = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
CONTEXT.check_hostname, CONTEXT.verify_mode = False, ssl.CERT_NONE
CONTEXT.set_alpn_protocols(["h2"])  # The gRPC port needs it, and the remoting port ignores it.


class Client:
    """It is connected by TCP when the constructor returns, and has sent nothing."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), 60)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._input, self._output = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls = CONTEXT.wrap_bio(self._input, self._output)
        with contextlib.suppress(ssl.SSLWantReadError):
            self._tls.do_handshake()

    def flush(self) -> None:
        self.socket.sendall(self._output.read())

    def _fill(self) -> None:
        if not (data := self.socket.recv(1 << 18)):
            raise ConnectionError("the server closed the connection")
        self._input.write(data)

    def finish_handshake(self) -> None:
        while True:
            try:
                self._tls.do_handshake()
                return self.flush()
            except ssl.SSLWantReadError:
                self.flush()
                self._fill()

    def send(self, records: Iterable[bytes]) -> None:
        """All records leave in one write."""
        for record in records:
            self._tls.write(record)
        self.flush()

    def read(self, size: int) -> bytes:
        data = b""
        while len(data) < size:
            try:
                data += self._tls.read(size - len(data))
            except ssl.SSLWantReadError:
                self._fill()
        return data
