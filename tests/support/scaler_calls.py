"""`gantry scaler` as a process, and the calls that KEDA makes to it."""

import functools
import subprocess

import grpc
from google.protobuf import descriptor_pb2, message_factory

from . import gantry, ports
from .process import Process

SERVICE = "/externalscaler.ExternalScaler"


@functools.cache
def _messages():
    command = ["protoc", "--descriptor_set_out=/dev/stdout", "externalscaler.proto"]
    files = descriptor_pb2.FileDescriptorSet.FromString(subprocess.check_output(command, cwd=gantry.ROOT / "proto"))
    return {name.partition(".")[2]: kind for name, kind in message_factory.GetMessages(files.file).items()}


class ScalerClient:
    """Calls a scaler about the trigger `metadata` of the ScaledObject `name`. A failed call returns its error."""

    def __init__(self, address, namespace="tests", timeout_s=60):
        self.address, self.namespace, self._timeout_s = address, namespace, timeout_s
        self._messages = _messages()
        self._channel = grpc.insecure_channel(address, [("grpc.enable_http_proxy", 0)])

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self._channel.close()

    def _reference(self, name, metadata, namespace=None):
        texts = {key: str(value) for key, value in metadata.items()}
        return self._messages["ScaledObjectRef"](name=name, namespace=namespace or self.namespace, scalerMetadata=texts)

    def _call(self, method, request, read):
        call = self._channel.unary_unary(f"{SERVICE}/{method}")
        try:
            response = call(request.SerializeToString(), timeout=self._timeout_s)
        except grpc.RpcError as error:
            return error.details()
        return read(self._messages[f"{method}Response"].FromString(response))

    def value(self, name, metadata, metric="lag", namespace=None):
        reference = self._reference(name, metadata, namespace)
        request = self._messages["GetMetricsRequest"](scaledObjectRef=reference, metricName=metric)
        return self._call("GetMetrics", request, lambda response: response.metricValues[0].metricValueFloat)

    def target(self, name, metadata):
        reference = self._reference(name, metadata)
        return self._call("GetMetricSpec", reference, lambda response: response.metricSpecs[0].targetSizeFloat)

    def active(self, name, metadata):
        return self._call("IsActive", self._reference(name, metadata), lambda response: response.result)

    def watch(self, name, metadata, timeout_s=None):
        """Opens StreamIsActive, whose responses have a `result`. The caller cancels it."""
        decode = self._messages["IsActiveResponse"].FromString
        call = self._channel.unary_stream(f"{SERVICE}/StreamIsActive", response_deserializer=decode)
        return call(self._reference(name, metadata).SerializeToString(), timeout=timeout_s)


class Scaler(ScalerClient):
    """Up when the constructor returns."""

    def __init__(self, *arguments, env=None):
        port = ports.free(3)
        address, self.metrics, self.dashboard = (f"127.0.0.1:{port + n}" for n in range(3))
        listeners = ["--grpc-listen", address, "--metrics-listen", self.metrics, "--http", self.dashboard]
        self.process = Process([gantry.path(), "scaler", *listeners, *arguments], env=env)
        self.process.wait_for(lambda process: any("scaler: page" in line for line in process.err), 60, "start")
        super().__init__(address)

    def __exit__(self, *_):
        self.close()
        self.process.kill()
