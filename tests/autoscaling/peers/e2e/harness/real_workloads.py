"""A broker and workloads for the cluster of real nodes, and the measurement of a lost node."""

import contextlib
import json
import re
import time

from support import gantry

from .daemon import Daemon, wait_until
from .real_cluster import REGISTRY_IMAGE, VERSION
from .real_node import GATEWAY, PAUSE_IMAGE

NAME_SERVER = "rocketmq-namesrv.rocketmq:9876"
CHART = "deploy/helm/gantry-scaler"
IN_SCALER = "kubectl -n gantry-system exec -i deploy/gantry-scaler -- gantry"


def printed(page, containing):
    """The page's first block of code with that text."""
    blocks = re.findall(r"^```\w+\n(.*?)^```", (gantry.ROOT / page).read_text(), re.DOTALL | re.MULTILINE)
    return next(block for block in blocks if containing in block)


def apply(cluster, namespace, *objects):
    cluster.api.apply(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}), namespace)


def start_broker(cluster, binary):
    """Beside the control plane, so that it outlives any node. Pods reach it as NAME_SERVER."""
    directory = cluster.plane.directory
    flags = [f"--namesrv-listen={GATEWAY}:9876", f"--listen={GATEWAY}:10911", f"--data={directory}/broker"]
    broker = Daemon("broker", [binary, "broker", *flags], directory / "log/broker.log")
    metadata = {"name": "rocketmq-namesrv", "labels": {"kubernetes.io/service-name": "rocketmq-namesrv"}}
    ports = [{"name": "namesrv", "port": 9876}]
    endpoints = {"addressType": "IPv4", "ports": ports, "endpoints": [{"addresses": [GATEWAY]}]}
    apply(
        cluster,
        cluster.plane.namespace("rocketmq"),
        {"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": {"ports": ports}},
        {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "metadata": metadata, **endpoints},
    )
    wait_until(lambda: send("probe", 1, check=False).returncode == 0, 30, "broker", watch=[broker])
    return broker


def send(topic, count, check=True):
    return gantry.command("send", "-n", f"{GATEWAY}:9876", "-t", topic, "-c", count, check=check)


def deployment(name, replicas, group=None):
    """Consumes the topic `group` in that group. Without one, its pods do nothing."""
    container = {"name": "main", "image": PAUSE_IMAGE}
    if group:
        arguments = ["consume", "-n", NAME_SERVER, "-t", group, "-g", group, "--cost=200ms"]
        container |= {"image": f"{REGISTRY_IMAGE}:{VERSION}", "args": arguments}
    pod = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}}
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": pod}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec}


def start_consumers(cluster, group, *names):
    send(group, 10)
    apply(cluster, "shop", *(deployment(name, 1, group) for name in names))
    cluster.kubectl(
        "wait", "-n", "shop", "--for=condition=Available", "--timeout=120s", "deployment", *names, timeout_s=150
    )


def wait_for_replicas(cluster, namespace, name, least):
    wait_until(lambda: cluster.replicas(namespace, name) >= least, 300, f"{least} replicas of {name}", every_s=1)


@contextlib.contextmanager
def counted_load(name_servers, topic, directory):
    """Sends 50 messages a second meanwhile. Afterwards, a consumer must get every one that was acknowledged."""

    def keys(log):
        return {json.loads(line)["key"] for line in log.read_text().splitlines() if re.fullmatch("{.*}", line)}

    client = ["-n", name_servers, "-t", topic]
    wait_until(
        lambda: gantry.command("topic", "create", topic, *client[:2], check=False).returncode == 0, 120, "a master"
    )
    wait_until(lambda: gantry.command("send", *client, check=False).returncode == 0, 120, "a replica in sync")
    with contextlib.ExitStack() as stack:
        load = ["send", *client, "--rate=50", "--count=1000000", "--give-up=120s", "-o", "json"]
        producer = Daemon("send", [gantry.path(), *load], directory / f"{topic}.sent")
        stack.callback(producer.kill)
        wait_until(lambda: producer.log.read_text(), 60, "messages", watch=[producer])
        yield
        assert producer.code is None, producer.tail()
        producer.kill()
        sent = keys(producer.log)
        consume = ["consume", *client, "-g", topic, "-o", "json"]
        consumer = Daemon("consume", [gantry.path(), *consume], directory / f"{topic}.got")
        stack.callback(consumer.kill)
        wait_until(lambda: sent <= keys(consumer.log), 120, f"all {len(sent)} messages", every_s=1)
        print(len(sent), "acknowledged, none lost")


def scaled_object(name, minimum, kind="external", **options):
    """With KEDA's default intervals. The topic and the group have the workload's name."""
    metadata = {
        "scalerAddress": "gantry-scaler.gantry-system:6000",
        "nameServers": NAME_SERVER,
        "topic": name,
        "consumerGroup": name,
        "lagThreshold": "100",
        "activationLagThreshold": "5",
        "offsetResetPolicy": "earliest",
    }
    triggers = [{"type": kind, "metadata": metadata | options}]
    spec = {"scaleTargetRef": {"name": name}, "minReplicaCount": minimum, "maxReplicaCount": 2, "triggers": triggers}
    return {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": {"name": name}, "spec": spec}


def add_idle(cluster, namespace, replicas_by_name, **options):
    """Creates workloads whose topics have almost no lag, and waits until KEDA serves them."""
    objects = []
    for name, replicas in replicas_by_name.items():
        send(name, 1)
        objects += [deployment(name, replicas), scaled_object(name, replicas, **options)]
    apply(cluster, namespace, *objects)
    ready = ["wait", "-n", namespace, "--for=condition=Ready", "--timeout=300s", "scaledobject"]
    cluster.kubectl(*ready, *replicas_by_name, timeout_s=330)


def lose(cluster, node, namespace, label, timeout_s):
    """Returns the seconds until a workload at zero has started, and until a running one has grown. None: it did not."""
    sizes = {f"start-{label}": 0, f"grow-{label}": 1}
    add_idle(cluster, namespace, sizes)
    hpa = f"/apis/autoscaling/v2/namespaces/{namespace}/horizontalpodautoscalers/keda-hpa-grow-{label}"
    wait_until(lambda: "averageValue" in json.dumps(cluster.api.get(hpa)["status"]), 300, "a metric", every_s=1)
    node.disconnect()
    lost_at, seconds = time.monotonic(), dict.fromkeys(sizes)
    try:
        for name in sizes:
            send(name, 400)
        while None in seconds.values() and time.monotonic() - lost_at < timeout_s:
            time.sleep(1)
            for name, before in sizes.items():
                if seconds[name] is None and cluster.replicas(namespace, name) > before:
                    seconds[name] = round(time.monotonic() - lost_at)
    finally:
        node.reconnect()
    cluster.kubectl("delete", "-n", namespace, "--wait=false", "scaledobject,deployment", *sizes)
    cluster.wait_for_nodes()
    cluster.wait_for_keda()
    cluster.kubectl("rollout", "status", "-n", "gantry-system", "deploy/gantry-scaler", timeout_s=300)
    return tuple(seconds.values())
