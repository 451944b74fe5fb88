"""The examples of github.com/apache/rocketmq-clients run on a new `gantry broker`, with only the endpoint changed.

The Java examples are part of the client's jar. The Python ones need ROCKETMQ_CLIENTS, the path of a checkout."""

import os
import pathlib
import struct
import zipfile

import pytest
from support import grpc_clients, grpc_servers, wire
from support.process import Process

pytestmark = pytest.mark.long

PLACEHOLDER = "foobar.com:8080"
JAVA_PACKAGE = "org/apache/rocketmq/client/java/example/"
SENT = "Send message successfully"
# In order: each name, and what it prints when it has worked. Consumers follow the producers of their topics.
JAVA = [
    *((f"Producer{kind}MessageExample", SENT) for kind in ("Normal", "Fifo", "Delay", "Priority")),
    ("ProducerTransactionMessageExample", "Send transaction message successfully"),
    ("LiteProducerExample", SENT),
    ("LitePushConsumerExample", "Consume message"),
    ("AsyncProducerExample", SENT),
    ("SimpleConsumerExample", "acknowledged successfully"),
    ("AsyncSimpleConsumerExample", "acknowledged successfully"),
    ("PushConsumerExample", "Consume message"),
]
PYTHON = [
    *(
        (f"{kind}_producer", "send message success")
        for kind in ("normal", "async", "fifo", "delay", "priority", "lite")
    ),
    ("transaction_producer", "do TestChecker check"),
    ("lite_push_consumer", "consume message"),
    ("simple_consumer", "ack message"),
    ("push_consumer", "consume message"),
]


@pytest.fixture
def broker(tmp_path):
    with grpc_servers.embedded(tmp_path / "broker") as server:
        yield server


def class_constant(text):
    return struct.pack(">H", len(text)) + text.encode()


def test_java(broker, connect, tmp_path):
    (jar,) = grpc_clients.java_jars("5.2.0").glob("rocketmq-client-java*.jar")
    (tmp_path / JAVA_PACKAGE).mkdir(parents=True)
    with zipfile.ZipFile(jar) as archive:
        classes = [name for name in archive.namelist() if name.startswith(JAVA_PACKAGE) and name.endswith(".class")]
        for name in classes:
            changed = archive.read(name).replace(class_constant(PLACEHOLDER), class_constant(broker.endpoint))
            assert b"foobar" not in changed
            (tmp_path / name).write_bytes(changed)
    assert {name for name in classes if name.endswith("Example.class")} == {
        f"{JAVA_PACKAGE}{it}.class" for it, _ in JAVA
    }
    client = connect(broker)
    for name, success in JAVA:
        if name.startswith(("Async", "Simple", "Push")) and "Consumer" in name:
            client.send("yourTopic", b"x", tag="yourMessageTagA")
        if name == "LitePushConsumerExample":
            client.send("yourParentTopic", b"x", lite_topic="lite-topic-2")
        log = tmp_path / name / "logs/rocketmq/rocketmq-client.log"
        options = *grpc_clients.LIGHT_JVM, f"-Duser.home={tmp_path / name}", "-cp", f"{tmp_path}:{jar}"
        example = Process(["java", *options, (JAVA_PACKAGE + name).replace("/", ".")])
        try:
            wire.wait_until(lambda log=log, text=success: log.exists() and text in log.read_text(), 120, name)
        finally:
            example.stop(30)


@pytest.mark.skipif("ROCKETMQ_CLIENTS" not in os.environ, reason="ROCKETMQ_CLIENTS is not set")
def test_python(broker, connect, tmp_path):
    sources = pathlib.Path(os.environ["ROCKETMQ_CLIENTS"], "python/example")
    assert {path.name for path in sources.glob("*.py")} == {f"{name}_example.py" for name, _ in PYTHON}
    client = connect(broker)
    for name, success in PYTHON:
        program = (sources / f"{name}_example.py").read_text().replace(PLACEHOLDER, broker.endpoint)
        assert "foobar" not in program
        if "consumer" in name:
            client.send("topic", b"x", **({"lite_topic": "lite-test-3"} if "lite" in name else {}))
        example = Process(
            [*grpc_clients.PYTHON, "-u", "-c", program], env=grpc_clients.python_environment(tmp_path), stdin=True
        )
        try:
            example.wait_for(lambda it, text=success: any(text in line for line in it.out), 120, name)
            if "input(" in program:
                example.write_line("")
            if name != "simple_consumer":
                assert example.wait(120) == 0, example.tail()
        finally:
            example.kill()
        assert not any("exception" in line for line in example.out), example.tail()
