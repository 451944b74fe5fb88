"""The replica count of every example in deploy/examples, on real KEDA. Nothing consumes, so the backlogs stay."""

import collections
import contextlib
import json

import pytest
import yaml
from harness import rocketmq
from harness.certificates import Authority
from harness.daemon import wait_until
from harness.scaler import Scaler
from support import gantry

EXAMPLES = gantry.ROOT / "deploy/examples"
# Each topic has 8 queues. The last row is in the RocketMQ namespace `production`.
BACKLOGS = [
    ("orders", "created", 2200),
    ("orders", "paid", 500),
    ("refunds", "created", 900),
    ("returns", "created", 300),
    ("reports", "created", 0),  # Its three messages come later.
    ("production%orders", "created", 1400),
]
# The most replicas of each file's Deployment.
REPLICAS = {
    "credentials": 5,
    "credentials-from-env": 8,  # 9 by the lag, but there are 8 queues
    "delayed": 8,
    "fallback": 8,
    "filter": 2,
    "formula": 11,  # 8 for the queues of orders, and 3 for refunds
    "idle-consumers": 9,
    "lag": 8,
    "mtls": 8,
    "offsets": 0,
    "pop": 54,
    "push": 8,
    "queues": 8,
    "seconds": 8,
    "several-topics": 8,  # the maximum; each topic is capped by itself, which gives 8 + 3 + 1
    "several-triggers": 8,
}
# The Jobs of each ScaledJob for three messages, while no pod starts.
JOBS = {
    "scaled-job": {"reports": 3},
    "scaled-job-strategies": {"reports-default": 3, "reports-custom": 4, "reports-eager": 11},
}
REQUESTS_PER_POLL = 2  # GetMetrics and IsActive
WITHOUT_KEDA = {"hpa", "proxy-sidecar"}  # test_metrics_api.py runs them together.

NO_PODS = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "none"}, "spec": {"hard": {"pods": "0"}}}


def test_every_example_has_an_expected_count():
    assert {file.stem for file in EXAMPLES.glob("*.yaml")} == {*REPLICAS, *JOBS, *WITHOUT_KEDA}


def paused_deployment():
    """It has a size, but creates no pods."""
    labels = {"app": "orders-worker"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "worker", "image": "fake"}]}}
    spec = {"replicas": 0, "paused": True, "selector": {"matchLabels": labels}, "template": template}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "orders-worker"}, "spec": spec}


def objects_of(name, scaler, client_certificate):
    """Only the scaler's address, the list of brokers and the placeholders for certificates are replaced."""
    text = (EXAMPLES / f"{name}.yaml").read_text().replace("gantry-scaler.gantry-system:6000", scaler.address)
    objects = list(yaml.safe_load_all(text.replace("broker-a,broker-b", "broker-a")))
    if name == "mtls":
        objects[0]["stringData"] = {key: file.read_text() for key, file in client_certificate.items()}
    has_target = name in JOBS or any(one["kind"] == "Deployment" for one in objects)
    return [NO_PODS if has_target else paused_deployment(), *objects]


@pytest.mark.long
@pytest.mark.seconds(600)
@pytest.mark.usefixtures("keda")
def test_each_example_reaches_its_count(binary, plane, names, service_names, tmp_path):
    authority = Authority(tmp_path / "certificates", "examples")
    host = names.service("rocketmq-namesrv", "rocketmq")
    plain_name, secure_name = next(service_names), next(service_names)
    servers = f"IP:{host}", "DNS:rocketmq-namesrv.rocketmq", f"DNS:{'.'.join(secure_name)}"
    certificate, key = map(str, authority.issue("server", "/CN=server", *servers))
    client = dict(zip(("tls.crt", "tls.key"), authority.issue("keda", "/CN=keda"), strict=True))
    client["ca.crt"] = authority.certificate
    config = {"rocketmq": {"tls": {"ca": str(authority.certificate)}}}
    keys = {"accessKey": "orders-reader", "secretKey": "change-me", "nameServers": ["rocketmq-namesrv.rocketmq:9876"]}
    config["credentials"] = {"clusters": {"orders-cluster": keys}}
    mtls = {"grpc": {"tls": {"certificate": certificate, "key": key, "clientCa": str(authority.certificate)}}}
    with contextlib.ExitStack() as stack:
        tls = ["--tls-cert", certificate, "--tls-key", key]
        cluster = stack.enter_context(rocketmq.embedded(binary, tmp_path / "broker", host, 9876, 10911, tls))
        for topic, tag, count in BACKLOGS:
            gantry.command("topic", "create", topic, "--queues", 8, "--namesrv", cluster.namesrv)
            if count:
                gantry.command("send", "--topic", topic, "--tag", tag, "--count", count, "--namesrv", cluster.namesrv)
        plain = Scaler(binary, tmp_path / "plain", names, *plain_name, config=config, kubeconfig=plane.kubeconfig)
        secure = Scaler(binary, tmp_path / "secure", names, *secure_name, config=mtls)
        for scaler in (plain, secure):
            stack.callback(scaler.start().stop)
        for name in [*REPLICAS, *JOBS]:
            namespace = plane.namespace(f"example-{name}")
            stack.callback(plane.api.kubectl, "delete", "namespace", namespace, "--wait=false")
            items = objects_of(name, secure if name == "mtls" else plain, client)
            plane.api.apply(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}), namespace)

        # KEDA restarts the loop of a new ScaledJob. The second loop can overlook a Job that the first is creating.
        def jobs_are_settled():
            requests = [one["asked"] for one in plain.page()["triggers"] if one["topics"] == ["reports"]]
            return len(requests) == sum(map(len, JOBS.values())) and min(requests) > 2 * REQUESTS_PER_POLL

        wait_until(jobs_are_settled, 120, "a third poll of each ScaledJob", every_s=1)
        gantry.command("send", "--topic", "reports", "--count", 3, "--batch", 3, "--namesrv", cluster.namesrv)
        peaks = dict.fromkeys(REPLICAS, 0)

        def counts():
            for deployment in plane.api.get("/apis/apps/v1/deployments")["items"]:
                name = deployment["metadata"]["namespace"].removeprefix("example-")
                if name in peaks:
                    peaks[name] = max(peaks[name], deployment["spec"]["replicas"])
            jobs = {name: plane.api.get(f"/apis/batch/v1/namespaces/example-{name}/jobs")["items"] for name in JOBS}
            owners = {name: [job["metadata"]["ownerReferences"][0]["name"] for job in jobs[name]] for name in JOBS}
            return peaks | {name: collections.Counter(owners[name]) for name in JOBS}

        def polls_of_the_idle_example():
            return sum(one["asked"] for one in plain.page()["triggers"] if one["namespace"] == "example-offsets")

        with contextlib.suppress(AssertionError):  # The comparison below shows what differs.
            wait_until(lambda: counts() == REPLICAS | JOBS, 150, "counts", every_s=1)
        polls = polls_of_the_idle_example()
        wait_until(lambda: counts() and polls_of_the_idle_example() > polls, 120, "another poll", every_s=1)
        assert counts() == REPLICAS | JOBS, [(one["namespace"], one["error"]) for one in plain.page()["triggers"]]
