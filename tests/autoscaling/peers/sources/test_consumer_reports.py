"""A delay target and `gantry init` take the capacity of a group that keeps up from its consumers' own reports."""

import re
import signal
import threading
import time

import pytest
from support import gantry as commands
from support import java, wire
from support.codes import SEND_MESSAGE_V2, SET_MESSAGE_REQUEST_MODE
from support.init_groups import Group, comment_on, trigger_of
from support.process import Process

POOL_CONSUMER = commands.ROOT / "tests/autoscaling/peers/e2e/consumers/PoolConsumer.java"
QUEUES = 4


@pytest.fixture(scope="module")
def broker(binary, tmp_path_factory):
    running = commands.Broker(binary, tmp_path_factory.mktemp("broker"))
    yield running
    running.stop()


@pytest.fixture
def group(broker):
    """A group with a topic of its own name, which gets 8 messages a second. PoolConsumer needs 500 ms for each."""
    with Group(broker) as created:
        created.topic(QUEUES, created.name)
        stopped = threading.Event()

        def send():
            with wire.Connection(broker.broker) as connection:
                number = 0
                while not stopped.wait(0.125):
                    fields = dict(a="p", b=created.name, c="TBW102", d="1", e=str(number % QUEUES), f="0", g="1", h="0")
                    connection.call(SEND_MESSAGE_V2, fields, f"{number} 500".encode())
                    number += 1

        sender = threading.Thread(target=send)
        sender.start()
        created.callback(sender.join)
        created.callback(stopped.set)
        yield created


def consume(binary, group, *flags):
    where = ["--topic", group.name, "--group", group.name, "--namesrv", group.server.namesrv]
    consumer = Process([binary, "consume", *where, "--cost", "50ms", *flags])
    group.callback(consumer.kill)
    return consumer


def delay_target(group):
    options = {"nameServers": group.server.namesrv, "topic": group.name, "consumerGroup": group.name}
    return options | {"targetDelaySeconds": "20", "lagThreshold": "100"}


def reported_capacity(scaler, group, eventually):
    def read():
        time.sleep(1)
        scaler.value(delay_target(group), "lag")
        return re.search(r"([\d.]+)/s per replica \(reported by the consumers\)", str(scaler.triggers()))

    return float(eventually(read)[1])


# A loaded machine makes a handler slower, but never faster.
def is_about(measured, expected):
    return 0.6 * expected <= measured <= 1.02 * expected


@pytest.mark.parametrize("mode", ["push", "pop"])
def test_gantry_consume_reports_its_capacity(binary, start_scaler, group, eventually, mode):
    consume(binary, group, "--mode", mode)
    assert is_about(reported_capacity(start_scaler(), group, eventually), 20)


@pytest.mark.long
@pytest.mark.parametrize(("kind", "capacity"), [("concurrent", 40), ("orderly", 8), ("pop", 40)])
def test_a_java_consumer_reports_its_capacity(start_scaler, group, eventually, tmp_path, kind, capacity):
    """It has 20 threads, but an orderly listener can use only one for each of the four queues."""
    if reason := java.setup():
        pytest.skip(reason)
    if kind == "pop":
        body = f'{{"topic":"{group.name}","consumerGroup":"{group.name}","mode":"POP","popShareQueueNum":0}}'
        assert wire.call(group.server.broker, SET_MESSAGE_REQUEST_MODE, {}, body.encode()).code == 0
    group.callback(java.program(POOL_CONSUMER, tmp_path, group.server.namesrv, group.name, tmp_path, 20, kind).kill)
    assert is_about(reported_capacity(start_scaler(), group, eventually), capacity)


@pytest.mark.long
def test_init_takes_a_batch_listeners_threshold_from_batches_of_one(group, eventually, tmp_path):
    """Its 20 threads take 0.5 s for a call, and get single messages while they keep up."""
    if reason := java.setup():
        pytest.skip(reason)
    group.callback(java.program(POOL_CONSUMER, tmp_path, group.server.namesrv, group.name, tmp_path, 20, "batch").kill)

    def init():
        done = group.init(watch="3s", check=False)
        return done.returncode == 0 and "batches of one" in done.stdout and done

    options = trigger_of(eventually(init))
    assert "replicaCapacity" not in options
    assert is_about(int(options["lagThreshold"]), 40 * 30)


def test_init_knows_the_capacity_of_a_group_that_keeps_up(binary, group, eventually):
    consume(binary, group)

    def init():
        done = group.init(watch="3s", check=False)
        return done.returncode == 0 and "consumers' reports" in done.stdout and done

    done = eventually(init)
    assert "replicaCapacity" not in trigger_of(done)
    assert is_about(int(trigger_of(done)["lagThreshold"]), 20 * 30), comment_on(done, "lagThreshold")


def test_a_frozen_member_delays_no_reading(binary, start_scaler, group, eventually):
    frozen = consume(binary, group)
    lag = ["lag", "-t", group.name, "-g", group.name, "--namesrv", group.server.namesrv]
    eventually(lambda: commands.document(*lag)["consumers"] == 1)
    frozen.signal(signal.SIGSTOP)
    group.callback(frozen.signal, signal.SIGCONT)
    scaler = start_scaler()

    # The request for its report stays in flight for longer than a reading may take.
    assert [scaler.value(delay_target(group), "lag") >= 100 for _ in range(3)] == [True] * 3
