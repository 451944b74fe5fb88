"""The DNS rows of src/monitoring/lag/README.md, with the embedded broker."""

import os
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from lag_brokers import Broker
from lag_readers import Readers
from support import gantry, mock_prometheus, ports, wire
from support.dns_fixture import dns_fixture  # noqa: F401
from support.scaler_calls import Scaler

TOPIC, GROUP = "orders", "mailers"


def broker_with_lag(stack, directory, lag, host="127.0.0.1", port=None):
    """It advertises itself as `broker-0`."""
    port = port or ports.free(2)
    flags = ["--advertise", "broker-0", "--grpc-listen", "off"]
    process = gantry.Broker(gantry.path(), directory, *flags, host=host, namesrv_port=port, broker_port=port + 1)
    stack.callback(process.kill)
    broker = Broker(process.namesrv, process.broker, process)
    broker.send(TOPIC, lag)
    broker.commit(TOPIC, GROUP)
    return process, port


@pytest.mark.parametrize("names", [("ns1", "ns2"), ("ns2", "in-hosts-file")])
def test_silent_dns_for_one_name_server(stack, dns, tmp_path, names):
    dns.addresses = {"ns1": "127.0.0.1", "broker-0": "127.0.0.1"}
    dns.silent = ["ns2"]
    _, port = broker_with_lag(stack, tmp_path / "data", 40)
    readers = Readers(stack, ";".join(f"{name}:{port}" for name in names))
    assert [readers.scaler(TOPIC, GROUP) for _ in range(8)] == [40] * 8, readers.scaler_error
    assert readers.cli(TOPIC, GROUP)["lag"] == 40
    readers.expect(40, TOPIC, GROUP)
    assert dns.queries["ns2"] > 0


def test_silent_dns_for_a_broker_is_unknown_and_names_the_broker(stack, dns, tmp_path):
    dns.addresses = {"ns1": "127.0.0.1", "broker-0": "127.0.0.1"}
    _, port = broker_with_lag(stack, tmp_path / "data", 40)
    dns.silent = ["broker-0"]
    readers = Readers(stack, f"ns1:{port}")
    assert readers.scaler(TOPIC, GROUP) is None
    assert "broker-0" in readers.scaler_error
    assert "ns1" not in readers.scaler_error
    assert readers.exporter("lag_messages", topic=TOPIC, group=GROUP) is None
    dns.silent = []
    readers.expect(40, TOPIC, GROUP)


@pytest.mark.parametrize("old_server", ["dead", "silent"])
def test_names_move_to_another_address(stack, dns, tmp_path, old_server):
    dns.addresses = {"ns1": "127.0.0.2", "broker-0": "127.0.0.2"}
    old, port = broker_with_lag(stack, tmp_path / "old", 7, "127.0.0.2")
    broker_with_lag(stack, tmp_path / "new", 40, "127.0.0.3", port)
    readers = Readers(stack, f"ns1:{port}")
    readers.expect(7, TOPIC, GROUP)
    dns.addresses = {"ns1": "127.0.0.3", "broker-0": "127.0.0.3"}
    os.kill(old.pid, signal.SIGKILL if old_server == "dead" else signal.SIGSTOP)
    began = time.monotonic()
    readers.expect(40, TOPIC, GROUP)
    print(f"\nall readers followed within {time.monotonic() - began:.1f} s")


def test_silent_names_fail_only_their_own_triggers_and_do_not_delay_the_exit(stack, dns):
    dns.addresses = {"prometheus": "127.0.0.1", "added-later": "127.0.0.1"}
    dns.silent = ["silent"]
    port = stack.enter_context(mock_prometheus.serving())
    scaler = stack.enter_context(Scaler())

    def read(host, query="up"):
        return scaler.value(host, mock_prometheus.trigger(host, port, query), "value")

    with ThreadPoolExecutor(40) as pool:
        failing = {f"silent-{n}": [pool.submit(read, f"silent-{n}", query) for query in "ab"] for n in range(20)}
        wire.wait_until(lambda: all(dns.queries[host] for host in failing), 30, "concurrent lookups")
        assert [read(host, f"q{n}") for host in dns.addresses for n in range(4)] == [5] * 8
        for host, calls in failing.items():
            for call in calls:
                assert f"cannot resolve {host}: no response from DNS" in call.result()
    assert "no response from DNS" in read("silent-last")
    # libc would wait for at least 7 s more.
    assert scaler.process.stop(timeout_s=5) == 0
