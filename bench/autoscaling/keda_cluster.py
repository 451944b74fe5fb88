"""Starts Kubernetes, KEDA and scalers for a benchmark, with the HPA's default timing. The tests' is much shorter.

Importing this module makes the harness of the end-to-end tests importable.
"""

import contextlib
import dataclasses
import subprocess
import sys
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / folder) for folder in ("tests", "tests/autoscaling/peers/e2e")]

from harness import binaries, control_plane, keda  # noqa: E402
from harness.daemon import Daemon  # noqa: E402
from harness.kubelet import Kubelet  # noqa: E402
from support import ports  # noqa: E402

HPA_SYNC_S = 15


@dataclasses.dataclass(frozen=True)
class Scaler:
    binary: str
    address: str
    http: str


def start_cluster(stack: contextlib.ExitStack, directory: Path, namespace: str, identity: Path | None = None) -> Any:
    """Returns the control plane. The namespace's pods run as local processes. Exits if the binaries are missing."""
    peers, reason = binaries.locate()
    if reason:
        sys.exit(reason)
    plane = control_plane.ControlPlane(
        peers, directory / "plane", ports.free(control_plane.PORTS), hpa_sync_s=HPA_SYNC_S, hpa_downscale="5m"
    )
    stack.callback(plane.stop)
    keda.Keda(plane, ports.free(keda.PORTS), None)
    stack.callback(Kubelet(plane, plane.namespace(namespace, runs_pods=True), directory, identity=identity).stop)
    return plane


def start_scaler(stack: contextlib.ExitStack, plane: Any, binary: str, log: Path) -> Scaler:
    scaler = Scaler(binary, ports.free_address(), ports.free_address())
    run_scaler(stack, plane, scaler, log)
    return scaler


def run_scaler(stack: contextlib.ExitStack, plane: Any, scaler: Scaler, log: Path) -> Daemon:
    """The process ends with the calling thread."""
    flags = ["--kubeconfig", plane.kubeconfig, "--grpc-listen", scaler.address, "--http", scaler.http]
    flags += ["--metrics-listen", ports.free_address()]
    process = Daemon(log.stem, [scaler.binary, "scaler", *flags], log)
    stack.callback(process.kill)
    return process


def explain(scaler: Scaler, name: str) -> str:
    command = [scaler.binary, "explain", name, "--http", scaler.http]
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=60).stdout


def size_changes(sizes: list[int], sample_s: int) -> str:
    return ", ".join(f"{size} at {i * sample_s} s" for i, size in enumerate(sizes) if i == 0 or size != sizes[i - 1])
