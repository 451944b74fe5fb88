"""Runs deploy/rocketmq on the real nodes, under three controllers from their chart.

The nodes can pull no image, so the machine's Java and the tests' jars stand in for Apache's. There are also only two
small nodes. Commands, settings, hooks, probes and budgets are the file's own.
"""

import json
import os
import shutil
import subprocess
from pathlib import Path

import yaml
from support import gantry, java, replica_cluster

from .daemon import wait_until
from .real_cluster import REGISTRY_IMAGE
from .real_node import PAUSE_IMAGE

NAMESPACE = "rocketmq"
_HOST_PATHS = ("/usr", "/etc/alternatives", "/etc/java-17-openjdk", "/run/rocketmq")
_SMALL_JVM = "-Xmx768m -XX:MaxDirectMemorySize=1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dtls.server.mode=disabled"


def _volume(node, number):
    path = f"/run/node/volume-{number}"
    node.run("mkdir", path)
    on_node = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [node.name]}]}
    spec = {"capacity": {"storage": "100Gi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": path}}
    spec["nodeAffinity"] = {"required": {"nodeSelectorTerms": [on_node]}}
    return {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": f"volume-{number}"}, "spec": spec}


def _replace_image(pod):
    (container,) = pod["containers"]
    del pod["affinity"], container["resources"]
    container["image"] = PAUSE_IMAGE
    values = {"PATH": "/run/rocketmq:/usr/bin", "ROCKETMQ_HOME": "/run/rocketmq", "JAVA_OPTIONS": _SMALL_JVM}
    container["env"] = [one for one in container["env"] if one["name"] not in values]
    container["env"] += [{"name": name, "value": value} for name, value in values.items()]
    pod["volumes"].append({"name": "tmp", "emptyDir": {}})  # A broker unpacks RocksDB there.
    container["volumeMounts"].append({"name": "tmp", "mountPath": "/tmp"})
    for number, path in enumerate(_HOST_PATHS):
        pod["volumes"].append({"name": f"host-{number}", "hostPath": {"path": path}})
        container["volumeMounts"].append({"name": f"host-{number}", "mountPath": path, "readOnly": True})


def replica_set(cluster):
    """As `gantry controller sets` reports it."""
    command = "exec", "-n", "gantry-system", "gantry-controller-0", "--", "gantry", "controller", "sets", "-o", "json"
    return json.loads(cluster.kubectl(*command))[0]


def wait_until_healthy(cluster):
    """Returns the set once all three brokers are heard and in sync."""

    def healthy():
        found = replica_set(cluster)
        is_whole = len(found["in_sync"]) == 3 and all(broker["alive"] for broker in found["replicas"])
        return found if is_whole and found["master_id"] else None

    return wait_until(healthy, 400, "three brokers in sync", every_s=3)


def install_gantry(binary, directory):
    """The brokers' hooks and probes run this binary from now on. `directory` is as for start()."""
    shutil.copy(binary, directory / "rocketmq/gantry.new")
    (directory / "rocketmq/gantry.new").replace(directory / "rocketmq/gantry")


def roll_brokers(cluster):
    cluster.kubectl("rollout", "restart", "-n", NAMESPACE, "statefulset/broker-a")
    wait_for_brokers(cluster)


def wait_for_brokers(cluster):
    cluster.kubectl("rollout", "status", "-n", NAMESPACE, "statefulset/broker-a", timeout_s=600)
    assert "FailedPreStopHook" not in cluster.kubectl("get", "events", "-n", NAMESPACE)


def apply_manifests(cluster, deploy):
    objects = list(yaml.safe_load_all(cluster.kubectl("kustomize", deploy / "rocketmq")))
    for one in objects:
        if one["kind"] == "StatefulSet":
            _replace_image(one["spec"]["template"]["spec"])
    cluster.api.apply(yaml.safe_dump_all(objects), NAMESPACE)


def start(cluster, binary, directory, deploy=gantry.ROOT / "deploy"):
    """Returns the name servers' addresses. `deploy` has the charts and manifests."""
    environment = os.environ | {"ROCKETMQ_VERSION": replica_cluster.NEWEST}
    cache = subprocess.check_output([java.SCRIPT, "setup"], env=environment, text=True).strip()
    home = directory / "rocketmq"
    shutil.copytree(Path(cache) / "lib", home / "lib")
    install_gantry(binary, directory)
    for node in cluster.nodes:
        node.share(home, "/run/rocketmq")
    volumes = [_volume(cluster.nodes[number % 2], number) for number in range(6)]
    cluster.api.apply(yaml.safe_dump_all(volumes), "default")
    cluster.shell(
        f"helm install gantry-controller {deploy}/helm/gantry-controller -n gantry-system --create-namespace --wait "
        f"--set antiAffinity=preferred,image.repository={REGISTRY_IMAGE}"
    )
    apply_manifests(cluster, deploy)
    for name in ("namesrv", "broker-a"):
        cluster.kubectl("rollout", "status", "-n", NAMESPACE, f"statefulset/{name}", timeout_s=400)
    pods = (cluster.api.get(f"/api/v1/namespaces/{NAMESPACE}/pods/namesrv-{number}") for number in range(2))
    return ";".join(f"{pod['status']['podIP']}:9876" for pod in pods)
