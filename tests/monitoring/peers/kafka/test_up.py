"""`gantry up` on Kafka alone. The replicas only sleep, and the test commits their offsets."""

import json
import urllib.request

import pytest
from local_kafka import free_ports
from support.waiting import eventually

WORKLOAD = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: app}
spec:
  selector: {matchLabels: {app: app}}
  template:
    metadata: {labels: {app: app}}
    spec: {containers: [{name: app, command: [sh, -c, "echo ADDRESS; exec sleep 600"]}]}
---
metadata: {name: app, annotations: {gantry/hpa-sync-period: 500ms}}
"""
SCALED_OBJECT = """
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
spec:
  scaleTargetRef: {name: app}
  pollingInterval: 1
  cooldownPeriod: 0
  triggers:
    - type: kafka
      metadata: {bootstrapServers: "ADDRESS", consumerGroup: NAME, lagThreshold: "5"}
"""
HPA = """
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
spec:
  scaleTargetRef: {kind: Deployment, name: app}
  maxReplicas: 9
  behavior: {scaleDown: {stabilizationWindowSeconds: 0}}
  metrics:
    - type: External
      external:
        metric: {name: kafka-lag, selector: {matchLabels: {topic: NAME, consumerGroup: NAME}}}
        target: {type: AverageValue, averageValue: 30}
"""


@pytest.mark.parametrize(
    ("autoscaler", "address", "at_rest"),
    [(SCALED_OBJECT, "127.0.0.1:1", 0), (HPA, "$(KAFKA_BOOTSTRAP_SERVERS)", 1)],
    ids=["kafka trigger without a topic", "external metric"],
)
def test_scales_out_and_back(broker, gantry, name, autoscaler, address, at_rest):
    broker.backlog(name, [31, 31, 31], [1, 1, 1])
    manifest = gantry.directory / f"{name}.yaml"
    manifest.write_text((WORKLOAD + autoscaler).replace("NAME", name).replace("ADDRESS", address))
    (port,) = free_ports(1)

    def state():
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/api/state", timeout=30) as response:
            return json.load(response)

    def shows(**totals):
        eventually(lambda: totals.items() <= state()["totals"].items(), str(totals))

    with gantry.server(
        port, "up", "-f", manifest, "--bootstrap-server", broker.bootstrap, "--http", f"127.0.0.1:{port}"
    ):
        shows(lag=90, replicas=3)
        eventually(lambda: [worker["output"] for worker in state()["workers"]] == [[broker.bootstrap]] * 3)
        assert [(group["source"], group["topic"]) for group in state()["groups"]] == [("kafka", name)]
        assert state()["name_servers"] == []

        broker.produce(name, [4])
        broker.commit(name, name, [35, 31, 31])
        shows(lag=0, replicas=at_rest, incoming=4, consumed=94)
