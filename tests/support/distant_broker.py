"""An Apache broker that advertises a delaying link, which also counts the requests that pass it."""

import collections
import contextlib
import json
import re

from . import codes, java, ports, wire
from .faulty_link import FaultyLink

LINK_HOST = "127.0.0.2"


class DistantBroker(contextlib.ExitStack):
    """`broker` is its direct address. `requests` counts by code, and sees only JSON headers."""

    def __init__(self, directory, *settings, round_trip_s=0.03, version="5.5.1"):
        super().__init__()
        namesrv_port, port = ports.free(1), ports.free(4) + 2
        self.namesrv, self.broker = f"127.0.0.1:{namesrv_port}", f"127.0.0.1:{port}"
        self.requests = collections.Counter()
        self.link = FaultyLink(self._count, target=self.broker, round_trip_s=round_trip_s, host=LINK_HOST, port=port)
        self.enter_context(self.link)
        settings += f"brokerIP1={LINK_HOST}", "waitTimeMillsInSendQueue=5000"
        self.callback(java.cluster(directory, namesrv_port, port, *settings, version=version).kill)
        wire.wait_for_broker(self.namesrv)

    def _count(self, data):
        self.requests.update(int(code) for code in re.findall(rb'\{"code":(\d+)', data))
        return data

    def commit_log_bytes(self):
        table = json.loads(wire.call(self.broker, codes.GET_BROKER_RUNTIME_INFO, timeout_s=30).body)["table"]
        return int(table["commitLogMaxOffset"])

    def send_large(self, topic, queue, key, size):
        """Directly, and without compression."""
        fields = {"a": "p", "b": topic, "c": "TBW102", "d": "1", "e": str(queue), "f": "0", "g": "0", "h": "0"}
        fields["i"] = f"KEYS\x01{key}\x02UNIQ_KEY\x01{key}\x02"
        response = wire.call(self.broker, codes.SEND_MESSAGE_V2, fields, bytes(size), timeout_s=60)
        assert response.code == 0, response.remark
