"""A remoting server at a distance, whose responses come from a function."""

import asyncio
import collections
import dataclasses
import json
import struct

from . import ports, wire

VERSION = 479  # RocketMQ 5.3.3


@dataclasses.dataclass(slots=True)
class Response:
    body: str | bytes = b""
    code: int = 0
    remark: str = ""
    fields: dict | None = None
    after_s: float = 0  # The server works on it for this long. Other responses overtake it.

    def encode(self, opaque):
        header = f'{{"code":{self.code},"flag":1,"language":"JAVA","opaque":{opaque},"version":{VERSION}'
        if self.remark:
            header += f',"remark":{json.dumps(self.remark)}'
        if self.fields:
            header += f',"extFields":{json.dumps({name: str(value) for name, value in self.fields.items()})}'
        body = self.body.encode() if isinstance(self.body, str) else self.body
        return struct.pack(">ii", 5 + len(header) + len(body), len(header) + 1) + header.encode() + b"}" + body


class StandIn:
    """Calls `respond(request)`, which returns a Response or None, and then `count(request, bytes in both directions)`.

    It runs on the caller's event loop and delays its own responses. A FaultyLink for each of dozens of servers would
    need hundreds of threads, which wait for each other for seconds on a busy machine."""

    def __init__(self, respond, count, round_trip_s=0):
        self.respond, self.count, self.round_trip_s = respond, count, round_trip_s
        self.transports = set()
        self._port = ports.free(1)
        self.address = f"127.0.0.1:{self._port}"

    async def start(self):
        self._listener = await asyncio.get_running_loop().create_server(
            lambda: _Connection(self), "127.0.0.1", self._port
        )

    def close(self):
        """Closes its connections, and refuses new ones until `start`."""
        self._listener.close()
        for transport in list(self.transports):
            transport.abort()


class _Connection(asyncio.Protocol):
    def __init__(self, server):
        self._server, self._unread = server, b""

    def connection_made(self, transport):
        self._transport = transport
        self._server.transports.add(transport)

    def connection_lost(self, error):
        self._server.transports.discard(self._transport)

    def data_received(self, received):
        data, at, by_delay = self._unread + received, 0, collections.defaultdict(list)
        while len(data) >= (end := at + 4 + int.from_bytes(data[at : at + 4])):
            request, encoded = wire.parse(data[at:end]), b""
            if response := self._server.respond(request):
                encoded = response.encode(request.opaque)
                by_delay[self._server.round_trip_s + response.after_s].append(encoded)
            self._server.count(request, end - at + len(encoded))
            at = end
        self._unread = data[at:]
        for delay_s, responses in by_delay.items():
            asyncio.get_running_loop().call_later(delay_s, self._write, b"".join(responses))

    def _write(self, data):
        if not self._transport.is_closing():
            self._transport.write(data)
