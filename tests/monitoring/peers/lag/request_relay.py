"""A relay in front of a broker that counts the requests, and can fail those of one kind."""

import collections
import contextlib
import socket
import threading

from support import gantry, ports, wire

# A response code and a body, or no response at all.
FAULTS = {"error": (1, b""), "busy": (2, b""), "denied": (16, b""), "garbled": (0, b"{{"), "silent": None}


class RequestRelay:
    def __init__(self, stack, target_port):
        self.counts = collections.Counter()
        self.faults = {}  # By request code.
        self._target = ("127.0.0.1", target_port)
        self._listener = stack.enter_context(socket.create_server(("127.0.0.1", ports.free(1))))
        stack.callback(self._listener.shutdown, socket.SHUT_RDWR)
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, _ = self._listener.accept()
                broker, sending = socket.create_connection(self._target), threading.Lock()
                for ends in ((client, broker), (broker, client)):
                    ends[0].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    threading.Thread(target=self._pass, args=(*ends, client, sending), daemon=True).start()

    def _pass(self, source, sink, client, sending):
        with contextlib.suppress(OSError), source, source.makefile("rb") as stream:
            while prefix := stream.read(4):
                data, to = prefix + stream.read(int.from_bytes(prefix)), sink
                if source is client and (response := self._intercept(wire.parse(data))) is not None:
                    data, to = response, client
                with sending if to is client else contextlib.nullcontext():
                    to.sendall(data)
            sink.shutdown(socket.SHUT_RDWR)

    def _intercept(self, frame):
        if frame.is_response:
            return None
        self.counts[frame.code] += 1
        if (name := self.faults.get(frame.code)) is None:
            return None
        if FAULTS[name] is None:
            return b""
        code, body = FAULTS[name]
        return wire.request(code, body=body, flag=wire.RESPONSE_FLAG, opaque=frame.opaque)


def start_behind_relay(stack, directory, name):
    """Returns `gantry broker`, and the relay that it advertises."""
    port = ports.free(1)
    relay = RequestRelay(stack, port)
    broker = gantry.Broker(
        gantry.path(), directory / name, "--name", name, "--advertise", relay.address, broker_port=port
    )
    stack.callback(broker.stop)
    return broker, relay
