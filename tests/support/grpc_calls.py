"""Single calls of RocketMQ's gRPC protocol, encoded with the upstream descriptors."""

import functools
import hmac
import queue
import time
import uuid

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

from . import grpc_clients

OK, NO_MESSAGE = 20000, 40401
SERVICE = "apache.rocketmq.v2.MessagingService"


@functools.cache
def pool():
    result = descriptor_pool.DescriptorPool()
    for file in descriptor_pb2.FileDescriptorSet.FromString(grpc_clients.upstream_descriptors()).file:
        result.Add(file)
    return result


def duration(seconds):
    return {"seconds": int(seconds), "nanos": int(seconds % 1 * 1e9)}


class Client:
    """One client ID on a connection of its own, or on that of `shares`."""

    def __init__(
        self,
        address,
        *,
        user=None,
        namespace="",
        shares=None,
        tls=None,
        window_bytes=None,
        authority=None,
        language="PYTHON",
    ):
        self.address, self.namespace = address, namespace
        pool()  # Threads that filled the cache at the same time would get incompatible classes.
        options = [("grpc.use_local_subchannel_pool", 1), ("grpc.max_receive_message_length", -1)]
        options += [("grpc.initial_reconnect_backoff_ms", 100), ("grpc.max_reconnect_backoff_ms", 500)]
        options += [("grpc.enable_http_proxy", 0), ("grpc.enable_retries", 0)]
        if authority:
            options += [("grpc.default_authority", authority)]
        if window_bytes:
            options += [("grpc.http2.bdp_probe", 0), ("grpc.http2.lookahead_bytes", window_bytes)]
        if shares:
            self.channel = shares.channel
        elif tls:
            self.channel = grpc.secure_channel(address, grpc.ssl_channel_credentials(tls), options)
        else:
            self.channel = grpc.insecure_channel(address, options)
        date = "20260101T000000Z"
        self.metadata = [("x-mq-client-id", uuid.uuid4().hex), ("x-mq-language", language), ("x-mq-date-time", date)]
        if user:
            signature = hmac.digest(user[1].encode(), date.encode(), "sha1").hex().upper()
            header = f"MQv2-HMAC-SHA1 Credential={user[0]}, SignedHeaders=x-mq-date-time, Signature={signature}"
            self.metadata.append(("authorization", header))

    def close(self):
        self.channel.close()

    def stub(self, name):
        """The callable of a method, and the class of its request."""
        method = pool().FindServiceByName(SERVICE).methods_by_name[name]
        request, response = map(message_factory.GetMessageClass, (method.input_type, method.output_type))
        kind = "_".join("stream" if it else "unary" for it in (method.client_streaming, method.server_streaming))
        create = getattr(self.channel, kind)
        return create(f"/{SERVICE}/{name}", request.SerializeToString, response.FromString), request

    def call(self, name, timeout_s=40, **fields):
        stub, request = self.stub(name)
        return stub(request(**fields), metadata=self.metadata, timeout=timeout_s)

    def resource(self, name):
        return {"name": name, "resource_namespace": self.namespace}

    def route(self, topic):
        endpoints = {"scheme": "DOMAIN_NAME", "addresses": [{"host": "mapped.example", "port": 18081}]}
        return self.call("QueryRoute", topic=self.resource(topic), endpoints=endpoints)

    def message(self, topic, body, properties=None, **system):
        system = {"message_id": uuid.uuid4().hex.upper(), **system}
        return {"topic": self.resource(topic), "body": body, "user_properties": properties, "system_properties": system}

    def try_send(self, topic, body, properties=None, **system):
        return self.call("SendMessage", messages=[self.message(topic, body, properties, **system)])

    def send(self, topic, body, properties=None, **system):
        response = self.try_send(topic, body, properties, **system)
        assert response.status.code == OK, response.status
        return response.entries[0]

    def start_receive(self, topic, group, wait_s=1, invisible_s=60, push_from=None, broker="", **fields):
        """A simple consumer's receive, or a push consumer's from (broker, queue ID)."""
        broker, queue_id = push_from or (broker, 0)
        fields = {
            "batch_size": 32,
            "auto_renew": bool(push_from),
            "invisible_duration": duration(invisible_s),
            **fields,
        }
        where = {"topic": self.resource(topic), "id": queue_id, "broker": {"name": broker}}
        wait = duration(wait_s)
        return self.call(
            "ReceiveMessage", group=self.resource(group), message_queue=where, long_polling_timeout=wait, **fields
        )

    def receive(self, topic, group, **options):
        first, *rest = self.start_receive(topic, group, **options)
        messages = [response.message for response in rest if response.HasField("message")]
        assert first.status.code == (OK if messages else NO_MESSAGE), first.status
        return messages

    def collect(self, topic, group, count, acknowledge=True, timeout_s=60, **options):
        got, deadline = [], time.monotonic() + timeout_s
        while len(got) < count:
            assert time.monotonic() < deadline, f"only {len(got)} of {count} messages"
            for message in self.receive(topic, group, **options):
                got.append(message)
                assert not acknowledge or self.ack(group, message).code == OK
        return got

    def settle(self, name, group, message, **fields):
        handle = message.system_properties.receipt_handle
        return self.call(name, group=self.resource(group), topic=message.topic, receipt_handle=handle, **fields)

    def ack(self, group, message):
        entry = {"receipt_handle": message.system_properties.receipt_handle}
        return self.call("AckMessage", group=self.resource(group), topic=message.topic, entries=[entry]).status

    def end(self, topic, sent, resolution="COMMIT"):
        fields = {"message_id": sent.message_id, "transaction_id": sent.transaction_id, "resolution": resolution}
        return self.call("EndTransaction", topic=self.resource(topic), **fields).status

    def telemetry(self, **settings):
        """Opens the stream, and returns the iterator of the server's commands."""
        stub, command = self.stub("Telemetry")
        requests = queue.SimpleQueue()
        requests.put(command(settings=settings))
        stream = stub(iter(requests.get, None), metadata=self.metadata, timeout=120)
        stream.add_done_callback(lambda _: requests.put(None))
        return stream
