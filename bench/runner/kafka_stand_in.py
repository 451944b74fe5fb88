"""One Kafka broker for readers of lag, for clusters that a real broker cannot hold on a small machine.

Group `group-N` reads topic `topic-N`. Every partition gets a record each second, and its group stays 1 to 11 records
behind. It speaks the last versions of each request that have no tagged fields.
"""

import asyncio
import contextlib
import multiprocessing
import socket
import struct
import time
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass

FETCH, LIST_OFFSETS, METADATA, OFFSET_FETCH, FIND_COORDINATOR = 1, 2, 3, 9, 10
DESCRIBE_GROUPS, LIST_GROUPS, API_VERSIONS, DESCRIBE_CONFIGS = 15, 16, 18, 32
PRODUCE = 0  # librdkafka reads record batches only from a broker that could also take them.
VERSIONS = {PRODUCE: 3, FETCH: 4, LIST_OFFSETS: 2, METADATA: 4, OFFSET_FETCH: 3, FIND_COORDINATOR: 1}
VERSIONS |= {DESCRIBE_GROUPS: 0, LIST_GROUPS: 0, API_VERSIONS: 3, DESCRIBE_CONFIGS: 0}
NO_THROTTLE = NO_ITEMS = bytes(4)
NO_ERROR, NULL = bytes(2), b"\xff\xff"
EARLIEST = -2
RECORD = bytes([14, 0, 0, 0, 1, 2, 120, 0])  # No key, and the value "x".


def text(value: str) -> bytes:
    return struct.pack(">h", len(value)) + value.encode()


def array(items: Iterable[bytes]) -> bytes:
    listed = list(items)
    return struct.pack(">i", len(listed)) + b"".join(listed)


class Request:
    def __init__(self, data: bytes) -> None:
        self.data, self.at = data, 0

    def numbers(self, layout: str) -> tuple[int, ...]:
        values = struct.unpack_from(">" + layout, self.data, self.at)
        self.at += struct.calcsize(">" + layout)
        return values

    def text(self) -> str:
        size = max(0, *self.numbers("h"))
        self.at += size
        return self.data[self.at - size : self.at].decode()

    def array[T](self, read: Callable[[], T]) -> list[T] | None:
        [count] = self.numbers("i")
        return None if count < 0 else [read() for _ in range(count)]

    def partitions(self, layout: str) -> list[tuple[str, list[tuple[int, ...]]]] | None:
        return self.array(lambda: (self.text(), self.array(lambda: self.numbers(layout)) or []))


@dataclass
class Broker:
    port: int
    groups: int
    partitions: int

    def __post_init__(self) -> None:
        self.first_record_s = int(time.time()) - 100
        self.address = struct.pack(">i", 0) + text("127.0.0.1") + struct.pack(">i", self.port)
        self.layout = array(struct.pack(">hiiiiii", 0, one, 0, 1, 0, 1, 0) for one in range(self.partitions))

    def end(self) -> int:
        return int(time.time()) - self.first_record_s

    def api_versions(self, _: Request) -> bytes:
        ranges = [struct.pack(">hhhb", key, 0, version, 0) for key, version in VERSIONS.items()]
        return NO_ERROR + bytes([len(ranges) + 1]) + b"".join(ranges) + NO_THROTTLE + bytes(1)

    def metadata(self, request: Request) -> bytes:
        names = request.array(request.text)
        names = [f"topic-{number}" for number in range(self.groups)] if names is None else names
        topics = array(NO_ERROR + text(name) + bytes(1) + self.layout for name in names)
        return NO_THROTTLE + array([self.address + NULL]) + text("stand-in") + bytes(4) + topics

    def find_coordinator(self, _: Request) -> bytes:
        return NO_THROTTLE + NO_ERROR + NULL + self.address

    def list_groups(self, _: Request) -> bytes:
        return NO_ERROR + array(text(f"group-{number}") + text("consumer") for number in range(self.groups))

    def describe_groups(self, request: Request) -> bytes:
        rest = text("Empty") + text("consumer") + text("") + NO_ITEMS
        return array(NO_ERROR + text(name) + rest for name in request.array(request.text) or [])

    def describe_configs(self, request: Request) -> bytes:
        def resource() -> bytes:
            [kind], name, _ = request.numbers("b"), request.text(), request.array(request.text)
            return NO_ERROR + NULL + bytes([kind]) + text(name) + NO_ITEMS

        return NO_THROTTLE + array(request.array(resource) or [])

    def offset_fetch(self, request: Request) -> bytes:
        topic, end = request.text().replace("group", "topic"), self.end()
        offsets = array(struct.pack(">iqhh", one, end - 1 - one % 11, 0, 0) for one in range(self.partitions))
        return NO_THROTTLE + array([text(topic) + offsets]) + NO_ERROR

    def list_offsets(self, request: Request) -> bytes:
        request.numbers("ib")
        end = self.end()

        def offset(partition: int, at_ms: int) -> bytes:
            found = 0 if at_ms == EARLIEST else end if at_ms < 0 else at_ms // 1000 - self.first_record_s
            return struct.pack(">ihqq", partition, 0, -1, max(0, min(found, end)))

        topics = request.partitions("iq") or []
        return NO_THROTTLE + array(text(name) + array(offset(*one) for one in asked) for name, asked in topics)

    def fetch(self, request: Request) -> bytes:
        request.numbers("iiiib")
        end = self.end()

        def records(partition: int, offset: int, _: int) -> bytes:
            batches = b"".join(self.batch(one) for one in range(offset, end))
            return struct.pack(">ihqqii", partition, 0, end, end, 0, len(batches)) + batches

        topics = request.partitions("iqi") or []
        return NO_THROTTLE + array(text(name) + array(records(*one) for one in asked) for name, asked in topics)

    def batch(self, offset: int) -> bytes:
        at_ms = 1000 * (self.first_record_s + offset)
        body = struct.pack(">ibIhiqqqhii", 0, 2, 0, 0, 0, at_ms, at_ms, -1, -1, -1, 1) + RECORD
        return struct.pack(">qi", offset, len(body)) + body

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        handlers = {
            FETCH: self.fetch,
            LIST_OFFSETS: self.list_offsets,
            METADATA: self.metadata,
            OFFSET_FETCH: self.offset_fetch,
            FIND_COORDINATOR: self.find_coordinator,
            DESCRIBE_GROUPS: self.describe_groups,
            LIST_GROUPS: self.list_groups,
            API_VERSIONS: self.api_versions,
            DESCRIBE_CONFIGS: self.describe_configs,
        }
        with contextlib.suppress(asyncio.IncompleteReadError, ConnectionError), contextlib.closing(writer):
            while True:
                request = Request(await reader.readexactly(int.from_bytes(await reader.readexactly(4))))
                key, _, correlation = request.numbers("hhi")
                request.text()
                body = handlers[key](request)
                writer.write(struct.pack(">ii", 4 + len(body), correlation) + body)


def run(listener: socket.socket, groups: int, partitions: int) -> None:
    async def main() -> None:
        broker = Broker(listener.getsockname()[1], groups, partitions)
        await (await asyncio.start_server(broker.serve, sock=listener)).serve_forever()

    asyncio.run(main())


@contextlib.contextmanager
def started(groups: int, partitions: int) -> Iterator[str]:
    """Runs the broker in a process of its own, and yields its address."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        process = multiprocessing.get_context("spawn").Process(target=run, args=(listener, groups, partitions))
        process.start()
        try:
            yield f"127.0.0.1:{listener.getsockname()[1]}"
        finally:
            process.kill()
            process.join()
