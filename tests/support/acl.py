"""ACL 2.0 in tests: users and policies, a proxy that checks them, and a fake broker that stores them."""

import contextlib
import json
import socket
import socketserver
import struct
import threading
import time
import urllib.request

from . import gantry, ports, wire
from .codes import (
    AUTH_CREATE_ACL,
    AUTH_CREATE_USER,
    AUTH_GET_ACL,
    AUTH_GET_USER,
    AUTH_LIST_ACL,
    AUTH_LIST_USER,
    GET_BROKER_CONFIG,
    GET_CONSUMER_LIST_BY_GROUP,
    GET_TOPIC_CONFIG,
    SEND_MESSAGE_V2,
)
from .process import Process

ADMIN = ("rocketmq", "12345678")
_PACKAGE = "org.apache.rocketmq.auth"
# Settings of an Apache broker that stores users and policies.
STORE = (
    f"authenticationMetadataProvider={_PACKAGE}.authentication.provider.LocalAuthenticationMetadataProvider",
    f"authorizationMetadataProvider={_PACKAGE}.authorization.provider.LocalAuthorizationMetadataProvider",
    'initAuthenticationUser={"username":"rocketmq","password":"12345678"}',
    'innerClientAuthenticationCredentials={"accessKey":"rocketmq","secretKey":"12345678"}',
)


def key(name):
    return ADMIN if name == ADMIN[0] else (name, f"secret-of-{name}")


def entry(resource, actions="Pub,Sub", decision="Allow", sources=None):
    return {"resource": resource, "actions": actions.split(","), "decision": decision, "sourceIps": sources}


def user_info(name, **changes):
    return {"username": name, "password": key(name)[1], "userType": "Normal", "userStatus": "enable", **changes}


def acl_info(name, entries, defaults=()):
    policies = [{"policyType": kind, "entries": list(it)} for kind, it in (("Custom", entries), ("Default", defaults))]
    return {"subject": f"User:{name}", "policies": [policy for policy in policies if policy["entries"]]}


def create_user(server, name, *entries, defaults=(), **changes):
    """On the brokers of a grpc_servers.Server. Returns the user's key."""
    server.admin(AUTH_CREATE_USER, {"username": name}, json.dumps(user_info(name, **changes)).encode())
    if entries or defaults:
        server.admin(
            AUTH_CREATE_ACL, {"subject": f"User:{name}"}, json.dumps(acl_info(name, entries, defaults)).encode()
        )
    return key(name)


def key_file(path, *keys):
    path.write_text("".join(f"{name}:{secret}\n" for name, secret in keys))
    return path


def send_fields(topic, group="producers", properties=""):
    fields = {"a": group, "b": topic, "c": "TBW102", "d": "4", "e": "0", "f": "0", "g": "0", "h": "0"}
    return fields | {"i": properties, "j": "0", "k": "false", "m": "false", "n": "broker-a"}


class Proxy:
    """`gantry proxy` with a remoting port, a gRPC port and an admin port. It accepts connections on return."""

    def __init__(self, *options, prefix=(), binary=None, address=None, is_public=False):
        self.address = address or ports.free_address()
        self.endpoint, self.admin = ports.free_address(), ports.free_address()
        listen = self.address.removeprefix("127.0.0.1") if is_public else self.address
        listeners = "--listen", listen, "--grpc-listen", self.endpoint, "--admin-listen", self.admin
        self.process = Process([*prefix, binary or gantry.path(), "proxy", *listeners, *options])
        try:
            self.wait_for_log("proxy: listens on")
        except AssertionError:
            self.process.kill()
            raise

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.stop(60)

    def log(self):
        return "\n".join(self.process.err + self.process.out)

    def wait_for_log(self, text):
        self.process.wait_for(lambda _: text in self.log(), 120, f"{text!r} in the log")

    def get(self, path):
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{self.admin}{path}") as page:
            return page.read().decode()

    def call(self, user, code, fields=None, body=b""):
        return wire.call(self.address, code, fields, body, 30, user)

    def send(self, user, topic):
        return self.call(user, SEND_MESSAGE_V2, send_fields(topic), b"x")


def proxy_header(*identities, source="192.0.2.7"):
    """A PROXY protocol header of version 2, with SPIFFE IDs in Istio's extension."""
    payload = socket.inet_aton(source) + socket.inet_aton("127.0.0.1") + struct.pack(">HH", 5000, 8080)
    payload += b"".join(struct.pack(">BH", 0xD0, len(it)) + it.encode() for it in identities)
    return b"\r\n\r\n\0\r\nQUIT\n\x21\x11" + struct.pack(">H", len(payload)) + payload


@contextlib.contextmanager
def relay(target, source="127.0.0.1", header=b"", network=None):
    """Yields an address whose connections reach `target` from the local address `source`, after `header`.

    They are opened in `network`, a netns.Machine."""

    def copy(reader, writer):
        with contextlib.suppress(OSError):
            while data := reader.recv(65536):
                writer.sendall(data)
            writer.shutdown(socket.SHUT_WR)

    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            host, port = target.split(":")
            with network or contextlib.nullcontext():
                upstream = socket.create_connection((host, int(port)), source_address=(source, 0))
            with upstream:
                upstream.sendall(header)
                threading.Thread(target=copy, args=(self.request, upstream), daemon=True).start()
                copy(upstream, self.request)

    with _serving(Handler) as address:
        yield address


@contextlib.contextmanager
def _serving(handler):
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), handler) as server:
        server.daemon_threads, server.block_on_close = True, False
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield f"127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()


class FakeBroker(contextlib.ExitStack):
    """Shows its users and policies, and reports success for everything else. It is also the name server of `peers`.

    Like Apache's newest brokers, it lists users without their passwords unless `lists_passwords` is set."""

    def __init__(self, name="broker-a"):
        super().__init__()
        self.name, self.peers = name, [self]
        self.users, self.policies = {ADMIN[0]: user_info(ADMIN[0], userType="Super")}, {}
        self.ignores_lists = False  # And the lookups of single users.
        self.lists_passwords = False
        self.settings = STORE  # None: it does not respond to a request for them.
        self.holds_settings = False  # Delays that response until it is reset.
        self.topic_attributes = None
        self._connections = []
        self.requests = []  # All but the sends, which are only counted.
        self.sends = 0
        broker = self

        class Handler(socketserver.BaseRequestHandler):
            def handle(self):
                self.request.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                broker._connections.append(self.request)
                data = b""
                with contextlib.suppress(OSError):
                    while received := self.request.recv(1 << 20):
                        data, responses = data + received, []
                        while len(data) >= 4 and len(data) >= (end := 4 + struct.unpack_from(">i", data)[0]):
                            responses.append(broker._respond(wire.parse(data[:end])))
                            data = data[end:]
                        self.request.sendall(b"".join(responses))

        self.address = self.enter_context(_serving(Handler))

    def add(self, name, *entries, **changes):
        self.users[name] = user_info(name, **changes)
        if entries:
            self.policies[name] = acl_info(name, entries)
        return key(name)

    def disconnect(self):
        """Closes its connections, as a restart does."""
        for connection in list(self._connections):
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)

    def count(self, code):
        return sum(request.code == code for request in list(self.requests))

    def _respond(self, request):
        fields, body = {}, None
        if request.code == SEND_MESSAGE_V2:
            self.sends += 1
            fields = {"msgId": "7F00000100002A9F0000000000000000", "queueId": "0", "queueOffset": "0"}
        else:
            self.requests.append(request)
            body = self._body(request)
        while request.code == GET_BROKER_CONFIG and self.holds_settings:
            time.sleep(0.01)
        if request.code == GET_BROKER_CONFIG and self.settings is None:
            return b""
        if request.is_oneway or (
            self.ignores_lists and request.code in (AUTH_LIST_USER, AUTH_LIST_ACL, AUTH_GET_USER, AUTH_GET_ACL)
        ):
            return b""
        header = {"code": 0, "flag": 1, "language": "JAVA", "opaque": request.opaque, "version": 513}
        header = json.dumps(header | {"extFields": fields}, separators=(",", ":")).encode()
        body = b"" if body is None else body if isinstance(body, bytes) else json.dumps(body).encode()
        return struct.pack(">ii", 4 + len(header) + len(body), len(header)) + header + body

    def _body(self, request):
        code = request.code
        brokers = [{"cluster": "Main", "brokerName": it.name, "brokerAddrs": {"0": it.address}} for it in self.peers]
        queues = {"readQueueNums": 1, "writeQueueNums": 1, "perm": 6, "topicSysFlag": 0}
        if code == 106:
            table = {broker["brokerName"]: broker for broker in brokers}
            return {"brokerAddrTable": table, "clusterAddrTable": {"Main": list(table)}}
        if code == 105:
            return {"brokerDatas": brokers, "queueDatas": [{"brokerName": it.name, **queues} for it in self.peers]}
        if code == GET_BROKER_CONFIG:
            return "\n".join(self.settings or ()).encode()
        if code == GET_TOPIC_CONFIG and self.topic_attributes:
            return {"topicName": request.fields["topic"], "attributes": self.topic_attributes, **queues}
        if code == GET_CONSUMER_LIST_BY_GROUP:
            return {"consumerIdList": []}
        if code == AUTH_GET_USER:
            return self.users.get(request.fields["username"])
        if code == AUTH_GET_ACL:
            return self.policies.get(request.fields["subject"].removeprefix("User:"))
        if code == AUTH_LIST_USER:
            return [user | ({} if self.lists_passwords else {"password": None}) for user in list(self.users.values())]
        return (list(self.policies.values()) or None) if code == AUTH_LIST_ACL else None
