"""A team adopts a Spring service with two listeners, with only kubectl and Helm, and with the hardened profile.

The Apache broker advertises an address that only pods can reach. The scaler runs as its Helm release describes it."""

import base64
import contextlib
import json
import re
import subprocess

import pytest
import yaml
from harness import chart_pods
from harness.chart_pods import SERVICE_ACCOUNT, ChartPod, Site, objects_of
from harness.daemon import wait_until
from harness.kubelet import Kubelet
from harness.workloads import Deployment, Recorder
from support import gantry, java, netns, wire
from test_three_commands import CHART, java_environment

pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]
SHOP = java.SCRIPT.parent / "comparison/Shop.java"
NAME_SERVERS = "rocketmq-namesrv.rocketmq:9876"
BROKER_PORT = 30911  # The chart's network policy does not allow it by default.
INIT = ("init", "--namesrv", NAME_SERVERS, "-g", "shop-pay", "--watch", "1s")


class Cluster:
    """RocketMQ, the Spring service and the scaler's release."""

    def __init__(self, site, plane, helm, names, service, directory):
        self.site, self.plane, self.directory, self.scaler = site, plane, directory, None
        self.release, self.release_namespace = service
        self._helm = [helm, "--kubeconfig", plane.kubeconfig, "--namespace", self.release_namespace]
        self._machine = site.machines.pop()
        for name in ("rocketmq-namesrv.rocketmq", "kubernetes.default"):
            site.add_service(name)
        site.forward(site.hub, (netns.HUB, 443), None, ("127.0.0.1", plane.port))
        site.forward(None, (names.service(*service), 6000), site.hub, (self._machine.address, 6000))
        with site.hub:
            bound = f"bindAddress={netns.HUB}"
            site.callback(java.namesrv(directory / "namesrv", 9876, bound).kill)
            broker = java.broker(
                directory / "broker", BROKER_PORT, f"{netns.HUB}:9876", bound, f"brokerIP1={netns.HUB}"
            )
            site.callback(broker.kill)
            wire.wait_for_broker(f"{netns.HUB}:9876")
        for topic, queues in (("payments", 2), ("refunds", 4)):
            self.run("topic", "create", topic, "--queues", queues)
        self.namespace = plane.namespace("shop", runs_pods=True)
        site.callback(plane.api.kubectl, "delete", "namespace", self.namespace, "--wait=false")
        site.callback(Kubelet(plane, self.namespace, directory, env=java_environment()).stop)
        plane.api.apply(self._deployment(), self.namespace)
        self.deployment = Deployment(plane, self.namespace, "shop", exists=True)

    def _deployment(self):
        subprocess.run([java.SCRIPT, "compile", SHOP], check=True)
        command = ["nsenter", f"--net={self.site.hub.path}", java.SCRIPT, "run", self.directory / "home", SHOP]
        command += [f"--rocketmq.name-server={netns.HUB}:9876"]
        container = {"name": "shop", "image": "shop", "command": [str(word) for word in command]}
        labels = {"app": "shop"}
        template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
        spec = {"selector": {"matchLabels": labels}, "template": template}
        return json.dumps({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "shop"}, "spec": spec})

    def run(self, *arguments):
        with self.site.hub:
            return gantry.command(*arguments, "--namesrv", f"{netns.HUB}:9876")

    def handled(self, group):
        text = "".join(log.read_text() for log in self.directory.glob("shop-*.log"))
        return len(set(re.findall(rf"^handled {group} (.+)", text, re.MULTILINE)))

    def helm(self, *arguments):
        return subprocess.run([*self._helm, *map(str, arguments)], check=True, capture_output=True, text=True).stdout

    def deploy(self, *arguments):
        """Installs or upgrades the release, and starts its pod."""
        self.helm("upgrade", "--install", self.release, CHART, "--create-namespace", "--reuse-values", *arguments)
        objects = list(yaml.safe_load_all(self.helm("get", "manifest", self.release)))
        token = self.plane.api.kubectl("create", "token", self.release, "-n", self.release_namespace)
        files = {"token": token.strip(), "ca.crt": self.plane.ca.certificate.read_text()}
        if self.scaler:
            self.scaler.process.stop()
        self.scaler = ChartPod(
            self.site,
            self._machine,
            objects_of(objects, "Deployment")[0],
            objects,
            env={"KUBERNETES_SERVICE_HOST": "kubernetes.default.svc", "KUBERNETES_SERVICE_PORT": "443"},
            files={f"{SERVICE_ACCOUNT}/{name}": text for name, text in files.items()},
        ).wait_for_probes()

    def init(self, *arguments):
        done = self.scaler.exec(*INIT, "--namespace", self.namespace, *arguments)
        assert done.returncode == 0, done.stderr
        print(done.stdout)
        return yaml.safe_load(done.stdout)

    def doctor(self, manifest):
        done = self.scaler.exec("doctor", "-f", "-", stdin=json.dumps(manifest))
        return done.returncode, done.stdout + done.stderr

    @contextlib.contextmanager
    def applied(self, manifest):
        self.plane.api.apply(json.dumps(manifest), self.namespace)
        try:
            yield
        finally:
            self.plane.api.kubectl("delete", "-n", self.namespace, "-f", "-", stdin=json.dumps(manifest))

    def kubectl(self, *arguments, **options):
        return self.plane.api.kubectl("-n", self.namespace, *arguments, **options)

    def wait_for_listeners(self):
        def has_both():
            done = self.scaler.exec(*INIT, "--deployment=shop")
            print(done.stderr)
            return done.stdout.count("consumerGroup:") == 2

        wait_until(has_both, 180, "both listeners", every_s=2)


@pytest.fixture(scope="module")
def cluster(plane, keda, helm, names, service_names, image_root, tmp_path_factory):
    if reason := chart_pods.lacking() or java.setup():
        pytest.skip(reason)
    directory = tmp_path_factory.mktemp("adoption")
    with Site(directory, image_root, 2) as site:
        cluster = Cluster(site, plane, helm, names, next(service_names), directory)
        cluster.deploy("-f", CHART / "profiles/hardened.yaml", "--set=kedaAuthentication.enabled=true,replicas=1")
        site.callback(cluster.helm, "uninstall", cluster.release)

        blocked = cluster.scaler.exec(*INIT, "--deployment", "shop")
        remedy = re.search(r"--set '(.+)'", blocked.stderr)
        assert blocked.returncode == 1 and remedy, blocked.stderr
        cluster.deploy("--set", remedy[1])
        cluster.wait_for_listeners()
        yield cluster


def test_a_laptop_is_sent_to_the_scaler(cluster):
    with contextlib.closing(netns.Machine("127.0.0.1")) as laptop, contextlib.ExitStack() as stack:
        laptop.ip("link", "set", "lo", "up")
        Site.forward(stack, laptop, ("127.0.0.1", 9876), cluster.site.hub, (netns.HUB, 9876))
        with laptop:
            done = gantry.command("init", "-g", "shop-pay", "--deployment", "shop", check=False)
    assert f"{netns.HUB}:{BROKER_PORT}" in done.stderr
    assert "kubectl -n gantry-system exec -i deploy/gantry-scaler -- gantry init" in done.stderr


def test_doctor_names_what_a_manifest_lacks(cluster):
    manifest = cluster.init("--deployment", "shop")
    code, findings = cluster.doctor(manifest)
    assert code == 0 and "its processes run no other group" in findings, findings
    pay = manifest["spec"]["triggers"][0]
    manifest["spec"]["triggers"] = [pay]
    code, findings = cluster.doctor(manifest)
    assert code == 1 and "the same processes also run shop-refund" in findings, findings
    del pay["authenticationRef"]
    pay["metadata"]["nameServers"] = f"{netns.HUB}:9876"
    findings = cluster.doctor(manifest)[1]
    assert "KEDA needs a client certificate" in findings and "allowedAddresses" in findings, findings


def test_observing_changes_nothing(cluster):
    file = cluster.directory / "observed.yaml"
    file.write_text(yaml.safe_dump(cluster.init("--deployment", "shop", "--min-replicas", "2")))
    secret = ("get", "secret", f"{cluster.release}-client-tls", "-n", "keda", "-o", "jsonpath={.data.ca\\.crt}")
    authority = cluster.plane.api.kubectl(*secret)
    recorder = Recorder(cluster.plane, cluster.namespace, "shop")
    cluster.deploy("--set-file", f"observe.shop={file}")
    assert cluster.plane.api.kubectl(*secret) == authority and b"CERTIFICATE" in base64.b64decode(authority)

    def sizes():
        text = cluster.scaler.get("metrics", "/metrics")
        return dict(re.findall(r'^gantry_scaler_observed_replicas\{.*size="(\w+)"\} (\d+)', text, re.MULTILINE))

    wait_until(lambda: sizes() == {"real": "1", "chosen": "2"}, 90, "both sizes", every_s=1)
    assert "gantry_scaler_trigger_wait_seconds" in cluster.scaler.get("metrics", "/metrics")
    explained = cluster.scaler.exec("explain", "shop", "--http", "127.0.0.1:8090").stdout
    assert re.search("the workload has 1 replica, and Gantry would choose (at most )?2 replicas", explained), explained
    assert recorder.stop() == [1] and not cluster.kubectl("get", "scaledobjects,hpa", "-o", "name")
    cluster.deploy("--set", "observe.shop=")
    assert "scaleTargetRef" not in cluster.helm("get", "manifest", cluster.release)


def test_an_hpa_is_taken_over_and_given_back(cluster):
    cluster.kubectl("autoscale", "deployment", "shop", "--min=1", "--max=3", "--cpu=70%", "--name=old")
    behavior = {"spec": {"behavior": {"scaleDown": {"stabilizationWindowSeconds": 123}}}}
    cluster.kubectl("patch", "hpa", "old", "--type=merge", "-p", json.dumps(behavior))
    saved = cluster.kubectl("get", "hpa", "old", "-o", "yaml")

    def hpas():
        return json.loads(cluster.kubectl("get", "hpa", "-o", "json"))["items"]

    manifest = cluster.init("--deployment", "shop")
    with cluster.applied(manifest):
        wait_until(lambda: len(hpas()[0]["spec"]["metrics"]) == 3, 60, "KEDA's metrics in the HPA")
        (hpa,) = hpas()
        spec = hpa["spec"]
        assert (hpa["metadata"]["name"], spec["minReplicas"], spec["maxReplicas"]) == ("old", 1, 3)
        assert spec["behavior"]["scaleDown"]["stabilizationWindowSeconds"] == 123
        assert [one["resource"]["target"]["averageUtilization"] for one in spec["metrics"] if "resource" in one] == [70]
        again = cluster.init("--deployment", "shop")["spec"]
        assert [one["type"] for one in again["triggers"]] == ["external", "external", "cpu"]
    wait_until(lambda: not hpas(), 60, "removal of the HPA")
    cluster.plane.api.apply(saved, cluster.namespace)
    assert hpas()[0]["spec"] == yaml.safe_load(saved)["spec"]
    cluster.kubectl("delete", "hpa", "old")


def test_a_second_init_keeps_the_edits_of_the_applied_object(cluster):
    manifest = cluster.init("--deployment", "shop", "--min-replicas", "1")
    manifest["spec"]["triggers"][0]["metadata"] |= {"targetDelaySeconds": "20", "replicaCapacity": "7"}
    with cluster.applied(manifest):
        assert cluster.init("--deployment", "shop") == manifest


def test_a_rollout_is_scaled(cluster):
    scale = {"specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas"}
    version = {"name": "v1alpha1", "served": True, "storage": True, "subresources": {"scale": scale}}
    version["schema"] = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    definition = {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "rollouts.argoproj.io"},
        "spec": {
            "group": "argoproj.io",
            "scope": "Namespaced",
            "names": {"kind": "Rollout", "plural": "rollouts"},
            "versions": [version],
        },
    }
    rollout = {"apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout", "metadata": {"name": "canary"}}
    with cluster.applied(definition):
        cluster.plane.api.wait_for_definitions("rollouts.argoproj.io")
        cluster.plane.api.apply(json.dumps(rollout | {"spec": {"replicas": 0}}), cluster.namespace)
        manifest = cluster.init("--scale-target", "argoproj.io/v1alpha1/Rollout/canary", "--min-replicas", "2")
        with cluster.applied(manifest):
            replicas = ("get", "rollout", "canary", "-o", "jsonpath={.spec.replicas}")
            wait_until(lambda: cluster.kubectl(*replicas) == "2", 90, "a scaled Rollout", every_s=1)


def test_each_listener_starts_the_service_from_zero(cluster):
    manifest = cluster.init("--deployment", "shop")
    spec = manifest["spec"]
    counted = [(one["metadata"]["consumerGroup"], one["metadata"].get("tagFilter")) for one in spec["triggers"]]
    assert counted == [("shop-pay", None), ("shop-refund", None)]
    assert (spec["minReplicaCount"], spec["maxReplicaCount"]) == (0, 4)
    spec |= {"cooldownPeriod": 5, "pollingInterval": 2}  # Only to shorten the test.
    with cluster.applied(manifest):
        for group, topic in (("shop-refund", "refunds"), ("shop-pay", "payments")):
            cluster.deployment.wait_for(0, 180)
            cluster.run("send", "-t", topic, "-c", 50, "--tag", "card", "--body", "{n}")
            wait_until(lambda group=group: cluster.handled(group) == 50, 180, f"50 {topic}", every_s=1)
