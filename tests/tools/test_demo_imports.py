"""The demos run with the system's Python, which has none of the tests' packages."""

import subprocess
import sys

import pytest
from support.gantry import ROOT

DEMOS = [path for path in sorted(ROOT.glob("examples/*/run")) if path.read_text().startswith("#!/usr/bin/env python")]


@pytest.mark.parametrize("demo", DEMOS, ids=lambda path: path.parent.name)
def test_a_demo_imports_only_the_standard_library(demo):
    load = f"import runpy; runpy.run_path({str(demo)!r})"
    done = subprocess.run([sys.executable, "-ES", "-c", load], cwd=demo.parent, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
