"""The charts' values for Istio. tests/mesh/peers/istio runs what they render."""

import re

import pytest
import yaml
from support import gantry
from test_chart_names import CHARTS, REQUIRED, ROLES, ROOT, helm, template  # noqa: F401

BILLING = "spiffe://cluster.local/ns/shop/sa/billing"
IDENTITIES = {"enabled": True, "identities": {BILLING: "billing"}}
STEERING = {"services": ["namesrv.rocketmq"], "clientLabels": {"rocketmq": "gateway"}}


@pytest.fixture
def render(helm):  # noqa: F811
    """Returns the objects by kind, and then by name."""

    def objects(role, **values):
        done = template(helm, CHARTS / f"gantry-{role}", REQUIRED.get(role, {}) | values)
        assert done.returncode == 0, done.stderr
        found = {}
        for one in filter(None, yaml.safe_load_all(done.stdout)):
            found.setdefault(one["kind"], {})[one["metadata"]["name"]] = one
        return found

    return objects


def ports(policy, direction):
    return [port["port"] for rule in policy["spec"].get(direction, []) for port in rule.get("ports", [])]


def pod_of(objects):
    return objects["Deployment"]["mq"]["spec"]["template"]


@pytest.mark.parametrize("role", ROLES)
@pytest.mark.parametrize(("mode", "ingress", "egress"), [("sidecar", [], [15012]), ("ambient", [15008], [15008])])
def test_a_mode_opens_only_its_own_ports(render, role, mode, ingress, egress):
    policies = render(role, istio=mode)["NetworkPolicy"]
    added = policies.pop("mq-istio")

    assert policies == render(role)["NetworkPolicy"]
    assert added["spec"]["podSelector"] == policies["mq"]["spec"]["podSelector"]
    assert (ports(added, "ingress"), ports(added, "egress")) == (ingress, egress)


@pytest.mark.parametrize(
    ("role", "name", "expected"),
    [
        ("proxy", "mq", {"9901": ["ops", "monitoring"]}),
        ("xds", "mq", {"18001": ["ops", "monitoring"]}),
        ("controller", "mq", {"9880": ["ops", "monitoring"]}),
        ("scaler", "mq", {"6000": ["keda"], "9090": ["monitoring"], "8090": ["ops"]}),
        ("scaler", "mq-exporter", {"5557": ["monitoring"]}),
    ],
)
def test_the_tunnel_does_not_open_the_admin_ports(render, role, name, expected):
    values = {"exporter": {"enabled": True, "nameServers": "ns:9876"}} if role == "scaler" else {}
    objects = render(role, istio="ambient", networkPolicy={"metricsNamespaces": ["monitoring"]}, **values)
    policy = objects["AuthorizationPolicy"][name]["spec"]

    assert (policy["action"], policy["selector"]) == ("DENY", objects["NetworkPolicy"][name]["spec"]["podSelector"])
    exempt = {it["to"][0]["operation"]["ports"][0]: it["from"][0]["source"]["notNamespaces"] for it in policy["rules"]}
    assert exempt == expected


def test_the_tunnel_admits_only_the_listed_clients_and_the_admins(render):
    shop = {"namespaceSelector": {"matchLabels": {"team": "shop"}}}
    policy = render("proxy", istio="ambient", networkPolicy={"clients": [shop]})["NetworkPolicy"]["mq-istio"]
    assert policy["spec"]["ingress"][0]["from"] == [shop, {"podSelector": {}}]


def test_the_manuals_values_give_a_proxy_that_starts(render, binary, tmp_path):
    values = yaml.safe_load(re.search(r"```yaml\n(.*?)```", (ROOT / "docs/mesh/istio.md").read_text(), re.S)[1])
    grpc = {"port": 8081, "lease": "30s", "holdMax": "1h", "clientTimeout": "2m"}
    objects = render("proxy", **values, grpc=grpc)
    for name, text in objects["ConfigMap"]["mq"]["data"].items():
        (tmp_path / name).write_text(text)
    arguments = [
        it.replace("/etc/gantry/proxy", str(tmp_path)) for it in pod_of(objects)["spec"]["containers"][0]["args"]
    ]

    gantry.command(*arguments, "--check")

    assert {"--grpc-lease=30s", "--grpc-hold-max=1h", "--grpc-client-timeout=2m"} <= set(arguments)
    selector = objects["EnvoyFilter"]["mq"]["spec"]["workloadSelector"]["labels"]
    assert selector.items() <= pod_of(objects)["metadata"]["labels"].items()
    assert not selector.items() <= pod_of(render("proxy", istio="sidecar"))["metadata"]["labels"].items()


def test_a_revoked_identity_restarts_the_pods(render):
    two = IDENTITIES | {"identities": IDENTITIES["identities"] | {BILLING + "-old": "billing"}}
    xds = {"nameServers": "", "xds": {"servers": "xds:18000"}}
    before, after = (render("proxy", istio="sidecar", acl=acl, **xds) for acl in (two, IDENTITIES))

    assert pod_of(before)["metadata"] != pod_of(after)["metadata"]
    assert after["ConfigMap"]["mq"]["data"] == {"identities": f"{BILLING} billing\n"}


@pytest.mark.parametrize(
    ("values", "error"),
    [
        ({"istio": "Sidecar"}, "istio"),
        ({"istio": "", "acl": IDENTITIES}, "need `istio: sidecar`"),
        ({"istio": "ambient", "istioGateway": STEERING}, "In ambient mode"),
        ({"acl": IDENTITIES | {"enabled": False}}, "checks nobody"),
        ({"acl": IDENTITIES | {"identities": {"billing": "billing"}}}, "spiffe"),
        ({"acl": IDENTITIES, "proxyProtocolFrom": ["192.0.2.0/24"]}, "replace proxyProtocolFrom"),
        ({"istioGateway": STEERING | {"clientLabels": {}}}, "needs clientLabels"),
        ({"istioGateway": STEERING | {"services": ["namesrv"]}}, "services"),
        ({"istioGateway": STEERING | {"canary": {"service": "canary"}}}, "needs both"),
        ({"istioGateway": STEERING, "podLabels": {"rocketmq": "gateway"}}, "its own name server"),
        ({"grpc": {"lease": "30s"}}, "needs grpc.port"),
    ],
)
def test_values_that_cannot_work_are_rejected(helm, values, error):  # noqa: F811
    done = template(helm, CHARTS / "gantry-proxy", {"nameServers": "ns:9876", "istio": "sidecar"} | values)
    assert (done.returncode, error in done.stderr) == (1, True), done.stderr
