"""What deploy/ ships, taken by a real API server: the Helm chart in every profile, the plain manifests, the examples."""
import json
import os
import pathlib
import subprocess
import urllib.parse

import pytest
import yaml
from harness import binaries as peers
from harness import rocketmq
from harness.daemon import wait_until
from harness.workloads import Deployment
from support import gantry

ROOT = pathlib.Path(__file__).resolve().parents[4]
CHART = ROOT / "deploy" / "helm" / "gantry-scaler"
CONTROLLER_CHART = ROOT / "deploy" / "helm" / "gantry-controller"
PROXY_CHART = ROOT / "deploy" / "helm" / "gantry-proxy"
XDS_CHART = ROOT / "deploy" / "helm" / "gantry-xds"
PROFILES = sorted(path for chart in (CHART, CONTROLLER_CHART, PROXY_CHART, XDS_CHART) for path in (chart / "profiles").glob("*.yaml"))
PLAIN = sorted((ROOT / "deploy" / "kubernetes").glob("*.yaml"))
EXAMPLES = sorted((ROOT / "deploy" / "examples").glob("*.yaml"))
NAMESPACE = "gantry-system"
ACCOUNT = f"system:serviceaccount:{NAMESPACE}:gantry-scaler"


def documents(text):
    return [document for document in yaml.safe_load_all(text) if document]


def render(helm, *arguments, check=True, chart=CHART):
    done = subprocess.run([helm, "template", chart.name, chart, "--namespace", NAMESPACE, "--kube-version", "1.36.0", *map(str, arguments)],
                          capture_output=True, text=True)
    if check:
        assert done.returncode == 0, done.stderr
    return done.stdout if check else done


@pytest.fixture
def scaler_namespace(bare_plane):
    """The namespace of the plain manifests, empty, where only pods of the restricted profile are let in."""
    wait_until(lambda: not bare_plane.api.find(f"/api/v1/namespaces/{NAMESPACE}"), 60, "end of the namespace before")
    bare_plane.namespace(NAMESPACE)
    bare_plane.api.merge(f"/api/v1/namespaces/{NAMESPACE}", {"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})
    yield bare_plane
    bare_plane.api.kubectl("delete", "namespace", NAMESPACE, "--wait=false")


def apply_and_wait(plane, text):
    """Server-side, with unknown fields refused; then every pod has to get through admission and scheduling. Those of a
    StatefulSet through admission alone: there are no disks here."""
    plane.api.kubectl("apply", "--server-side", "--validate=strict", "-f", "-", stdin=text)
    for controllers in (d for d in documents(text) if d["kind"] == "StatefulSet"):
        wait_for_claims(plane, controllers)
    wanted = {d["metadata"]["name"]: d["spec"]["replicas"] for d in documents(text) if d["kind"] == "Deployment"}
    path = f"/apis/apps/v1/namespaces/{NAMESPACE}/deployments"
    wait_until(lambda: {d["metadata"]["name"]: d["status"].get("readyReplicas") for d in plane.api.get(path)["items"]} == wanted, 60, f"ready pods: {wanted}")
    for daemons in (d["metadata"]["name"] for d in documents(text) if d["kind"] == "DaemonSet"):
        path = f"/apis/apps/v1/namespaces/{NAMESPACE}/daemonsets/{daemons}"
        wait_until(lambda: plane.api.get(path)["status"]["numberReady"] == 1, 60, f"a ready pod of {daemons}")
        wanted[daemons.removesuffix("-node")] += 1
    for kind in ("services", "poddisruptionbudgets"):  # what they choose by must choose somebody, and only whom it should
        for item in plane.api.get(f"/{'api/v1' if kind == 'services' else 'apis/policy/v1'}/namespaces/{NAMESPACE}/{kind}")["items"]:
            selector = item["spec"]["selector"].get("matchLabels", item["spec"]["selector"])
            labels = ",".join(f"{key}={value}" for key, value in selector.items())
            pods = plane.api.get(f"/api/v1/namespaces/{NAMESPACE}/pods?labelSelector={urllib.parse.quote(labels)}")["items"]
            name = item["metadata"]["name"]
            copies = {d["metadata"]["name"]: d["spec"]["replicas"] for d in documents(text) if d["kind"] == "StatefulSet"}
            assert len(pods) == {**wanted, **copies}[name.removesuffix("-peers").removesuffix("-admin")], f"{kind} {name}"


def wait_for_claims(plane, controllers):
    """All pods are there at once, each with a claim of its own and its index; the group would be formed by them."""
    name, replicas = controllers["metadata"]["name"], controllers["spec"]["replicas"]
    indices = [str(n) for n in range(replicas)]

    def pods():
        found = plane.api.get(f"/api/v1/namespaces/{NAMESPACE}/pods?labelSelector=app.kubernetes.io/name=gantry-controller")["items"]
        return sorted(pod["metadata"]["labels"]["apps.kubernetes.io/pod-index"] for pod in found)

    wait_until(lambda: pods() == indices, 60, f"pods of {name}")
    claims = {claim["metadata"]["name"] for claim in plane.api.get(f"/api/v1/namespaces/{NAMESPACE}/persistentvolumeclaims")["items"]}
    assert claims >= {f"data-{name}-{n}" for n in indices}


def remove(plane, text):
    plane.api.kubectl("delete", "--ignore-not-found", "--wait=false", "-f", "-", stdin=text)


@pytest.mark.parametrize("profile", PROFILES, ids=lambda path: f"{path.parents[1].name}-{path.stem}")
def test_GivenAProfile_WhenInstalled_ThenTheApiServerTakesItAndPodsOfTheRestrictedKindRun(scaler_namespace, helm, profile):
    scaler_namespace.api.apply(peers.MANIFESTS / "service-monitor-crd.yaml")
    scaler_namespace.api.wait_for_definitions("servicemonitors.monitoring.coreos.com")
    needs_cluster = profile.stem == "hardened" and profile.parents[1] in (PROXY_CHART, XDS_CHART)
    values = ["--set", "nameServers=ns:9876"] if needs_cluster else []
    text = render(helm, "-f", profile, *values, chart=profile.parents[1])

    apply_and_wait(scaler_namespace, text)

    remove(scaler_namespace, text)


def test_a_scaler_on_each_node_runs_in_a_restricted_namespace(scaler_namespace, helm):
    text = render(helm, "--set", "nodeLocal=true,nodeSelector.e2e/pods=fake")  # Nothing runs pods on the other node.

    apply_and_wait(scaler_namespace, text)

    remove(scaler_namespace, text)


@pytest.mark.long  # Each is a rendered profile, which the test above installs.
@pytest.mark.parametrize("manifest", PLAIN, ids=lambda path: path.stem)
def test_GivenAPlainManifest_WhenApplied_ThenTheApiServerTakesIt(scaler_namespace, manifest):
    text = manifest.read_text()

    apply_and_wait(scaler_namespace, text)

    remove(scaler_namespace, text)


def test_GivenTheChart_WhenThePlainManifestsAreRenderedAgain_ThenTheyAreTheSame(helm, tmp_path):
    subprocess.run([ROOT / "tools" / "manifests", tmp_path], check=True, env={**os.environ, "HELM": str(helm)})

    assert {path.name: path.read_text() for path in tmp_path.iterdir()} == {path.name: path.read_text() for path in PLAIN}


@pytest.mark.parametrize("chart", [CHART, CONTROLLER_CHART, PROXY_CHART, XDS_CHART], ids=lambda chart: chart.name)
def test_GivenAChart_WhenLinted_ThenHelmHasNothingToSay(helm, chart):
    done = subprocess.run([helm, "lint", "--strict", chart], capture_output=True, text=True)

    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize("value, problem", [
    ("replicas=two", "replicas"),
    ("replica=2", "replica"),
    ("grpc.port=70000", "port"),
    ("image.pullPolicy=Sometimes", "pullPolicy"),
    ("credentials[0].name=orders", "secretName"),
    ("credentials[0].name=Orders,credentials[0].secretName=s", "name"),
    ("exporter.nameServers=rocketmq", "nameServers"),
    ("exporter.enabled=true", "exporter.nameServers"),
    ("exporter.names=short", "names"),
    ("metricsApi.enabled=true", "metricsApi.tls"),
    ("metricsApi.enabled=true,metricsApi.tls.secretName=s", "caBundle"),
    ("serviceMonitor.interval=often", "interval"),
    ("extraArgs[0]=verbose", "extraArgs"),
])
def test_GivenAValueThatCannotBe_WhenRendered_ThenHelmNamesIt(helm, value, problem):
    done = render(helm, "--set", value, check=False)

    assert done.returncode != 0 and problem in done.stderr


@pytest.mark.parametrize("value, problem", [
    ("replicas=2", "replicas"),
    ("antiAffinity=never", "antiAffinity"),
    ("storage.size=lots", "size"),
    ("port=0", "port"),
    ("tls.secretName=Not_a_name", "secretName"),
    ("unknown=1", "unknown"),
])
def test_GivenAValueOfTheControllerThatCannotBe_WhenRendered_ThenHelmNamesIt(helm, value, problem):
    done = render(helm, "--set", value, check=False, chart=CONTROLLER_CHART)

    assert done.returncode != 0 and problem in done.stderr


@pytest.mark.parametrize("value, problem", [
    ("nameServers=", "nameServers"),
    ("clusters[0].name=blue,clusters[0].nameServers=ns:9876", "not both"),
    ("routes[0].name=all,routes[0].to[0].cluster=green", "green"),
    ("routes[0].to[0].cluster=default", "name"),
    ("brokerPorts.broker-a=none", "brokerPorts"),
    ("brokerPortRange=8100:8119", "brokerPortRange"),
    ("brokerPortRange=8119-8100", "expected 4 to 1000 ports"),
    ("brokerPortRange=8000-8099", "port 8080 is already in use"),
    ("brokerPortRange=8100-8119,brokerPorts.broker-a=8110", "port 8110 is already in use"),
    ("advertise=rocketmq.example.com", "advertise"),
    ("service.type=NodePort", "type"),
    ("tls.required=true", "tls.secretName"),
    ("terminationGracePeriodSeconds=5", "terminationGracePeriodSeconds"),
    ("unknown=1", "unknown"),
])
def test_GivenAValueOfTheProxyThatCannotBe_WhenRendered_ThenHelmNamesIt(helm, value, problem):
    done = render(helm, "--set", f"nameServers=ns:9876,{value}", check=False, chart=PROXY_CHART)

    assert done.returncode != 0 and problem in done.stderr


def test_GivenABrokerPortRange_WhenRendered_ThenClientsCanReachEveryPort(helm):
    values = "nameServers=ns:9876,brokerPortRange=8100-8103,brokerPorts.old=8091"
    rendered = documents(render(helm, "--set", values, chart=PROXY_CHART))

    specs = {d["kind"]: d.get("spec") for d in rendered if d["metadata"]["name"] == "gantry-proxy"}
    [container] = specs["Deployment"]["template"]["spec"]["containers"]
    numbers = {port["name"]: port["containerPort"] for port in container["ports"]}
    expected = [8080, 8091, 8100, 8101, 8102, 8103]
    assert "--broker-ports=8100-8103" in container["args"]
    assert {p["port"]: numbers[p["targetPort"]] for p in specs["Service"]["ports"]} == {p: p for p in expected}
    assert [numbers[p["port"]] for p in specs["NetworkPolicy"]["ingress"][0]["ports"]] == expected


@pytest.mark.parametrize("values, is_open", [
    ("replicas=1", True),
    ("istio=sidecar", True),
    ("brokerPortRange=", False),
    ("service.type=LoadBalancer", False),
    ("advertise=mq.example.com:8080", False),
    ("extraArgs={--advertise=mq.example.com:8080}", False),
    ("extraArgs={--broker-port=a=8091}", False),
    ("brokerPorts.a=8091", False),
    ("admin.port=19700", False),
    ("port=19765", False),
])
def test_the_proxy_opens_broker_ports_where_only_its_service_leads_to_it(helm, values, is_open):
    rendered = documents(render(helm, "--set", f"nameServers=ns:9876,{values}", chart=PROXY_CHART))

    specs = {d["kind"]: d.get("spec") for d in rendered if d["metadata"]["name"] == "gantry-proxy"}
    arguments = specs["Deployment"]["template"]["spec"]["containers"][0]["args"]
    assert [one for one in arguments if one.startswith("--broker-ports")] == ["--broker-ports=19700-19763"] * is_open
    assert (set(range(19700, 19764)) <= {port["port"] for port in specs["Service"]["ports"]}) == is_open
    assert f"--connections-max={60000 if is_open else 10000}" in arguments


@pytest.mark.parametrize("chart", ["gantry-proxy", "gantry-xds"])
@pytest.mark.parametrize("values, is_open", [("replicas=2", True), ("networkPolicy.rocketmqPorts={30911}", False)])
def test_egress_is_restricted_only_where_ports_are_given(helm, chart, values, is_open):
    rendered = documents(render(helm, "--set", f"nameServers=ns:9876,{values}", chart=PROXY_CHART.with_name(chart)))

    [egress] = [d["spec"]["egress"] for d in rendered if d["kind"] == "NetworkPolicy"]
    assert (egress == [{}]) == is_open
    assert is_open or {port["port"] for rule in egress for port in rule["ports"]} == {53, 5353, 9876, 30911}


# who may do what: the rights of a profile are these and no others that matter
RIGHTS = [
    ("scaler", "list", "scaledobjects.keda.sh", True),
    ("scaler", "watch", "horizontalpodautoscalers.autoscaling", True),
    ("scaler", "patch", "scaledobjects.keda.sh", False),
    ("scaler", "list", "pods", False),
    ("scaler", "list", "secrets", False),
    ("scaler", "update", "deployments.apps", False),
    ("metrics-api", "list", "pods", True),
    ("metrics-api", "watch", "pods", True),
    ("metrics-api", "delete", "pods", False),
    ("metrics-api", "list", "secrets", False),
    ("metrics-api", "list", "scaledobjects.keda.sh", False),
    ("metrics-api", "create", "subjectaccessreviews.authorization.k8s.io", False),
]


@pytest.mark.parametrize("profile", sorted({row[0] for row in RIGHTS}))
def test_GivenAProfile_WhenItsAccountIsAsked_ThenItHasTheRightsThatItNeedsAndNoMore(scaler_namespace, profile):
    text = (ROOT / "deploy" / "kubernetes" / f"{profile}.yaml").read_text()
    scaler_namespace.api.kubectl("apply", "--server-side", "-f", "-", stdin=text)

    def may(verb, resource):
        name, _, group = resource.partition(".")
        review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview",
                  "spec": {"user": ACCOUNT, "groups": ["system:serviceaccounts", "system:authenticated"],
                           "resourceAttributes": {"verb": verb, "resource": name, "group": group, "namespace": "default"}}}
        return scaler_namespace.api.request("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", review)["status"]["allowed"]

    expected = {(verb, resource): allowed for name, verb, resource, allowed in RIGHTS if name == profile}
    wait_until(lambda: {key: may(*key) for key in expected} == expected, 10, f"rights {expected}")  # a binding counts a moment later
    remove(scaler_namespace, text)


@pytest.mark.parametrize("example", EXAMPLES, ids=lambda path: path.stem)
def test_GivenAnExample_WhenApplied_ThenTheApiServerTakesItAsItIs(plane, keda, namespace, example):
    plane.api.kubectl("apply", "-n", namespace, "--server-side", "--validate=strict", "-f", example)
    # what the API server stored is what the example says: no field was dropped
    for document in documents(example.read_text()):
        stored = json.loads(plane.api.kubectl("get", document["kind"], document["metadata"]["name"], "-n", namespace, "-o", "json"))
        assert contains(stored.get("spec", {}), document.get("spec", {}))


def contains(whole, part):
    if isinstance(part, dict):
        return isinstance(whole, dict) and all(name in whole and contains(whole[name], value) for name, value in part.items())
    if isinstance(part, list):
        return isinstance(whole, list) and len(whole) == len(part) and all(map(contains, whole, part))
    return whole == part


def test_GivenTheExamples_WhenTheirOptionsAreCollected_ThenEveryOptionOfTheReferenceIsShown():
    reference = "".join((ROOT / "docs" / "autoscaling" / f"{page}.md").read_text() for page in ("rocketmq-trigger", "kafka-trigger"))
    shown = {option for path in EXAMPLES for d in documents(path.read_text()) for t in d.get("spec", {}).get("triggers", [])
             if t["type"].startswith("external") for option in t["metadata"]}
    kinds = {(d["kind"], t["type"]) for path in EXAMPLES for d in documents(path.read_text()) for t in d.get("spec", {}).get("triggers", [])}

    assert {("ScaledObject", "external"), ("ScaledObject", "external-push"), ("ScaledJob", "external")} <= kinds
    assert ("ScaledJob", "external-push") not in kinds  # KEDA ignores those
    unexplained = [option for option in shown - {"scalerAddress"} if f"`{option}`" not in reference and f"`{option.removesuffix('FromEnv')}" not in reference]
    assert not unexplained
    asked = {"nameServers", "topic", "topics", "consumerGroup", "lagThreshold", "activationLagThreshold", "lagSecondsThreshold", "mode",
             "includeRetry", "offsetResetPolicy", "allowIdleConsumers", "limitToQueuesWithLag", "excludePersistentLag",
             "scaleToZeroOnInvalidOffset", "ensureEvenDistributionOfQueues", "namespace", "tls", "authMode", "credentials",
             "accessKeyFromEnv", "secretKeyFromEnv", "includeInFlight"}
    assert asked <= shown


# hpa and the sidecar are not KEDA's; the others need real keys and certificates: test_keda_credentials.py
SCALED = sorted(path for path in EXAMPLES if path.stem not in ("hpa", "proxy-sidecar", "mtls", "credentials", "credentials-from-env"))


@pytest.fixture(scope="module")
def example_cluster(binary, names, tmp_path_factory):
    """The cluster that the examples name."""
    host = names.service("rocketmq-namesrv", "rocketmq")
    with rocketmq.embedded(binary, tmp_path_factory.mktemp("example-broker"), host, namesrv_port=9876, broker_port=10911) as cluster:
        for topic in ("orders", "refunds", "returns", "reports"):
            gantry.command("topic", "create", topic, "--namesrv", cluster.namesrv)
        yield cluster


@pytest.mark.parametrize("example", SCALED, ids=lambda path: path.stem)
def test_GivenAnExample_WhenKedaAsksTheScaler_ThenItIsReady(plane, keda, scaler, example_cluster, namespace, example):
    objects = documents(example.read_text())
    targets = {d["spec"]["scaleTargetRef"]["name"] for d in objects if d["kind"] == "ScaledObject"}
    for name in targets - {d["metadata"]["name"] for d in objects if d["kind"] == "Deployment"}:
        Deployment(plane, namespace, name)

    plane.api.apply(example, namespace)

    for document in objects:
        if document["kind"] in ("ScaledObject", "ScaledJob"):
            path = f"/apis/keda.sh/v1alpha1/namespaces/{namespace}/{document['kind'].lower()}s/{document['metadata']['name']}"
            wait_until(lambda: is_ready(plane.api.get(path)), 20, f"readiness of {path}")


def is_ready(scaled):
    return any(c["type"] == "Ready" and c["status"] == "True" for c in scaled.get("status", {}).get("conditions", []))
