"""A delay target counts only the messages that its group's filter accepts."""

import json
import threading
import time

import pytest
from support import api_server, wire
from support import gantry as commands
from support.codes import SEND_MESSAGE_V2
from support.init_groups import Group
from support.scaler_calls import Scaler

THRESHOLD = 1000
FILTERS = {"tag": ("TAG", "paid"), "sql": ("SQL92", "TAGS = 'paid'")}


@pytest.fixture(scope="module")
def broker(binary, tmp_path_factory):
    running = commands.Broker(binary, tmp_path_factory.mktemp("broker"))
    yield running
    running.stop()


@pytest.fixture
def kubeconfig(tmp_path):
    with api_server.serving_default_window(tmp_path, "worker") as path:
        yield path


class Traffic(threading.Thread):
    """Sends rounds of 20 messages, of which `own` match, and commits them at once."""

    def __init__(self, group, topic, own):
        super().__init__(daemon=True)
        self.group, self.topic, self.own = group, topic, own
        self.sent, self.stopped, self.started = 0, threading.Event(), time.monotonic()

    def run(self):
        with wire.Connection(self.group.server.broker) as connection:
            while not self.stopped.wait(0.2):
                for index in range(20):
                    tag = "paid" if index < self.own else "other"
                    fields = dict(a="p", b=self.topic, c="TBW102", d="1", e="0", f="0", g="1", h="0")
                    assert connection.call(SEND_MESSAGE_V2, fields | {"i": f"TAGS\x01{tag}\x02"}, b"x").code == 0
                self.sent += 20
                self.group.commit(self.topic, self.sent)


@pytest.mark.parametrize("kind", FILTERS)
def test_excluded_messages_neither_size_nor_activate_a_group(broker, kubeconfig, kind):
    with Group(broker) as group, Scaler("--kubeconfig", kubeconfig) as scaler:
        topic = group.topic(queues=1)
        group.join({topic: FILTERS[kind][1]}, kind=FILTERS[kind][0])
        group.commit(topic)
        trigger = {
            "nameServers": broker.namesrv,
            "topic": topic,
            "consumerGroup": group.name,
            "mode": "pop",
            "targetDelaySeconds": 15,
            "replicaCapacity": 1,
            "lagThreshold": THRESHOLD,
        }

        def replicas_after(seconds):
            for _ in range(seconds):
                time.sleep(1)
                value = scaler.value("worker", trigger)
            assert not isinstance(value, str), json.dumps(value)
            return value / THRESHOLD

        traffic = Traffic(group, topic, own=2)
        traffic.start()
        try:
            replicas = replicas_after(12)
            rate = traffic.sent / (time.monotonic() - traffic.started)
            assert 0.04 * rate <= replicas <= 0.3 * rate, "a tenth of the messages are the group's own"
            traffic.own = 0
            wire.wait_until(lambda: replicas_after(1) == 0, 60, "an inactive trigger")
        finally:
            traffic.stopped.set()
            traffic.join()
