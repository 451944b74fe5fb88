"""Two Apache replicas under Gantry's controller, as the `server` of a workers.Group."""

import pathlib

from . import java, ports, replicas, wire
from .codes import GET_ALL_TOPIC_CONFIG, QUERY_CONSUMER_OFFSET


class ReplicaPair:
    """`settings` are lines of broker.conf. `stack` is the ExitStack that stops the servers."""

    def __init__(self, stack, directory, *settings, controllers=1):
        directory = pathlib.Path(directory)
        self.controllers = replicas.Controllers(directory, "gantry", controllers)
        stack.callback(self.controllers.close)
        port = ports.free(1)
        self.namesrv = f"127.0.0.1:{port}"
        stack.callback(java.namesrv(directory / "namesrv", port).kill)
        self.brokers = []
        for name in "ab":
            self.brokers.append(replicas.Replica(directory / name, self.namesrv, self.controllers.addresses, *settings))
            stack.callback(self.brokers[-1].kill)
        self.wait_for_sync()

    @property
    def broker(self):
        return self.master.address

    def wait_for_sync(self):
        self._follow(lambda state: state["master"] and len(state["in_sync"]) == 2, "two replicas in sync")

    def wait_for_new_master(self):
        self._follow(lambda state: state["address"] == self.slave.address, "new master")

    def _follow(self, wanted, what):
        state, _ = replicas.wait_for_state(self.controllers.list, wanted, 180, what)
        self.master, self.slave = sorted(self.brokers, key=lambda broker: broker.address != state["address"])

    def slave_has_topic(self, topic):
        return f'"{topic}"'.encode() in wire.call(self.slave.address, GET_ALL_TOPIC_CONFIG, timeout_s=30).body

    @staticmethod
    def offset_sum(broker, group):
        fields = {"consumerGroup": group.name, "topic": group.topic}
        queries = (fields | {"queueId": str(queue)} for queue in range(group.queues))
        responses = (wire.call(broker.address, QUERY_CONSUMER_OFFSET, query, timeout_s=30) for query in queries)
        return sum(int(response.fields.get("offset", 0)) for response in responses)
