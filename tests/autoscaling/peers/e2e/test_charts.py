"""The charts follow Helm's conventions, share a parent chart, and upgrade from the last release on an API server."""

import itertools
import pathlib
import shutil
import subprocess

import pytest
import yaml
from support import last_release

ROOT = pathlib.Path(__file__).resolve().parents[4]
CHARTS = ROOT / "deploy/helm"
ROLES = ["scaler", "proxy", "xds", "controller"]
REQUIRED = {"proxy": {"nameServers": "ns:9876"}, "xds": {"nameServers": "ns:9876"}}
WORKLOADS = ("Deployment", "StatefulSet")
EXPORTER = {"exporter": {"enabled": True, "nameServers": "ns:9876"}}
DIGEST = "sha256:" + "a" * 64
_numbers = itertools.count()


def call(helm, *arguments, values=None):
    return subprocess.run(
        [helm, *map(str, arguments), "-f", "-"], input=yaml.safe_dump(values or {}), capture_output=True, text=True
    )


def output(done):
    assert done.returncode == 0, done.stderr
    return done.stdout


def render(helm, chart, values, *arguments, release="mq", kubernetes="1.36.0"):
    text = output(
        call(helm, "template", release, chart, "-n", "ops", "--kube-version", kubernetes, *arguments, values=values)
    )
    return [document for document in yaml.safe_load_all(text) if document]


def render_role(helm, role, values=None, *arguments, **options):
    return render(helm, CHARTS / f"gantry-{role}", REQUIRED.get(role, {}) | (values or {}), *arguments, **options)


def hardened(role):
    return "-f", CHARTS / f"gantry-{role}/profiles/hardened.yaml"


def of_kind(objects, *kinds):
    return [one for one in objects if one["kind"] in kinds]


def pods(objects):
    return [one["spec"]["template"]["spec"] for one in of_kind(objects, *WORKLOADS)]


def arguments_of(objects):
    return pods(objects)[0]["containers"][0]["args"]


def parent_chart(directory, dependencies, charts=CHARTS):
    """`dependencies` are (role, alias) pairs. Returns the chart and its values. The first keeps the release's name."""
    entries = []
    for role, alias in dependencies:
        name = f"gantry-{role}"
        shutil.copytree(charts / name, directory / "charts" / name, dirs_exist_ok=True)
        entry = {"name": name, "version": ">=0.1.0-0", "condition": f"{alias or name}.enabled"}
        entries.append(entry | ({"alias": alias} if alias else {}))
    chart = {"apiVersion": "v2", "name": "messaging", "version": "1.0.0", "dependencies": entries}
    (directory / "Chart.yaml").write_text(yaml.safe_dump(chart))
    return directory, {
        alias or f"gantry-{role}": REQUIRED.get(role, {}) | ({"nameOverride": alias or role} if index else {})
        for index, (role, alias) in enumerate(dependencies)
    }


@pytest.mark.parametrize("role", ROLES)
def test_each_chart_has_the_current_common_templates(role):
    expected = (CHARTS / "common.tpl").read_text().replace("CHART", f"gantry-{role}")
    assert (CHARTS / f"gantry-{role}/templates/_common.tpl").read_text() == expected, "run tools/manifests"


@pytest.mark.parametrize("release", ["mq", "r" * 53])
def test_all_charts_and_an_alias_share_a_parent(helm, tmp_path, release):
    chart, values = parent_chart(tmp_path, [*((role, None) for role in ROLES), ("proxy", "edge")])
    values["gantry-scaler"] |= EXPORTER

    objects = render(helm, chart, values, release=release)

    names = [(one["kind"], one["metadata"]["name"]) for one in objects]
    assert len(names) == len(set(names))
    assert all(len(name) <= 63 for kind, name in names if kind == "Service")
    commands = sorted(pod["containers"][0]["args"][0] for pod in pods(objects))
    assert commands == ["controller", "exporter", "proxy", "proxy", "scaler", "xds"]
    labels = [one["spec"]["template"]["metadata"]["labels"].items() for one in of_kind(objects, *WORKLOADS)]
    for service in of_kind(objects, "Service"):
        assert sum(service["spec"]["selector"].items() <= one for one in labels) == 1


def test_a_parent_can_disable_a_chart(helm, tmp_path):
    chart, values = parent_chart(tmp_path, [("scaler", None), ("controller", None)])
    values["gantry-scaler"]["enabled"], values["gantry-controller"]["enabled"] = False, True

    assert [one["metadata"]["name"] for one in of_kind(render(helm, chart, values), *WORKLOADS)] == ["mq-controller"]


@pytest.mark.parametrize("role", ROLES)
def test_the_usual_values_reach_every_pod(helm, role):
    variable, volume = {"name": "TZ", "value": "UTC"}, {"name": "extra", "emptyDir": {}}
    mount, source = {"name": "extra", "mountPath": "/extra"}, {"secretRef": {"name": "extra"}}
    values = {
        "fullnameOverride": "custom",
        "commonLabels": {"team": "123", "app.kubernetes.io/name": "other"},
        "image": {"tag": "9", "digest": DIGEST},
        "podSecurityContext": {"runAsUser": None, "runAsGroup": None, "fsGroup": None},
        "securityContext": {"runAsNonRoot": True},
        "serviceAccount": {"create": False, "name": "existing"},
        "serviceMonitor": {"enabled": True, "honorLabels": True},
        "extraEnv": [variable],
        "extraEnvFrom": [source],
        "extraVolumes": [volume],
        "extraVolumeMounts": [mount],
    }

    objects = render_role(helm, role, values | (EXPORTER if role == "scaler" else {}))

    assert not of_kind(objects, "ServiceAccount")
    assert {one["spec"]["endpoints"][0]["honorLabels"] for one in of_kind(objects, "ServiceMonitor")} == {True}
    for metadata in (one["metadata"] for one in objects):
        assert metadata["name"].startswith("custom")
        assert metadata["labels"].items() >= {"team": "123", "app.kubernetes.io/name": f"gantry-{role}"}.items()
    assert len(pods(objects)) == (2 if role == "scaler" else 1)
    for pod in pods(objects):
        (container,) = pod["containers"]
        assert pod["serviceAccountName"] == "existing"
        assert pod["securityContext"]["runAsNonRoot"]
        assert not pod["securityContext"].keys() & {"runAsUser", "runAsGroup", "fsGroup"}
        assert container["securityContext"].items() >= {"runAsNonRoot": True, "readOnlyRootFilesystem": True}.items()
        assert container["image"] == f"gantry:9@{DIGEST}"
        assert (container["env"][-1], container["envFrom"]) == (variable, [source])
        assert (pod["volumes"][-1], container["volumeMounts"][-1]) == (volume, mount)


def test_the_scaler_grants_nothing_to_the_default_account(helm):
    arguments = ["template", CHARTS / "gantry-scaler", "--kube-version", "1.36.0"]
    assert "set serviceAccount.name" in call(helm, *arguments, values={"serviceAccount": {"create": False}}).stderr


@pytest.mark.parametrize("role", ROLES)
@pytest.mark.parametrize("kubernetes", ["1.28.0", "v1.29.4-eks-1", "1.30.0"])
def test_the_sleep_hook_is_left_out_before_kubernetes_1_30(helm, role, kubernetes):
    (pod,) = pods(render_role(helm, role, kubernetes=kubernetes))
    assert ("lifecycle" in pod["containers"][0]) == (kubernetes == "1.30.0" and role != "controller")


@pytest.mark.parametrize(
    ("role", "host"),
    [
        ("scaler", "mq.ops"),
        ("proxy", "mq.ops.svc"),
        ("xds", "mq.ops.svc"),
        ("controller", "*.mq-peers.ops.svc.cluster.local"),
    ],
)
@pytest.mark.parametrize("issuer", [{}, {"kind": "ClusterIssuer", "name": "company"}], ids=["own-ca", "issuer"])
def test_cert_manager_writes_the_secret_that_the_pod_mounts(helm, role, host, issuer):
    objects = render_role(helm, role, {"certManager": {"enabled": True, "issuerRef": issuer, "dnsNames": ["10.0.0.1"]}})

    (secret,) = [volume["secret"]["secretName"] for volume in pods(objects)[0]["volumes"] if "secret" in volume]
    (spec,) = [one["spec"] for one in of_kind(objects, "Certificate") if one["spec"]["secretName"] == secret]
    assert host in spec["dnsNames"]
    assert spec["ipAddresses"] == ["10.0.0.1"]
    assert spec["issuerRef"] == (issuer or {"kind": "Issuer", "name": "mq-ca"})
    assert {one["metadata"]["name"] for one in of_kind(objects, "Issuer")} == (
        set() if issuer else {"mq-ca", "mq-self-signed"}
    )


def test_cert_manager_injects_the_ca_of_the_metrics_api(helm):
    objects = render_role(helm, "scaler", {"certManager": {"enabled": True}, "metricsApi": {"enabled": True}})

    assert [one["metadata"]["name"] for one in of_kind(objects, "Certificate")] == ["mq-ca", "mq-tls"]
    annotations = [one["metadata"]["annotations"] for one in of_kind(objects, "APIService")]
    assert annotations == [{"cert-manager.io/inject-ca-from": "ops/mq-tls"}] * 2


@pytest.mark.parametrize(
    ("admin", "expected"),
    [
        ({}, []),
        ({"drainFrom": ["10.0.0.0/8"]}, ["--admin-drain-from=127.0.0.1,::1,10.0.0.0/8"]),
        ({"tokenSecretName": "t"}, ["--admin-drain-from=127.0.0.1,::1", "--admin-token-file=/etc/gantry/admin/token"]),
    ],
)
def test_the_pod_may_drain_beside_those_that_the_values_name(helm, admin, expected):
    arguments = arguments_of(render_role(helm, "proxy", {"admin": admin}))
    assert [one for one in arguments if one.startswith(("--admin-drain", "--admin-token"))] == expected


def test_the_proxy_gets_its_converted_and_orderly_groups(helm):
    values = {"pullViaPop": {"groups": ["billing", "mail"], "orderly": ["billing"]}}
    assert [one for one in arguments_of(render_role(helm, "proxy", values)) if "-pop" in one] == [
        "--pull-via-pop=billing",
        "--pull-via-pop=mail",
        "--pull-via-pop-orderly=billing",
    ]


def test_the_hardened_controller_admits_its_peers_and_the_brokers(helm):
    objects = render_role(helm, "controller", {}, *hardened("controller"))

    (policy,) = of_kind(objects, "NetworkPolicy")
    assert policy["spec"]["ingress"][0]["from"] == [
        {"podSelector": policy["spec"]["podSelector"]},
        {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "rocketmq"}}},
    ]
    assert [one for one in arguments_of(objects) if "--user" in one] == ["--user-file=/etc/gantry/operator"]


def test_the_controller_can_reach_brokers_with_acl(helm):
    objects = render_role(helm, "controller", {"brokerUser": {"secretName": "key"}})

    (pod,) = pods(objects)
    (volume,) = [one["name"] for one in pod["volumes"] if one.get("secret", {}).get("secretName") == "key"]
    (path,) = [one["mountPath"] for one in pod["containers"][0]["volumeMounts"] if one["name"] == volume]
    assert f"--broker-user-file={path}" in arguments_of(objects)


@pytest.mark.parametrize(
    ("given", "ports"),
    [
        ({}, None),
        ({"brokerPorts": [30911]}, [30911, 9876]),
        ({"nameServerPorts": [19876]}, [10911, 19876]),
        ({"brokerPorts": [30911], "nameServerPorts": [19876]}, [30911, 19876]),
    ],
)
def test_the_controllers_egress_is_restricted_only_where_ports_are_given(helm, given, ports):
    (policy,) = of_kind(render_role(helm, "controller", {"networkPolicy": given}), "NetworkPolicy")

    last = policy["spec"]["egress"][-1]
    assert ([one["port"] for one in last["ports"]] if last else None) == ports


def observing(**metadata):
    return {"observe": {"one": {"kind": "ScaledObject", "spec": {"triggers": [{"metadata": metadata}]}}}}


@pytest.mark.parametrize(
    ("role", "values", "ports"),
    [
        ("proxy", {"nameServers": "a:19876;b:19877"}, {19876, 19877}),
        ("proxy", {"nameServers": "", "clusters": [{"name": "blue", "nameServers": "10.0.0.1:19876"}]}, {19876}),
        ("xds", {"nameServers": "a:19876"}, {19876}),
        ("scaler", {"exporter": {"enabled": True, "nameServers": "a:19876"}}, {19876}),
        ("scaler", {"config": {"sources": {"kafka": {"allowedAddresses": ["k:9092", "k:9093"]}}}}, {9092, 9093}),
        ("scaler", observing(bootstrapServers="k:9092,k:9094", start="10:30"), {9092, 9094}),
        ("scaler", observing(serverAddress="http://prometheus/api", metricsUrls="http://a:9404/metrics"), {80, 9404}),
    ],
)
def test_the_network_policy_opens_just_the_servers_that_the_values_name(helm, role, values, ports):
    def open_ports(objects):
        rules = [rule for policy in of_kind(objects, "NetworkPolicy") for rule in policy["spec"]["egress"]]
        return {port["port"] for rule in rules for port in rule["ports"]}

    restricted = {"networkPolicy": {"restrictEgress": True} if role == "scaler" else {"rocketmqPorts": [10911]}}
    named, plain = render_role(helm, role, values | restricted), render_role(helm, role, restricted)
    assert open_ports(named) - open_ports(plain) == ports


LISTED = {"sources": {"cron": None, "kafka": {"allowedAddresses": ["k:9092"]}, "rocketmq": {"requestTimeout": "3s"}}}


@pytest.mark.parametrize(
    ("policy", "config", "is_restricted"),
    [
        ({}, {}, False),
        ({}, {"sources": {"kafka": {"requestTimeout": "3s"}}}, False),
        ({}, LISTED, True),
        ({"sourcePorts": [9092]}, {}, True),
        ({"restrictEgress": True}, {}, True),
        ({"restrictEgress": False, "sourcePorts": [9092]}, LISTED, False),
    ],
)
def test_the_scalers_egress_is_restricted_where_its_servers_are_listed(helm, policy, config, is_restricted):
    objects = render_role(helm, "scaler", EXPORTER | {"networkPolicy": policy, "config": config})

    assert [{} not in one["spec"]["egress"] for one in of_kind(objects, "NetworkPolicy")] == [is_restricted] * 2


def test_only_the_deployment_observes_and_has_a_disruption_budget(helm):
    objects = render_role(helm, "scaler", observing(nameServers="ns:9876") | {"nodeLocal": True})
    files = of_kind(objects, "ConfigMap")[0]["data"]
    assert ["observe" in yaml.safe_load(files[name]) for name in ("scaler.yaml", "node.yaml")] == [True, False]
    (node_pod,) = [one["spec"]["template"] for one in of_kind(objects, "DaemonSet")]
    assert node_pod["spec"]["containers"][0]["volumeMounts"][0]["subPath"] == "node.yaml"
    (left_out,) = of_kind(objects, "PodDisruptionBudget")[0]["spec"]["selector"]["matchExpressions"]
    assert (left_out["key"] in node_pod["metadata"]["labels"], left_out["operator"]) == (True, "DoesNotExist")


def test_only_the_deployment_runs_the_exporter(helm):
    objects = render_role(helm, "scaler", {"config": {"exporter": {"nameServers": "ns:9876"}}, "nodeLocal": True})
    files = of_kind(objects, "ConfigMap")[0]["data"]
    assert ["exporter" in yaml.safe_load(files[name]) for name in ("scaler.yaml", "node.yaml")] == [True, False]


@pytest.mark.parametrize("is_on", [True, False])
def test_one_value_switches_the_consumers_reports_off_in_every_pod(helm, is_on):
    values = {"consumerReports": is_on, "nodeLocal": True, "exporter": {"enabled": True, "nameServers": "ns:9876"}}
    objects = render_role(helm, "scaler", values)
    pods = [one["spec"]["template"]["spec"] for one in of_kind(objects, "Deployment") + of_kind(objects, "DaemonSet")]
    switch = {"name": "GANTRY_CONSUMER_REPORTS", "value": "false"}
    assert [switch in pod["containers"][0].get("env", []) for pod in pods] == [not is_on] * 3


class Releases:
    """Helm releases on the real API server, in a namespace of their own."""

    def __init__(self, helm, plane):
        self._helm, self._plane = helm, plane
        self.namespace = plane.namespace(f"charts-{next(_numbers)}")
        self._options = ["--kubeconfig", plane.api.kubeconfig, "-n", self.namespace]

    def run(self, verb, chart, values=None, *arguments):
        return call(self._helm, verb, "mq", chart, *self._options, *arguments, values=values)

    def objects(self, kinds):
        listed = yaml.safe_load(self._plane.api.kubectl("get", kinds, "-n", self.namespace, "-o", "json"))["items"]
        return [one for one in listed if "meta.helm.sh/release-name" in one["metadata"].get("annotations", {})]

    def identities(self):
        """Everything that an upgrade must keep. An object that was created again has another UID."""
        kinds = "deployments,statefulsets,services,configmaps,serviceaccounts,networkpolicies,poddisruptionbudgets"
        kinds += ",clusterroles,clusterrolebindings"
        return {
            (one["kind"], one["metadata"]["name"]): (one["metadata"]["uid"], one.get("spec", {}).get("selector"))
            for one in self.objects(kinds)
        }

    def remove(self):
        subprocess.run([self._helm, "uninstall", "mq", "--ignore-not-found", *self._options], check=True)
        self._plane.api.kubectl("delete", "namespace", self.namespace, "--wait=false")


@pytest.fixture
def new_releases(helm, bare_plane):
    made = []

    def make():
        made.append(Releases(helm, bare_plane))
        return made[-1]

    yield make
    for one in made:
        one.remove()


@pytest.mark.parametrize("role", ROLES)
def test_an_upgrade_keeps_names_and_selectors(new_releases, tmp_path, role):
    releases = new_releases()
    output(releases.run("install", last_release.charts(tmp_path) / f"gantry-{role}", REQUIRED.get(role)))
    before = releases.identities()

    output(releases.run("upgrade", CHARTS / f"gantry-{role}", None, "--reset-then-reuse-values"))

    assert releases.identities().items() >= before.items()
    (pod,) = pods(releases.objects("deployments,statefulsets"))
    assert pod["containers"][0]["image"] == f"gantry:{(ROOT / 'VERSION').read_text().strip()}"
    assert pod["securityContext"]["runAsUser"] == 65532
    assert pod["containers"][0]["securityContext"]["readOnlyRootFilesystem"]


@pytest.mark.parametrize("has_ports", [False, True])
def test_an_upgrade_neither_adds_nor_removes_the_default_broker_ports(new_releases, has_ports):
    releases, chart = new_releases(), CHARTS / "gantry-proxy"
    output(releases.run("install", chart, REQUIRED["proxy"] | ({} if has_ports else {"brokerPortRange": ""})))

    output(releases.run("upgrade", chart, REQUIRED["proxy"], "--reset-values"))

    (pod,) = pods(releases.objects("deployments"))
    assert ("--broker-ports=19700-19763" in pod["containers"][0]["args"]) == has_ports


def test_a_released_subchart_keeps_its_names_when_others_join(new_releases, tmp_path):
    releases = new_releases()
    output(
        releases.run("install", *parent_chart(tmp_path / "old", [("controller", None)], last_release.charts(tmp_path)))
    )
    before = releases.identities()

    for dependencies in ([("controller", None), ("scaler", None)], [("controller", None), ("controller", "second")]):
        output(releases.run("upgrade", *parent_chart(tmp_path / dependencies[1][0], dependencies)))
        assert releases.identities().items() >= before.items()

    assert {one["metadata"]["name"] for one in releases.objects("statefulsets")} == {"mq", "mq-second"}


def test_two_namespaces_can_have_the_same_scaler_release(new_releases):
    first, second = new_releases(), new_releases()
    for verb, releases in itertools.product(("install", "upgrade"), (first, second)):
        output(releases.run(verb, CHARTS / "gantry-scaler", {"events": {"enabled": True}}))

    accounts = {
        one["metadata"]["name"]: one["subjects"][0]["namespace"] for one in first.objects("clusterrolebindings")
    }
    for role in ("mq-page", "mq-events"):
        assert (accounts[role], accounts[f"{second.namespace}:{role}"]) == (first.namespace, second.namespace)


def test_an_upgrade_cannot_take_the_controllers_quorum(new_releases, bare_plane):
    releases, chart = new_releases(), CHARTS / "gantry-controller"
    output(releases.run("install", chart))

    refused = releases.run("upgrade", chart, {"replicas": 1})

    assert "1 of 3 controllers cannot form a quorum" in refused.stderr
    assert releases.objects("statefulsets")[0]["spec"]["replicas"] == 3
    bare_plane.api.kubectl("scale", "statefulset", "mq", "-n", releases.namespace, "--replicas=1")
    output(releases.run("upgrade", chart, {"replicas": 1}))


@pytest.mark.parametrize("role", ["scaler", "xds", "controller"])
def test_the_notes_warn_unless_the_profile_is_hardened(new_releases, role):
    releases = new_releases()

    def notes(*arguments):
        text = output(
            releases.run("install", CHARTS / f"gantry-{role}", REQUIRED.get(role), "--dry-run=server", *arguments)
        )
        return text.partition("\nNOTES:")[2]

    assert "profiles/hardened.yaml" in notes().partition("WARNING")[2]
    assert "WARNING" not in notes(*hardened(role))


@pytest.mark.parametrize("role", ROLES)
def test_alerts_select_the_job_of_the_service_monitor(helm, role, tmp_path):
    down = f"Gantry{role.title()}Down"
    objects = render_role(helm, role, {"serviceMonitor": {"enabled": True}, "prometheusRule": {"enabled": True}})

    ((monitor,), (rule,)) = of_kind(objects, "ServiceMonitor"), of_kind(objects, "PrometheusRule")
    selector = monitor["spec"]["selector"]["matchLabels"].items()
    (job,) = [
        one["metadata"]["name"]
        for one in of_kind(objects, "Service")
        if selector <= one["metadata"]["labels"].items()
        and monitor["spec"]["endpoints"][0]["port"] in [port["name"] for port in one["spec"]["ports"]]
    ]
    alerts = rule["spec"]["groups"][0]["rules"]
    assert all(f'job="{job}"' in one["expr"] and one["labels"]["gantry_release"] == "ops/mq" for one in alerts)
    (tmp_path / "rules.yaml").write_text(yaml.safe_dump(rule["spec"]))
    subprocess.run(["promtool", "check", "rules", tmp_path / "rules.yaml"], check=True)

    own = {"prometheusRule": {"enabled": True, "selector": 'app="mine"', "disabled": [down]}}
    (rule,) = of_kind(render_role(helm, role, own), "PrometheusRule")
    rest = {one["alert"] for one in rule["spec"]["groups"][0]["rules"] if 'app="mine"' in one["expr"]}
    assert rest == {one["alert"] for one in alerts} - {down}
