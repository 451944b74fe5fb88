"""The manual's steps after an adoption, as printed: a second run, the hand-over of spec.replicas, and the rollback."""

import os
import subprocess

import pytest
import yaml
from harness import binaries as peers
from harness.daemon import wait_until
from harness.real_workloads import printed
from harness.workloads import Deployment, Recorder
from support import gantry
from support.init_groups import Group

pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]
OPERATIONS = "docs/autoscaling/operations.md"
KINDS = "pods,replicasets,deployments,statefulsets,services,hpa,scaledobjects"
WORKLOAD = """apiVersion: apps/v1
kind: Deployment
metadata: {name: billing}
spec:
  REPLICAS
  selector: {matchLabels: {app: billing}}
  template:
    metadata: {labels: {app: billing}}
    spec: {containers: [{name: app, image: fake}]}
"""


@pytest.fixture
def shell(plane, binaries, namespace, tmp_path):
    """Runs commands with the test's namespace as the default one, and in the place of `shop`."""
    config = yaml.safe_load(plane.kubeconfig.read_text())
    config["contexts"][0]["context"]["namespace"] = namespace
    (tmp_path / "kubeconfig").write_text(yaml.safe_dump(config))
    environment = os.environ | {"KUBECONFIG": str(tmp_path / "kubeconfig"), "PATH": f"{binaries}:{os.environ['PATH']}"}

    def run(commands):
        script = commands.replace("-n shop", f"-n {namespace}")
        subprocess.run(["bash", "-ec", script], env=environment, cwd=tmp_path, check=True, timeout=120)

    return run


@pytest.mark.usefixtures("keda")
def test_a_second_run_changes_nothing_and_the_rollback_sets_the_size(plane, namespace, scaler, brokers, shell):
    cluster = brokers("gantry")
    deployment = Deployment(plane, namespace, "billing", replicas=4)
    deployment.wait_for(4, 60)

    def init(*arguments):
        workloads = plane.api.kubectl("get", KINDS, "-A", "-o", "json")
        command = [gantry.path(), "init", "--all", "--workloads=-", f"--namesrv={cluster.namesrv}", "--watch=0s"]
        command += [f"--namespace={namespace}", f"--scaler-address={scaler.address}", *arguments]
        return subprocess.run(command, input=workloads, stdout=subprocess.PIPE, text=True, check=True).stdout

    with Group(cluster) as group:
        topic = group.topic(8)
        for pod in plane.api.get(f"/api/v1/namespaces/{namespace}/pods")["items"]:
            group.join({topic: "*"}, client_id=f"{pod['metadata']['name']}@1")
        first = init()
        plane.api.apply(first, namespace)
        second = init()
        assert yaml.safe_load(second) == yaml.safe_load(first)
        plane.api.apply(init("--name=billing", "--max-replicas=1"), namespace)
        deployment.wait_for(1, 120)
        plane.api.apply(second, namespace)
    plane.api.kubectl("annotate", "-n", namespace, "scaledobject", "billing", "autoscaling.keda.sh/paused=false")
    assert init() == second

    wait_until(lambda: plane.api.kubectl("get", "hpa", "-n", namespace, "-o", "name"), 60, "the HPA")
    recorder = Recorder(plane, namespace, "billing")
    delete, scale = printed("docs/autoscaling/adopt.md", "delete scaledobject").splitlines()
    shell(delete)
    assert deployment.replicas() == 4
    shell(scale)
    wait_until(lambda: not plane.api.kubectl("get", "hpa", "-n", namespace, "-o", "name"), 90, "removal of the HPA")
    deployment.wait_for(6, 60)
    assert recorder.stop() == [1, 4, 6]


@pytest.mark.parametrize("scaled_to", [4, 12])
def test_kubectl_hands_over_the_replicas(plane, namespace, shell, tmp_path, scaled_to):
    file = tmp_path / "deployment.yaml"
    file.write_text(WORKLOAD.replace("REPLICAS", "replicas: 4"))
    shell("kubectl apply -f deployment.yaml")
    deployment = Deployment(plane, namespace, "billing", exists=True)
    deployment.scale(scaled_to)
    file.write_text(WORKLOAD.replace("REPLICAS", ""))
    shell(printed(OPERATIONS, "set-last-applied") + "kubectl apply -f deployment.yaml")
    assert deployment.replicas() == scaled_to


@pytest.mark.parametrize("version", ["helm", "helm4"])
def test_helm_hands_over_the_replicas(plane, namespace, shell, tmp_path, version):
    helm, reason = peers.pinned_helm(version)
    if reason:
        pytest.skip(reason)
    (tmp_path / "chart/templates").mkdir(parents=True)
    (tmp_path / "chart/Chart.yaml").write_text("{apiVersion: v2, name: billing, version: 1.0.0}")
    (tmp_path / "chart/values.yaml").write_text("replicaCount: 4")

    def deploy(replicas):
        (tmp_path / "chart/templates/deployment.yaml").write_text(WORKLOAD.replace("REPLICAS", replicas))
        shell(f"{helm} upgrade --install billing ./chart")
        return Deployment(plane, namespace, "billing", exists=True)

    handed_over = printed(OPERATIONS, "lookup").strip()
    assert deploy("replicas: {{ .Values.replicaCount }}").replicas() == 4
    deployment = deploy(handed_over)
    assert deployment.replicas() == 4
    for replicas in (12, 0, 2):
        deployment.scale(replicas)
        assert deploy(handed_over).replicas() == replicas
    shell(f"{helm} uninstall billing --wait")
    assert deploy(handed_over).replicas() == 4
