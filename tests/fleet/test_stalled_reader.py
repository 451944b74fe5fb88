"""A reader that stands still in the middle of a reading, as on a suspended machine, must not report what it had."""

import asyncio
import contextlib
import json
import re
import signal
import time
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest
from support import codes, gantry, ports, wire
from support.process import Process
from support.scaler_calls import Scaler

from . import checker, plan
from .cluster import Cluster
from .record import Record
from .truth import Fleet, Group, Queue

STALL_S = 12  # Longer than a reading may take.
ROUND_TRIP_S = 0.3
STALLED_AT = {"offsets": codes.GET_CONSUME_STATS, "scan": codes.QUERY_CONSUME_QUEUE}


def filtered_groups() -> Fleet:
    """Their lag is constant. Other tags fill half of their backlog, which one request can scan."""
    others = [(at, 100) for at in range(-150, 600, 10)]
    queue = Queue(10, plan.BEFORE_THE_RUN_S, 600, others)
    groups = [
        Group(f"group-{n}", "push", (f"198.18.0.{n}@1#1",), (f"topic-{n}",), ("broker",), 1, queue, 40, 5, True)
        for n in range(3)
    ]
    return Fleet(("broker",), {group.name: group for group in groups}, round_trip_s=ROUND_TRIP_S)


def read_by_command(namesrv: str, stall: Callable[[Process], None]) -> list[float]:
    command = Process([gantry.path(), "lag", "-t", "topic-0", "-g", "group-0", "--namesrv", namesrv, "-o", "json"])
    with contextlib.ExitStack() as stack:
        stack.callback(command.kill)
        stall(command)
        assert command.wait(60) == 0, command.tail()
    return [json.loads("".join(command.out))["lag"]]


def read_by_scaler(namesrv: str, stall: Callable[[Process], None]) -> list[float]:
    trigger = {"nameServers": namesrv, "consumerGroup": "group-0", "topic": "topic-0", "allowIdleConsumers": "true"}
    with Scaler() as scaler, ThreadPoolExecutor() as pool:
        pool.submit(scaler.value, "app", trigger)
        stall(scaler.process)
        return [scaler.value("app", trigger)]


def read_by_exporter(namesrv: str, stall: Callable[[Process], None]) -> list[float]:
    address = ports.free_address()
    exporter = Process([gantry.path(), "exporter", "--listen", address, "--namesrv", namesrv])

    def lags() -> list[float]:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{address}/metrics") as page:
            return [float(lag) for lag in re.findall(r"group_lag_messages\{.*\} (\S+)", page.read().decode())]

    with contextlib.ExitStack() as stack:
        stack.callback(exporter.stop)
        stall(exporter)
        return list(wire.wait_until(lags, 60, "a lag"))


READERS = {"commands": read_by_command, "scaler": read_by_scaler, "exporter": read_by_exporter}


@pytest.mark.usefixtures("binary")
@pytest.mark.parametrize("reader", READERS)
@pytest.mark.parametrize("request_name", [pytest.param("offsets", marks=pytest.mark.long), "scan"])
def test_the_lag_after_a_stall_is_right(reader: str, request_name: str) -> None:
    fleet, record, lags = filtered_groups(), Record(), []
    cluster = Cluster(fleet, record)

    def stall(process: Process) -> None:
        wire.wait_until(lambda: record.requests[reader, STALLED_AT[request_name]], 60, "the request")
        process.signal(signal.SIGSTOP)
        time.sleep(STALL_S)
        process.signal(signal.SIGCONT)

    asyncio.run(cluster.serve_during(lambda: lags.extend(READERS[reader](cluster.namesrv[reader], stall)), lambda: 0))
    assert lags
    for lag in lags:
        assert lag == pytest.approx(fleet.groups["group-0"].lag(0), rel=checker.BIAS_MAX)
