"""Stock Java producers during a restart of one of two Apache brokers, through the proxy and directly."""

import contextlib
import json

import pytest
from support import gantry, java, ports, wire
from support.codes import GET_BROKER_CLUSTER_INFO, GET_MAX_OFFSET, GET_ROUTEINFO_BY_TOPIC, SEND_MESSAGE_V2

pytestmark = [pytest.mark.long, pytest.mark.seconds(400)]
BROKERS = "broker-a", "broker-b"


def misplaced(sent):
    """Send results that cannot be right, because they repeat an offset of their queue."""
    return len(sent) - len({(it["broker"], it["queue"], it["offset"]) for it in sent})


def failures(sent):
    return max(int(it["key"].removeprefix("k")) for it in sent) + 1 - len(sent)


def test_chosen_queues_get_their_own_messages_and_other_sends_go_on(binary, peer, tmp_path):
    namesrv, broker_ports = f"127.0.0.1:{ports.free(1)}", {name: ports.free(4) + 2 for name in BROKERS}
    with contextlib.ExitStack() as stack:

        def start(name):
            broker = java.broker(tmp_path / name, broker_ports[name], namesrv, f"brokerName={name}")
            stack.callback(broker.kill)
            return broker

        def wait_for_routes():
            for topic in routes:
                lookup = GET_ROUTEINFO_BY_TOPIC, {"topic": topic}
                wire.wait_until(lambda it=lookup: wire.call(namesrv, *it).body.count(b"brokerAddrs") == 2, 60, topic)

        stack.callback(java.namesrv(tmp_path / "namesrv", namesrv.split(":")[1]).kill)
        _, second = map(start, BROKERS)
        own = [f"--broker-port={name}={ports.free(1)}" for name in BROKERS]
        routes = {
            "direct": namesrv,
            "shared": stack.enter_context(gantry.Proxy(binary, namesrv)).address,
            "ports": stack.enter_context(gantry.Proxy(binary, namesrv, *own)).address,
        }
        wire.wait_until(lambda: wire.call(namesrv, GET_BROKER_CLUSTER_INFO).body.count(b"brokerAddrs") == 2, 60, "both")
        for topic in routes:
            gantry.command("topic", "create", topic, "--queues=2", "--namesrv", namesrv)
        wait_for_routes()
        driver = stack.enter_context(contextlib.closing(java.Driver(tmp_path / "driver")))
        options = {"n": 1_000_000, "pause_ms": 50, "timeout_s": 300, "send_timeout_ms": 3_000}
        producers = {
            (topic, kind): driver.start("send", namesrv=at, topic=topic, kind=kind, group=f"{topic}-{kind}", **options)
            for topic, at in routes.items()
            for kind in ("orderly", "normal", "async")
        }

        def wait_for_more(broker):
            def stored(topic):
                query = {"topic": topic, "queueId": "0"}
                return int(wire.call(f"127.0.0.1:{broker_ports[broker]}", GET_MAX_OFFSET, query).fields["offset"])

            before = {topic: stored(topic) for topic in routes}
            wire.wait_until(lambda: all(stored(it) >= before[it] + 60 for it in routes), 120, f"sends to {broker}")

        wait_for_more("broker-b")
        with wire.Connection(f"127.0.0.1:{own[1].rpartition('=')[2]}") as late:
            second.stop(60)
            wait_for_more("broker-a")
            with pytest.raises(ConnectionError):  # After an error response, an asynchronous send would not be retried.
                late.call(SEND_MESSAGE_V2, {"a": "late", "b": "ports", "e": "0"}, b"x")
        start("broker-b")
        wait_for_routes()
        wait_for_more("broker-b")
        results = {key: producer.stop().outcome(60) for key, producer in producers.items()}

    print(json.dumps({" ".join(key): [len(it["sent"]), failures(it["sent"])] for key, it in results.items()}))
    for topic in routes:
        assert misplaced([it for kind in ("orderly", "normal", "async") for it in results[topic, kind]["sent"]]) == 0
        assert results[topic, "normal"]["errors"] == []
        assert results[topic, "orderly"]["errors"] != []
    assert failures(results["ports", "async"]["sent"]) < failures(results["shared", "async"]["sent"]) / 10
