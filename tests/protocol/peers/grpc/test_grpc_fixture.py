"""`gantry broker --fixture`, and the examples of its page."""

import json
import os
import re
import subprocess
import sys
import time

import pytest
from support import gantry, grpc_clients, ports, wire

PAGE = (gantry.ROOT / "docs/embedded_broker/broker.md").read_text()


@pytest.fixture
def environment(tmp_path):
    """It has `gantry` on the path. Afterwards, no data directory may be left."""
    (tmp_path / "gantry").symlink_to(gantry.path())
    yield {"PATH": f"{tmp_path}:{os.environ['PATH']}", "TMPDIR": str(tmp_path)}
    wire.wait_until(lambda: not list(tmp_path.glob("gantry-broker-*")), 30, "the removal of the data")


def succeeds(*command, **options):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=300, check=False, **options)
    print(done.stderr)  # pytest shows it if data is left behind.
    assert done.returncode == 0, done.stdout
    return done.stdout


def test_the_pytest_example(environment, tmp_path):
    (tmp_path / "test_orders.py").write_text(re.search(r"```python\n(.*?)```", PAGE, re.S)[1])
    environment |= grpc_clients.pytest_environment(tmp_path)
    assert "1 passed" in succeeds(*grpc_clients.PYTHON, "-m", "pytest", cwd=tmp_path, env=environment)


@pytest.mark.long
def test_the_junit_example(environment, tmp_path):
    (tmp_path / "OrdersTest.java").write_text(re.search(r"```java\n(.*?)```", PAGE, re.S)[1])
    classes = f"{tmp_path}:{grpc_clients.java_jars('5.2.0')}/*:{grpc_clients.junit_console()}"
    succeeds("javac", "-proc:none", "-cp", classes, tmp_path / "OrdersTest.java")
    java = "java", *grpc_clients.LIGHT_JVM, f"-Duser.home={tmp_path}", "-cp", classes
    launch = "org.junit.platform.console.ConsoleLauncher", "execute", "-c", "OrdersTest"
    assert "1 tests successful" in succeeds(*java, *launch, env=environment)


def test_signals_during_the_stop_do_not_interrupt_the_cleanup(environment):
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(["gantry", "broker", "--fixture"], env=environment, **pipes) as broker:
        data = json.loads(broker.stdout.readline())["data"]
        broker.stdin.close()
        while broker.poll() is None:
            broker.terminate()
            time.sleep(0.0001)
    assert not os.path.exists(data)


def test_two_fixtures_have_their_topics_and_end_with_a_killed_test(environment, tmp_path):
    program = """import subprocess, time
command = "gantry broker --fixture --topic plain --topic orders:FIFO".split()
brokers = [subprocess.Popen(command, stdin=-1, stdout=-1, stderr=-1) for _ in range(2)]
for broker in brokers:
    print(broker.stdout.readline().decode(), end="", flush=True)
time.sleep(300)"""
    with subprocess.Popen([sys.executable, "-c", program], stdout=subprocess.PIPE, env=environment) as test:
        try:
            fixtures = [json.loads(test.stdout.readline()) for _ in range(2)]
            assert len({it[name] for it in fixtures for name in ("namesrv", "broker", "grpc", "data")}) == 8
            assert len(list(tmp_path.glob("gantry-broker-*"))) == 2
            for topic, kind in ("plain", None), ("orders", "FIFO"):
                (broker,) = gantry.document("topic", "describe", topic, "--namesrv", fixtures[0]["namesrv"])["brokers"]
                assert (broker["type"], broker["address"]) == (kind, fixtures[0]["broker"])
        finally:
            test.kill()


def test_a_given_address_and_directory_are_kept(environment, tmp_path):
    address = ports.free_address()
    options = "--listen", address, "--fixture", "--data", tmp_path / "mine"
    ready = json.loads(succeeds("gantry", "broker", *options, input="", env=environment))
    assert (ready["broker"], ready["data"]) == (address, str(tmp_path / "mine"))
    assert list((tmp_path / "mine").iterdir())


@pytest.mark.parametrize("topic", ["a b", "orders:fifo", "orders:", "TBW102"])
def test_a_bad_topic_stops_the_start(environment, topic):
    command = ["gantry", "broker", "--fixture", "--topic", topic]
    done = subprocess.run(command, capture_output=True, text=True, timeout=30, check=False, env=environment, input="")
    assert (done.returncode > 0, done.stdout, "--topic" in done.stderr) == (True, "", True), done.stderr
