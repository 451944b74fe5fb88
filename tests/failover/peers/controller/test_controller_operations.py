"""Certificate expiry and backup files, with real controllers."""

import contextlib
import json
import re
import subprocess
import time
import urllib.request

from support import gantry, ports, replicas, wire
from support.controller_node import ControllerNode

IMPORT = 19020


def import_set(address):
    members = [{"id": n, "address": ports.free_address()} for n in (1, 2)]
    one = {"cluster": "c", "set": "a", "next_broker_id": 3, "master_id": 1, "in_sync": [1, 2], "replicas": members}
    body = json.dumps({"sets": [{**one, "master_epoch": 7, "sync_state_set_epoch": 9}]}).encode()
    wire.wait_until(lambda: b'"imported":true' in wire.call(address, IMPORT, body=body).body, 60, "the import")


def start_alone(address, data, *options):
    return ControllerNode(address, "--self", "n0", "--peers", f"n0-{address}", "--data", data, *options)


def test_certificate_expiry_is_exported_and_warned_of(binary, tmp_path):
    certificate, key = tmp_path / "tls.crt", tmp_path / "tls.key"
    subject = ["-subj", "/CN=n0", "-addext", "subjectAltName=IP:127.0.0.1"]
    request = ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-days", "5", *subject]
    subprocess.run([*request, "-keyout", key, "-out", certificate], check=True, capture_output=True)
    address, http = (ports.free_address() for _ in range(2))
    tls = ["--tls-cert", certificate, "--tls-key", key, "--tls-ca", certificate]

    with start_alone(address, tmp_path / "data", "--http", http, *tls) as node:
        node.wait_until_ready()
        with urllib.request.urlopen(f"http://{http}/metrics", timeout=60) as response:
            found = re.findall(r"^gantry_certificate_expiry\w+\{.*\} (\S+)$", response.read().decode(), re.MULTILINE)
        assert [round((float(at) - time.time()) / 86_400) for at in found] == [5, 5]
        assert "expires in" in node.doctor()[1]


def test_a_backup_restores_and_a_damaged_one_is_rejected(binary, tmp_path):
    address, backup = ports.free_address(), tmp_path / "backup"
    restore = ["controller", "restore", "--to", tmp_path / "new", "--group", "new", "--from"]
    with contextlib.ExitStack() as stack:
        old = stack.enter_context(start_alone(address, tmp_path / "old"))
        old.wait_until_ready()
        import_set(address)
        gantry.command("controller", "backup", backup, "--endpoints", address, timeout_s=60)
        assert "still runs" in gantry.command(*restore, backup, check=False, timeout_s=60).stderr
        old.terminate()

        (tmp_path / "cut").write_bytes(backup.read_bytes()[:-1])
        assert "damaged" in gantry.command(*restore, tmp_path / "cut", check=False, timeout_s=60).stderr
        gantry.command(*restore, backup, timeout_s=60)

        stack.enter_context(start_alone(address, tmp_path / "new", "--group", "new")).wait_until_ready()
        state, _ = replicas.wait_for_state([address], bool, 60, "the restored set", "a")
        assert (state["master"], state["epoch"], state["in_sync"]) == (None, 8, [1, 2])
        assert state["in_sync_epoch"] > 9
        assert "must confirm it" in gantry.command("controller", "explain", "a", "--endpoints", address).stdout
