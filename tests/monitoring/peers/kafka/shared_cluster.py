"""A real Kafka cluster with a SASL user for each application, behind links that add distance and count the traffic."""

import asyncio
import collections
import contextlib
import ssl
import struct
import subprocess
from pathlib import Path

from harness.certificates import Authority
from kafka_broker import Broker
from kafka_cluster import Relay
from support import ports
from support.waiting import eventually

FETCH, LIST_OFFSETS = 1, 2  # API keys


class Link(Relay):
    """Delays responses as distance does. Without TLS, it counts requests, and drops those that `drops` selects."""

    def __init__(self, is_plain):
        super().__init__(ports.free(1))
        self.is_plain = is_plain
        self.drops = lambda _api_key, _request: False
        self.requests = collections.Counter()
        self.response_bytes = self.connections = 0

    async def _connect(self, reader, writer):
        self.connections += 1
        with contextlib.suppress(OSError, EOFError, asyncio.CancelledError), contextlib.closing(writer):
            upstream_reader, upstream_writer = await asyncio.open_connection("127.0.0.1", self.target)
            with contextlib.closing(upstream_writer):
                await asyncio.gather(self._requests(reader, upstream_writer), self._responses(upstream_reader, writer))
        self.connections -= 1

    async def _requests(self, reader, writer):
        is_silent = False  # Responses keep their order, so none follows a dropped request.
        while data := await (reader.readexactly(4) if self.is_plain else reader.read(1 << 16)):
            if self.is_plain:
                request = await reader.readexactly(struct.unpack(">i", data)[0])
                [api_key] = struct.unpack_from(">h", request)
                self.requests[api_key] += 1
                is_silent = is_silent or self.drops(api_key, request)
                data += request
            if not is_silent:
                writer.write(data)
        raise EOFError

    async def _responses(self, reader, writer):
        while data := await reader.read(1 << 20):
            self.response_bytes += len(data)
            self._loop.call_later(self.delay_s, lambda data=data: writer.is_closing() or writer.write(data))
        await asyncio.sleep(self.delay_s + 0.01)
        raise EOFError


def login(number):
    """The trigger options of one application's user."""
    secrets = {"usernameFromEnv": f"app{number}", "passwordFromEnv": f"secret{number}"}
    return {"tls": "enable", "sasl": "plaintext", **secrets}


def threads_of(pid):
    return int(Path(f"/proc/{pid}/status").read_text().partition("Threads:")[2].split()[0])


class SharedCluster(contextlib.ExitStack):
    """`secure` and `plain` have a link to each broker. `direct` is the first broker, which is also the controller."""

    def __init__(self, directory, brokers, users, settings=None):
        super().__init__()
        self.ca = Authority(directory, "ca")
        certificate, key = self.ca.issue("broker", "/CN=broker", "IP:127.0.0.1")
        keystore = directory / "keystore.pem"
        keystore.write_bytes(subprocess.check_output(["openssl", "pkey", "-in", key]) + certificate.read_bytes())
        # As for a hosted service, the cluster's CA is one of the system's many.
        self.system_ca = directory / "system.pem"
        system = Path(ssl.get_default_verify_paths().cafile).read_bytes()
        self.system_ca.write_bytes(system + self.ca.certificate.read_bytes())
        passwords = " ".join(f'user_app{number}="secret{number}"' for number in range(users))
        module = "org.apache.kafka.common.security.plain.PlainLoginModule"
        self._settings = {
            "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,OPEN:PLAINTEXT,USERS:SASL_SSL",
            "ssl.keystore.type": "PEM",
            "ssl.keystore.location": keystore,
            "sasl.enabled.mechanisms": "PLAIN",
            "listener.name.users.plain.sasl.jaas.config": f"{module} required {passwords};",
        } | (settings or {})
        self.nodes = [Broker(directory / f"node-{number}") for number in range(brokers)]
        self.direct = self.nodes[0]
        self.secure, self.plain = ([Link(is_plain) for _ in self.nodes] for is_plain in (False, True))
        self.secure_address, self.plain_address = (f"127.0.0.1:{one[0].port}" for one in (self.secure, self.plain))

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            for number, (node, secure, plain) in enumerate(zip(self.nodes, self.secure, self.plain, strict=True), 1):
                listeners = f"PLAINTEXT://{node.bootstrap},USERS://127.0.0.1:{{}},OPEN://127.0.0.1:{{}}"
                node.settings = self._settings | {
                    "node.id": number,
                    "listeners": listeners.format(secure.target, plain.target),
                    "advertised.listeners": listeners.format(secure.port, plain.port),
                }
                if node is self.direct:
                    node.settings["listeners"] += f",CONTROLLER://127.0.0.1:{node.controller_port}"
                else:
                    node.settings["process.roles"] = "broker"
                    node.controller_port = self.direct.controller_port
                    node.join(self.direct)
                for part in (secure, plain, node):
                    stack.enter_context(part)
            eventually(lambda: len(self.direct.admin.list_topics(timeout=30).brokers) == len(self.nodes))
            self.push(stack.pop_all())
        return self
