"""Every command that takes Kubernetes objects reads a large release, and refuses what is beyond one set of limits."""

import json
import resource
import subprocess

import pytest
import yaml
from support import gantry, ports

MEMORY_CAP_BYTES = 1 << 30
MARK = "gantry-sidecar"  # `inject` parses only the documents that have it.


def run(command, file):
    """No broker runs, and `up` rejects each file after reading it, so it starts nothing."""
    arguments = {
        "doctor": ["doctor", "-f", file],
        "simulate": ["simulate", "--policy", file, "--load", "daily", "--capacity", "10", "--duration", "5m"],
        "inject": ["inject", "-f", file, "--image", "gantry", "--default", "name-servers=namesrv:9876"],
        "up": ["up", "-f", file],
        "init": ["init", "-n", ports.free_address(), "-g", "billing", "--from-hpa", file],
    }[command]
    return subprocess.run(
        [gantry.path(), *arguments],
        capture_output=True,
        text=True,
        check=False,
        timeout=120,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_DATA, (MEMORY_CAP_BYTES, MEMORY_CAP_BYTES)),
    )


def kubernetes_object(version, kind, name, **fields):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "labels": {"about": MARK}}, **fields}


def scaled_object():
    metadata = {"scalerAddress": "gantry-scaler:6000", "nameServers": ports.free_address(), "topic": "orders"}
    trigger = {"type": "external", "metadata": metadata | {"consumerGroup": "billing"}}
    spec = {"scaleTargetRef": {"name": "missing"}, "triggers": [trigger]}
    return kubernetes_object("keda.sh/v1alpha1", "ScaledObject", "billing", spec=spec)


def injected_pod():
    pod = kubernetes_object("v1", "Pod", "app", spec={"containers": [{"name": "app", "image": "app"}]})
    pod["metadata"]["labels"]["gantry-sidecar/inject"] = "true"
    return pod


def release_with_dashboards():
    panels = [{"id": number, "gridPos": {"x": 0, "y": 1}, "targets": [{"expr": "up"}]} for number in range(14_000)]
    dashboard = json.dumps({"panels": panels}, separators=(",", ":"))
    maps = [kubernetes_object("v1", "ConfigMap", f"board-{n}", data={"board.json": dashboard}) for n in range(6)]
    text = "---\n".join(yaml.safe_dump(one, width=10**9) for one in [*maps, injected_pod(), scaled_object()])
    assert len(text) > 5_000_000
    return text


def list_of_deployments():
    container = {"name": "app", "image": "app", "env": [{"name": f"V{n}", "value": "x"} for n in range(40)]}
    spec = {"template": {"spec": {"containers": [container]}}}
    items = [kubernetes_object("apps/v1", "Deployment", f"app-{n}", spec=spec) for n in range(2000)]
    return json.dumps(
        {"apiVersion": "v1", "kind": "List", "items": [*items, injected_pod(), scaled_object()]}, indent=4
    )


@pytest.mark.parametrize("make", [release_with_dashboards, list_of_deployments])
def test_an_ordinary_large_file_is_read(binary, tmp_path, make):
    file = tmp_path / "release.yaml"
    file.write_text(make())
    for command, code, expected in (
        ("doctor", 1, "billing options"),
        ("simulate", 0, "billing"),
        ("inject", 0, "namesrv:9876"),
        ("up", 2, "missing" if make is release_with_dashboards else "items[0].spec.selector"),
        ("init", 2, "expected one HorizontalPodAutoscaler, got 0"),
    ):
        done = run(command, file)
        assert done.returncode == code and expected in done.stdout + done.stderr, (command, done.stderr[:2000])


@pytest.mark.parametrize(
    ("unit", "mebibytes", "expected"),
    [
        ("[", 4, "at most 1000000 values"),
        ("1,", 30, "at most 1000000 values"),
        ("{a: ", 30, "at most 1000000 values"),
        ('""', 30, "at most 1000000 values"),
        ("? ", 30, "at most 1000000 values"),
        ("a #\n", 30, "at most 1000000 values"),
        (" ", 33, "more than 33554432 bytes"),
    ],
)
def test_any_other_is_refused_within_the_memory_cap(binary, tmp_path, unit, mebibytes, expected):
    file = tmp_path / "huge.yaml"
    file.write_text(f"[{MARK}, " + unit * ((mebibytes << 20) // len(unit)))
    for command in ("doctor", "simulate", "inject", "up", "init"):
        done = run(command, file)
        assert done.returncode == 2 and expected in done.stderr, (command, done.stderr[:2000])
