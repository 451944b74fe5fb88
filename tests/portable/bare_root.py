"""A minimal Debian file system with a copy of the checkout, in which commands run as on a new machine."""

import os
import re
import shutil
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "gantry"
# These files and variables let the package managers reach their registries, also through a company's proxy.
NETWORK_FILES = ("etc/hosts", "etc/resolv.conf", "usr/local/share/ca-certificates")
NETWORK_VARIABLES = re.compile(r"(?i)(https?|no)_proxy|SSL_CERT_FILE|NODE_EXTRA_CA_CERTS|PIP_CERT|\w+_CA_BUNDLE")
# The shell stays process 1, so it reaps orphans, and its exit ends whatever a command has left running.
ENTER = """
    mount -t proc proc "$0/proc"; mount --rbind /dev "$0/dev"; mount --rbind /sys "$0/sys"
    mount --bind "$1" "$0/var/cache/ccache"
    /usr/sbin/chroot --userspec="$2:$2" "$0" bash -ec "$3"
"""


def _base():
    """Debian 12's essential packages, and the two that docs/install.md requires."""
    base = CACHE / "rootfs-bookworm-make"
    if not (base / "complete").exists():
        shutil.rmtree(base, ignore_errors=True)
        options = "--variant=minbase", "--include=make,ca-certificates"
        subprocess.run(["unshare", "--mount", "debootstrap", *options, "bookworm", base], check=True, timeout=1800)
        if (base / "proc").is_symlink():  # debootstrap makes it one when it runs in a container.
            (base / "proc").unlink()
            (base / "proc").mkdir()
        shutil.rmtree(base / "var/lib/apt/lists")  # A container image has none either.
        (base / "complete").touch()
    return base


class BareRoot:
    def __init__(self, path, uid, compiler_cache):
        self.path, self._uid, self._compiler_cache = path, uid, compiler_cache
        self._home = "/home/user" if uid else "/root"
        self.checkout = path / self._home.lstrip("/") / "gantry"
        compiler_cache.mkdir(parents=True, exist_ok=True)
        os.chown(compiler_cache, uid, uid)
        if not path.exists():
            self._create()
        self._copy_checkout()

    def _create(self):
        subprocess.run(["cp", "-a", _base(), self.path], check=True)
        (self.path / "var/cache/ccache").mkdir()
        for name in NETWORK_FILES:
            subprocess.run(["cp", "-RLT", f"/{name}", self.path / name], check=True)
        self._enter(0, "update-ca-certificates; useradd --create-home --uid 1000 user", 300)
        subprocess.run(["git", "clone", "--quiet", "--no-hardlinks", ROOT, self.checkout], check=True)

    def _copy_checkout(self):
        """Adds the changes that are not committed yet."""
        listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
        for name in subprocess.check_output(listing, cwd=ROOT, text=True).split("\0"):
            source, target = ROOT / name, self.checkout / name
            if source.is_file() and not (target.exists() and target.read_bytes() == source.read_bytes()):
                target.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(source, target)
        subprocess.run(["chown", "-R", f"{self._uid}:{self._uid}", self.checkout], check=True)

    def _enter(self, uid, script, timeout_s):
        environment = {name: value for name, value in os.environ.items() if NETWORK_VARIABLES.fullmatch(name)}
        environment |= {"HOME": self._home, "LANG": "C.UTF-8", "CCACHE_DIR": "/var/cache/ccache"}
        environment["PATH"] = "/usr/local/bin:/usr/bin:/usr/sbin"
        namespaces = "unshare", "--mount", "--pid", "--kill-child"
        command = [*namespaces, "bash", "-ec", ENTER + "exit", self.path, self._compiler_cache, str(uid), script]
        subprocess.run(command, env=environment, stdin=subprocess.DEVNULL, check=True, timeout=timeout_s)

    def run(self, script, timeout_s):
        """Runs shell commands in the checkout, and raises an error if one fails."""
        self._enter(self._uid, f"cd ~/gantry; {script}", timeout_s)
