"""`gantry up` scales stock push consumers behind the proxy, which fetch their whole backlog at once."""

import json
import urllib.request

import pytest
from support import gantry, grpc_clients, ports, push_runs, wire
from support.process import Process

MESSAGES, HANDLING_MS = 600, 3000  # About 90 s for one replica, and far longer than the cooldown.


def manifest(server, topic, group, home):
    command = grpc_clients.java_command("5.2.0", grpc_clients.SOURCES / "Push.java", home)
    words = [str(word) for word in (*command, server.endpoint, topic, group, HANDLING_MS)]
    labels = {"app": "worker"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "worker", "command": words}]}}
    deployment = {"replicas": 0, "selector": {"matchLabels": labels}, "template": template}
    trigger = {"scalerAddress": "gantry-scaler:6000", "nameServers": server.namesrv, "lagThreshold": "600"}
    scaling = {"scaleTargetRef": {"name": "worker"}, "pollingInterval": 2, "cooldownPeriod": 15, "maxReplicaCount": 1}
    scaling["triggers"] = [{"type": "external", "metadata": trigger | {"topic": topic, "consumerGroup": group}}]
    objects = ("apps/v1", "Deployment", deployment), ("keda.sh/v1alpha1", "ScaledObject", scaling)
    return "\n---\n".join(
        json.dumps({"apiVersion": version, "kind": kind, "metadata": {"name": "worker"}, "spec": spec})
        for version, kind, spec in objects
    )


@pytest.mark.long
def test_a_busy_group_is_not_scaled_to_zero(apache_proxied, tmp_path):
    topic, group = push_runs.backlog(apache_proxied, MESSAGES)
    (tmp_path / "worker.yaml").write_text(manifest(apache_proxied, topic, group, tmp_path))
    page, logs = ports.free_address(), tmp_path / "logs"
    flags = "-f", tmp_path / "worker.yaml", "--namesrv", apache_proxied.namesrv, "--http", page, "--logs", logs
    up, sizes = Process([gantry.path(), "up", *flags]), [0]

    def has_stopped():
        with urllib.request.urlopen(f"http://{page}/api/state", timeout=30) as response:
            size = json.load(response)["scaled_objects"][0]["desired"]
        sizes.extend({size} - {sizes[-1], None})
        return len(sizes) > 2

    try:
        wire.wait_until(has_stopped, 400, "a start and a stop")
    finally:
        up.stop(60)
    lines = [line for log in logs.glob("*.log") for line in log.read_text().splitlines()]
    ended = [line.partition(" ")[2] for line in lines if " ended " in line]
    assert (sizes, len(ended), len(set(ended))) == ([0, 1, 0], MESSAGES, MESSAGES)
