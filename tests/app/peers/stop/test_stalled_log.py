"""A server works and stops although nobody reads its standard error."""

import contextlib
import fcntl
import os
import re
import subprocess
import types
import urllib.request

import pytest
from support import gantry, ports, wire
from support.codes import UPDATE_CONSUMER_OFFSET
from support.waiting import eventually


@pytest.fixture(params=["text", "json"])
def stalled(request, binary, tmp_path):
    """A proxy whose standard error is a pipe that was full before its first line."""
    with contextlib.ExitStack() as stack:
        broker = gantry.Broker(binary, tmp_path)
        stack.callback(broker.stop)
        reader, writer = os.pipe()
        log = stack.enter_context(open(reader))
        os.write(writer, b"\n" * fcntl.fcntl(writer, fcntl.F_GETPIPE_SZ))
        address, admin = ports.free_address(), ports.free_address()
        options = ["--listen", address, "--admin-listen", admin, "--log-level=debug", f"--log-format={request.param}"]
        options += ["--namesrv", broker.namesrv, "--pull-via-pop=g"]
        process = stack.enter_context(subprocess.Popen([binary, "proxy", *options], stderr=writer))
        stack.callback(process.kill)
        os.close(writer)
        wire.wait_for_broker(address)
        yield types.SimpleNamespace(process=process, address=address, admin=admin, log=log)


def test_it_serves_and_exits(stalled):
    gantry.command("topic", "create", "orders", "--namesrv", stalled.address)
    gantry.command("send", "-t", "orders", "--namesrv", stalled.address)
    stalled.process.terminate()
    assert stalled.process.wait(60) == 0


def test_it_counts_the_dropped_lines_and_keeps_the_last_ones(stalled):
    commit = {"consumerGroup": "g", "topic": "t", "queueId": "-1", "commitOffset": str(2**60), "bname": "broker-a"}

    def log_more():
        for _ in range(500):  # Each connection's first invalid request is logged.
            wire.call(stalled.address, UPDATE_CONSUMER_OFFSET, commit)
        with urllib.request.urlopen(f"http://{stalled.admin}/metrics", timeout=30) as page:
            return int(re.search(r"^gantry_log_dropped_lines_total (\d+)", page.read().decode(), re.M)[1])

    eventually(log_more, "dropped lines")
    stalled.process.terminate()
    text = stalled.log.read()
    assert re.search(r"dropped \d+ log lines", text)
    assert "proxy: signal 15" in text
