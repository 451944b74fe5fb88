"""Every server role ends cleanly whenever it is signalled under load. The `asan-stop` suite finds what outlives it."""

import contextlib
import http.client
import json
import os
import random
import signal
import socket
import threading
import time

import grpc
import loaded_roles
import pytest
from support import gantry, ports, wire
from support.codes import GET_BROKER_CLUSTER_INFO, HEART_BEAT, PULL_MESSAGE, QUERY_CONSUMER_OFFSET
from support.scaler_calls import Scaler

ROUNDS = int(os.environ.get("STOP_ROUNDS", "2"))
SEED = int(os.environ.get("STOP_SEED", random.randrange(1 << 32)))
FORCED = 130


@contextlib.contextmanager
def running(load):
    """Repeats each request on a thread of its own, and returns once all of them have succeeded."""
    ended, succeeded = threading.Event(), set()

    def repeat(index, request):
        while not ended.wait(0.005):
            with contextlib.suppress(OSError, ValueError, grpc.RpcError, http.client.HTTPException):
                if request():
                    succeeded.add(index)

    threads = [threading.Thread(target=repeat, args=pair, daemon=True) for pair in enumerate(load)]
    for thread in threads:
        thread.start()
    try:
        with contextlib.suppress(AssertionError):
            wire.wait_until(lambda: len(succeeded) == len(load), 120, "load")
        assert succeeded == set(range(len(load))), "some requests of the load never succeeded"
        yield
    finally:
        ended.set()


@pytest.mark.parametrize("signals", [1, 2])
@pytest.mark.parametrize("role", loaded_roles.ROLES, ids=lambda role: role.__name__)
def test_a_role_ends_cleanly_at_any_moment(role, signals, upstream, tmp_path):
    print(f"STOP_SEED={SEED}")
    draw = random.Random(f"{SEED} {role.__name__} {signals}")
    for number in range(ROUNDS):
        directory = tmp_path / str(number)
        directory.mkdir()
        with contextlib.ExitStack() as stack:
            server = role(stack, upstream, directory)
            with running(server.load):
                time.sleep(draw.uniform(0, 0.5))
                if number % 2:  # Requests to the broker are then in flight.
                    os.kill(upstream.pid, signal.SIGSTOP)
                    stack.callback(os.kill, upstream.pid, signal.SIGCONT)
                    time.sleep(draw.uniform(0, 0.5))
                server.process.signal(draw.choice([signal.SIGINT, signal.SIGTERM]))
                if signals == 2:
                    time.sleep(draw.uniform(0.1, 0.3))
                    server.process.signal(signal.SIGINT)
                code = server.process.wait(120)
            # The second signal can also arrive after the handler has been removed.
            assert code in ((0,) if signals == 1 else (0, FORCED, -signal.SIGINT)), server.process.tail()
            assert not any("the stop hangs" in line or "still waiting for" in line for line in server.process.err)


@pytest.mark.parametrize("source", ["prometheus", "kafka", "rocketmq"])
def test_the_scaler_ends_its_requests_to_an_unresponsive_source(stack, source):
    silent = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
    silent.settimeout(60)
    address = f"127.0.0.1:{silent.getsockname()[1]}"
    options = {
        "prometheus": {"serverAddress": f"http://{address}", "query": "up", "threshold": 1, "timeout": "1m"},
        "kafka": {"bootstrapServers": address, "consumerGroup": "g", "topic": "t"},
        "rocketmq": {"nameServers": address, "consumerGroup": "g", "topic": "t"},
    }
    trigger = {"source": source, **options[source]}
    scaler = stack.enter_context(Scaler())
    stack.callback(scaler.watch("watched", trigger).cancel)
    threading.Thread(target=scaler.value, args=("polled", trigger), daemon=True).start()
    stack.enter_context(silent.accept()[0])

    scaler.process.signal(signal.SIGTERM)

    assert scaler.process.wait(120) == 0, scaler.process.tail()
    assert not any("still waiting for" in line for line in scaler.process.err)


@pytest.mark.parametrize("signals", [[signal.SIGTERM], [signal.SIGINT, signal.SIGINT]], ids=["once", "twice"])
def test_the_proxy_ends_a_long_poll_that_it_holds_itself(stack, upstream, tmp_path, signals):
    """It hides the retry queue of a cluster in which the group has no topic."""
    green = gantry.Broker(gantry.path(), tmp_path / "green", "--grpc-listen", "off", "--name", "green-a")
    stack.callback(green.stop)
    for broker in (upstream, green):
        gantry.command("topic", "create", "%RETRY%billing", "--queues", 2, "-n", broker.namesrv)
    routes, listen = tmp_path / "routes.yaml", ports.free_address()
    routes.write_text(json.dumps({"clusters": {"blue": upstream.namesrv, "green": green.namesrv}}))
    proxy = loaded_roles.start(stack, "proxy", "--config", routes, "--listen", listen, "--access-log", tmp_path / "log")
    wire.wait_until(lambda: b"green-a" in wire.call(listen, GET_BROKER_CLUSTER_INFO).body, 60, "both clusters")
    consumer = stack.enter_context(wire.Connection(listen, 60))
    assert consumer.call(HEART_BEAT, body=loaded_roles.heartbeat("billing", "orders", "%RETRY%billing")).code == 0

    def pull(wait_ms):
        return loaded_roles.pull_fields("%RETRY%billing", "billing", wait_ms) | {"bname": "green-a"}

    consumer.socket.sendall(wire.request(PULL_MESSAGE, pull(600_000)))
    assert "another application" in consumer.call(PULL_MESSAGE, pull(1)).remark
    assert "another application" not in (consumer.call(QUERY_CONSUMER_OFFSET, pull(0)).remark or "")
    for number in signals:
        proxy.signal(number)
        time.sleep(0.3)

    assert proxy.wait(120) in ((0,) if len(signals) == 1 else (0, FORCED)), proxy.tail()
    assert not any("the stop hangs" in line for line in proxy.err)
