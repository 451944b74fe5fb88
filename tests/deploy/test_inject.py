"""`gantry inject` keeps its input, and `gantry sidecar capture` changes only the test's own network namespace.

tests/autoscaling/peers/e2e/test_sidecar_policy.py compares what is injected with the admission policy."""

import contextlib
import difflib
import json
import os
import socket
import subprocess

import pytest
import yaml
from support import gantry, netns, ports

WORKLOAD = """\
# The billing service.
apiVersion: apps/v1
kind: Deployment
metadata: {name: billing}
spec:
  future: {octal: 0644, big: 123456789012345678901234567890, real: 1.10, nothing: ~}
  template:
    metadata:
      labels:
        gantry-sidecar/inject: "true"  # See the runbook.
    spec:
      containers:
      # The application.
      - name: app
        env:
          # Not a number.
          - {name: ZIP, value: "01234"}
        args: ['1e3', "yes", 'null', "~", "", "0x1F", "1_000", "12:30", "2024-01-01", "=", "a: b", "#", "订单 😀"]
      - name: script
        escapes: "\\t\\r\\e\\N\\_\\L\\"\\\\"
        command:
        - |
          echo one
          ---

          # the script's own comment

      # Scheduling.
      priorityClassName: high
"""
OTHERS = """\
--- # Not a workload.
kind: Secret
data: {key: !!binary aGk=, on: 1}
---
---
kind: Service
metadata:
  labels: {gantry-sidecar/inject: "true"}
"""
SHARED_ENV = """\
kind: Pod
metadata: {labels: {gantry-sidecar/inject: "true"}}
spec:
  containers:
    - &first
      name: a  # Lost.
      env: &env [{name: A, value: "1"}]
    - {<<: *first, name: b}
    - name: c
      env: *env
"""
ADDRESS = {"name": "NAMESRV_ADDR", "value": "127.0.0.1:19876"}


def inject(text, *flags):
    command = [gantry.path(), "inject", "--default", "xds=xds:18000", "-f", "-", *flags]
    data = text if isinstance(text, bytes) else text.encode()
    done = subprocess.run(command, input=data, capture_output=True, timeout=60, check=False)
    return done.returncode, done.stdout.decode(), done.stderr.decode()


def output_of(text, *flags):
    code, output, errors = inject(text, *flags)
    assert code == 0, errors
    return output


def without_injection(spec):
    assert [one["name"] for one in spec.pop("initContainers")] == ["gantry-sidecar"]
    for container in spec["containers"]:
        assert container["env"][0] == ADDRESS
        container["env"] = container["env"][1:]
        if not container["env"]:
            del container["env"]


def test_it_only_adds_lines_to_block_style():
    text = WORKLOAD + OTHERS

    output = output_of(text)

    changes = difflib.SequenceMatcher(None, text.splitlines(), output.splitlines(), autojunk=False).get_opcodes()
    assert {change[0] for change in changes} == {"equal", "insert"}
    assert output_of(output) == output


@pytest.mark.parametrize(
    "expected",
    [
        "istio-init istio-proxy gantry-sidecar",
        "istio-validation istio-proxy gantry-sidecar migrate",
        "istio-proxy istio-init gantry-sidecar migrate",
        "gantry-sidecar migrate istio-init",  # Istio's proxy is an ordinary container, and starts last.
    ],
)
def test_the_sidecar_follows_istios_native_sidecar(expected):
    others = "".join(f"      - name: {name}  # Kept.\n" for name in expected.split() if name != "gantry-sidecar")

    output = output_of(f"{WORKLOAD}      initContainers:\n{others}")

    containers = yaml.safe_load(output)["spec"]["template"]["spec"]["initContainers"]
    assert [one["name"] for one in containers] == expected.split()
    assert output.count("# Kept.") == len(containers) - 1 and output_of(output) == output


@pytest.mark.parametrize(
    "rewrite",
    [
        pytest.param(lambda text: text, id="block"),
        pytest.param(lambda text: text.replace("\n", "\r\n"), id="crlf"),
        pytest.param(lambda text: text.encode("utf-8-sig"), id="bom"),
        pytest.param(lambda text: text.encode("utf-16"), id="utf-16"),
        pytest.param(lambda text: f"%YAML 1.1\n---\n{text}...", id="markers"),
        pytest.param(lambda text: yaml.safe_dump(yaml.safe_load(text), default_flow_style=True), id="flow"),
    ],
)
def test_values_keep_their_types(rewrite):
    found = yaml.safe_load(output_of(rewrite(WORKLOAD)))

    without_injection(found["spec"]["template"]["spec"])
    assert found == yaml.safe_load(WORKLOAD)


@pytest.mark.parametrize("indent", [None, 2, "\t"])
@pytest.mark.parametrize("ensure_ascii", [True, False])
def test_it_reads_json_lists_and_custom_resources(indent, ensure_ascii):
    template = yaml.safe_load(WORKLOAD)["spec"]["template"]
    scaled_job = {"kind": "ScaledJob", "spec": {"jobTargetRef": {"template": template}}}
    source = {"kind": "List", "items": [{"kind": "Service", "on": 1.5, "1": None}, scaled_job]}

    found = yaml.safe_load(output_of(json.dumps(source, indent=indent, ensure_ascii=ensure_ascii)))

    without_injection(found["items"][1]["spec"]["jobTargetRef"]["template"]["spec"])
    assert found == source


def test_aliases_are_expanded_with_a_warning_about_comments():
    code, output, errors = inject(SHARED_ENV)

    found = yaml.safe_load(output)
    without_injection(found["spec"])
    assert (code, found) == (0, yaml.safe_load(SHARED_ENV))
    assert "some comments in this document could not be kept" in errors


def test_files_are_joined_as_documents(tmp_path):
    (tmp_path / "service.yaml").write_text("kind: Service")

    output = output_of(WORKLOAD, "-f", tmp_path / "service.yaml")

    assert [one["kind"] for one in yaml.safe_load_all(output)] == ["Deployment", "Service"]


@pytest.mark.parametrize(
    ("text", "flags", "problem"),
    [
        (OTHERS, [], "no pod or pod template has the label"),
        ("", [], "no pod or pod template has the label"),
        (OTHERS + "---\n" + WORKLOAD.replace('"true"', "true"), [], "input:17: Deployment billing: label"),
        (WORKLOAD.replace("labels:", "annotations: {gantry-sidecar/port: 2000}\n      labels:"), [], "in quotes"),
        (WORKLOAD.replace("- {name: ZIP", "ZIP: {name: ZIP"), [], "env: expected a list of mappings"),
        (WORKLOAD + WORKLOAD, [], "expected each key once"),
        (WORKLOAD.replace("billing}", "billing"), [], "expected YAML"),
        (SHARED_ENV.replace('"1"', "'1\n\n\n        '"), [], "cannot keep a quoted string"),
        (WORKLOAD.encode("gb18030"), [], "expected text in UTF-8"),
        (WORKLOAD, ["-f", "/nonexistent.yaml"], "cannot be opened"),
        (WORKLOAD, ["--default", "port"], "--default: expected NAME=VALUE"),
        (WORKLOAD, ["--default", "port=80"], "--default: port: expected a port"),
        (WORKLOAD, ["--default", "name-servers=a:1"], "only one of"),
    ],
    ids=lambda value: value if isinstance(value, str) and 0 < len(value) < 50 else "",
)
def test_bad_input_prints_only_an_error(text, flags, problem):
    code, output, errors = inject(text, *flags)

    assert (code, output) == (2, "")
    assert problem in errors


@pytest.fixture
def machine():
    if reason := netns.lacking():
        pytest.skip(reason)
    with contextlib.closing(netns.Machine(None)) as machine:
        machine.ip("link", "set", "lo", "up")
        yield machine


def capture(machine, redirect, exempt_user, prefix=(), flags=()):
    command = [gantry.path(), "sidecar", "capture", f"--redirect={redirect}", f"--exempt-user={exempt_user}"]
    inside = ["nsenter", f"--net={machine.path}", *prefix]
    return subprocess.run([*inside, *command, *flags], capture_output=True, text=True, timeout=60, check=False)


def test_capture_redirects_one_port_and_replaces_its_earlier_rules(machine):
    first, second, sidecar = (ports.free(1) for _ in range(3))

    def reaches_sidecar(port):
        with machine, socket.socket() as client:
            return client.connect_ex(("127.0.0.2", port)) == 0

    with machine:
        listener = socket.create_server(("127.0.0.1", sidecar))
    with listener:
        assert capture(machine, f"{first}:{sidecar}", 19876).returncode == 0
        assert (reaches_sidecar(first), reaches_sidecar(second)) == (True, False)
        assert capture(machine, f"{second}:{sidecar}", 19876).returncode == 0
        assert (reaches_sidecar(first), reaches_sidecar(second)) == (False, True)
        assert capture(machine, f"{second}:{sidecar}", 0).returncode == 0
        assert not reaches_sidecar(second)


def test_capture_exempts_a_service_mesh(machine):
    port, sidecar = ports.free(1), ports.free(1)

    def is_captured(user=0, mark=0):
        with machine:
            os.seteuid(user)
            try:
                client = socket.socket()
            finally:
                os.seteuid(0)
        with client:
            client.setsockopt(socket.SOL_SOCKET, socket.SO_MARK, mark)
            return client.connect_ex(("127.0.0.2", port)) == 0

    with machine:
        listener = socket.create_server(("127.0.0.1", sidecar))
    with listener:
        assert capture(machine, f"{port}:{sidecar}", 19876).returncode == 0
        assert is_captured(user=1000) and is_captured(mark=1)
        assert not is_captured(user=1337) and not is_captured(mark=0x539)
        assert capture(machine, f"{port}:{sidecar}", 19876, flags=["--mesh-user=1000"]).returncode == 0
        assert is_captured(user=1337) and not is_captured(user=1000) and not is_captured(user=19876)


def test_capture_does_not_let_ipv6_bypass_the_sidecar(machine):
    port = ports.free(1)
    with machine:
        try:
            name_server = socket.create_server(("::1", port), family=socket.AF_INET6)
        except OSError:
            pytest.skip("no IPv6")
    with name_server, machine:
        assert capture(machine, f"{port}:{ports.free(1)}", 19876).returncode == 0
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection(("::1", port), 30)


def test_capture_says_what_it_lacks(machine):
    without_capability = capture(machine, "2000:3000", 19876, ["setpriv", "--bounding-set=-net_admin"])

    assert without_capability.returncode == 1
    assert "NET_ADMIN" in without_capability.stderr
    assert "expected two ports" in capture(machine, "2000:70000", 19876).stderr
