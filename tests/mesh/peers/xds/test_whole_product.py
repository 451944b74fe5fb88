"""Apache replicas under Gantry's controller, with the control plane, two proxies and the scaler. The master is killed
while plain, converted and gRPC clients send and consume."""

import copy
import json
import re
import threading

import pytest
from control_plane import ControlPlane, http_get
from monitoring.peers.lag.lag_readers import Readers
from proxy_support import XdsProxy
from support import grpc_clients, ports
from support.codes import UPDATE_AND_CREATE_SUBSCRIPTIONGROUP
from support.history import History
from support.process import Process
from support.replica_pair import ReplicaPair
from support.waiting import settles
from support.workers import Group

REPLAY_MIN = 200  # The slave's offsets of the converted group are this far behind when the master dies.


def group_beside(first, name):
    """Another group on the topic of `first`."""
    group = copy.copy(first)  # It shares the list of processes, and the stack that stops them.
    group.name, group.history = name, History()
    first.command("topic", "create", f"%RETRY%{name}", "--queues", 1)
    return group


def printed(process, word):
    return [line.split()[1] for line in list(process.out) if line.startswith(word + " ")]


def skipped(proxy):
    return int(re.search(r"^gantry_proxy_pop_skipped_total\S* (\d+)", http_get(proxy.admin, "/metrics")[1], re.M)[1])


def poll_scaler(cleanup, readers, topic, group):
    """Polls as KEDA does. Returns the growing list of lags, with None for an error."""
    lags, stopping = [], threading.Event()

    def poll():
        while not stopping.wait(1):
            lags.append(readers.scaler(topic, group, offsetResetPolicy="earliest"))

    thread = threading.Thread(target=poll)
    thread.start()
    cleanup.callback(thread.join)
    cleanup.callback(stopping.set)
    return lags


@pytest.mark.long
@pytest.mark.seconds(600)
def test_a_failover_under_load_loses_nothing(binary, driver, cleanup, tmp_path, record_property):
    pair = ReplicaPair(cleanup, tmp_path, controllers=3)
    converted = cleanup.enter_context(Group(pair, tmp_path, queues=4))
    plain, topic, wait = group_beside(converted, "plain"), converted.topic, converted.wait
    for name in "grpc", "stopped":
        assert converted.request(UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, {"groupName": name}).code == 0
    plane = cleanup.enter_context(ControlPlane("--namesrv", pair.namesrv, poll_interval="1s"))
    endpoint = ports.free_address()
    options = "--xds", plane.address, "--pull-via-pop", converted.name
    proxies = XdsProxy(cleanup, *options), XdsProxy(cleanup, *options, "--grpc-listen", endpoint)
    readers = Readers(cleanup, pair.namesrv)

    for proxy in proxies:
        converted.start("java", proxy.address, work_ms=20)
    plain.start("java", proxies[0].address, work_ms=20)
    converted.warm_up(2)
    command = [*grpc_clients.PYTHON, grpc_clients.SOURCES / "traffic.py", endpoint, topic, "grpc"]
    grpc = Process(command, env=grpc_clients.python_environment(tmp_path), stdin=True)
    cleanup.callback(grpc.kill)
    wait(lambda: printed(grpc, "got"), "gRPC delivery", 120)
    load = {"n": 10_000_000, "threads": 2, "pause_ms": 25, "key_prefix": "java-", "timeout_s": 580}
    producer = driver.start("send", namesrv=proxies[0].address, topic=topic, **load)
    lags = poll_scaler(cleanup, readers, topic, "stopped")
    wait(lambda: any(lags) and pair.offset_sum(pair.slave, converted) > 100, "offsets on the slave", 120)
    wait(lambda: pair.offset_sum(pair.master, converted) - pair.offset_sum(pair.slave, converted) > REPLAY_MIN, "load")

    first_poll, lag_before = len(lags), max(filter(None, lags))
    pair.master.kill()
    pair.wait_for_new_master()
    pair.slave.start()  # Sends need two replicas.
    pair.wait_for_sync()
    sent_by_grpc, done = len(printed(grpc, "sent")), converted.history.done.copy()
    wait(lambda: len(printed(grpc, "sent")) > sent_by_grpc + 50, "gRPC sends after the failover", 120)
    wait(lambda: len(converted.history.done) > len(done) + 300, "deliveries after the failover", 120)

    grpc.write_line("stop")
    wait(lambda: "stopped" in grpc.out, "end of the gRPC sends")
    sent_by_java = {m["key"] for m in producer.stop().outcome(60)["sent"] if m["status"] == "SEND_OK"}
    acknowledged = sent_by_java | set(printed(grpc, "sent"))
    assert sent_by_java - done, "no Java send succeeded after the failover"
    converted.drain(acknowledged, 120)
    plain.drain(acknowledged, 120)
    wait(lambda: acknowledged <= set(printed(grpc, "got")), "gRPC delivery of every message", 120)
    for name in converted.name, plain.name, "grpc":
        settles(lambda name=name: readers.scaler(topic, name), 0)
    wait(lambda: (lags[-1] or 0) >= len(acknowledged), "lag of the stopped group")

    summary = {
        "acknowledged": len(acknowledged),
        "repeats": {
            "plain": plain.history.repeats(),
            "converted": converted.history.repeats(),
            "grpc": len(printed(grpc, "got")) - len(set(printed(grpc, "got"))),
        },
        "skipped": sum(map(skipped, proxies)),
        "scaler_polls": len(lags),
        "scaler_errors": lags.count(None),
    }
    record_property("summary", json.dumps(summary))
    print(json.dumps(summary))
    assert summary["skipped"] > 0
    # The slave may lack the few messages whose sends were not acknowledged yet.
    assert all(lag is None or lag > lag_before - 20 for lag in lags[first_poll:]), lags
