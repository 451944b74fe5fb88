"""Simulated replica sets whose brokers have addresses of their own, and respond with bodies recorded from Apache's.

Broker 1 of each set is its first master. Heartbeats show broker 2 ahead, but broker 3 has the longer log."""

import asyncio
import contextlib
import dataclasses
import ipaddress
import itertools
import json
import socket
import time
from collections.abc import Callable, Coroutine, Sequence
from typing import Any, cast

from support import codes, wire
from support.replica_cluster import RECOMMENDED

from . import ROOT
from .fleet import CLUSTER
from .load import java_request

GET_MEMBER_GROUP, EXCHANGE_HA_INFO, GET_HA_STATUS, GET_EPOCH_CACHE = 901, 906, 907, 1007
NOT_SUPPORTED = 3
REPORTED_OFFSETS, PRESENT_OFFSETS = {1: 900, 2: 1000, 3: 950}, {1: 1200, 2: 1100, 3: 1200}
FIRST_HOST = ipaddress.IPv4Address("127.64.0.0")
SLICES = 20  # Of a second. The surviving brokers of each slice share one connection to each controller.
POLL_S, REGISTRATION_S = 5, 30  # How often Apache's broker asks the controller and the name server for its master.


def recorded_body(code: int) -> bytes:
    frame = ROOT / f"tests/embedded_broker/peers/golden/frames/{code}_response_json.bin"
    return bytes(wire.parse(frame.read_bytes()).body)


@dataclasses.dataclass
class ReplicaSet:
    name: str
    addresses: dict[int, str]
    dies: bool  # Its first master does.
    master: int = 1
    epoch: int = 1
    stored: set[int] = dataclasses.field(default_factory=lambda: {1, 2, 3})  # The sync-state set.
    stored_epoch: int = 0
    notified: set[int] = dataclasses.field(default_factory=set)  # These three are about the time after the death.
    connected: set[int] = dataclasses.field(default_factory=set)
    measured: set[int] = dataclasses.field(default_factory=set)
    slave_notified_first: bool = False
    recovered_at: float | None = None


class Link(asyncio.Protocol):
    """One connection, which passes the requests that arrive to `on_request`."""

    def __init__(self, on_request: Callable[[Link, Any], None] | None = None) -> None:
        self.on_request = on_request
        self.buffer = b""
        self.pending: dict[int, asyncio.Future[Any]] = {}
        self.numbers = itertools.count(2)

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast("asyncio.Transport", transport)

    def connection_lost(self, exc: Exception | None) -> None:
        for waiting in self.pending.values():
            if exc and not waiting.done():
                waiting.set_exception(RuntimeError(f"the connection to the controller failed: {exc}"))

    def data_received(self, data: bytes) -> None:
        data, at = self.buffer + data, 0
        while (end := at + 4 + int.from_bytes(data[at : at + 4])) <= len(data):
            frame, at = wire.parse(data[at:end]), end
            if not frame.is_response and self.on_request:
                self.on_request(self, frame)
            elif (waiting := self.pending.pop(frame.opaque, None)) and not waiting.done():
                waiting.set_result(frame)
        self.buffer = data[at:]

    async def call(self, code: int, fields: dict[str, Any], body: bytes = b"") -> Any:
        if self.transport.is_closing():
            raise RuntimeError("the controller closed the connection")
        number = next(self.numbers)
        response = self.pending[number] = asyncio.get_running_loop().create_future()
        self.transport.write(
            wire.request(code, {name: str(value) for name, value in fields.items()}, body, opaque=number)
        )
        return await response


class Fleet(contextlib.ExitStack):
    """Every third set loses its master in kill_masters()."""

    def __init__(self, count: int) -> None:
        super().__init__()
        self.listener = self.enter_context(socket.socket())
        self.listener.setsockopt(
            socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"lo"
        )  # All loopback addresses, and no other.
        self.listener.bind(("", 0))
        port = self.listener.getsockname()[1]
        self.sets = {
            f"set-{n}": ReplicaSet(f"set-{n}", {i: f"{FIRST_HOST + 3 * n + i}:{port}" for i in (1, 2, 3)}, n % 3 == 0)
            for n in range(count)
        }
        self.by_host = {at.split(":")[0]: (one, i) for one in self.sets.values() for i, at in one.addresses.items()}
        self.tables = {
            code: recorded_body(code) for code in (codes.GET_ALL_TOPIC_CONFIG, codes.GET_ALL_SUBSCRIPTIONGROUP_CONFIG)
        }
        lines = [
            *recorded_body(codes.GET_BROKER_CONFIG).decode().splitlines(),
            *RECOMMENDED,
            f"namesrvAddr=127.0.0.1:{port}",
        ]
        by_name = {
            line.split("=")[0]: line
            for line in lines
            if not line.startswith(("brokerName=", "brokerId=", "brokerRole="))
        }
        self.settings = "\n".join(by_name.values())
        self.heartbeats: list[dict[Link, bytes]] = [{} for _ in range(SLICES)]
        self.doomed_links: list[Link] = []
        self.tasks: set[asyncio.Task[None]] = set()
        self.killed = False
        self.requests = 0  # That brokers have received since the kill.

    def spawn(self, work: Coroutine[Any, Any, None]) -> None:
        task = asyncio.create_task(work)
        self.tasks.add(task)
        task.add_done_callback(self.tasks.discard)

    async def connect(self, address: str) -> Link:
        host, port = address.split(":")
        transport, link = await asyncio.get_running_loop().create_connection(Link, host, int(port))
        self.callback(transport.close)
        return link

    async def start(self, nodes: Sequence[str], leader: str) -> None:
        """Returns when every set is in sync."""
        server = await asyncio.get_running_loop().create_server(
            lambda: Link(self.serve), sock=self.listener, backlog=4096
        )
        self.callback(server.close)
        self.leader = await self.connect(leader)
        self.spawn(self.send_heartbeats())

        async def start_slice(number: int) -> None:
            shared = [await self.connect(node) for node in nodes]
            for one in list(self.sets.values())[number::SLICES]:
                own = [await self.connect(node) for node in nodes if one.dies]
                self.doomed_links += own
                for broker in one.addresses:
                    await self.register(one, broker, own if own and broker == 1 else shared, self.heartbeats[number])
                await self.elect_first(one)

        await asyncio.gather(*map(start_slice, range(SLICES)))

    async def register(self, one: ReplicaSet, broker: int, links: list[Link], heartbeats: dict[Link, bytes]) -> None:
        address = one.addresses[broker]
        fields = {"clusterName": CLUSTER, "brokerName": one.name, "brokerId": str(broker)}
        await self.leader.call(
            codes.CONTROLLER_APPLY_BROKER_ID, fields | {"appliedBrokerId": broker, "registerCheckCode": f"{address};1"}
        )
        await self.leader.call(codes.CONTROLLER_REGISTER_BROKER, fields | {"brokerAddress": address})
        fields |= {
            "brokerAddr": address,
            "epoch": "1",
            "maxOffset": str(REPORTED_OFFSETS[broker]),
            "confirmOffset": "900",
        }
        fields |= {"heartbeatTimeoutMills": "10000", "electionPriority": "2147483647"}
        frame = java_request(codes.BROKER_HEARTBEAT, fields, flag=wire.ONEWAY_FLAG)
        for link in links:
            link.transport.write(frame)
            heartbeats[link] = heartbeats.get(link, b"") + frame

    async def elect_first(self, one: ReplicaSet) -> None:
        fields = {"clusterName": CLUSTER, "brokerName": one.name, "brokerId": 1, "designateElect": "false"}
        one.stored_epoch = 1
        for _ in range(100):
            elected = await self.leader.call(codes.CONTROLLER_ELECT_MASTER, fields)
            one.epoch = int(elected.fields.get("masterEpoch", one.epoch))
            await self.report(one, {1, 2, 3})
            if one.stored_epoch > 1:
                return
            await asyncio.sleep(0.1)
        raise RuntimeError(f"the controller did not accept the first master of {one.name} and its slaves")

    async def send_heartbeats(self) -> None:
        due = time.monotonic()
        for heartbeats in itertools.cycle(self.heartbeats):
            for link, frames in heartbeats.items():
                if not link.transport.is_closing():
                    link.transport.write(frames)
            due = max(due + 1 / SLICES, time.monotonic() - 1)
            if due > time.monotonic():  # Yielding while it is late would starve the heartbeats behind the requests.
                await asyncio.sleep(due - time.monotonic())

    def kill_masters(self) -> None:
        self.killed, self.requests = True, 0
        for link in self.doomed_links:
            link.transport.close()
        for number, one in enumerate(self.sets.values()):
            if one.dies:
                self.spawn(self.poll(one, POLL_S * number / len(self.sets)))

    async def poll(self, one: ReplicaSet, delay_s: float) -> None:
        """Brokers that miss their notice find out in this way."""
        await asyncio.sleep(delay_s)
        while one.recovered_at is None:
            info = await self.leader.call(codes.CONTROLLER_GET_REPLICA_INFO, {"brokerName": one.name})
            if info.code == 0 and (master := int(info.fields.get("masterBrokerId", 1))) != 1:
                for broker in master, *({2, 3} - {master}):
                    self.change_role(one, broker, info)
                self.adopt(one, info.body)
                if one.connected != one.stored:
                    await self.report(one, one.connected)
            await asyncio.sleep(POLL_S)

    async def report(self, one: ReplicaSet, in_sync: set[int]) -> None:
        fields = {"brokerName": one.name, "masterBrokerId": one.master, "masterEpoch": one.epoch}
        body = json.dumps({"syncStateSet": sorted(in_sync), "syncStateSetEpoch": one.stored_epoch}).encode()
        response = await self.leader.call(codes.CONTROLLER_ALTER_SYNC_STATE_SET, fields, body)
        if response.code == 0:
            self.adopt(one, response.body)

    def adopt(self, one: ReplicaSet, body: bytes) -> None:
        state = json.loads(body)
        if state["syncStateSetEpoch"] > one.stored_epoch:
            one.stored, one.stored_epoch = set(state["syncStateSet"]), state["syncStateSetEpoch"]
            self.check_sync(one)

    def check_sync(self, one: ReplicaSet) -> None:
        if one.connected - one.stored:
            one.recovered_at = None
            self.spawn(self.report(one, one.stored | one.connected))
        elif one.connected == one.stored == {2, 3}:
            one.recovered_at = one.recovered_at or time.monotonic()

    def follow(self, one: ReplicaSet, slave: int) -> None:
        if one.master != 1 and slave in one.notified - one.connected:
            one.connected.add(slave)
            self.check_sync(one)

    def change_role(self, one: ReplicaSet, broker: int, notice: Any) -> None:
        master = int(notice.fields["masterBrokerId"])
        if master == 1 or broker in one.notified:
            return
        one.notified.add(broker)
        if broker == master:
            one.master, one.epoch, one.connected = master, int(notice.fields["masterEpoch"]), {master}
            self.adopt(one, notice.body)
            if one.stored != {master}:  # Like Apache's, it requests to drop the slaves that have not connected.
                self.spawn(self.report(one, {master}))
        elif one.master == master:
            self.follow(one, broker)
        else:
            one.slave_notified_first = True
            asyncio.get_running_loop().call_later(REGISTRATION_S, self.follow, one, broker)

    def serve(self, link: Link, request: Any) -> None:
        self.requests += 1
        if request.code == GET_MEMBER_GROUP:
            one, broker = self.sets[request.fields["brokerName"]], 0
        else:
            one, broker = self.by_host[link.transport.get_extra_info("sockname")[0]]
        if self.killed and one.dies and broker == 1:
            link.transport.abort()
            return
        body = self.respond(one, broker, request)
        fields = {"masterHaAddress": one.addresses[broker]} if request.code == EXCHANGE_HA_INFO else {}
        if not request.is_oneway and not link.transport.is_closing():
            code = NOT_SUPPORTED if body is None else 0
            link.transport.write(wire.request(code, fields, body or b"", wire.RESPONSE_FLAG, opaque=request.opaque))

    def respond(self, one: ReplicaSet, broker: int, request: Any) -> bytes | None:
        role_id, role = (0, "SYNC_MASTER") if broker == one.master else (broker, "SLAVE")
        body: dict[str, Any] = {}
        if request.code == codes.GET_BROKER_CONFIG:
            return f"{self.settings}\nbrokerName={one.name}\nbrokerId={role_id}\nbrokerRole={role}\n".encode()
        if request.code == GET_MEMBER_GROUP:
            group = {"cluster": CLUSTER, "brokerName": one.name, "brokerAddrs": {0: one.addresses[one.master]}}
            body = {"brokerMemberGroup": group}
        elif request.code == GET_EPOCH_CACHE:
            if not one.notified:
                one.measured.add(broker)
            body = {"brokerName": one.name, "brokerId": role_id, "maxOffset": PRESENT_OFFSETS[broker]}
            body |= {"clusterName": CLUSTER, "epochList": [{"epoch": 1, "startOffset": 0}]}
        elif request.code == GET_HA_STATUS:
            members = one.stored if one.master == 1 else one.connected
            body = {"master": role_id == 0, "inSyncSlaveNums": len(one.stored) - 1}
            body["haConnectionInfo"] = [{"inSync": True, "slaveAckOffset": 1200}] * (len(members) - 1)
        elif request.code == codes.NOTIFY_BROKER_ROLE_CHANGED:
            self.change_role(one, broker, request)
        elif request.code == EXCHANGE_HA_INFO:
            self.follow(one, broker)
        else:
            return self.tables.get(request.code)
        return json.dumps(body).encode()
