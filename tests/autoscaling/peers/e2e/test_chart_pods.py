"""Each chart's rendered container, with its own address, DNS, probes and egress rules."""

import json
import subprocess

import pytest
import yaml
from harness import chart_pods
from harness.chart_pods import ChartPod, Site, endpoint, objects_of
from support import gantry, wire
from support.process import Process

NAME_SERVERS = "namesrv.rocketmq:9876"
PLATFORMS = {"IPv4": {}, "IPv6": {"ipv6": True}, "OpenShift": {"dns_port": 5353}}


def render(helm, chart, *values):
    command = [helm, "template", "r", gantry.ROOT / f"deploy/helm/gantry-{chart}", "-n", "mq", "--kube-version=1.36.0"]
    done = subprocess.run([*command, *(f"--set={one}" for one in values)], capture_output=True, text=True, check=True)
    return list(yaml.safe_load_all(done.stdout))


@pytest.fixture(params=PLATFORMS)
def site(request, image_root, tmp_path):
    if reason := chart_pods.lacking():
        pytest.skip(reason)
    with Site(tmp_path, image_root, 3, **PLATFORMS[request.param]) as site:
        site.values = ["openshift=true"] if request.param == "OpenShift" else []
        site.add_service("namesrv.rocketmq")
        site.namesrv, broker = (endpoint(site.hub.address, port) for port in (9876, 10911))
        flags = ["--namesrv-listen", site.namesrv, "--listen", broker, "--grpc-listen=off", "--data", tmp_path / "data"]
        with site.hub:
            site.callback(Process([gantry.path(), "broker", *flags]).kill)
            create = ["topic", "create", "orders", "-n", site.namesrv]
            wire.wait_until(lambda: gantry.command(*create, check=False).returncode == 0, 30, "a broker")
            gantry.command("send", "-t", "orders", "-c", 7, "-n", site.namesrv)
        yield site


def start(site, helm, chart, *values):
    objects = render(helm, chart, *values, *site.values)
    pods = [
        ChartPod(site, site.machines.pop(), workload, objects).wait_for_probes()
        for workload in objects_of(objects, "Deployment")
    ]
    users = {
        one["spec"]["template"]["spec"]["securityContext"].get("runAsUser") for one in objects_of(objects, "Deployment")
    }
    assert users == {None if site.values else 65532}
    return pods


def test_the_scaler_and_the_exporter_reach_the_brokers(site, helm):
    exporting = "exporter.enabled=true", f"exporter.nameServers={NAME_SERVERS}"
    pods = start(site, helm, "scaler", "networkPolicy.restrictEgress=true", *exporting)
    scaler, exporter = pods
    done = scaler.exec("lag", "-n", NAME_SERVERS, "-t", "orders", "-g", "billing", "-o", "json")
    assert json.loads(done.stdout)["lag"] == 7, done.stderr
    wire.wait_until(lambda: 'topic="orders"' in exporter.get("metrics", "/metrics"), 30, "the exporter's series")


def test_the_proxy_carries_messages(site, helm):
    (proxy,) = start(site, helm, "proxy", f"nameServers={NAME_SERVERS}", "replicas=1")
    site.add_service("r.mq", proxy.machine.address)
    port = proxy.port("remoting")
    done = proxy.exec("consume", "-n", f"r.mq:{port}", "-t", "orders", "-g", "g", "-c", "7", "-o", "json")
    assert len(done.stdout.splitlines()) == 7, done.stderr


def test_the_control_plane_reaches_the_name_server(site, helm):
    (server,) = start(site, helm, "xds", f"nameServers={NAME_SERVERS}")
    assert "gantry_xds_" in server.get("admin", "/metrics")


def test_the_controllers_elect_a_leader(site, helm):
    objects = render(helm, "controller", *site.values)
    (workload,) = objects_of(objects, "StatefulSet")
    for index, machine in enumerate(site.machines):
        site.add_service(f"r-{index}.r-peers.mq", machine.address)
    pods = [ChartPod(site, machine, workload, objects, index=index) for index, machine in enumerate(site.machines)]
    for pod in pods:
        pod.wait_for_probes()  # A controller is ready once it knows a leader.
