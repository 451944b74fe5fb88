"""A minimal client of RocketMQ's gRPC protocol, so that a release build needs no Python package."""

import socket
import ssl
import uuid
from collections.abc import Iterator

DATA, HEADERS, RST_STREAM, SETTINGS, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 7, 8
END_STREAM, END_HEADERS = 1, 4
OK = b"\x08\xa0\x9c\x01"  # Status.code = 20000


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number: int, *parts: bytes | int) -> bytes:
    """A protobuf field: one integer, or the concatenated parts."""
    if isinstance(parts[0], int):
        return varint(number << 3) + varint(parts[0])
    value = b"".join(part for part in parts if isinstance(part, bytes))
    return varint(number << 3 | 2) + varint(len(value)) + value


def values(message: bytes, wanted: int) -> Iterator[bytes]:
    """The values of one length-delimited field, in a message without fixed-width fields."""
    rest = iter(message)

    def read_varint(byte: int) -> int:
        return byte if byte < 128 else byte & 127 | read_varint(next(rest)) << 7

    for first in rest:
        key, size = read_varint(first), read_varint(next(rest))
        if key & 7 == 2:
            value = bytes(next(rest) for _ in range(size))
            if key >> 3 == wanted:
                yield value


def frame(kind: int, flags: int, stream: int, payload: bytes) -> bytes:
    return len(payload).to_bytes(3, "big") + bytes((kind, flags)) + stream.to_bytes(4, "big") + payload


class Client:
    def __init__(self, port: int, tls: bool) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), 60)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE  # The server generates its certificate.
            context.set_alpn_protocols(["h2"])
            self.socket = context.wrap_socket(self.socket)
        self.input, self.id, self.last_stream = self.socket.makefile("rb"), uuid.uuid4().hex, -1
        window = (1 << 30).to_bytes(4, "big")
        preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0, b"\0\4" + window)
        self.socket.sendall(preface + frame(WINDOW_UPDATE, 0, 0, window) + frame(SETTINGS, 1, 0, b""))

    def call(self, method: str, requests: list[bytes]) -> list[bytes]:
        """Makes one call for each request, all at once, and returns all response messages."""
        fields = {":method": "POST", ":scheme": "http", ":path": f"/apache.rocketmq.v2.MessagingService/{method}"}
        fields |= {":authority": "x", "content-type": "application/grpc", "te": "trailers", "grpc-timeout": "30S"}
        fields |= {"x-mq-client-id": self.id, "x-mq-language": "JAVA", "x-mq-date-time": "20260101T000000Z"}
        fields |= {"x-mq-client-version": "5.2.0", "x-mq-protocol": "v2", "x-mq-request-id": str(uuid.uuid4())}
        headers = b"".join(b"\0%c%b%c%b" % (len(k), k.encode(), len(v), v.encode()) for k, v in fields.items())
        responses, output = {}, b""
        for request in requests:
            self.last_stream += 2
            responses[self.last_stream] = b""
            output += frame(HEADERS, END_HEADERS, self.last_stream, headers)
            output += frame(DATA, END_STREAM, self.last_stream, len(request).to_bytes(5, "big") + request)
        self.socket.sendall(output)
        remaining = len(requests)
        while remaining:
            head = self.input.read(9)
            if len(head) < 9 or head[3] in (RST_STREAM, GOAWAY):
                raise ConnectionError(f"the server ended a call of {method}")
            payload = self.input.read(int.from_bytes(head[:3], "big"))
            if head[3] == DATA:
                responses[int.from_bytes(head[5:], "big")] += payload
            remaining -= head[3] == HEADERS and head[4] & END_STREAM
        data, messages = b"".join(responses.values()), []
        while data:
            end = 5 + int.from_bytes(data[1:5], "big")
            messages.append(data[5:end])
            data = data[end:]
        return messages

    def check(self, method: str, requests: list[bytes]) -> None:
        for response in self.call(method, requests):
            if not next(values(response, 1)).startswith(OK):
                raise RuntimeError(f"{method} failed: {response!r}")


def run(port: int, tls: bool, in_flight: int, rounds: int) -> None:
    exchange(Client(port, tls), uuid.uuid4().hex, in_flight, rounds)


def exchange(client: Client, topic: str, in_flight: int, rounds: int) -> None:
    """In each round, a producer sends `in_flight` messages, and a push consumer receives and acknowledges them."""
    name = field(2, topic.encode())
    all_queues = field(2, field(1, name), field(2, 2**64 - 1))
    receive = field(1, name) + all_queues + field(4, 32) + field(6, 1) + field(7, field(1, 1))
    for _ in range(rounds):
        ids = (field(3, field(3, uuid.uuid4().hex.encode()), field(6, 1), field(8, b"host")) for _ in range(in_flight))
        client.check("SendMessage", [field(1, field(1, name), system, field(4, bytes(1024))) for system in ids])
        acks: list[bytes] = []
        while len(acks) < in_flight:
            responses = client.call("ReceiveMessage", [receive])
            received = [message for response in responses for message in values(response, 2)]
            if not received:
                raise RuntimeError(f"ReceiveMessage returned no message: {responses!r}")
            for system in (next(values(message, 3)) for message in received):
                entry = field(3, field(1, next(values(system, 3))), field(2, next(values(system, 12))))
                acks.append(field(1, name) + field(2, name) + entry)
        client.check("AckMessage", acks)
