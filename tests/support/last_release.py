"""The last release, from which upgrades are tested."""

import pathlib
import subprocess

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
COMMIT = (ROOT / "tests/compat/last-release").read_text().strip()


def charts(directory: pathlib.Path) -> pathlib.Path:
    """Unpacks its charts and manifests below `directory`, and returns the charts' folder."""
    archive = subprocess.run(["git", "-C", ROOT, "archive", COMMIT, "deploy"], capture_output=True, check=False)
    if archive.returncode != 0:
        pytest.skip("this checkout lacks the commit of the last release")
    directory.mkdir(exist_ok=True)
    subprocess.run(["tar", "-x", "-C", directory], input=archive.stdout, check=True)
    return directory / "deploy/helm"
