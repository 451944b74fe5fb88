"""Events on ScaledObjects and `gantry explain`, with the chart's own permissions on a real API server."""

import contextlib
import json
import subprocess
import urllib.request

import pytest
import yaml
from harness.binaries import HERE
from harness.daemon import Daemon, wait_until
from harness.scaler import PAGE_PORT, PORT
from harness.workloads import Deployment, ScaledObject
from support import gantry

CHART = HERE.parents[3] / "deploy/helm/gantry-scaler"
pytestmark = pytest.mark.seconds(240)


def kubeconfig_of(plane, namespace, account, directory):
    config = json.loads(plane.kubeconfig.read_text())
    config["users"][0]["user"] = {"token": plane.api.kubectl("create", "token", account, "-n", namespace).strip()}
    path = directory / f"{account}.kubeconfig"
    path.write_text(json.dumps(config))
    return path


def run_helm(helm, kubeconfig, namespace, *arguments):
    command = [helm, "--kubeconfig", kubeconfig, "-n", namespace, *arguments]
    return subprocess.run(command, capture_output=True, text=True, check=False)


@pytest.fixture
def start_scalers(plane, keda, helm, binary, names, namespace, tmp_path):
    """Installs the chart, and runs a scaler on each host with the release's configuration and service account."""
    with contextlib.ExitStack() as stack:

        def start(hosts, *values):
            installed = run_helm(helm, plane.kubeconfig, namespace, "install", namespace, CHART, *values)
            assert installed.returncode == 0, installed.stderr
            stack.callback(run_helm, helm, plane.kubeconfig, namespace, "uninstall", namespace)
            config = tmp_path / "scaler.yaml"
            config.write_text(
                plane.api.get(f"/api/v1/namespaces/{namespace}/configmaps/{namespace}")["data"][config.name]
            )
            kubeconfig = kubeconfig_of(plane, namespace, namespace, tmp_path)
            pod = plane.api.get(f"/apis/apps/v1/namespaces/{namespace}/deployments/{namespace}")["spec"]["template"]
            env = {one["name"]: one.get("value", "") for one in pod["spec"]["containers"][0].get("env", [])}
            for host in hosts:
                command = [binary, "scaler", "--config", config, "--kubeconfig", kubeconfig]
                command += ["--grpc-listen", f"{host}:{PORT}", "--http", f"{host}:{PAGE_PORT}"]
                command += ["--metrics-listen", f"{host}:{PAGE_PORT + 1}"]
                daemon = Daemon("scaler", command, tmp_path / f"{host}.log", env=env, names=names)
                stack.callback(daemon.kill)
                wait_until(lambda log=daemon.log: "scaler: page" in log.read_text(), 30, "scaler", watch=[daemon])

        yield start


def events(plane, namespace, reason):
    found = plane.api.get(f"/api/v1/namespaces/{namespace}/events?fieldSelector=source=gantry-scaler")["items"]
    return [one["message"] for one in sorted(found, key=lambda one: one["lastTimestamp"]) if one["reason"] == reason]


def wait_for_description(plane, namespace, *words):
    def described():
        text = plane.api.kubectl("describe", "scaledobject", "consumer", "-n", namespace)
        return any(all(word in line for word in words) for line in text.splitlines()) and text

    wait_until(described, 60, f"Event with {words}", every_s=0.5)
    return described()


def test_kubectl_describe_shows_a_misspelled_option_an_unknown_reading_and_each_size(
    plane, brokers, names, service_names, namespace, start_scalers
):
    service, service_namespace = next(service_names)
    (host,) = names.endpoints(service, service_namespace, 1)
    start_scalers([host], "--set", "events.enabled=true,page.enabled=false")
    cluster, address = brokers("gantry"), f"{service}.{service_namespace}:{PORT}"
    metadata = {"nameServers": cluster.namesrv, "topic": namespace, "consumerGroup": "mailers"}
    Deployment(plane, namespace)
    ScaledObject(plane, namespace, "consumer", address, metadata | {"lagTreshold": "10"})
    wait_for_description(plane, namespace, "Warning", "InvalidTrigger", "lagTreshold", "lagThreshold")

    trigger = {"type": "external", "metadata": metadata | {"scalerAddress": address, "lagThreshold": "10"}}
    plane.api.merge(
        f"/apis/keda.sh/v1alpha1/namespaces/{namespace}/scaledobjects/consumer", {"spec": {"triggers": [trigger]}}
    )
    wait_for_description(plane, namespace, "Warning", "ReadingUnknown", f"Topic {namespace}")

    gantry.command("topic", "create", namespace, "--queues", 8, "--namesrv", cluster.namesrv)
    wait_for_description(plane, namespace, "Normal", "TriggerRecovered")

    cluster.send(namespace, 72)
    wait_for_description(plane, namespace, "Scaled", "to 5 replicas", "lag 72 / 10 per replica = 8 replicas", "HPA: ")

    def explained():
        return gantry.command("explain", f"{namespace}/consumer", "--http", f"{host}:{PAGE_PORT}").stdout

    wait_until(lambda: f"{namespace}/consumer (Deployment/consumer): 5 of 5 replicas wanted" in explained(), 30, "size")
    assert "lag 72 / 10 per replica = 8 replicas" in explained()
    print(explained())

    cluster.commit_all(namespace, "mailers")
    print(wait_for_description(plane, namespace, "Scaled", "to 0 replicas", "lag 0 / 10").partition("Events:")[2])
    assert len(events(plane, namespace, "InvalidTrigger")) == len(events(plane, namespace, "ReadingUnknown")) == 1


def test_two_replicas_write_each_size_once_and_no_secret(plane, brokers, names, namespace, start_scalers):
    hosts = names.endpoints("scaler-copies", "tests", 2)
    start_scalers(hosts, "--set", "events.enabled=true")
    cluster = brokers("gantry")
    topic = f"secret-topic-of-{namespace}"
    plane.api.kubectl("create", "secret", "generic", "env", f"--from-literal=TOPIC={topic}", "-n", namespace)
    Deployment(plane, namespace, env_from_secret="env")
    metadata = {"nameServers": cluster.namesrv, "topicFromEnv": "TOPIC", "consumerGroup": "g", "lagThreshold": "10"}
    ScaledObject(plane, namespace, "consumer", f"scaler-copies.tests:{PORT}", metadata)
    wait_for_description(plane, namespace, "ReadingUnknown", "<topicFromEnv>")

    gantry.command("topic", "create", topic, "--queues", 8, "--namesrv", cluster.namesrv)
    cluster.send(topic, 45)
    description = wait_for_description(plane, namespace, "Scaled", "to 5 replicas")

    def outcomes(result):
        pages = (urllib.request.urlopen(f"http://{host}:{PAGE_PORT + 1}/metrics").read().decode() for host in hosts)
        return sum(int(page.partition(f'events_total{{result="{result}"}} ')[2].split()[0]) for page in pages)

    wait_until(lambda: outcomes("duplicate") > 0, 30, "Event that both replicas report")
    cluster.commit_all(topic, "g")
    wait_for_description(plane, namespace, "Scaled", "to 0 replicas")
    assert sum("to 5 replicas" in message for message in events(plane, namespace, "Scaled")) == 1
    assert not [line for line in description.splitlines() if "gantry-scaler" in line and topic in line]


def test_explain_works_at_each_replica_of_the_default_release(plane, brokers, names, namespace, start_scalers):
    hosts = names.endpoints(f"{namespace}-peers", namespace, 2)
    start_scalers(hosts)
    cluster = brokers("gantry")
    metadata = {"nameServers": cluster.namesrv, "topic": cluster.topic(), "consumerGroup": "g", "lagThreshold": "10"}
    Deployment(plane, namespace)
    ScaledObject(plane, namespace, "consumer", f"{hosts[0]}:{PORT}", metadata).wait_until_ready()

    for host in hosts:
        command = ["explain", f"{namespace}/consumer", "--http", f"{host}:{PAGE_PORT}"]
        wait_until(lambda command=command: "lag 0 / 10" in gantry.command(*command, check=False).stdout, 30, host)


def installer(plane, namespace, tmp_path, *further_rules):
    """The kubeconfig of an account that may create the chart's objects."""
    groups = ["apps", "policy", "networking.k8s.io", "autoscaling", "keda.sh"]
    verbs = ["get", "list", "watch", "create", "update", "patch", "delete"]  # neither escalate nor bind
    rules = [
        {"apiGroups": [""], "resources": ["secrets", "configmaps", "services", "serviceaccounts"], "verbs": verbs},
        {"apiGroups": [*groups, "rbac.authorization.k8s.io"], "resources": ["*"], "verbs": verbs},
        *further_rules,
    ]
    role = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": namespace}}
    plane.api.apply(yaml.safe_dump(role | {"rules": rules}))
    plane.api.kubectl("create", "serviceaccount", "installer", "-n", namespace)
    account = f"--serviceaccount={namespace}:installer"
    plane.api.kubectl("create", "clusterrolebinding", namespace, f"--clusterrole={namespace}", account)
    return kubeconfig_of(plane, namespace, "installer", tmp_path)


def test_a_forbidden_lookup_names_the_value_that_avoids_it(plane, helm, namespace, tmp_path):
    install = [helm, installer(plane, namespace, tmp_path), namespace, "install", namespace, CHART]
    keda, resources = "--set=networkPolicy.kedaNamespace=keda", "--set=fitResources=false"

    assert "set networkPolicy.kedaNamespace" in run_helm(*install, resources).stderr
    assert "set fitResources=false" in run_helm(*install, keda).stderr
    installed = run_helm(*install, keda, resources)
    assert installed.returncode == 0, installed.stderr


def test_an_installer_without_the_permission_for_events_can_use_the_default_values(plane, helm, namespace, tmp_path):
    looked_up = ["apiservices", "limitranges", "resourcequotas"]
    reading = {"apiGroups": ["", "apiregistration.k8s.io"], "resources": looked_up, "verbs": ["get", "list"]}
    kubeconfig = installer(plane, namespace, tmp_path, reading)

    installed = run_helm(helm, kubeconfig, namespace, "install", namespace, CHART)
    refused = run_helm(helm, kubeconfig, namespace, "upgrade", namespace, CHART, "--set", "events.enabled=true")

    assert installed.returncode == 0, installed.stderr
    assert "events.enabled=true" in installed.stdout
    assert "attempting to grant RBAC permissions not currently held" in refused.stderr
