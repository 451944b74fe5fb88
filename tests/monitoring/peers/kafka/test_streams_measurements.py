"""What a delay target measures of real Kafka Streams applications that `gantry up` runs."""

import contextlib
import json
import re
import threading
import time
import urllib.request

import pytest
import yaml
from harness.daemon import wait_until
from local_kafka import WORD_COUNT, free_ports

pytestmark = pytest.mark.long

PARTITIONS = 4
CAPACITY = 4  # Records a second of one instance.
SESSION_TIMEOUT_S = 50


def manifests(broker, name, replicas, settings, options):
    """A StatefulSet that keeps its state, and a ScaledObject that can reduce it to one replica."""
    environment = settings | {
        "KAFKA_BOOTSTRAP_SERVERS": broker.bootstrap,
        "INPUT_TOPIC": name,
        "OUTPUT_TOPIC": f"{name}.out",
        "RECORD_COST_MS": str(1000 // CAPACITY),
        "STREAMS_APPLICATION_ID": name,
        "STREAMS_COMMIT_INTERVAL_MS": "1000",
    }
    pod_name = {"name": "POD_NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}
    container = {
        "name": "app",
        "command": [str(WORD_COUNT), "app"],
        "env": [pod_name, *({"name": key, "value": value} for key, value in environment.items())],
        "ports": [{"name": "metrics", "containerPort": 9404}],
        "volumeMounts": [{"name": "state", "mountPath": "/state"}],
    }
    local = {"STREAMS_STATE_DIR": "$(GANTRY_VOLUME_STATE)", "METRICS_ADDRESS": "127.0.0.1:$(GANTRY_PORT_METRICS)"}
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    workload = {
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": {"name": "app", "annotations": {"gantry/local-env": json.dumps(local)}},
        "spec": {
            "replicas": replicas,
            "serviceName": "app",
            "podManagementPolicy": "Parallel",
            "selector": {"matchLabels": {"app": "app"}},
            "template": {"metadata": {"labels": {"app": "app"}}, "spec": {"containers": [container]}},
            "volumeClaimTemplates": [{"metadata": {"name": "state"}, "spec": claim}],
        },
    }
    trigger = {"bootstrapServers": broker.bootstrap, "consumerGroup": name, "topic": name, "source": "kafka"}
    trigger |= {"offsetResetPolicy": "earliest", "commitIntervalSeconds": "1", "lagThreshold": "1000"} | options
    scaled_object = {
        "apiVersion": "keda.sh/v1alpha1",
        "kind": "ScaledObject",
        "metadata": {"name": "app", "annotations": {"gantry/hpa-sync-period": "3s"}},
        "spec": {
            "scaleTargetRef": {"kind": "StatefulSet", "name": "app"},
            "minReplicaCount": 1,
            "maxReplicaCount": replicas,
            "advanced": {
                "horizontalPodAutoscalerConfig": {"behavior": {"scaleDown": {"stabilizationWindowSeconds": 45}}}
            },
            "triggers": [{"type": "external", "metadata": {"scalerAddress": "gantry-scaler:6000"} | trigger}],
        },
    }
    return [workload, scaled_object]


@contextlib.contextmanager
def one_record_a_second(broker, name):
    producer, stop = broker.producer(), threading.Event()

    def send():
        start, count = time.monotonic(), 0
        while not stop.wait(start + count - time.monotonic()):
            producer.produce(name, b"word", b"word", count % PARTITIONS)
            producer.poll(0)
            count += 1

    thread = threading.Thread(target=send)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


@pytest.fixture
def run(gantry, broker, name, tmp_path):
    """Starts the application under a light load. The result waits for a delay status that meets a condition."""
    broker.create_topic(name, PARTITIONS)
    broker.create_topic(f"{name}.out")
    [port] = free_ports(1)

    def wait_for(condition, what):
        def matching_status():
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/api/state", timeout=30) as response:
                state = json.load(response)
            [status], [scaled_object] = state["delay_targets"], state["scaled_objects"]
            status["explanation"] = "\n".join(line["text"] for line in scaled_object["explanation"])
            return condition(status) and status

        return wait_until(matching_status, 220, what, every_s=1)

    with contextlib.ExitStack() as stack:

        def start(replicas, settings, **options):
            file = tmp_path / "app.yaml"
            file.write_text(yaml.safe_dump_all(manifests(broker, name, replicas, settings, options)))
            folders = [f"--volumes={tmp_path}/volumes", f"--logs={tmp_path}/logs"]
            stack.enter_context(gantry.server(port, "up", "-f", file, f"--http=127.0.0.1:{port}", *folders))
            stack.enter_context(one_record_a_second(broker, name))
            return wait_for

        yield start


@pytest.mark.parametrize("protocol", ["classic", "streams"])
def test_the_busy_share_gives_the_capacity_without_a_backlog(run, protocol):
    wait_for = run(1, {"STATEFUL": "false", "STREAMS_GROUP_PROTOCOL": protocol}, targetDelaySeconds="60")

    def is_accurate(status):
        reported = re.search(r"([\d.]+)/s per replica \(reported", status["explanation"])
        return reported and float(reported[1]) == pytest.approx(CAPACITY, rel=0.2)

    wait_for(is_accurate, "reported capacity within 20 %")


@pytest.mark.seconds(600)
def test_a_departed_static_member_is_named_and_its_pause_is_measured(run):
    settings = {
        "STREAMS_GROUP_INSTANCE_ID": "$(POD_NAME)",
        "STREAMS_SESSION_TIMEOUT_MS": str(SESSION_TIMEOUT_S * 1000),
        "LEAVE_GROUP_ON_CLOSE": "false",
    }
    wait_for = run(2, settings, targetDelaySeconds="20", replicaCapacity=str(CAPACITY))
    missed = wait_for(lambda status: "static member" in status["summary"], "miss after the scale-in")
    assert "app-1" in missed["summary"] and "session.timeout.ms" in missed["summary"]
    measured = wait_for(lambda status: status["pause_s"], "measured pause")
    assert measured["pause_s"] > 0.8 * SESSION_TIMEOUT_S
    assert "a change of size pauses partitions for" in measured["explanation"]
