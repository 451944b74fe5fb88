"""Runs the portable release without root in bare file systems: of its oldest glibc, and of Debian 13."""

import json
import os
import pathlib
import re
import subprocess
import sys

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache")) / "gantry"
pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    directory = tmp_path_factory.mktemp("release")
    directory.chmod(0o755)
    archive = subprocess.check_output(["make", "-s", "dist"], cwd=ROOT, text=True, timeout=3600).split()[-1]
    subprocess.run(["tar", "-xf", ROOT / archive, "--strip-components=1", "-C", directory], check=True)
    return directory


def oldest_glibc(root):
    """Nothing but the C library of the toolchain's sysroot. Debian releases that old have left the usual mirrors."""
    for name in ("dev", "lib64", "proc", "tmp"):
        (root / name).mkdir(parents=True)
    (root / "lib").symlink_to("lib64")
    copy = 'cp -a "$("$CC" -print-sysroot)"/lib64/*.so* "$0/lib64"'
    subprocess.run([ROOT / "tools/conda-env", "sh", "-ec", copy, root], check=True)
    return root


@pytest.fixture(params=["glibc-2.28", "trixie"])
def bare_root(request, tmp_path):
    if os.geteuid() != 0:
        pytest.skip("root is needed, for debootstrap")
    if request.param == "glibc-2.28":
        return oldest_glibc(tmp_path / "root")
    root = CACHE / f"rootfs-{request.param}"
    if not (root / "complete").exists():
        # --foreign only unpacks the essential packages, which is all that the release may rely on.
        subprocess.run(["debootstrap", "--variant=minbase", "--foreign", request.param, root], check=True, timeout=900)
        (root / "complete").touch()
    if (root / "proc").is_symlink():  # debootstrap makes it one when it runs in a container.
        (root / "proc").unlink()
        (root / "proc").mkdir()
    return root


def test_demo_runs_as_nobody(release, bare_root):
    script = """
        mkdir -p "$0/any where" && mount --bind "$1" "$0/any where"
        mount --rbind /proc "$0/proc" && mount --rbind /dev "$0/dev" && mount -t tmpfs tmpfs "$0/tmp"
        env -i /usr/sbin/chroot --userspec=65534:65534 "$0" "/any where/bin/gantry" \
            up --duration 180s --report /tmp/r >&2
        cat "$0/tmp/r"
    """
    report = subprocess.check_output(["unshare", "--mount", "sh", "-ec", script, bare_root, release], timeout=240)

    verdict = json.loads(report)["verdict"]
    assert verdict["lost"] == 0 and verdict["max_replicas"] > 1


def test_no_library_uses_the_allocator_of_glibc(release):
    environment = {"LD_DEBUG": "bindings", "LD_BIND_NOW": "1"}
    bindings = subprocess.run(
        [release / "bin/gantry", "version"], env=environment, capture_output=True, text=True
    ).stderr
    providers = re.findall(r"file \S*/lib/gantry/.* to (\S+) .*symbol `(?:malloc|free|malloc_usable_size)'", bindings)
    assert {pathlib.Path(path).name for path in providers} == {"gantry"}


def test_it_asks_for_no_huge_pages_and_leaves_them_to_its_children(release):
    command = [release / "bin/gantry", "proxy", "--namesrv", "127.0.0.1:9", "--listen", "127.0.0.1:0"]
    with subprocess.Popen(command, stderr=subprocess.PIPE) as proxy:
        proxy.stderr.readline()
        status, mappings = (pathlib.Path(f"/proc/{proxy.pid}/{name}").read_text() for name in ("status", "smaps"))
        proxy.kill()

    assert re.search(r"THP_enabled.*", status)[0] in pathlib.Path("/proc/self/status").read_text()
    assert not re.search(r"VmFlags.* hg", mappings)


def test_archive_has_completions_man_page_and_licences(release):
    for name in ("bash-completion/completions/gantry", "man/man1/gantry.1", "doc/gantry/LICENSE"):
        assert (release / "share" / name).stat().st_size > 1000
    assert "librdkafka 2." in (release / "share/doc/gantry/THIRD-PARTY-NOTICES").read_text()
    assert list((release / "share/doc/gantry/licenses/rocksdb").iterdir())


@pytest.mark.parametrize("tests", ["tests/compat", "tests/deploy/test_image.py", "tests/app/peers/stop"])
def test_release_passes_the_compatibility_image_and_stop_tests(release, tests):
    environment = {**os.environ, "GANTRY": str(release / "bin/gantry")}
    assert subprocess.call([sys.executable, "-m", "pytest", "-q", tests], cwd=ROOT, env=environment, timeout=600) == 0
