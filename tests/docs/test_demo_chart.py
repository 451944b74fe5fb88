"""The README's picture shows a run as it was: misses are visible, and unknown waits are gaps."""

import json
import subprocess
from xml.etree import ElementTree

import pytest
from doc_pages import ROOT


def report(waits_s):
    ours = [{"t_s": t, "replicas": 1, "wait_s": wait} for t, wait in enumerate(waits_s)]
    return json.dumps({"results": [{"timeline": ours}, {"timeline": [one | {"wait_s": None} for one in ours]}]})


def chart(tmp_path, content):
    (tmp_path / "report.json").write_text(content)
    command = [ROOT / "tools/demo-chart", tmp_path / "report.json"]
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)


def test_a_miss_is_above_the_target_and_an_unknown_wait_is_a_gap(tmp_path):
    result = chart(tmp_path, report([1] * 50 + [None] * 10 + [900] * 600))

    lines = ElementTree.fromstring(result.stdout).findall("{*}polyline")
    _, replicas, target, before, after = ({int(p.split(",")[1]) for p in line.get("points").split()} for line in lines)
    assert max(replicas) < min(after) < min(target) < min(before)  # The y axis of an SVG points down.


@pytest.mark.parametrize("content", ["", "[]", "{}", report([]), report([1] * 20)])
def test_a_file_that_is_not_a_whole_run_is_rejected(tmp_path, content):
    result = chart(tmp_path, content)

    assert (result.returncode, result.stdout) == (1, "")
    assert "report.json" in result.stderr
    assert "Usage:" in result.stderr
