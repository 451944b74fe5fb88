"""Serves a fleet on loopback, and carries out its faults. Each reader has its own ports, so its requests are known."""

import asyncio
import functools
import time

from support import codes
from support.stand_in import Response, StandIn

from . import members, permissions
from .bodies import compact
from .broker import Broker, queue_count
from .record import READERS, ReportRequest

CLUSTER = "DefaultCluster"
SLOW_RESPONSE_S = 2.5
TICK_S = 0.1
STALL_S = 0.5


class Cluster:
    def __init__(self, fleet, record):
        self._fleet, self._record = fleet, record
        self._started = time.monotonic()
        self._users = permissions.users(fleet)
        self._topics = {topic: it for it in fleet.groups.values() for topic in (*it.topics, it.retry_topic)}
        self._faults = dict.fromkeys(fleet.brokers)
        brokers = [Broker(name, fleet, time.time()) for name in fleet.brokers]
        self._servers = {
            (reader, broker.name): self._serve(reader, functools.partial(self._respond_as_broker, reader, broker))
            for reader in READERS
            for broker in brokers
        }
        self._name_servers = {
            it: self._serve(it, functools.partial(self._respond_as_name_server, it)) for it in READERS
        }
        self.namesrv = {reader: server.address for reader, server in self._name_servers.items()}

    def now(self):
        return time.monotonic() - self._started

    async def serve_during(self, work, stop):
        """Calls `work` on another thread, and `stop` to end it early. Raises a handler's exception."""
        loop, errors = asyncio.get_running_loop(), []
        loop.set_exception_handler(lambda _, context: errors.append(context))
        servers = [*self._servers.values(), *self._name_servers.values()]
        for server in servers:
            await server.start()
        working = loop.run_in_executor(None, work)
        try:
            while not working.done() and not errors:
                await self._tick()
        finally:
            stop()
        for server in servers:
            server.close()
        if errors:
            raise AssertionError(errors[0]["message"]) from errors[0].get("exception")
        await working

    async def _tick(self):
        await self._apply_faults()
        due = self.now() + TICK_S
        await asyncio.sleep(TICK_S)
        if self.now() > due + STALL_S:
            self._record.stalls.append((due, self.now()))

    async def _apply_faults(self):
        for broker, before in self._faults.items():
            self._faults[broker] = fault = self._fleet.fault_of(broker, self.now())
            for server in (self._servers[reader, broker] for reader in READERS):
                server.round_trip_s = SLOW_RESPONSE_S if fault == "slow-broker" else self._fleet.round_trip_s
                if fault == "dead-broker":
                    server.close()
                elif before == "dead-broker":
                    await server.start()

    def _serve(self, reader, respond):
        return StandIn(respond, functools.partial(self._count, reader), self._fleet.round_trip_s)

    def _count(self, reader, request, size):
        self._record.requests[reader, request.code] += 1
        self._record.bytes[reader, request.code] += size

    def _denial(self, request):
        if (name := request.fields.get("AccessKey")) not in self._users:
            return "username cannot be null."
        resource = self._users[name].denied_resource(request)
        return resource and f"User:{name} has no permission to access {resource} from 127.0.0.1, no matched policies."

    def _respond_as_broker(self, reader, broker, request):
        if self._faults[broker.name] == "silent-broker":
            return None
        if self._fleet.has_acl and (denial := self._denial(request)):
            return Response(code=codes.NO_PERMISSION, remark=denial)
        at = self.now()
        response = broker.respond(request, at)
        if request.code == codes.GET_CONSUMER_RUNNING_INFO:
            process, end = members.process_of(request.fields["clientId"]), at + response.after_s
            end += self._fleet.round_trip_s
            self._record.report_requests.append(ReportRequest(reader, broker.name, process, at, end))
        return response

    def _registered(self, reader, brokers):
        """A name server drops a dead broker at once, and keeps a silent one for two minutes."""
        return {
            name: {"brokerAddrs": {"0": self._servers[reader, name].address}, "brokerName": name, "cluster": CLUSTER}
            for name in brokers
            if self._faults[name] != "dead-broker"
        }

    def _respond_as_name_server(self, reader, request):
        if request.code == codes.GET_BROKER_CLUSTER_INFO:
            brokers = self._registered(reader, self._fleet.brokers)
            return Response(compact({"brokerAddrTable": brokers, "clusterAddrTable": {CLUSTER: list(brokers)}}))
        if request.code != codes.GET_ROUTEINFO_BY_TOPIC:
            return Response(code=codes.REQUEST_CODE_NOT_SUPPORTED)
        group = self._topics.get(topic := request.fields["topic"])
        if not (brokers := group and self._registered(reader, group.brokers)):
            remark = f"No topic route info in name server for the topic: {topic}"
            return Response(code=codes.TOPIC_NOT_EXIST, remark=remark)
        count = queue_count(group, topic)
        settings = {"perm": 6, "readQueueNums": count, "topicSysFlag": 0, "writeQueueNums": count}
        queues = [settings | {"brokerName": name} for name in brokers]
        return Response(compact({"brokerDatas": list(brokers.values()), "filterServerTable": {}, "queueDatas": queues}))
