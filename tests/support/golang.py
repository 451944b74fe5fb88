"""The stock Go client (peers/rocketmq-go): a program that sends and consumes each kind of message."""
import functools
import json
import pathlib
import shutil
import subprocess

from . import gantry, time_limit

HERE = pathlib.Path(__file__).resolve().parent / "peers" / "rocketmq-go"


@time_limit.paused()
def setup(directory, timeout_s=300):
    """(program, None), or (None, why it cannot run here). Fetches the client on the first run."""
    if not shutil.which("go"):
        return None, "no Go"
    fetched = subprocess.run(["go", "mod", "download"], cwd=HERE, capture_output=True, text=True, timeout=timeout_s)
    if fetched.returncode != 0:
        raise RuntimeError(f"the Go client cannot be fetched:\n{fetched.stderr}")
    program = pathlib.Path(directory) / "rocketmq-go"
    done = subprocess.run(["go", "build", "-trimpath", "-buildvcs=false", "-mod=readonly", "-o", program, "."],
                          cwd=HERE, capture_output=True, text=True, timeout=timeout_s)
    if done.returncode != 0:
        raise RuntimeError(f"go build in {HERE} failed:\n{done.stderr}")
    return program, None


def run(program, namesrv, prefix, kinds, timeout_s=70):
    """What came of each kind, by name."""
    done = subprocess.run([program, "-namesrv", namesrv, "-prefix", prefix, *kinds], capture_output=True, text=True,
                          timeout=timeout_s)
    assert done.returncode == 0, done.stdout + done.stderr
    return {result["kind"]: result for result in map(json.loads, done.stdout.splitlines())}


@functools.cache
@time_limit.paused()
def build(name):
    """Builds the program in that subfolder of the client's module."""
    path = gantry.ROOT / "build" / f"go-{name}"
    command = ["go", "build", "-trimpath", "-buildvcs=false", "-mod=readonly", "-o", path, f"./{name}"]
    subprocess.run(command, cwd=HERE, check=True, timeout=600)
    return path
