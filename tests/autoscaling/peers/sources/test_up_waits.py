"""The late share of `gantry up` agrees with what the handlers of a stock Java consumer record."""

import json
import time

import pytest
import yaml
from support import gantry as commands
from support import java, ports, wire
from support.codes import SEND_MESSAGE_V2
from support.init_groups import Group
from support.process import Process

POOL_CONSUMER = commands.ROOT / "tests/autoscaling/peers/e2e/consumers/PoolConsumer.java"
QUEUES = 4
TARGET_S = 20
HANDLING_MS = 30_000
SENDING_S = 50


def manifest(group):
    """The test runs the one consumer itself, so the replica only stands for it."""
    labels = {"app": "app"}
    pod = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "app", "command": ["sleep", "600"]}]}}
    options = {"scalerAddress": "gantry-scaler:6000", "nameServers": group.server.namesrv, "topic": group.name}
    options |= {"consumerGroup": group.name, "targetDelaySeconds": str(TARGET_S)}
    scaled = {"scaleTargetRef": {"name": "app"}, "minReplicaCount": 1, "maxReplicaCount": 1}
    scaled["triggers"] = [{"type": "external", "metadata": options}]
    deployment = {"selector": {"matchLabels": labels}, "template": pod}
    objects = [("apps/v1", "Deployment", deployment), ("keda.sh/v1alpha1", "ScaledObject", scaled)]
    return yaml.safe_dump_all(
        {"apiVersion": api, "kind": kind, "metadata": {"name": "app"}, "spec": spec} for api, kind, spec in objects
    )


def send(group, rate):
    """Returns the Unix time of each message."""
    times = []
    with wire.Connection(group.server.broker) as connection:
        for number in range(int(rate * SENDING_S)):
            fields = dict(a="p", b=group.name, c="TBW102", d="1", e=str(number % QUEUES), f="0", g="1", h="0")
            assert connection.call(SEND_MESSAGE_V2, fields, f"{number} {HANDLING_MS}".encode()).code == 0
            times.append(time.time())
            time.sleep(1 / rate)
    return times


@pytest.mark.long
@pytest.mark.parametrize(("rate", "is_overloaded"), [(0.5, False), (1.6, True)])
def test_a_running_message_is_not_late(binary, eventually, tmp_path, rate, is_overloaded):
    """The 20 threads handle 0.67 messages a second, and each takes longer than the target."""
    if reason := java.setup():
        pytest.skip(reason)
    broker = commands.Broker(binary, tmp_path)
    with Group(broker) as group:
        group.callback(broker.stop)
        group.topic(QUEUES, group.name)
        group.callback(java.program(POOL_CONSUMER, tmp_path, broker.namesrv, group.name, tmp_path, 20).kill)
        eventually(lambda: group.init(check=False).returncode == 0)
        (tmp_path / "app.yaml").write_text(manifest(group))
        where = ["--namesrv", broker.namesrv, "--http", ports.free_address()]
        up = Process([binary, "up", "-f", tmp_path / "app.yaml", *where, "--report", tmp_path / "report.json"])
        group.callback(up.stop)
        sent = send(group, rate)
        time.sleep(TARGET_S + 2)  # until the last message is due
    starts = (map(int, line.split()) for line in (tmp_path / "handled").read_text().splitlines())
    late_share = 1 - sum(at_ms / 1000 - sent[number] <= TARGET_S for number, at_ms in starts) / len(sent)
    (result,) = json.loads((tmp_path / "report.json").read_text())["results"]
    print(f"the handlers recorded {late_share:.1%} late, and gantry up {result['late_ratio']:.1%}")
    assert (late_share > 0) == is_overloaded
    # A report is several seconds old, which blurs the waits near the target.
    assert result["late_ratio"] == pytest.approx(late_share, abs=0.25 if is_overloaded else 0)
    assert not result["includes_handling"]
