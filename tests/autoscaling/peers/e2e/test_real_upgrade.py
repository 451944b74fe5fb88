"""Upgrades the last release's image, charts and manifests as the manual says, under load, and rolls them back."""

import re
import subprocess

import pytest
from harness import apache_cluster
from harness.daemon import wait_until
from harness.real_cluster import REGISTRY_IMAGE, VERSION
from harness.real_workloads import (
    IN_SCALER,
    NAME_SERVER,
    apply,
    counted_load,
    deployment,
    printed,
    send,
    start_consumers,
    wait_for_replicas,
)
from support import gantry, last_release

pytestmark = [pytest.mark.long, pytest.mark.seconds(1500)]
UPGRADE, ROLLBACK = printed("docs/upgrade.md", "helm rollback").replace("NEW", VERSION).splitlines()
PROXY = "gantry-proxy.gantry-system.svc:8080"


@pytest.fixture(scope="module")
def released():
    return subprocess.check_output([gantry.ROOT / "tools/released-binary"], text=True).strip()


@pytest.fixture(scope="module")
def old_version(released):
    return subprocess.check_output([released, "--version"], text=True).split()[1]


@pytest.fixture(scope="module")
def old_charts(nodes, released, old_version, tmp_path_factory):
    """The nodes get their image too."""
    directory = tmp_path_factory.mktemp("released")
    options = "--binary", released, "--output", directory / "gantry.tar", "--tag", f"gantry:{old_version}"
    subprocess.run([gantry.ROOT / "tools/image", *options], check=True)
    for node in nodes.nodes:
        node.load(directory / "gantry.tar", f"{REGISTRY_IMAGE}:{old_version}")
    return last_release.charts(directory)


def change(nodes, command, role, kind, version):
    nodes.shell(command.replace("gantry-scaler", f"gantry-{role}"))
    workload = "-n", "gantry-system", f"{kind}/gantry-{role}"
    nodes.kubectl("rollout", "status", *workload, timeout_s=400)
    assert f"{REGISTRY_IMAGE}:{version} " in nodes.kubectl("get", *workload, "-o", "wide").replace("\n", " ")


@pytest.mark.parametrize("is_local", [False, True], ids=["basic", "node-local"])
def test_the_scaler_goes_on_scaling_the_objects_that_the_last_release_wrote(nodes, old_charts, old_version, is_local):
    chart = old_charts / "gantry-scaler"
    nodes.shell(
        f"helm install gantry-scaler {chart} -n gantry-system --create-namespace --wait "
        f"--set nodeLocal={str(is_local).lower()} --set image.repository={REGISTRY_IMAGE}"
    )
    prefix = "local" if is_local else "basic"
    upgraded, rolled_back = f"{prefix}-upgraded", f"{prefix}-rolled-back"
    try:
        for name in (upgraded, rolled_back):
            start_consumers(nodes, name, name)
            init = f"{IN_SCALER} init -n {NAME_SERVER} -g {name} --deployment {name} --namespace shop --watch 5s"
            nodes.shell(f"{init} > {name}.yaml; kubectl apply -f {name}.yaml")
        for name, command, version in ((upgraded, UPGRADE, VERSION), (rolled_back, ROLLBACK, old_version)):
            change(nodes, command, "scaler", "deploy", version)
            has_node_pods = nodes.kubectl("get", "daemonset", "-n", "gantry-system", "-o", "name") != ""
            assert has_node_pods == is_local
            assert nodes.replicas("shop", name) <= 1
            send(name, 2_000)
            wait_for_replicas(nodes, "shop", name, 2)
    finally:
        nodes.shell("kubectl delete -n shop scaledobject,deployment --all")
        nodes.shell("helm uninstall gantry-scaler -n gantry-system --wait")


def test_the_proxies_lose_no_message(nodes, old_charts, old_version):
    install = printed("docs/mesh/proxy-deployment.md", "helm install").replace("deploy/helm", str(old_charts))
    nodes.shell(f"{install.rstrip()} --wait")
    send("proxied", 1)
    count, client = 3_000, ["-n", PROXY, "-t", "proxied"]
    pods = {
        "producer": ["send", *client, f"--count={count}", "--rate=10", "--key=key-{n}", "--give-up=60s"],
        "consumer": ["consume", *client, "-g", "proxied", "-o", "json"],
    }
    for name, arguments in pods.items():
        container = deployment(name, 1, "proxied")["spec"]["template"]["spec"]["containers"][0] | {"args": arguments}
        spec = {"restartPolicy": "Never", "containers": [container]}
        apply(nodes, "shop", {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})
    nodes.kubectl("wait", "-n", "shop", "--for=condition=Ready", "--timeout=120s", "pod", *pods, timeout_s=150)
    change(nodes, UPGRADE, "proxy", "deploy", VERSION)
    change(nodes, ROLLBACK, "proxy", "deploy", old_version)
    assert nodes.kubectl("get", "-n", "shop", "pod/producer", "-o", "jsonpath={.status.phase}") == "Running"
    ended = "--for=jsonpath={.status.phase}=Succeeded"
    nodes.kubectl("wait", "-n", "shop", ended, "--timeout=400s", "pod/producer", timeout_s=430)

    def consumed():
        return set(re.findall(r'"key-\d+"', nodes.kubectl("logs", "-n", "shop", "consumer")))

    wait_until(lambda: len(consumed()) == count, 120, f"all {count} messages", every_s=2)
    nodes.shell("kubectl delete -n shop pod producer consumer; helm uninstall gantry-proxy -n gantry-system --wait")


def test_the_controllers_keep_their_master_and_the_brokers_lose_no_message(
    nodes, binary, released, old_charts, old_version, tmp_path
):
    name_servers = apache_cluster.start(nodes, released, tmp_path, old_charts.parent)
    before = apache_cluster.wait_until_healthy(nodes)
    with counted_load(name_servers, "orders", tmp_path):
        change(nodes, UPGRADE, "controller", "statefulset", VERSION)
        assert apache_cluster.wait_until_healthy(nodes)["master_epoch"] == before["master_epoch"]
        # The hooks get their new flag first, and their new binary afterwards.
        apache_cluster.apply_manifests(nodes, gantry.ROOT / "deploy")
        apache_cluster.wait_for_brokers(nodes)
        apache_cluster.install_gantry(binary, tmp_path)
        before = apache_cluster.wait_until_healthy(nodes)
        change(nodes, ROLLBACK, "controller", "statefulset", old_version)
        assert apache_cluster.wait_until_healthy(nodes)["master_epoch"] == before["master_epoch"]
        apache_cluster.install_gantry(released, tmp_path)
        apache_cluster.roll_brokers(nodes)
