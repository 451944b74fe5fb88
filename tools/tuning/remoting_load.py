"""Sends over TLS as the stock Java remoting client does: each request has a record of its own."""

import json
import socket
import ssl
import struct

SEND_MESSAGE_V2 = 310
FIELDS = {"a": "train", "b": "train", "c": "TBW102", "d": "4", "e": "0", "f": "0", "g": "0", "h": "0", "n": "broker-a"}


def send_frame(opaque: int) -> bytes:
    header = {"code": SEND_MESSAGE_V2, "extFields": FIELDS, "flag": 0, "language": "JAVA", "opaque": opaque}
    text = json.dumps(header | {"serializeTypeCurrentRPC": "JSON", "version": 477}, separators=(",", ":")).encode()
    body = bytes(1024)
    return struct.pack(">ii", 4 + len(text) + len(body), len(text)) + text + body


def run(port: int, in_flight: int, rounds: int) -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE  # The training generates the certificate.
    frames = [send_frame(opaque) for opaque in range(in_flight)]
    with context.wrap_socket(socket.create_connection(("127.0.0.1", port), 60)) as client:
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        responses = client.makefile("rb")
        for _ in range(rounds):
            for frame in frames:
                client.sendall(frame)
            for _ in frames:
                size, header_size = struct.unpack(">ii", responses.read(8))
                header = json.loads(responses.read(size - 4)[:header_size])
                if header["code"] != 0:
                    raise RuntimeError(f"a send failed: {header}")
