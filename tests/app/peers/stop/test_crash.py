"""A crash prints its stack, with function names."""

import os
import resource
import signal
import subprocess

import pytest
from support import ports, wire


@pytest.mark.parametrize("number", [signal.SIGSEGV, signal.SIGABRT], ids=lambda number: number.name)
def test_a_crash_prints_the_signal_and_the_stack(binary, tmp_path, number):
    if b"__asan_init" in binary.read_bytes():
        pytest.skip("the address sanitizer prints its own report")
    namesrv = ports.free_address()
    command = [binary, "broker", "--namesrv-listen", namesrv, "--listen", ports.free_address(), "--grpc-listen", "off"]
    with subprocess.Popen([*command, "--data", tmp_path], stderr=subprocess.PIPE, text=True) as broker:
        try:
            resource.prlimit(broker.pid, resource.RLIMIT_CORE, (0, 0))
            wire.wait_for_broker(namesrv)
            os.kill(broker.pid, number)
            _, log = broker.communicate(timeout=60)
        finally:
            broker.kill()

    assert broker.returncode == -number
    assert f"*** {number.name} received" in log
    assert "gantry::" in log.partition(" received")[2], log
