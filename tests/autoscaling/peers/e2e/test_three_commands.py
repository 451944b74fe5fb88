"""`gantry init`, `helm install` and `kubectl apply`: the generated files, unedited, scale real consumers up and down.

No node runs images, so the scaler is a process with the configuration of the installed release."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import subprocess
import uuid

import pytest
import yaml
from harness import word_count
from harness.daemon import wait_until
from harness.kubelet import Kubelet
from harness.metrics_api import GROUPS, NAMESPACE, MetricsApi
from harness.scaler import Scaler
from harness.workloads import Deployment, Recorder
from support import gantry, init_groups, java, ports, workers

CHART = pathlib.Path(__file__).resolve().parents[4] / "deploy/helm/gantry-scaler"
pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]


@contextlib.contextmanager
def release(helm, plane, values, *arguments):
    """Installs the chart, and yields the scaler's configuration."""
    namespace = plane.namespace(f"release-{uuid.uuid4().hex[:8]}")
    command = [helm, "--kubeconfig", plane.kubeconfig, "--namespace", namespace]
    subprocess.run([*command, "install", "gantry-scaler", CHART, "-f", values, *arguments], check=True)
    try:
        config = plane.api.get(f"/api/v1/namespaces/{namespace}/configmaps/gantry-scaler")["data"]["scaler.yaml"]
        policy = plane.api.get(f"/apis/networking.k8s.io/v1/namespaces/{namespace}/networkpolicies/gantry-scaler")
        yield yaml.safe_load(config), policy["spec"]["egress"]
    finally:
        subprocess.run([*command, "uninstall", "gantry-scaler"], check=True)
        plane.api.kubectl("delete", "namespace", namespace, "--wait=false")


def check_stored(plane, collection, directory):
    """`gantry doctor -f` accepts the object as the cluster returns it, with its status and managed fields."""
    wait_until(lambda: plane.api.get(f"/apis/{collection}")["items"][0].get("status"), 60, "status")
    name = plane.api.get(f"/apis/{collection}")["items"][0]["metadata"]["name"]
    code, findings = init_groups.doctor(directory / "stored.yaml", plane.api.get(f"/apis/{collection}/{name}"))
    assert code == 0 and " value: lag = " in findings, findings


@pytest.fixture
def autoscale(plane, keda, helm, binary, names, service_names, tmp_path):
    """Runs the three commands. `addresses` are those whose ports the values must name."""
    with contextlib.ExitStack() as stack:

        def run(namespace, addresses, *arguments):
            scaler = Scaler(binary, tmp_path, names, *next(service_names))
            values, manifest = tmp_path / "values.yaml", tmp_path / "scaledobject.yaml"
            done = gantry.command(
                "init", *arguments, "--values", values, "--scaler-address", scaler.address, timeout_s=90
            )
            print(done.stdout)
            manifest.write_text(done.stdout)
            config, egress = stack.enter_context(release(helm, plane, values))
            assert egress == [{}]
            assert all(address.split(":")[1] in values.read_text() for address in addresses)
            scaler.configure(config)
            stack.callback(scaler.start().kill)
            plane.api.apply(manifest, namespace)
            check_stored(plane, f"keda.sh/v1alpha1/namespaces/{namespace}/scaledobjects", tmp_path)
            return init_groups.trigger_of(done)

        yield run


def java_workers(name, home, **options):
    """A Deployment of stock push consumers that handle about 20 messages a second each."""
    subprocess.run([java.SCRIPT, "compile", workers.JAVA_SOURCE], check=True)
    options |= {"mode": "push", "threads": 1, "work_ms": 50}
    command = [java.SCRIPT, "run", home, workers.JAVA_SOURCE, *(f"-{key}={value}" for key, value in options.items())]
    pod = {"containers": [{"name": "worker", "image": "worker", "command": [str(word) for word in command]}]}
    labels = {"app": name}
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
    return json.dumps({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec})


def test_an_apache_rocketmq_group_with_a_tag_filter(plane, autoscale, brokers, tmp_path):
    cluster, namespace = brokers("java"), plane.namespace("billing", runs_pods=True)
    topic, connection = cluster.topic(queues=3), ["--namesrv", cluster.namesrv]
    options = {"namesrv": cluster.namesrv, "topic": topic, "group": "billing", "tag": "paid"}
    with contextlib.ExitStack() as stack:
        stack.callback(plane.api.kubectl, "delete", "namespace", namespace, "--wait=false")
        stack.callback(Kubelet(plane, namespace, tmp_path, env=java_environment()).stop)
        plane.api.apply(java_workers("billing", tmp_path / "home", **options), namespace)
        deployment, recorder = (
            Deployment(plane, namespace, "billing", exists=True),
            Recorder(plane, namespace, "billing"),
        )

        def send(tag, count, key):
            gantry.command("send", *connection, "-t", topic, "-c", count, "--tag", tag, "--key", key + "-{n}")

        def handled():
            lines = (line for log in tmp_path.glob("billing-*.log") for line in log.read_text().splitlines())
            return {line.split()[3] for line in lines if line.startswith("event done ")}

        send("paid", 3, "first")
        wait_until(lambda: len(handled()) == 3, 120, "running consumer", every_s=0.5)
        target = ["-g", "billing", "--deployment", "billing", "--watch", "2s", "--target-delay", "15s"]
        trigger = autoscale(namespace, [cluster.namesrv, cluster.broker], *connection, *target)
        assert trigger["topic"] == topic and not {"tagFilter", "mode"} & set(trigger)

        send("ignored", 3000, "ignored")
        send("paid", 3, "second")
        wait_until(lambda: len(handled()) == 6, 120, "messages behind the ignored ones", every_s=0.5)
        assert recorder.replicas() == [1]

        send("paid", 2400, "burst")
        recorder.wait_for(3, 120)
        wait_until(lambda: len(handled()) == 2406, 240, "end of the backlog", every_s=1)
        deployment.wait_for(1, 180)
        assert (min(recorder.replicas()), max(recorder.stop())) == (1, 3)
        assert not any(key.startswith("ignored") for key in handled())


def java_environment():
    return {name: value for name, value in os.environ.items() if name in ("HOME", "PATH", "XDG_CACHE_HOME")}


def test_a_kafka_streams_application(plane, autoscale, tmp_path):
    with word_count.deployed(plane, tmp_path) as application, concurrent.futures.ThreadPoolExecutor() as pool:
        application.wait_for_pods(1)
        wait_until(lambda: "state RUNNING" in (tmp_path / "word-count-0.log").read_text(), 180, "running instance")
        light_load = pool.submit(application.tool, "load", "20x20s")
        target = ["-g", "word-count", "--statefulset", "word-count", "--watch", "15s", "--target-delay", "15s"]
        bootstrap = application.bootstrap
        trigger = autoscale(application.namespace, [bootstrap], "--bootstrap-server", bootstrap, *target)
        assert "words" in trigger["topic"].split(",")
        assert (trigger["offsetResetPolicy"], trigger["commitIntervalSeconds"]) == ("earliest", "1")
        light_load.result()

        application.tool("load", "8000x1s")

        application.wait_for_pods(4)
        application.wait_for_pods(1)
        assert application.most_replicas == 4
        expected = {f"word-{number}": 21 for number in range(400)}
        wait_until(lambda: application.counts() == expected, 120, "exact counts", every_s=2)


class ReleaseMetricsApi(MetricsApi):
    def configure(self, config):
        tls = {"certificate": str(self._certificate), "key": str(self._key)}
        self._config.write_text(json.dumps({"metricsApi": config["metricsApi"] | {"tls": tls}}))


def test_a_plain_hpa(bare_plane, helm, binary, brokers, tmp_path):
    api, namespace, values = bare_plane.api, bare_plane.namespace("plain"), tmp_path / "values.yaml"
    cluster = brokers("gantry")
    with init_groups.Group(cluster) as group:
        group.callback(api.kubectl, "delete", "namespace", namespace, NAMESPACE, "--wait=false")
        topic, deployment = group.topic(), Deployment(bare_plane, namespace, "worker", replicas=1)
        group.join({topic: "*"})
        manifest = group.init("--hpa", "--values", values, "--namespace", namespace, "--capacity", 1).stdout
        with release(helm, bare_plane, values, "--set", "metricsApi.tls.caBundle=Q0E=") as (config, _):
            metrics = config
        server = ReleaseMetricsApi(binary, bare_plane, tmp_path, ports.free(1), metrics)
        group.callback(api.kubectl, "delete", "apiservice", *(f"{version}.{name}" for name, version in GROUPS))
        group.callback(server.start().stop)
        api.apply(manifest, namespace)

        group.run("send", "-t", topic, "-c", 2000)
        deployment.wait_for(4, 90)
        check_stored(bare_plane, f"autoscaling/v2/namespaces/{namespace}/horizontalpodautoscalers", tmp_path)
        cluster.commit_all(topic, group.name, queues=4)
        deployment.wait_for(1, 180)
