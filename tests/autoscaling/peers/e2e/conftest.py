"""End to end: a real Kubernetes control plane and a real KEDA, with RocketMQ brokers and our scaler. See README.md."""
import contextlib
import itertools
import os
import subprocess
from pathlib import Path

import pytest

from harness import binaries as peers
from harness import control_plane, keda as keda_module
from harness import rocketmq
from harness.names import Names
from harness.real_cluster import RealCluster
from harness.real_workloads import start_broker
from harness.scaler import Scaler
from support import gantry, java, ports, session

TEST_SECONDS_MAX = 120
SCALERS_MAX = 40
_numbers = itertools.count(1)


@pytest.fixture(scope="session")
def binaries():
    """The directory of the peers' binaries."""
    directory, reason = peers.locate()
    if reason:
        pytest.skip(reason)
    return directory


@pytest.fixture(scope="session")
def helm(binaries):
    path, reason = peers.helm()
    if reason:
        pytest.skip(f"no helm: {reason}")
    return path


@pytest.fixture(scope="session")
def names(tmp_path_factory):
    reason = Names.lacking()
    if reason:
        pytest.skip(reason)
    names = Names(tmp_path_factory.mktemp("names"))
    # known before KEDA starts: it reads /etc/hosts again only after five seconds
    names.service("gantry-scaler", "gantry-system")
    names.service("rocketmq-namesrv", "rocketmq")
    for number in range(SCALERS_MAX):
        names.service(f"scaler-{number}", "tests")
    names.endpoints("scaler-copies", "tests", 2)
    return names


@pytest.fixture(scope="session")
def service_names():
    """Names of Services for scalers of a test's own, as (name, namespace); next() gives one that nobody has."""
    return ((f"scaler-{number}", "tests") for number in range(SCALERS_MAX))


@pytest.fixture(scope="session")
def plane(binaries, tmp_path_factory):
    """The control plane. KEDA is there only for tests that also take `keda`."""
    plane = control_plane.ControlPlane(binaries, tmp_path_factory.mktemp("plane"), ports.free(control_plane.PORTS))
    yield plane
    plane.stop()


@pytest.fixture(scope="session")
def bare_plane(binaries, tmp_path_factory):
    """A second control plane that never has KEDA, so that its metrics API groups are free; an HPA here may go to zero."""
    plane = control_plane.ControlPlane(binaries, tmp_path_factory.mktemp("bare-plane"), ports.free(control_plane.PORTS),
                                       feature_gates="HPAScaleToZero=true")
    yield plane
    plane.stop()


@pytest.fixture(scope="session")
def keda(plane, names):
    return keda_module.Keda(plane, ports.free(keda_module.PORTS), names)  # ends with the control plane


@pytest.fixture(scope="session")
def brokers(binary, tmp_path_factory):
    """brokers("gantry") or brokers("java"): a name server with a broker that all tests share, started when first asked for."""
    running, stack = {}, contextlib.ExitStack()

    def get(kind):
        if kind not in running:
            directory = tmp_path_factory.mktemp(kind)
            if kind == "java":
                if reason := java.setup():
                    pytest.fail(reason)
                running[kind] = stack.enter_context(rocketmq.apache(directory))
            else:
                running[kind] = stack.enter_context(rocketmq.embedded(binary, directory))
        return running[kind]

    with stack:
        yield get


@pytest.fixture(scope="session")
def scaler(binary, names, tmp_path_factory):
    """The scaler of tests that do it no harm."""
    scaler = Scaler(binary, tmp_path_factory.mktemp("scaler"), names).start()
    yield scaler
    scaler.kill()


@pytest.fixture(scope="session")
def image_root(binary, tmp_path_factory):
    directory = tmp_path_factory.mktemp("image")
    options = "--binary", binary, "--output", directory / "gantry.tar", "--root", directory / "root"
    subprocess.run([gantry.ROOT / "tools/image", *options], check=True)
    return directory / "root"


@pytest.fixture(scope="module")
def nodes(binary, helm, image_root, tmp_path_factory):
    """The cluster of real nodes, with a broker beside it."""
    programs, reason = peers.node() if os.geteuid() == 0 else (None, "real nodes need root")
    if reason:
        pytest.skip(reason)
    image = Path(os.environ.get("GANTRY_IMAGE", image_root.with_name("gantry.tar")))
    with contextlib.ExitStack() as stack:
        cluster = RealCluster(stack, programs, helm, image, tmp_path_factory.mktemp("nodes"))
        stack.callback(start_broker(cluster, binary).stop)
        cluster.plane.namespace("shop")
        yield cluster


@pytest.fixture
def namespace(plane, request):
    """A namespace of the test's own."""
    name = plane.namespace(f"test-{next(_numbers)}")
    yield name
    plane.api.kubectl("delete", "namespace", name, "--wait=false")


bounded = session.bounded(TEST_SECONDS_MAX)
