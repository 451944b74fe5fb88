"""Runs the code blocks marked `sh quickstart`, page by page, in a temporary directory.

A block marked `file=NAME` is saved under that name. A command that ends in `&` is a server. Loopback ports are replaced
with free ones, so the test never touches a server that already runs on this machine.
"""

import contextlib
import os
import re
import socket
import subprocess

import pytest
from doc_pages import GANTRY, PAGES, code_blocks, page_name, shell_lines
from support.waiting import eventually

TIMEOUT_S = 60
ADDRESS = re.compile(r"127\.0\.0\.1:(\d+)")
BROKER_DEFAULTS = " --namesrv-listen 127.0.0.1:9876 --listen 127.0.0.1:10911"
# These read-only commands are retried while a server elects its leader or takes its first reading.
STATUS_COMMANDS = ("gantry controller status", "gantry explain")
EXPECTED_OUTPUT = {
    "README.md": r"\b1,?000\b",
    "docs/failover/controller.md": r"n0 .*leader",
    "docs/failover/controller-security.md": r"n0 .*leader",
    "docs/autoscaling/jobs.md": r"intro\.mp4",
    "docs/mesh/proxy.md": r"broker-a +100",
    "docs/tools.md": r"(?s)(CONSUME_SUCCESS.*?){100}",
    "docs/autoscaling/up.md": r"orders",
    "docs/mesh/xds.md": r"sent 1 of 1",
}


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", int(port))) == 0


def stop(server):
    server.terminate()
    try:
        server.wait(TIMEOUT_S)
    finally:
        server.kill()


class Terminal:
    """Runs one page's commands and collects their output."""

    def __init__(self, directory, cleanup):
        self.directory = directory
        self.cleanup = cleanup
        self.ports = {}
        self.servers = []
        self.output = ""
        (directory / "gantry").symlink_to(GANTRY)
        self.environment = {
            "PATH": f"{directory}:{os.environ['PATH']}",
            "HOME": str(directory),
            "TMPDIR": str(directory),
            "NAMESRV_ADDR": self.with_free_ports("127.0.0.1:9876"),
        }

    def with_free_ports(self, text):
        for port in set(ADDRESS.findall(text)) - self.ports.keys():
            # A bound socket that does not listen reserves the port, but lets a server with SO_REUSEADDR use it.
            reservation = self.cleanup.enter_context(socket.socket())
            reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            reservation.bind(("127.0.0.1", 0))
            self.ports[port] = reservation.getsockname()[1]
        return ADDRESS.sub(lambda match: f"127.0.0.1:{self.ports[match[1]]}", text)

    def start(self, line):
        if line.startswith(("gantry broker", "gantry up")):
            line += BROKER_DEFAULTS
        line = self.with_free_ports(line)
        log = self.directory / f"server-{len(self.servers)}.log"
        with log.open("w") as file:
            server = subprocess.Popen(
                ["sh", "-c", f"exec {line}"], cwd=self.directory, env=self.environment, stdout=file, stderr=file
            )
        self.cleanup.callback(stop, server)
        self.servers.append(server)
        eventually(
            lambda: server.poll() is not None or all(map(is_listening, ADDRESS.findall(line))),
            log.read_text,
            timeout_s=TIMEOUT_S,
        )
        assert server.poll() is None, log.read_text()

    def succeeds(self, line):
        result = subprocess.run(
            ["sh", "-c", self.with_free_ports(line)],
            cwd=self.directory,
            env=self.environment,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_S,
            check=False,
        )
        self.output += result.stdout + result.stderr
        return result.returncode == 0

    def enter(self, line):
        if line.endswith("&"):
            self.start(line.removesuffix("&"))
        elif line.startswith(STATUS_COMMANDS):
            eventually(lambda: self.succeeds(line), lambda: self.output, timeout_s=TIMEOUT_S)
        else:
            assert self.succeeds(line), self.output


def has_quick_start(page):
    return page_name(page) in EXPECTED_OUTPUT or any(info == "sh quickstart" for info, _ in code_blocks(page))


@pytest.mark.parametrize("page", list(filter(has_quick_start, PAGES)), ids=page_name)
def test_quick_start(page, tmp_path):
    with contextlib.ExitStack() as cleanup:
        terminal = Terminal(tmp_path, cleanup)
        for info, block in code_blocks(page):
            if name := info.partition(" file=")[2]:
                (tmp_path / name).write_text(terminal.with_free_ports(block))
            elif info == "sh quickstart":
                for line in shell_lines(block):
                    terminal.enter(line)
        assert all(server.poll() is None for server in terminal.servers)
    if expected := EXPECTED_OUTPUT.get(page_name(page)):
        assert re.search(expected, terminal.output), terminal.output
