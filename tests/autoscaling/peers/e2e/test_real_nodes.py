"""The manual's commands as printed, and the charts' promises, on two nodes with a real kubelet."""

import contextlib
import json
import subprocess
import time

import pytest
from harness import apache_cluster
from harness.daemon import wait_until
from harness.real_cluster import KEDA_NAMESPACE, VERSION
from harness.real_node import GATEWAY
from harness.real_workloads import (
    CHART,
    IN_SCALER,
    NAME_SERVER,
    add_idle,
    counted_load,
    lose,
    printed,
    send,
    start_consumers,
    wait_for_replicas,
)
from support import gantry, last_release, prometheus_server
from support.group_histories import Recorder, daily_wave, fixed_group, rates_of

pytestmark = [pytest.mark.long, pytest.mark.seconds(900)]
INSTALL = f"helm install gantry-scaler {CHART} -n gantry-system --create-namespace --wait"


@pytest.fixture
def cluster(nodes):
    """Without a scaler or workloads."""
    yield nodes
    nodes.shell("kubectl delete -n shop scaledobject,deployment --all")
    nodes.shell("helm uninstall gantry-scaler -n gantry-system --ignore-not-found --wait")


def test_the_readme_scales_a_consumer_and_the_other_pages_follow_on(cluster):
    start_consumers(cluster, "billing", "billing")
    cluster.shell(printed("README.md", "helm install"))
    assert printed("README.zh-CN.md", "helm install") == printed("README.md", "helm install")
    assert "WARNING" not in (cluster.home / "scaledobject.yaml").read_text()
    check = printed("docs/autoscaling/keda.md", "gantry doctor").splitlines()[0]
    assert "lost node" in cluster.shell(check).stdout
    cluster.shell(printed("docs/autoscaling/keda.md", "nodeLocal=true"))
    cluster.shell("kubectl -n gantry-system rollout status deploy/gantry-scaler daemonset/gantry-scaler-node")
    wait_until(lambda: "lost node" not in cluster.shell(check, check=False).stdout, 60, "the new pods", every_s=2)
    assert "lost node" not in cluster.shell(check).stdout
    send("billing", 2_000)
    wait_for_replicas(cluster, "shop", "billing", 3)

    cluster.kubectl("label", "namespace", "gantry-system", "pod-security.kubernetes.io/enforce=restricted")
    cluster.shell(printed("docs/upgrade.md", "run check").replace("NEW", VERSION))
    cluster.shell("kubectl delete -f scaledobject.yaml")
    assert "observed" in cluster.shell(printed("docs/autoscaling/observe.md", "--set-file")).stdout
    cluster.shell(printed("docs/autoscaling/observe.md", "observe.billing=\n"))


def test_the_keda_page_notices_a_shared_group_and_mistyped_names(cluster):
    start_consumers(cluster, "orders-workers", "orders-worker", "other")
    cluster.shell(printed("docs/autoscaling/keda.md", "gantry init"))
    assert 'groupShare: "0.5"' in (cluster.home / "scaledobject.yaml").read_text()
    init = f"{IN_SCALER} init -g orders-workers --namespace shop --watch 0s"
    assert "ordres was not found" in cluster.shell(f"{init} -n {NAME_SERVER} --deployment ordres").stderr
    assert "ns1.shop:9876" in cluster.shell(f"{init} -n ns1:9876 --deployment other", check=False).stderr
    # The defaults block no port, so the closed port refuses the connection.
    kafka = cluster.shell(f"{init} --bootstrap-server {GATEWAY}:9092 --deployment other", check=False)
    assert "refused" in kafka.stderr
    assert "networkPolicy" not in kafka.stderr


def test_the_page_on_adoption_leads_from_a_survey_to_every_object(cluster, binary, tmp_path):
    page, groups = "docs/autoscaling/adopt.md", ("invoices", "labels")
    histories = [fixed_group(group, rates_of(daily_wave(14), 2), 4, 5, 4) for group in groups]
    for history in histories:
        history.topic = history.group
        start_consumers(cluster, history.group, f"{history.group}-worker")
    (cluster.home / "gantry").symlink_to(binary)
    with prometheus_server.holding(tmp_path, Recorder("gantry", int(time.time())).record(*histories)) as url:

        def follow(command):
            block = printed(page, command).replace("http://prometheus:9090", url)
            return cluster.shell(block.replace("--bootstrap-server kafka.kafka:9092", f"--namesrv {NAME_SERVER}"))

        assert "invoices" in follow("survey.html").stdout
        follow("helm install")
        follow("init --all")
        predicted = follow("shop.html").stdout
    assert "pod-hours" in predicted
    assert all(f"{group}-worker" in predicted for group in groups), predicted
    follow("kubectl apply")
    cluster.kubectl("wait", "-n", "shop", "--for=condition=Ready", "--timeout=120s", "scaledobject", "--all")
    follow("gantry doctor")
    send("invoices", 2_000)
    wait_for_replicas(cluster, "shop", "invoices-worker", 2)
    assert cluster.replicas("shop", "labels-worker") == 1


def test_the_demo_scales(cluster):
    cluster.shell(printed("docs/autoscaling/keda.md", "demo.enabled"))
    wait_for_replicas(cluster, "gantry-system", "demo-worker", 4)
    explained = cluster.shell(f"{IN_SCALER} explain --http 127.0.0.1:8090").stdout
    assert "target of 60 s" in explained, explained


@pytest.mark.parametrize("kind", ["external", "external-push"])
def test_a_known_backlog_starts_a_worker_while_a_broker_is_down(cluster, kind):
    cluster.shell(f"{INSTALL} --set nodeLocal=true")
    add_idle(cluster, "shop", {kind: 0}, kind=kind, expectedBrokers="broker-a")
    patch = [{"op": "add", "path": "/spec/triggers/0/metadata/expectedBrokers", "value": "broker-a,broker-b"}]
    cluster.kubectl("patch", "-n", "shop", "scaledobject", kind, "--type=json", "-p", json.dumps(patch))
    send(kind, 100)
    wait_for_replicas(cluster, "shop", kind, 1)


def test_an_upgraded_install_stays_restricted_and_each_error_names_its_value(cluster):
    old = last_release.charts(cluster.home / "released") / "gantry-scaler"
    cluster.shell(f"{INSTALL.replace(str(CHART), str(old))} --set image.tag={VERSION}")
    upgrade = f"helm upgrade gantry-scaler {CHART} -n gantry-system --reuse-values --wait"
    cluster.shell(upgrade)
    assert cluster.kubectl("get", "daemonset", "-n", "gantry-system", "-o", "name") == ""

    start_consumers(cluster, "upgraded", "upgraded")
    init = f"{IN_SCALER} init -g upgraded --deployment upgraded --namespace shop --watch 0s"
    assert "networkPolicy.apiServerPorts" in cluster.shell(f"{init} -n {NAME_SERVER} > so.yaml").stderr
    cluster.shell(f"{upgrade} --set 'networkPolicy.apiServerPorts={{8443}}'")
    for flags in (f"--bootstrap-server {GATEWAY}:9092", f"-n {NAME_SERVER} --prometheus http://{GATEWAY}:9090"):
        assert "networkPolicy.sourcePorts" in cluster.shell(f"{init} {flags}", check=False).stderr
    cluster.shell("kubectl apply -f so.yaml")
    checked = cluster.shell(f"{IN_SCALER} doctor -f - < so.yaml", check=False)
    assert checked.returncode == 1
    assert "networkPolicy.kedaNamespace" in checked.stdout
    assert "nodeLocal=true" in checked.stdout

    cluster.shell(f"{upgrade} --set nodeLocal=true,networkPolicy.kedaNamespace={KEDA_NAMESPACE}")
    send("upgraded", 2_000)
    wait_for_replicas(cluster, "shop", "upgraded", 2)


def test_scaling_survives_the_loss_of_either_node(cluster):
    cluster.shell(f"{INSTALL} --set nodeLocal=true")
    other = next(node for node in cluster.nodes if node is not cluster.keda_leader())
    for label, node in (("other", other), ("leader", cluster.keda_leader())):
        # Without nodeLocal, scaling stops for 16 minutes. bench/autoscaling/lost_node measures the times.
        seconds = lose(cluster, node, "shop", label, 300)
        print(label, seconds)
        assert None not in seconds


def test_the_scaler_runs_in_kedas_pod(cluster):
    patch = printed("docs/autoscaling/keda.md", "patch deployment").replace("-n keda ", f"-n {KEDA_NAMESPACE} ")
    cluster.shell(patch)
    try:
        cluster.wait_for_keda()
        add_idle(cluster, "shop", {"beside": 0}, scalerAddress="127.0.0.1:6000")
        send("beside", 100)
        wait_for_replicas(cluster, "shop", "beside", 1)
    finally:
        cluster.kubectl("rollout", "undo", "-n", KEDA_NAMESPACE, "deploy/keda-operator")
        cluster.wait_for_keda()


@pytest.fixture(scope="module")
def example_directory(tmp_path_factory):
    return tmp_path_factory.mktemp("example")


@pytest.fixture(scope="module")
def example(nodes, binary, example_directory):
    """The name servers of deploy/rocketmq."""
    try:
        yield apache_cluster.start(nodes, binary, example_directory)
    finally:
        nodes.kubectl("delete", "namespace", apache_cluster.NAMESPACE, "--wait=false", "--ignore-not-found")


def roll_controllers(nodes):
    nodes.kubectl("rollout", "restart", "-n", "gantry-system", "statefulset/gantry-controller")
    nodes.kubectl("rollout", "status", "-n", "gantry-system", "statefulset/gantry-controller", timeout_s=300)


def test_a_rollout_of_the_controllers_changes_no_master_of_a_quiet_cluster(nodes, example):
    before = apache_cluster.wait_until_healthy(nodes)
    for _ in range(2):
        roll_controllers(nodes)
        assert apache_cluster.wait_until_healthy(nodes)["master_epoch"] == before["master_epoch"]


@pytest.mark.parametrize("hook", ["current", "released"])
def test_a_rolling_restart_of_the_example_cluster_loses_nothing(
    nodes, example, example_directory, binary, tmp_path, hook
):
    with contextlib.ExitStack() as stack:
        if hook == "released":
            released = subprocess.check_output([gantry.ROOT / "tools/released-binary"], text=True).strip()
            apache_cluster.install_gantry(released, example_directory)
            stack.callback(apache_cluster.install_gantry, binary, example_directory)
        with counted_load(example, f"orders-{hook}", tmp_path):
            apache_cluster.roll_brokers(nodes)


def test_the_manual_stops_the_whole_set_without_waiting_for_its_hooks(nodes, example):
    apache_cluster.wait_until_healthy(nodes)
    nodes.shell(printed("docs/failover/brokers-on-kubernetes.md", "--replicas=0"))
    assert "FailedPreStopHook" not in nodes.kubectl("get", "events", "-n", apache_cluster.NAMESPACE)
    stopped = apache_cluster.replica_set(nodes)
    assert (stopped["master_id"], len(stopped["in_sync"])) == (None, 3)
    nodes.kubectl("scale", "-n", apache_cluster.NAMESPACE, "statefulset/broker-a", "--replicas=3")
    apache_cluster.wait_until_healthy(nodes)
