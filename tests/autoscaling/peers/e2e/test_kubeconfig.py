"""The scaler outside a pod: credential plugins, and an API server that hangs."""

import contextlib
import json
import signal
import time
import urllib.request

import pytest
from harness import control_plane
from harness.daemon import Daemon, wait_until
from support import ports

pytestmark = [pytest.mark.long, pytest.mark.seconds(280)]
EXEC_VERSION = "client.authentication.k8s.io/v1beta1"


@pytest.fixture(scope="module")
def own_plane(binaries, tmp_path_factory):
    """Not shared with other modules, because a test pauses its API server."""
    plane = control_plane.ControlPlane(binaries, tmp_path_factory.mktemp("own"), ports.free(control_plane.PORTS))
    try:
        plane.api.kubectl("create", "-f", *(binaries / "keda-crds").glob("*scaledobjects*"))
        yield plane
    finally:
        plane.stop()


@contextlib.contextmanager
def scaler_with(binary, kubeconfig, directory):
    """Yields a function that returns why replica counts are unknown, or "" if they are known."""
    address = ports.free_address()
    command = [binary, "scaler", "--grpc-listen", "127.0.0.1:0", "--http", address, "--kubeconfig", kubeconfig]
    daemon = Daemon("scaler", command, directory / "scaler.log")

    def why_unknown():
        with urllib.request.urlopen(f"http://{address}/api/scaled-objects", timeout=5) as response:
            return json.load(response)["replicas_unknown"]

    try:
        yield why_unknown
    finally:
        daemon.kill()


def token(plane):
    plane.api.kubectl(
        "create", "clusterrolebinding", "exec", "--clusterrole=cluster-admin", "--serviceaccount=default:default"
    )
    return {"token": plane.api.kubectl("create", "token", "default").strip()}


def certificate(plane):
    public, private = plane.ca.issue("exec", "/O=system:masters/CN=exec")
    return {"clientCertificateData": public.read_text(), "clientKeyData": private.read_text()}


@pytest.mark.parametrize("issue", [token, certificate])
def test_the_plugin_runs_again_after_its_credential_is_rejected(binary, own_plane, tmp_path, issue):
    output, kubeconfig = tmp_path / "credential.json", tmp_path / "kubeconfig"
    config = json.loads(own_plane.kubeconfig.read_text())
    config["users"][0]["user"] = {"exec": {"apiVersion": EXEC_VERSION, "command": "cat", "args": [str(output)]}}
    kubeconfig.write_text(json.dumps(config))
    credential = {"apiVersion": EXEC_VERSION, "kind": "ExecCredential"}
    output.write_text(json.dumps({**credential, "status": {"token": "revoked"}}))
    with scaler_with(binary, kubeconfig, tmp_path) as why_unknown:
        wait_until(lambda: "401" in why_unknown(), 30, "rejection")
        output.write_text(json.dumps({**credential, "status": issue(own_plane)}))
        wait_until(lambda: not why_unknown(), 60, "known replicas")


def test_replicas_become_unknown_when_the_api_server_hangs_but_not_when_it_is_quiet(binary, own_plane, tmp_path):
    with scaler_with(binary, own_plane.kubeconfig, tmp_path) as why_unknown:
        wait_until(lambda: not why_unknown(), 60, "known replicas")
        time.sleep(62)  # longer than replica counts stay valid without contact
        assert not why_unknown()
        own_plane.api_server.signal(signal.SIGSTOP)
        try:
            wait_until(why_unknown, 63, "unknown replicas", every_s=0.5)
        finally:
            own_plane.api_server.signal(signal.SIGCONT)
        wait_until(lambda: not why_unknown(), 60, "recovery")
