"""The application's processes, and the proxies in front of them."""

import contextlib
import ctypes
import functools
import os
import pathlib
import signal
import socket

from support import balancers, codes, gantry, golang, java, ports, wire
from support.process import Process

from .cluster import QUICK_START, VERSION

JAVA_SOURCE = pathlib.Path(__file__).parent / "java" / "Pod.java"
PIDFD_OPEN = 434  # A Python that was built for older kernels, such as conda-forge's, has no os.pidfd_open.
PIDFD_GETFD = 438


def keep_log(stack, process, path):
    """Stops the process at the end of the run, and saves what it printed."""

    def save():
        lines = (line for line in process.out + process.err if not line.startswith("ledger "))
        path.write_text("\n".join(lines) + "\n")

    stack.callback(save)
    stack.callback(process.stop)
    return process


class Proxy:
    """A pod's proxy. It is behind a load balancer, so that it can also be replaced while the pod runs."""

    def __init__(self, namesrv, options, log_stem, stack, credentials):
        self._command = [gantry.path(), "proxy", "--namesrv", namesrv, "--linger", 35, *options]
        self._log_stem, self._stack, self._credentials = log_stem, stack, credentials
        self._remoting, self._grpc = balancers.Switch(ports.free_address()), balancers.Switch(ports.free_address())
        self.address, self.grpc = self._remoting.address, self._grpc.address
        self._start()

    def _start(self):
        remoting, grpc = ports.free_address(), ports.free_address()
        listeners = "--listen", remoting, "--grpc-listen", grpc, "--advertise", self.address
        self.process = Process([*self._command, *listeners])
        keep_log(self._stack, self.process, pathlib.Path(f"{self._log_stem}-{self.process.pid}.log"))
        self._stack.callback(self._interrupt_unless_stopping, self.process)
        cluster = functools.partial(wire.call, remoting, codes.GET_BROKER_CLUSTER_INFO, credentials=self._credentials)
        wire.wait_until(lambda: b"brokerAddrs" in cluster().body, 30, f"broker at {remoting}")
        self._remoting.target, self._grpc.target = remoting, grpc

    def _interrupt_unless_stopping(self, process):
        if process is self.process:
            process.interrupt()  # After SIGTERM, it would linger.

    def replace(self):
        """Starts a successor, and returns the process that the caller must end."""
        old = self.process
        self._start()
        return old

    def stop(self):
        self.process.signal(signal.SIGTERM)
        self.process = None


class Pod:
    """A Java or Go process with one processor."""

    def __init__(self, name, directory, stack, ledger, security, proxy=None):
        self.name, self.proxy, self._commands = name, proxy, 0
        arguments, options = (name, directory / "failures"), {"stdin": True, "on_line": ledger.read}
        if name.startswith("go"):
            environment = {"GOMAXPROCS": "1", "HOME": str(directory / name), **security.pod_environment}
            self.process = Process([golang.build("pod"), *arguments], env=environment, **options)
        else:
            jvm = f"{QUICK_START} -XX:ActiveProcessorCount=1 {security.client_jvm}"
            options |= {"version": VERSION, "env": {"PEER_JVM": jvm, **security.pod_environment}}
            self.process = java.program(JAVA_SOURCE, directory / name, *arguments, **options)
        keep_log(stack, self.process, directory / f"{name}.log")

    def command(self, action, **fields):
        self._commands += action != "send"
        self.process.write_line(" ".join(f"{name}={value}" for name, value in {"do": action, **fields}.items()))

    def wait_for_commands(self):
        self.process.wait_for(lambda process: process.out.count("ok") == self._commands, 180, f"{self.name}'s clients")

    def stop(self):
        """Shuts the consumers down, and then the proxy, as Kubernetes does with a sidecar."""
        self.command("close")
        self.wait_for_commands()
        self.kill()

    def kill(self):
        self.process.kill()
        if self.proxy:
            self.proxy.stop()

    def reset_connections(self):
        """Breaks every TCP connection of this child process, whether it leads to a proxy or to a broker."""
        syscall, broken = ctypes.CDLL(None).syscall, 0
        with open(syscall(PIDFD_OPEN, self.process.pid, 0)) as child:
            for path in pathlib.Path(f"/proc/{self.process.pid}/fd").iterdir():
                with contextlib.suppress(OSError):  # The descriptor may have been closed meanwhile.
                    if not os.readlink(path).startswith("socket:"):
                        continue
                    if (copy := syscall(PIDFD_GETFD, child.fileno(), int(path.name), 0)) < 0:
                        continue
                    with socket.socket(fileno=copy) as connection:
                        if connection.family != socket.AF_UNIX:
                            connection.shutdown(socket.SHUT_RDWR)
                            broken += 1
        assert broken, f"no connection of {self.name} could be reset; the test needs the system call pidfd_getfd"
