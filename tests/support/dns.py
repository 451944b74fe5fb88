"""A DNS server on loopback, and a mount namespace in which Gantry uses it with libc's default timeouts."""

import collections
import functools
import os
import shlex
import socket
import struct
import subprocess
import threading

from . import gantry

SEARCH_DOMAIN = "svc.test"
TYPE_A, TYPE_AAAA, NO_SUCH_NAME = 1, 28, 3


@functools.cache
def lacking():
    """Why this machine cannot run the server, or None."""
    if os.geteuid() != 0:
        return "root is needed, for port 53 and a mount namespace"
    probe = ["sh", "-c", "unshare --mount mount --bind /etc/hosts /etc/hosts"]
    return "no mount namespaces" if subprocess.run(probe, capture_output=True, check=False).returncode else None


def _family_of(address):
    return socket.AF_INET6 if ":" in address else socket.AF_INET


class Dns:
    """Serves `addresses`, and drops all queries whose first label starts with one of `silent`. A name without dots is
    served as NAME.svc.test.

    `executable` runs Gantry with this server as its only one. Its /etc/hosts has `in-hosts-file` for 127.0.0.1.
    """

    def __init__(self, directory, host=None, port=53):
        self.addresses = {}
        self.silent = ()
        self.queries = collections.Counter()  # for IPv4 addresses, by first label
        host = host or f"127.53.{os.getpid() >> 8 & 255}.{os.getpid() & 255}"
        self._socket = socket.socket(_family_of(host), socket.SOCK_DGRAM)
        self._socket.bind((host, port))
        self._socket.settimeout(0.1)
        self._closed = threading.Event()
        self._thread = threading.Thread(target=self._serve, daemon=True)
        self._thread.start()

        files = {
            "resolv.conf": f"nameserver {host}\nsearch {SEARCH_DOMAIN}\n",
            "hosts": "127.0.0.1 localhost in-hosts-file\n",
            "nsswitch.conf": "hosts: files dns\n",
        }
        for name, text in files.items():
            (directory / name).write_text(text)
        mounts = "".join(f"mount --bind {shlex.quote(str(directory / name))} /etc/{name}; " for name in files)
        inner = shlex.quote(f'{mounts}exec "$0" "$@"')
        self.executable = directory / "gantry-with-dns"
        binary = shlex.quote(str(gantry.path()))
        self.executable.write_text(f'#!/bin/sh\nexec unshare --mount sh -ec {inner} {binary} "$@"\n')
        self.executable.chmod(0o755)

    def close(self):
        self._closed.set()
        self._thread.join()
        self._socket.close()

    def _serve(self):
        while not self._closed.is_set():
            try:
                query, client = self._socket.recvfrom(512)
            except TimeoutError:
                continue
            if response := self._respond(query):
                self._socket.sendto(response, client)

    def _respond(self, query):
        labels, at = [], 12
        while size := query[at]:
            labels.append(query[at + 1 : at + 1 + size].decode())
            at += 1 + size
        (kind,) = struct.unpack_from(">H", query, at + 1)
        self.queries[labels[0]] += kind == TYPE_A
        if labels[0].startswith(tuple(self.silent)):
            return None
        name = ".".join(labels)
        address = self.addresses.get(name.removesuffix(f".{SEARCH_DOMAIN}")) if len(labels) > 1 else None
        record = b""
        if address and kind == (TYPE_AAAA if ":" in address else TYPE_A):
            packed = socket.inet_pton(_family_of(address), address)
            record = struct.pack(">HHHIH", 0xC00C, kind, 1, 0, len(packed)) + packed
        header = struct.pack(">5H", 0x8180 | (0 if address else NO_SUCH_NAME), 1, int(bool(record)), 0, 0)
        return query[:2] + header + query[12 : at + 5] + record
