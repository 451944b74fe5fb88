"""Where the peers' binaries are: cluster/setup fills a cache from an archive of ready-built ones, or builds them."""
import os
import pathlib
import shutil
import subprocess

HERE = pathlib.Path(__file__).resolve().parent.parent
MANIFESTS = HERE / "manifests"
SETUP = HERE / "cluster" / "setup"
LACKING = 77


def locate():
    """(directory of the binaries, None), or (None, why they are not there)."""
    if not os.environ.get("GANTRY_E2E_PREBUILT") and not os.environ.get("GANTRY_E2E_BUILD"):
        return None, "Kubernetes and KEDA are not built. `make e2e` builds them and runs these tests"
    return _setup()


def helm():
    """(path of helm, None), or (None, why there is none). One on the PATH is taken, else it is built."""
    if found := shutil.which("helm"):
        return pathlib.Path(found), None
    return pinned_helm("helm")


def pinned_helm(name):
    """As helm(), but never the one on the PATH. `name` is helm, which is version 3, or helm4."""
    directory, reason = _setup(name)
    return (directory / name if directory else None), reason


def istio():
    """As locate(), with Istio's programs and files in that directory too."""
    directory, reason = locate()
    return (directory, reason) if reason else _setup("istio")


def node():
    """As locate(), with the programs of a real node in its folder `node`."""
    directory, reason = locate()
    return (directory, reason) if reason else _setup("node")


def _setup(*arguments):
    done = subprocess.run([SETUP, *arguments], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    if done.returncode == LACKING:
        return None, done.stderr.strip().splitlines()[-1]
    if done.returncode != 0:
        raise RuntimeError(f"{SETUP} failed:\n{done.stderr}")
    return pathlib.Path(done.stdout.strip()), None
