"""The bounds and choices that a chart's schema allows are valid for the settings that they become."""

import json
import re
import subprocess

import pytest
from harness.chart_pods import objects_of
from support import gantry
from test_chart_pods import NAME_SERVERS, render

# Values that turn on the parts whose settings are checked.
BASE = {
    "scaler": ["exporter.enabled=true", f"exporter.nameServers={NAME_SERVERS}"],
    "proxy": [f"nameServers={NAME_SERVERS}", "grpc.port=8081", "pullViaPop.groups={g}"],
    "xds": [f"nameServers={NAME_SERVERS}"],
    "controller": [],
}


def extremes(schema, root, path=()):
    """Yields PATH=VALUE for each choice, minimum and maximum of the schema. Ports are the chart's own concern."""
    if reference := schema.get("$ref"):
        schema = root[reference.split("/")[1]][reference.split("/")[2]]
    for name, child in schema.get("properties", {}).items():
        if not re.search("port|replicas", name, re.IGNORECASE):
            yield from extremes(child, root, (*path, name))
    bounds = [schema[key] for key in ("minimum", "maximum") if key in schema]
    yield from (f"{'.'.join(path)}={value}" for value in [*schema.get("enum", []), *bounds])


def invocations(objects, directory):
    """The arguments of each container, with its configuration in `directory`, and that configuration."""
    files = {name: text for one in objects_of(objects, "ConfigMap") for name, text in one.get("data", {}).items()}
    for workload in objects_of(objects, "Deployment") + objects_of(objects, "StatefulSet"):
        words = workload["spec"]["template"]["spec"]["containers"][0]["args"]
        words = [re.sub(r"\$\(\w+\)", "0", re.sub(r"/etc/gantry/(\w+/)?", f"{directory}/", word)) for word in words]
        yield tuple(words), json.dumps(files)


@pytest.mark.seconds(300)
@pytest.mark.parametrize("chart", BASE)
def test_the_binary_accepts_what_the_schema_allows(helm, binary, chart, tmp_path):
    schema = json.loads((gantry.ROOT / f"deploy/helm/gantry-{chart}/values.schema.json").read_text())
    checked, rejected = set(), []
    for value in extremes(schema, schema):
        try:
            objects = render(helm, chart, *BASE[chart], value)
        except subprocess.CalledProcessError:
            continue  # It needs another value, and the chart says so.
        for words, files in set(invocations(objects, tmp_path)) - checked:
            checked.add((words, files))
            for name, text in json.loads(files).items():
                (tmp_path / name).write_text(text.replace("/var/lib/gantry", str(tmp_path)))
            # The exporter has no --check. It rejects this interval only after it has accepted the other flags.
            last = "--interval=0s" if words[0] == "exporter" else "--check"
            done = gantry.command(*(word for word in words if not word.startswith("--interval=")), last, check=False)
            if done.returncode != 0 and not (words[0] == "exporter" and "interval" in done.stderr):
                rejected.append(f"{value}: {done.stderr}")
    assert len(checked) > 3 and not rejected
