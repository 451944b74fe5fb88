"""The Python side of clients/Clients.java."""

import hashlib
import json
import os
import pathlib
import subprocess

from support import time_limit
from support.process import Process

SOURCES = pathlib.Path(__file__).resolve().parent / "clients"
QUICK_START = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"]


@time_limit.paused()
def class_path():
    pom, source = SOURCES / "pom.xml", SOURCES / "Clients.java"
    checksum = hashlib.sha256(pom.read_bytes() + source.read_bytes()).hexdigest()[:12]
    home = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache"))
    cache = home / "gantry" / "peers" / f"lag-clients-{checksum}"
    if not (cache / "Clients.class").exists():
        goal = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies"
        cache.parent.mkdir(parents=True, exist_ok=True)
        maven = ["flock", cache.parent / "maven.lock", "mvn", "-q", "-B"]  # Other suites download at the same time.
        subprocess.run([*maven, "-f", pom, goal, f"-DoutputDirectory={cache}"], check=True, timeout=600)
        subprocess.run(["javac", "-proc:none", "-cp", f"{cache}/*", "-d", cache, source], check=True, timeout=300)
    return f"{cache}:{cache}/*"


class Clients:
    def __init__(self, stack, directory, namesrv):
        logging = directory / "logback.xml"
        logging.write_text('<configuration><root level="OFF"/></configuration>')
        options = [f"-Duser.home={directory}", f"-Dlogback.configurationFile={logging}", "-Xmx512m"]
        options.append("-Drocketmq.client.rebalance.waitInterval=3000")  # Finds new retry topics sooner than in 20 s.
        # The client has a callback thread for each processor, and each of three readers can block one with a report.
        options.append("-XX:ActiveProcessorCount=8")
        command = ["java", *QUICK_START, *options, "-cp", class_path(), "Clients", namesrv]
        self._process = Process(command, env={"OMS_RMQ_DIRECT_NAME_SRV": "true"}, stdin=True)
        stack.callback(self._process.kill)

    def _run(self, **command):
        before = self._process.out.count("done")
        self._process.write_line(json.dumps(command))
        self._process.wait_for(lambda process: process.out.count("done") > before, 120, f"the end of {command}")

    def send(self, topic, count, how="sync", **options):
        self._run(topic=topic, count=count, how=how, **options)

    def consume(self, topic, group, how="push", **options):
        self._run(topic=topic, group=group, how=how, **options)

    def received(self, group):
        """The number of different messages that the group's consumers were given."""
        return len({line for line in list(self._process.out) if line.startswith(f"received {group} ")})
