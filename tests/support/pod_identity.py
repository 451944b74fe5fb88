"""Makes a process look like a pod to local servers: it gets a host name and a loopback address of its own."""

import pathlib
import subprocess

SOURCE = r"""
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>

int gethostname(char* name, size_t size) { return snprintf(name, size, "%s", getenv("POD_NAME")) < 0; }

int connect(int fd, const struct sockaddr* to, socklen_t size) {
  struct sockaddr_in own = {.sin_family = AF_INET};
  if (to->sa_family == AF_INET && inet_pton(AF_INET, getenv("POD_IP"), &own.sin_addr) == 1)
    bind(fd, (struct sockaddr*)&own, sizeof own);
  int (*next)(int, const struct sockaddr*, socklen_t) = dlsym(RTLD_NEXT, "connect");
  return next(fd, to, size);
}
"""


def build(directory):
    library = pathlib.Path(directory) / "pod_identity.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-x", "c", "-", "-o", library], input=SOURCE, text=True, check=True)
    return library


def address(number):
    return f"127.1.{number // 250}.{number % 250 + 1}"


def environment(library, name, address):
    """`address` must be in 127.0.0.0/8."""
    asan = {"ASAN_OPTIONS": "verify_asan_link_order=0"}
    return {"LD_PRELOAD": str(library), "POD_NAME": name, "POD_IP": address} | asan
