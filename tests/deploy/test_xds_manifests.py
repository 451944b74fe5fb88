"""The control plane starts with the arguments and files of its manifests, and passes their probes."""

import contextlib
import re

import pytest
from support import gantry, ports, wire
from support.process import Process
from test_manifests import ROOT, configuration, containers
from test_proxy_manifests import arguments_on, get


@pytest.mark.parametrize("name", ["xds", "xds-mtls"])
def test_the_container_becomes_ready(binary, authority, tmp_path, name):
    manifest = ROOT / f"deploy/kubernetes/{name}.yaml"
    ((_, container),) = containers(manifest)
    declared = {port["name"]: port["containerPort"] for port in container["ports"]}
    moved = {port: ports.free(1) for port in declared.values()}
    with contextlib.ExitStack() as cleanup:
        broker = gantry.Broker(binary, tmp_path / "data")
        cleanup.callback(broker.stop)
        routes = re.sub(r"[\w.-]+:9876", broker.namesrv, configuration(manifest))
        for file, text in {"mesh.yaml": routes, **authority}.items():
            (tmp_path / file).write_text(text)
        arguments = [re.sub(r"/etc/gantry/.*/", f"{tmp_path}/", one) for one in arguments_on(moved, container)]
        server = Process([binary, *arguments])
        cleanup.callback(server.stop)
        for probe in (container["livenessProbe"]["httpGet"], container["readinessProbe"]["httpGet"]):
            wire.wait_until(lambda probe=probe: get(moved[declared[probe["port"]]], probe["path"]), 60, probe["path"])
        security = "(mTLS)" if name == "xds-mtls" else "(plaintext)"
        server.wait_for(lambda _: security in server.tail(), 10, security)  # The log has a thread of its own.


def test_the_systemd_unit_is_valid_with_its_configuration():
    directory = ROOT / "deploy/systemd"
    command = re.search(r"ExecStart=\S+ (.*)", (directory / "gantry-xds.service").read_text())[1]
    arguments = [word.replace("/etc/gantry", str(directory)) for word in command.split()]
    assert gantry.command(*arguments, "--check").stdout == "ok\n"
