"""`gantry scaler` as a process, and the calls that KEDA makes to it."""

import struct

import grpc

from . import gantry, ports
from .process import Process


def _field(number, payload):
    header, size = [number << 3 | 2], len(payload)
    while size > 0x7F:
        header.append(size & 0x7F | 0x80)
        size >>= 7
    return bytes([*header, size]) + payload


def _reference(name, metadata):
    entries = (_field(3, _field(1, key.encode()) + _field(2, str(value).encode())) for key, value in metadata.items())
    return _field(1, name.encode()) + _field(2, b"tests") + b"".join(entries)


class Scaler:
    def __init__(self, *arguments):
        port = ports.free(3)
        address, self.metrics, self.dashboard = (f"127.0.0.1:{port + n}" for n in range(3))
        listeners = ["--grpc-listen", address, "--metrics-listen", self.metrics, "--http", self.dashboard]
        self.process = Process([gantry.path(), "scaler", *listeners, *arguments])
        self.process.wait_for(lambda process: any("scaler: page" in line for line in process.err), 60, "start")
        self._channel = grpc.insecure_channel(address, [("grpc.enable_http_proxy", 0)])

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._channel.close()
        self.process.kill()

    def value(self, name, metadata, metric="lag"):
        """GetMetrics for the ScaledObject `name`: the value, or the text of the error."""
        request = _field(1, _reference(name, metadata)) + _field(2, metric.encode())
        try:
            response = self._channel.unary_unary("/externalscaler.ExternalScaler/GetMetrics")(request, timeout=60)
        except grpc.RpcError as error:
            return error.details()
        # The double is the last field, and protobuf omits it when it is zero.
        return 0 if response.endswith(metric.encode()) else struct.unpack("<d", response[-8:])[0]

    def watch(self, name, metadata):
        """Opens StreamIsActive. The caller cancels it."""
        return self._channel.unary_stream("/externalscaler.ExternalScaler/StreamIsActive")(_reference(name, metadata))
