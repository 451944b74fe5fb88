"""Each supported client version against each server: the source of most tables in docs/compatibility.md."""

import contextlib
import functools
import json
import subprocess
import sys

import pytest
from support import java, wire
from support.codes import GET_ROUTEINFO_BY_TOPIC, UPDATE_CONSUMER_OFFSET
from support.process import Process
from test_two_brokers import BROKERS, behind_a_port_each, behind_one_port, two_brokers  # noqa: F401

pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]

PEERS = java.SCRIPT.parents[1]
SERVERS = ["two_brokers", "behind_one_port", "behind_a_port_each", "gantry_server", "gantry_behind_proxy_server"]
COMMON = ["send and push", "one-way send", "delay level", "retry"]
JAVA = [
    *COMMON,
    "batch",
    "transaction",
    "transaction check",
    "orderly consumer with a tag filter",
    "SQL filter",
    "lite pull consumer",
    "request-reply",
    "queue offsets",
    "lookup by key",
]
OPERATIONS = {
    "Java 4.9.8": JAVA,
    "Java 5.1.4": JAVA,
    "Java 5.3.3": [*JAVA, "recall"],
    "Java 5.5.0": [*JAVA, "recall"],
    "Python 0.4.4": [*COMMON, "pull consumer"],
}


def known_limit(client, operation, server):
    """Why this case must fail, or None."""
    python = client.startswith("Python")
    if server == "behind_one_port" and (python or operation == "lookup by key"):
        return "the request names no broker"
    if python and operation == "pull consumer" and not server.startswith("gantry"):
        return "the client shares one offset between the queues of different brokers"
    if client == "Java 5.3.3" and operation == "request-reply":
        return "its synchronous request() times out, also directly against Apache brokers"
    return None


def cases():
    for client, operations in OPERATIONS.items():
        for operation in operations:
            for server in SERVERS:
                reason = known_limit(client, operation, server)
                marks = [pytest.mark.xfail(reason=reason, strict=True)] if reason else []
                yield pytest.param(client, operation, server, marks=marks)


def start_java(version, directory, targets):
    return [java.program(PEERS / "rocketmq" / "ClientMatrix.java", directory, *targets, version=version)]


def start_python(version, directory, targets):
    # Not in the shared environment, because the gRPC client has the same module name.
    install = [sys.executable, "-m", "pip", "install", "--quiet", "--target", directory, f"rocketmq=={version}"]
    subprocess.run(install, check=True, timeout=300)
    env = {"PYTHONPATH": str(directory), "HOME": str(directory)}
    return [Process([sys.executable, PEERS / "rocketmq-python" / "client_matrix.py", one], env=env) for one in targets]


def create_topic(cluster):
    """Also creates the retry topic of the group with the same name, which a consumer would find only 30 s later."""
    topic = cluster.name("matrix")
    brokers = BROKERS if cluster.kind == "java" else [cluster.broker_name]
    cluster.admin("updateSubGroup", "-c", cluster.cluster, "-g", topic)
    for name, queues in ((f"%RETRY%{topic}", 1), (topic, 4)):
        cluster.admin("updateTopic", "-c", cluster.cluster, "-t", name, "-r", queues, "-w", queues)
    route = functools.partial(wire.call, cluster.namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": topic})
    wire.wait_until(lambda: all(name.encode() in route().body for name in brokers), 30, f"a route of {topic}")
    # Without offsets, a group looks up the end of each empty queue, and skips a message that is sent just then.
    for broker in json.loads(wire.quote_keys(route().body.decode()))["brokerDatas"]:
        for queue in range(4):
            offset = {"consumerGroup": topic, "topic": topic, "queueId": str(queue), "commitOffset": "0"}
            assert wire.call(broker["brokerAddrs"]["0"], UPDATE_CONSUMER_OFFSET, offset).code == 0
    return topic


@pytest.fixture(scope="module")
def results_of(request, tmp_path_factory):
    """Runs a client once against all servers, and returns the results by server and operation."""
    servers = {name: request.getfixturevalue(name) for name in SERVERS}
    direct = {"java": servers["two_brokers"], "gantry": servers["gantry_server"]}

    @functools.cache
    def run(client):
        language, version = client.split()
        topics = {create_topic(direct[server.kind]): name for name, server in servers.items()}
        targets = [f"{topic}={servers[name].namesrv}" for topic, name in topics.items()]
        start = start_java if language == "Java" else start_python
        processes = start(version, tmp_path_factory.mktemp(language), targets)
        # After a timeout, the operations without a result fail.
        with contextlib.ExitStack() as stack, contextlib.suppress(AssertionError):
            for process in processes:
                stack.callback(process.kill)
            for process in processes:
                process.wait(300)
        rows = [line.split("\t") for process in processes for line in process.out if line.startswith("RESULT\t")]
        results = {(topics[topic], operation): result for _, topic, operation, result in rows}
        return results, "\n".join(process.tail(5) for process in processes)

    return run


@pytest.mark.operation("{client}: {operation}")
@pytest.mark.parametrize(("client", "operation", "server"), list(cases()))
def test_operation(results_of, client, operation, server):
    results, output = results_of(client)
    assert (server, operation) in results, output
    assert results[server, operation] == "ok", results[server, operation]
