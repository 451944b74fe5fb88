"""The commands that `gantry doctor` prints for a FIFO topic keep its message groups in their queues."""

import contextlib
import functools
import shlex

import pytest
from support import gantry, grpc_calls, grpc_servers, wire
from support.codes import GET_MAX_OFFSET, GET_ROUTEINFO_BY_TOPIC

pytestmark = pytest.mark.seconds(300)
TOPIC, QUEUES, KEYS = "parcels", 2, 24


def fifo_findings(namesrv):
    findings = gantry.document("doctor", "-n", namesrv, check=False, timeout_s=120)
    return [finding for finding in findings if finding["check"].startswith("FIFO")]


def queues_of_keys(cluster, brokers):
    """Where a new proxy stores each message group, or None if its send fails."""

    def offsets():
        return {
            (name, queue): wire.call(cluster.brokers[name], GET_MAX_OFFSET, {"topic": TOPIC, "queueId": queue}).fields
            for name in brokers
            for queue in map(str, range(QUEUES))
        }

    def grown_since(before):
        return [queue for queue, offset in offsets().items() if offset != before[queue]]

    queues = []
    with grpc_servers.proxied(cluster) as proxy, contextlib.closing(grpc_calls.Client(proxy.endpoint)) as client:
        for key in range(KEYS):
            before = offsets()
            if client.try_send(TOPIC, b"x", message_group=f"key-{key}").status.code == grpc_calls.OK:
                # The broker updates a queue's end just after its response.
                queues += wire.wait_until(functools.partial(grown_since, before), 10, "the message")
            else:
                queues.append(None)
    return queues


def test_the_advice_keeps_message_groups_in_place_at_a_proxy_that_starts_in_an_outage(binary, driver, tmp_path):
    with grpc_servers.two_apache_brokers(tmp_path) as cluster:
        cluster.topic("orders")
        assert fifo_findings(cluster.namesrv) == []
        cluster.topic(TOPIC, "FIFO", QUEUES)
        before = queues_of_keys(cluster, cluster.brokers)
        assert {broker for broker, _ in before} == set(cluster.brokers)

        enable, configure = fifo_findings(cluster.namesrv)
        assert "orderMessageEnable" in enable["advice"]
        for finding, left in ((configure, [enable]), (enable, [])):
            driver.admin(*shlex.split(finding["advice"].partition("mqadmin ")[2]))
            assert [one for one in fifo_findings(cluster.namesrv) if one["state"] != "ok"] == left
        assert [one["state"] for one in fifo_findings(cluster.namesrv)] == ["ok"]
        assert queues_of_keys(cluster, cluster.brokers) == before

        cluster.process.kill()
        lookup = cluster.namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": TOPIC}
        wire.wait_until(lambda: wire.call(*lookup).body.count(b"brokerAddrs") == 1, 30, "a route without broker-b")
        assert queues_of_keys(cluster, ["broker-a"]) == [queue if queue[0] == "broker-a" else None for queue in before]
