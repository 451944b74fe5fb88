"""RocketMQ's stock gRPC clients. Each is fetched and built once, into the cache of the other peers."""

import fcntl
import hashlib
import os
import pathlib
import shutil
import subprocess
import sys

from . import time_limit
from .process import Process

SOURCES = pathlib.Path(__file__).resolve().parent / "peers" / "rocketmq-grpc"
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache")) / "gantry" / "peers"
PYTHON = (sys.executable, "-S")  # The shared environment has a package that hides the client's opentelemetry.
LIGHT_JVM = ("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")


def _cached(name, fill, *inputs):
    """The directory that `fill` has filled, for this version of the input files."""
    digest = hashlib.sha256(b"".join(path.read_bytes() for path in inputs)).hexdigest()[:12]
    target, partial = CACHE / f"grpc-{name}-{digest}", CACHE / f"grpc-{name}-{digest}.partial"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(f"{target}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not target.exists():
            shutil.rmtree(partial, ignore_errors=True)
            partial.mkdir()
            fill(partial)
            partial.rename(target)
    return target


@time_limit.paused()
def _run(*command, **options):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=900, check=False, **options)
    assert done.returncode == 0, f"{command}\n{done.stdout[-3000:]}\n{done.stderr[-3000:]}"


def python_environment(home, version="5.1.2"):
    """The client is not in the shared environment, because the remoting client has the same module name."""
    install = sys.executable, "-m", "pip", "install", "--quiet", f"rocketmq-python-client=={version}", "--target"
    return {"PYTHONPATH": str(_cached(f"python-{version}", lambda to: _run(*install, to))), "HOME": str(home)}


def upstream_descriptors():
    """A FileDescriptorSet of the complete protocol, as the Python client was generated from it."""
    program = """import sys
from google.protobuf import descriptor_pb2, duration_pb2, timestamp_pb2
from rocketmq.grpc_protocol import definition_pb2, service_pb2
files = descriptor_pb2.FileDescriptorSet()
for module in duration_pb2, timestamp_pb2, definition_pb2, service_pb2:
    module.DESCRIPTOR.CopyToProto(files.file.add())
open(sys.argv[1], "wb").write(files.SerializeToString())"""

    def fill(to):
        _run(*PYTHON, "-c", program, to / "set", env={**os.environ, **python_environment(to)})

    return (_cached("descriptors", fill) / "set").read_bytes()


def java_jars(version):
    """The directory of the Java client's jars."""

    def fetch(to):
        goal = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies"
        shutil.copy(SOURCES / "pom.xml", to)
        arguments = "-q", "-B", "-f", to / "pom.xml", f"-Dclient.version={version}", f"-DoutputDirectory={to}", goal
        _run("flock", CACHE / "maven.lock", "mvn", *arguments, env={**os.environ, "MAVEN_OPTS": " ".join(LIGHT_JVM)})

    return _cached(f"java-{version}", fetch, SOURCES / "pom.xml")


def java_command(version, source, home, options=LIGHT_JVM):
    def build(to):
        _run("javac", *(f"-J{option}" for option in LIGHT_JVM), "-proc:none", "-cp", jars, "-d", to, source)

    jars = f"{java_jars(version)}/*"
    classes = _cached(f"java-{version}-classes", build, source)
    return ["java", *options, f"-Duser.home={home}", "-cp", f"{classes}:{jars}", source.stem]


def junit_console(version="1.11.4"):
    """The jar that has JUnit 5 and its launcher."""

    def fetch(to):
        goal = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy"
        artifact = f"-Dartifact=org.junit.platform:junit-platform-console-standalone:{version}"
        _run("flock", CACHE / "maven.lock", "mvn", "-q", "-B", artifact, f"-DoutputDirectory={to}", goal, cwd=to)

    return next(_cached(f"junit-{version}", fetch).glob("*.jar"))


def pytest_environment(home):
    """The same as python_environment, with pytest."""
    environment = python_environment(home)
    install = sys.executable, "-m", "pip", "install", "--quiet", "pytest==8.3.4", "--target"
    environment["PYTHONPATH"] += f":{_cached('pytest-8.3.4', lambda to: _run(*install, to))}"
    return environment


def start_program(client, program, arguments, home):
    """Starts "tour" or "failing" with a client such as "java-5.2.0". Go's version is that of its go.mod."""
    language, version = client.split("-")
    environment = {"HOME": str(home)}
    if language == "python":
        command, environment = [*PYTHON, SOURCES / f"{program}.py"], python_environment(home, version)
    elif language == "java":
        command = java_command(version, SOURCES / f"{program.capitalize()}.java", home)
    elif language == "node":
        install = "npm", "install", "--ignore-scripts", "--no-audit", f"rocketmq-client-nodejs@{version}", "--prefix"
        environment["NODE_PATH"] = str(_cached(client, lambda to: _run(*install, to)) / "node_modules")
        command = ["node", SOURCES / f"{program}.cjs"]
    else:
        build, module = ("go", "build", "-buildvcs=false", "-mod=readonly", "-o"), SOURCES / "go"
        inputs = sorted(path for path in module.rglob("*") if path.is_file())
        command = [_cached(client, lambda to: _run(*build, to, "./...", cwd=module), *inputs) / program]
    return Process([*command, *arguments], env=environment)


def start_tour(client, endpoint, prefix, home):
    return start_program(client, "tour", [endpoint, prefix], home)
