"""The release scripts, with the binary under test in place of the portable build, and stand-ins for GitHub."""

import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import tarfile
import tomllib

import pytest
import yaml

ROOT = pathlib.Path(__file__).resolve().parents[2]
VERSION = (ROOT / "VERSION").read_text().strip()
TOKEN = "not-a-real-token"


def run(*command, **options):
    return subprocess.run(command, capture_output=True, text=True, **options)


@pytest.fixture(scope="module")
def build(binary, tmp_path_factory):
    """A build directory as `make dist image deb` leaves it. Only the image is complete."""
    directory = tmp_path_factory.mktemp("build")
    subprocess.run([ROOT / "tools/image", "--binary", binary, "--output", directory / "image/gantry.tar"], check=True)
    crates = tomllib.loads((ROOT / "src/failover/raft/core/Cargo.lock").read_text())["package"]
    raft = next(crate["version"] for crate in crates if crate["name"] == "raft")
    preact = json.loads((ROOT / "web/package-lock.json").read_text())["packages"]["node_modules/preact"]["version"]
    notices = directory / "notices"
    notices.write_text(f"Heading\n\nopenssl 3.6.5: Apache-2.0\nraft {raft}: Apache-2.0\npreact {preact}: MIT\n")
    for name in ("dist", "deb"):
        (directory / name).mkdir()
    with tarfile.open(directory / f"dist/gantry-{VERSION}-linux-x86_64.tar.gz", "w:gz") as archive:
        archive.add(notices, f"gantry-{VERSION}-linux-x86_64/share/doc/gantry/THIRD-PARTY-NOTICES")
    (directory / f"deb/gantry_{VERSION.replace('-', '~')}_amd64.deb").write_text("package")
    return directory


@pytest.fixture(scope="module")
def artifacts(build):
    if not any(map(shutil.which, ("helm", "micromamba"))):
        pytest.skip("neither helm nor micromamba is installed")
    done = run(ROOT / "tools/artifacts", "--build", build, "--image-repository", "registry.example.com/Team/gantry")
    assert done.returncode == 0, done.stderr
    return build / "artifacts"


def test_every_artifact_has_a_checksum(artifacts):
    checked = run("sha256sum", "--check", "SHA256SUMS", cwd=artifacts, check=True).stdout

    assert set(checked.split(": OK\n")[:-1]) == {
        f"gantry-{VERSION}-linux-x86_64.tar.gz",
        f"gantry-{VERSION}-image-amd64.tar",
        f"gantry_{VERSION}_amd64.deb",
        f"gantry-{VERSION}-amd64.cdx.json",
        *(f"gantry-{role}-{VERSION}.tgz" for role in ("scaler", "proxy", "xds", "controller", "sidecar")),
    }


def test_packaged_charts_use_the_published_image(artifacts):
    for role in ("scaler", "proxy", "xds", "controller", "sidecar"):
        with tarfile.open(artifacts / f"gantry-{role}-{VERSION}.tgz") as chart:
            values = yaml.safe_load(chart.extractfile(f"gantry-{role}/values.yaml"))
            assert values["image"]["repository"] == "registry.example.com/team/gantry"
            assert f"gantry-{role}/profiles/hardened.yaml" in chart.getnames()


def test_the_sbom_names_the_registry_of_each_package(artifacts):
    components = json.loads((artifacts / f"gantry-{VERSION}-amd64.cdx.json").read_text())["components"]

    packages = {component["purl"].partition("@")[0] for component in components}
    assert packages >= {"pkg:conda/openssl", "pkg:cargo/raft", "pkg:npm/preact", "pkg:deb/debian/libc6"}


def test_a_missing_input_names_its_make_target(tmp_path):
    assert "run `make dist`" in run(ROOT / "tools/artifacts", "--build", tmp_path).stderr


class Checkout:
    """A copy of tools/publish, whose gh, skopeo, docker and helm only record their calls."""

    def __init__(self, directory):
        self.directory = directory
        for name in ("tools", "bin", "build/artifacts", "build/arm"):
            (directory / name).mkdir(parents=True)
        shutil.copy(ROOT / "tools/publish", directory / "tools")
        self.write("VERSION", "1.2.3\n")
        self.write("CHANGELOG.md", "## Unreleased\nlater\n## 1.2.3\nthe notes\n## 1.2.2\nearlier\n")
        self.write("calls", "")
        for folder, architecture in {"artifacts": "amd64", "arm": "arm64"}.items():
            names = [f"gantry-1.2.3-image-{architecture}.tar", "gantry-proxy-1.2.3.tgz"]
            for name in names:
                self.write(f"build/{folder}/{name}", "")
            self.write(f"build/{folder}/SHA256SUMS", "".join(f"{hashlib.sha256().hexdigest()}  {n}\n" for n in names))
        for program in ("gh", "skopeo", "docker", "helm"):
            self.write(
                f"bin/{program}",
                f'#!/bin/sh\n[ "$2" != view ] || exec test -e "{directory}/released"\n'
                f'echo "{program} $* < $(cat)" >>"{directory}/calls"\n',
            )
            (directory / "bin" / program).chmod(0o755)

    def write(self, name, text):
        (self.directory / name).write_text(text)

    def publish(self, tag):
        return self.call(tag, "Team/Gantry", "build/artifacts", "build/arm")

    def call(self, *arguments):
        """The finished process, and the calls that would have changed something."""
        path = f"{self.directory}/bin:{os.environ['PATH']}"
        environment = {"PATH": path, "GH_TOKEN": TOKEN, "GITHUB_ACTOR": "bot", "REGISTRY": "registry.invalid"}
        done = run("tools/publish", *arguments, cwd=self.directory, env=environment, stdin=subprocess.DEVNULL)
        return done, (self.directory / "calls").read_text().splitlines()


def test_publishing_pushes_first_and_announces_last(tmp_path):
    done, calls = Checkout(tmp_path).publish("v1.2.3")

    assert done.returncode == 0, done.stderr
    assert calls == [
        f"docker login --username bot --password-stdin registry.invalid < {TOKEN}",
        f"helm registry login --username bot --password-stdin registry.invalid < {TOKEN}",
        "skopeo copy --preserve-digests oci-archive:gantry-1.2.3-image-amd64.tar "
        "docker://registry.invalid/team/gantry:1.2.3-amd64 < ",
        "skopeo copy --preserve-digests oci-archive:gantry-1.2.3-image-arm64.tar "
        "docker://registry.invalid/team/gantry:1.2.3-arm64 < ",
        "docker buildx imagetools create --tag registry.invalid/team/gantry:1.2.3 "
        "registry.invalid/team/gantry:1.2.3-amd64 registry.invalid/team/gantry:1.2.3-arm64 < ",
        "helm push gantry-proxy-1.2.3.tgz oci://registry.invalid/team/gantry/charts < ",
        "gh release create v1.2.3 --repo Team/Gantry --verify-tag --title Gantry 1.2.3 --notes-file - "
        "gantry-1.2.3-image-amd64.tar gantry-1.2.3-image-arm64.tar gantry-proxy-1.2.3.tgz SHA256SUMS < the notes",
    ]


def test_amd64_can_be_published_alone(tmp_path):
    done, calls = Checkout(tmp_path).call("v1.2.3", "Team/Gantry", "build/artifacts")

    assert done.returncode == 0, done.stderr
    assert calls[-1].startswith("gh release create")
    assert "arm64" not in "".join(calls)


def test_a_rehearsal_checks_the_files_and_publishes_nothing(tmp_path):
    checkout = Checkout(tmp_path)
    checkout.write("CHANGELOG.md", "## Unreleased\n")

    done, calls = checkout.call("--rehearse")

    assert (done.returncode, calls) == (0, [])
    assert "gantry-1.2.3-image-amd64.tar" in done.stdout
    checkout.write("build/artifacts/gantry-proxy-1.2.3.tgz", "changed")
    assert "does not match" in checkout.call("--rehearse")[0].stderr


@pytest.mark.parametrize(
    ("tag", "file", "text", "problem"),
    [
        ("v1.2.4", "VERSION", "1.2.3", "VERSION asks for v1.2.3"),
        ("v1.2.3-dev", "VERSION", "1.2.3-dev", "development version"),
        ("v1.2.3", "CHANGELOG.md", "## Unreleased\nnotes\n", "no section '## 1.2.3'"),
        ("v1.2.3", "build/artifacts/gantry-proxy-1.2.3.tgz", "changed", "does not match"),
        ("v1.2.3", "released", "", "already exists"),
    ],
)
def test_a_wrong_release_publishes_nothing(tmp_path, tag, file, text, problem):
    checkout = Checkout(tmp_path)
    checkout.write(file, text)

    done, calls = checkout.publish(tag)

    assert (done.returncode, calls) == (2, [])
    assert problem in done.stderr


@pytest.mark.skipif(not shutil.which("actionlint"), reason="actionlint is not installed; conda-forge has it")
def test_the_workflow_passes_actionlint():
    done = run("actionlint", *ROOT.glob(".github/workflows/*.yml"))
    assert done.returncode == 0, done.stdout
