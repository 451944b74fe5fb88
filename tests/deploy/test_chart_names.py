"""Whatever rendered with the last release's charts keeps its object names and selectors, also under `helm template`."""

import pathlib
import shutil
import subprocess

import pytest
import yaml
from support import last_release

ROOT = pathlib.Path(__file__).resolve().parents[2]
CHARTS = ROOT / "deploy/helm"
ROLES = ["scaler", "proxy", "xds", "controller"]
REQUIRED = {"proxy": {"nameServers": "ns:9876"}, "xds": {"nameServers": "ns:9876"}}
LONGEST_RELEASE = "r" * 53
LACKING = 77


@pytest.fixture(scope="module")
def helm():
    if found := shutil.which("helm"):
        return found
    setup = ROOT / "tests/autoscaling/peers/e2e/cluster/setup"
    done = subprocess.run([setup, "helm"], capture_output=True, text=True, check=False)
    if done.returncode == LACKING:
        pytest.skip(f"no helm: {done.stderr.strip()}")
    assert done.returncode == 0, done.stderr
    return pathlib.Path(done.stdout.strip(), "helm")


def template(helm, chart, values, release="mq"):
    command = [helm, "template", release, chart, "-n", "ops", "--kube-version", "1.36.0", "-f", "-"]
    return subprocess.run(command, input=yaml.safe_dump(values), capture_output=True, text=True, check=False)


def identities(done):
    """For each object, the fields that cannot change without replacing it or its volumes."""
    assert done.returncode == 0, done.stderr
    found = {}
    for one in filter(None, yaml.safe_load_all(done.stdout)):
        spec = one.get("spec", {})
        key = (one["kind"], one["metadata"].get("namespace"), one["metadata"]["name"])
        assert key not in found
        found[key] = [spec.get(field) for field in ("selector", "podSelector", "serviceName", "volumeClaimTemplates")]
        found[key] += [one.get("roleRef"), one.get("subjects")]
    assert found
    return found


def parent_of(directory, charts, *dependencies):
    for dependency in dependencies:
        shutil.copytree(charts / dependency["name"], directory / "charts" / dependency["name"], dirs_exist_ok=True)
    entries = [{"version": ">=0.1.0-0", **dependency} for dependency in dependencies]
    chart = {"apiVersion": "v2", "name": directory.name, "version": "1.0.0", "dependencies": entries}
    (directory / "Chart.yaml").write_text(yaml.safe_dump(chart))
    return directory


@pytest.mark.parametrize("role", ROLES)
def test_every_released_profile_keeps_its_names(helm, tmp_path, role):
    old, new = last_release.charts(tmp_path) / f"gantry-{role}", CHARTS / f"gantry-{role}"
    for profile in (old / "profiles").iterdir():
        values = yaml.safe_load(profile.read_text())
        if profile.stem == "hardened":
            values |= REQUIRED.get(role, {})
        before, after = identities(template(helm, old, values)), identities(template(helm, new, values))
        assert {key: after.get(key) for key in before} == before, profile.name


@pytest.mark.parametrize("role", ROLES)
@pytest.mark.parametrize("layout", ["subchart", "alias", "beside-a-disabled-chart", "nested", "long-release"])
def test_a_subchart_keeps_its_names(helm, tmp_path, role, layout):
    def render(charts, directory):
        name = f"gantry-{role}"
        dependencies, values = [{"name": name}], {name: REQUIRED.get(role, {})}
        if layout == "alias":
            dependencies, values = [{"name": name, "alias": "mine"}], {"mine": values[name]}
        elif layout == "beside-a-disabled-chart":
            other = "gantry-controller" if role == "scaler" else "gantry-scaler"
            dependencies, values = [*dependencies, {"name": other, "condition": "other"}], values | {"other": False}
        chart = parent_of(directory / "messaging", charts, *dependencies)
        if layout == "nested":
            chart, values = parent_of(directory / "shop", directory, {"name": chart.name}), {chart.name: values}
        return identities(template(helm, chart, values, LONGEST_RELEASE if layout == "long-release" else "mq"))

    before, after = render(last_release.charts(tmp_path), tmp_path / "old"), render(CHARTS, tmp_path / "new")
    assert {key: after.get(key) for key in before} == before


@pytest.mark.parametrize("added", [{"name": "gantry-scaler"}, {"name": "gantry-controller", "alias": "second"}])
def test_an_added_chart_needs_a_name_and_leaves_the_first_unchanged(helm, tmp_path, added):
    first = {"name": "gantry-controller"}
    before = identities(template(helm, parent_of(tmp_path / "old", last_release.charts(tmp_path), first), {}))
    chart = parent_of(tmp_path / "new", CHARTS, first, added)

    refused = template(helm, chart, {})
    after = identities(template(helm, chart, {added.get("alias", added["name"]): {"nameOverride": "added"}}))

    assert "both name their objects mq: set a different nameOverride" in refused.stderr
    assert {key: after[key] for key in before} == before
    assert {name.startswith("mq-added") for _, _, name in after.keys() - before.keys()} == {True}
