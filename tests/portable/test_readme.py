"""The README's commands in a bare root file system, with conda as an ordinary user."""

import json
import os
import re
import shutil
import subprocess
import tarfile
from pathlib import Path

import pytest
from bare_root import CACHE, ROOT, BareRoot

FIRST_COMMAND_S = 5400  # It installs and builds.
pytestmark = [pytest.mark.long, pytest.mark.seconds(FIRST_COMMAND_S + 1800)]
REPORT = "--report build/report.json"
# The arguments end each demo. The demos that need the least come first, so that none relies on another's packages.
DEMOS = {
    "run": f"--duration 180s {REPORT}",
    "run-delay": f"--duration 360s {REPORT}",
    "run-mesh": "--cycles 1 --step-seconds 2",
    "run-pop": f"--duration 120s {REPORT}",
    "run-kafka": f"--load 4000x1s --duration 400s {REPORT}",
    "run-kafka-delay": f"--load 40x20s,250x40s --duration 500s {REPORT}",
    "run-failover": "",
}


@pytest.fixture(scope="module")
def roots(tmp_path_factory):
    """GANTRY_BARE_ROOTS names a directory that keeps the file systems, to continue after a failure."""
    if os.geteuid() != 0:
        pytest.skip("root is needed, for debootstrap")
    kept = os.environ.get("GANTRY_BARE_ROOTS")
    path = Path(kept or tmp_path_factory.mktemp("roots"))
    yield path
    if not kept:
        shutil.rmtree(path)


@pytest.fixture(scope="module")
def machine(roots):
    micromamba = shutil.which("micromamba") or pytest.skip("micromamba is not installed")
    root = BareRoot(roots / "conda", 1000, CACHE / "ccache-of-bare-root")
    shutil.copy(micromamba, root.path / "usr/local/bin")
    return root


def test_with_only_debians_compilers_the_way_out_is_named(roots):
    machine = BareRoot(roots / "apt", 0, roots / "unused-ccache")

    machine.run("if make run 2>errors; then exit 1; fi", 300)

    errors = (machine.checkout / "errors").read_text()
    assert re.search(r"g\+\+ 12\S* is too old: Gantry needs 16", errors)
    assert "Install micromamba" in errors
    assert not (machine.path / "usr/bin/cmake").exists()


@pytest.mark.parametrize("demo", DEMOS)
def test_demo(machine, demo):
    assert set(re.findall(r"make (run[\w-]*)", (ROOT / "README.md").read_text())) <= set(DEMOS)
    report = machine.checkout / "build/report.json"
    report.unlink(missing_ok=True)

    machine.run(f"make {demo} ARGS='{DEMOS[demo]}'", FIRST_COMMAND_S)

    if REPORT in DEMOS[demo]:
        verdict = json.loads(report.read_text())["verdict"]
        assert verdict["ok"]
        assert verdict["max_replicas"] > 1


def test_quick_image_starts_in_its_own_root(machine, tmp_path):
    machine.run("make quick-image", FIRST_COMMAND_S)

    with tarfile.open(machine.checkout / "build/image/gantry.tar") as image:
        [layer] = json.load(image.extractfile("manifest.json"))[0]["Layers"]
        subprocess.run(["tar", "-xz", "-C", tmp_path], input=image.extractfile(layer).read(), check=True)
    tmp_path.chmod(0o755)
    version = subprocess.check_output(["chroot", "--userspec=65532", tmp_path, "/usr/bin/gantry", "version"], text=True)
    assert version.split()[1] == (ROOT / "VERSION").read_text().strip()
    assert (tmp_path / "usr/share/zoneinfo/Asia/Shanghai").exists()
    assert not (machine.checkout / "build/tuned").exists()


def test_install_takes_the_built_binary_with_its_libraries(machine):
    machine.run(
        "make install PREFIX=$PWD/build/prefix && ldd build/prefix/bin/gantry >build/libraries", FIRST_COMMAND_S
    )

    assert re.search(r"libstdc\+\+\S* => \S*/build/prefix/", (machine.checkout / "build/libraries").read_text())
    machine.run("build/prefix/bin/gantry version", 60)
    assert not (machine.checkout / "build/tuned").exists()


def test_make_test(machine):
    machine.run("make test", FIRST_COMMAND_S)

    assert "<testcase" in (machine.checkout / "build/test-reports/unit-pure.xml").read_text()
