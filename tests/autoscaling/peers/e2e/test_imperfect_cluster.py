"""The README's installation under quotas and with full, lost or tainted nodes, and what its idle pods cost."""

import contextlib
import json
import os
import re
import subprocess

import pytest
from harness import binaries as peers
from harness import control_plane, keda
from harness.daemon import wait_until
from harness.scaler import Scaler
from support import gantry, last_release, ports

pytestmark = pytest.mark.seconds(600)
PODS = "/api/v1/namespaces/gantry-system/pods?labelSelector=gantry/node-local"
UNREACHABLE = [{"key": "node.kubernetes.io/unreachable", "effect": effect} for effect in ("NoSchedule", "NoExecute")]


@pytest.fixture
def cluster(binaries, tmp_path):
    plane = control_plane.ControlPlane(binaries, tmp_path / "plane", ports.free(control_plane.PORTS), hpa_sync_s=15)
    yield plane
    plane.stop()


def add_node(cluster, name, pool="system", taint=None, **room):
    labels = {"kubernetes.io/hostname": name, "kubernetes.io/os": "linux", "e2e/pods": "fake", "pool": pool}
    room = {"cpu": "4", "memory": "8Gi", "pods": "100"} | room
    node = {"metadata": {"name": name, "labels": labels}, "status": {"allocatable": room, "capacity": room}}
    taints = [{"key": taint, "effect": "NoSchedule"}] if taint else []
    cluster.api.request("POST", "/api/v1/nodes", node | {"spec": {"taints": taints}})


def disconnect(cluster, node):
    """Without its label, nothing starts or stops the node's pods."""
    change = {"metadata": {"labels": {"e2e/pods": None}}, "spec": {"taints": UNREACHABLE}}
    cluster.api.merge(f"/api/v1/nodes/{node}", change)


def add_deployment(cluster, namespace, name, replicas=1, **placement):
    labels = {"app": name}
    pod = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "a", "image": "a"}], **placement}}
    spec = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": pod}
    path = f"/apis/apps/v1/namespaces/{namespace}/deployments"
    cluster.api.request("POST", path, {"metadata": {"name": name}, "spec": spec})


@pytest.fixture(params=["helm", "helm4"])
def each_helm(binaries, request):
    path, reason = peers.pinned_helm(request.param)
    return path or pytest.skip(reason)


def run_helm(cluster, helm, *arguments):
    environment = os.environ | {"KUBECONFIG": str(cluster.kubeconfig)}
    subprocess.run([helm, *arguments, "--timeout=150s"], cwd=gantry.ROOT, env=environment, check=True)


def run_printed(cluster, helm, page, verb, *options):
    printed = re.search(rf"^helm {verb} ((?:.*\\\n)*.*)", (gantry.ROOT / page).read_text(), re.M)[1]
    run_helm(cluster, helm, verb, *printed.replace("\\", "").split(), *options)


def install_in_two_steps(cluster, helm, *options):
    run_printed(cluster, helm, "README.md", "install", *options)
    assert cluster.api.kubectl("get", "daemonset", "-n", "gantry-system", "-o", "name") == ""
    run_printed(cluster, helm, "docs/autoscaling/keda.md", "upgrade")


def served_nodes(cluster, argument="scaler"):
    pods = [pod["spec"] for pod in cluster.api.get(PODS)["items"] if pod["status"]["phase"] == "Running"]
    return {pod["nodeName"] for pod in pods if argument in pod["containers"][0]["args"]}


def test_install_and_upgrade_put_a_scaler_wherever_keda_can_run(cluster, each_helm):
    add_node(cluster, "tainted-later")
    placement = {"nodeSelector": {"pool": "system"}, "tolerations": [{"key": "addons", "operator": "Exists"}]}
    add_deployment(cluster, cluster.namespace("keda"), "keda-operator", **placement)
    cluster.api.kubectl("rollout", "status", "-n", "keda", "deploy/keda-operator")
    cluster.api.kubectl("taint", "node", "tainted-later", "later=yes:NoSchedule")
    add_node(cluster, "full", cpu="1m", memory="1Mi")
    add_node(cluster, "no-pod-slot", pods="0")
    add_node(cluster, "addons", taint="addons")
    add_node(cluster, "gpu", taint="gpu")
    add_node(cluster, "other-pool", pool="batch")
    add_node(cluster, "lost-later", taint="addons")
    add_node(cluster, "lost")
    disconnect(cluster, "lost")
    healthy = {"tainted-later", "full", "addons"}

    install_in_two_steps(cluster, each_helm)
    wait_until(lambda: served_nodes(cluster) == healthy | {"lost-later"}, 60, "a scaler on each of KEDA's nodes")
    disconnect(cluster, "lost-later")
    run_printed(cluster, each_helm, "docs/upgrade.md", "upgrade", "--set=extraArgs={--verbose}")
    wait_until(lambda: served_nodes(cluster, "--verbose") == healthy, 60, "the upgraded scalers")


def amounts(cpu, memory):
    return {"cpu": cpu, "memory": memory}


def limit_range(kind="Container", **bounds):
    return "LimitRange", {"limits": [{"type": kind, **bounds}]}


QUOTA = "ResourceQuota", {"hard": amounts("1", "1Gi") | {"limits.cpu": "4", "limits.memory": "4Gi"}}
POLICIES = [
    [limit_range(min=amounts("10m", "16Mi"))],
    [limit_range(min=amounts("200m", "500Mi"), max=amounts("0.8", "1Gi")), limit_range("Pod", min={"memory": "600M"})],
    [limit_range("Pod", max=amounts("40m", "128Mi"))],
    [limit_range(maxLimitRequestRatio=amounts("3", "1.5"))],
    [QUOTA],
    [QUOTA, limit_range(default=amounts("20m", "32Mi"))],
]


def test_both_steps_work_under_limit_ranges_and_quotas(cluster, each_helm):
    cluster.namespace("gantry-system")
    for policies in POLICIES:
        for number, (kind, spec) in enumerate(policies):
            policy = {"apiVersion": "v1", "kind": kind, "metadata": {"name": f"policy-{number}"}, "spec": spec}
            cluster.api.apply(json.dumps(policy), "gantry-system")

        install_in_two_steps(cluster, each_helm, "--set=exporter.enabled=true,exporter.nameServers=ns:9876")

        wait_until(lambda: "fake" in served_nodes(cluster), 60, f"a node's scaler under {policies}")
        run_helm(cluster, each_helm, "uninstall", "gantry-scaler", "-n", "gantry-system")
        cluster.api.kubectl("delete", "limitrange,resourcequota,pod", "--all", "--force", "-n", "gantry-system")


def test_the_documented_upgrade_keeps_the_values_of_the_last_release(cluster, each_helm, tmp_path):
    chart = last_release.charts(tmp_path) / "gantry-scaler"
    add_node(cluster, "full", cpu="1m", memory="1Mi")
    values = "--set=nodeLocal=true", "--set=extraArgs={--verbose}"
    namespace = "-n", "gantry-system", "--create-namespace"
    run_helm(cluster, each_helm, "install", "gantry-scaler", chart, *namespace, *values)

    run_printed(cluster, each_helm, "docs/upgrade.md", "upgrade")

    wait_until(lambda: "full" in served_nodes(cluster, "--verbose"), 60, "a scaler on the full node")


def watches(cluster):
    """Only those of the scalers. Kubernetes itself starts to watch a new kind of object up to 30 s after it appears."""
    stages = [entry["stage"] for entry in cluster.audit() if entry["user"]["username"] == "audited"]
    return stages.count("ResponseStarted") - stages.count("ResponseComplete")


def scaled_object(name, address):
    cron = {"source": "cron", "start": "0 0 * * *", "end": "0 1 * * *", "timezone": "UTC", "desiredReplicas": "1"}
    triggers = [{"type": "external", "metadata": {"scalerAddress": address, **cron}}]
    spec = {"scaleTargetRef": {"name": name}, "triggers": triggers}
    return {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": {"name": name}, "spec": spec}


@pytest.mark.long
def test_only_the_polled_scaler_of_200_nodes_watches_500_objects(cluster, helm, binary, names, service_names, tmp_path):
    """Eight processes stand for the DaemonSet's pods, with their environment."""
    for number in range(200):
        add_node(cluster, f"node-{number}")
    install_in_two_steps(cluster, helm)
    wait_until(lambda: served_nodes(cluster), 120, "a node's scaler")
    variables = cluster.api.get(PODS)["items"][0]["spec"]["containers"][0]["env"]
    env = {
        one["name"]: one["value"]
        for one in variables
        if one["name"] in ("GANTRY_SCALER_STANDBY", "GANTRY_SCALER_STATE")
    }
    keda.Keda(cluster, ports.free(keda.PORTS), names)
    options = {"config": {"events": {"enabled": True}}, "kubeconfig": cluster.audited_kubeconfig(), "env": env}
    polled, *idle = (Scaler(binary, tmp_path / str(n), names, *next(service_names), **options) for n in range(8))
    objects = [scaled_object(f"object-{number}", polled.address) for number in range(500)]
    cluster.api.kubectl("create", "-f", "-", stdin="".join(map(json.dumps, objects[1:])), timeout_s=300)

    with contextlib.ExitStack() as stack:
        for scaler in (polled, *idle):
            stack.callback(scaler.start().stop)
        assert watches(cluster) == 0
        add_deployment(cluster, "default", "object-0")  # KEDA polls only the objects that have a workload.
        cluster.api.apply(json.dumps(objects[0]))
        wait_until(lambda: polled.series().count("gantry_scaler_object_silent{") == 500, 300, "a poll", every_s=1)
        wait_until(lambda: watches(cluster) == 3, 30, "three watches", every_s=1)
        assert not any('name="object-' in scaler.series() for scaler in idle)
