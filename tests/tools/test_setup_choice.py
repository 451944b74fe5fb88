"""Which toolchain and packages a system gets. apt and dpkg are stand-ins that report the versions of a table."""

import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
ABSENT = "(none)"
DEBIAN_12 = {"libboost-dev": "1.74.0.3", "libboost-json-dev": ABSENT, "cargo": "0.66.0", "rustc": "1.63.0+dfsg1-2"}
VERSIONED_RUST = {f"{name}-{version}": version for name in ("cargo", "rustc") for version in ("1.91", "1.96", "1.100")}
UBUNTU = {"cargo": "1.75.0", "rustc": "1.75.0", "cargo-web": ABSENT, "rustc-web": ABSENT, "cargo-1.100-doc": "1.100"}
COMPILERS = {"g++": "16.2.0", "cmake": "4.4.4", "node": "v26.1.0", "npm": "", "cargo": "1.100.0", "rustc": "1.100.0"}
APT_CACHE = """
    [ -e "$HOME/updated" ] || exit 0
    [ "$1" = policy ] || exec grep -o "^$2[^ ]*" "$HOME/offered"
    for name in "${@:2}"; do
      read -r _ version < <(grep "^$name " "$HOME/offered")
      printf '%s:\\n  Installed: (none)\\n  Candidate: %s\\n  Version table:\\n' "$name" "${version:-99999999}"
    done
"""


class System:
    """It has no package lists yet. A package that `offered` does not name is new enough."""

    def __init__(self, home, offered, name="ubuntu-24.04", uid=0):
        self.home = home
        shutil.copytree(ROOT / "tools", home / "tools", ignore=shutil.ignore_patterns("linting"))
        (home / "bin").mkdir()
        for program in ("bash", "dirname", "env", "grep", "mktemp", "rm", "sort", "tail"):
            (home / "bin" / program).symlink_to(shutil.which(program))
        (home / "offered").write_text("".join(f"{package} {version}\n" for package, version in offered.items()))
        (home / "os-release").write_text("ID={}\nVERSION_ID={}\n".format(*name.split("-")))
        self.add("apt-cache", APT_CACHE)
        self.add("apt-get", '[ "$1" = update ] && : >"$HOME/updated" || echo "$@" >"$HOME/installed"')
        self.add("id", f"echo {uid}")

    def add(self, program, script=""):
        (self.home / "bin" / program).write_text(f"#!/bin/bash\n{script}\n")
        (self.home / "bin" / program).chmod(0o755)

    def run(self, tool, *arguments):
        environment = {"HOME": self.home, "PATH": self.home / "bin", "OS_RELEASE": self.home / "os-release"}
        environment["RUST_FOLDERS"] = self.home
        return subprocess.run([self.home / "tools" / tool, *arguments], env=environment, capture_output=True, text=True)

    def install(self, group):
        done = self.run("setup", group)
        assert done.returncode == 0, done.stderr
        return set((self.home / "installed").read_text().split())


@pytest.mark.parametrize(
    ("offered", "chosen"),
    [
        (DEBIAN_12, "libboost1.81-dev libboost-json1.81-dev cargo-web rustc-web"),
        (UBUNTU | VERSIONED_RUST, "libboost-dev libboost-json-dev cargo-1.100 rustc-1.100"),
        ({}, "libboost-dev libboost-json-dev cargo rustc"),
    ],
)
def test_packages_are_chosen_by_their_versions(tmp_path, offered, chosen):
    installed = System(tmp_path, offered).install("quick")

    assert {name for name in installed if name.startswith(("libboost", "cargo", "rustc"))} == set(chosen.split())


def test_what_is_present_and_new_enough_is_not_installed(tmp_path):
    system = System(tmp_path, DEBIAN_12)
    system.add("dpkg-query", "echo 'ii  libboost-dev 1.74.0.3'; echo 'hi  ccache 4.8'; echo 'rc  mold 1.10'")
    system.add("g++", "echo 16.2.0")
    system.add("cmake", "echo cmake version 3.25.1")
    (tmp_path / "rust-1.96/bin").mkdir(parents=True)
    for program in ("cargo", "rustc"):
        system.add(f"../rust-1.96/bin/{program}", f"echo {program} 1.96.0")

    installed = system.install("run")

    assert {"libboost1.81-dev", "mold", "cmake"} <= installed
    assert not {"ccache", "g++", "cargo-web"} & installed


def test_old_packages_are_named_and_nothing_is_installed(tmp_path):
    done = System(tmp_path, UBUNTU | {"g++": "4:13.2.0-7ubuntu1", "mold": ABSENT}).run("setup")

    assert done.returncode == 1
    assert "g++ 13.2.0-7ubuntu1 is too old: Gantry needs 16 or newer" in done.stderr
    assert "cargo 1.75.0 is too old" in done.stderr
    assert "mold is not offered" in done.stderr
    assert "make run PRESET=portable" in done.stderr
    assert not (tmp_path / "installed").exists()


@pytest.mark.parametrize(
    ("name", "uid", "has", "preset"),
    [
        ("ubuntu-24.04", 0, "apt", "release"),
        ("ubuntu-24.04", 0, "apt conda compilers", "portable"),
        ("ubuntu-24.04", 0, "apt conda compilers build", "release"),
        ("debian-12", 0, "apt conda compilers", "release"),
        ("debian-12", 0, "apt conda", "portable"),
        ("debian-12", 0, "apt conda build", "portable"),
        ("debian-13", 1000, "apt conda compilers sudo", "release"),
        ("debian-12", 1000, "apt conda compilers", "portable"),
        ("fedora-42", 0, "", "portable"),
    ],
)
def test_default_toolchain(tmp_path, name, uid, has, preset):
    system = System(tmp_path, {}, name, uid)
    for program in {"conda", "sudo"} & set(has.split()):
        system.add(program)
    if "compilers" in has:
        for program, version in COMPILERS.items():
            system.add(program, f"echo {version}")
    if "apt" not in has:
        (tmp_path / "bin/apt-get").unlink()
    if "build" in has:
        (tmp_path / "build/release").mkdir(parents=True)

    assert system.run("default-preset").stdout == f"{preset}\n"
