"""Evaluates a chart's alerts on written series, with promtool."""

import json
import subprocess

from support import gantry


def rules_file(role):
    return gantry.ROOT / f"deploy/helm/gantry-{role}/alerts.yaml"


def assert_rules_pass(role, tests, directory):
    """`tests` are in the format of promtool's unit tests."""
    (directory / "tests.yaml").write_text(json.dumps({"rule_files": [str(rules_file(role))], "tests": tests}))
    for command in (["check", "rules", rules_file(role)], ["test", "rules", directory / "tests.yaml"]):
        done = subprocess.run(["promtool", *command], capture_output=True, text=True)
        assert done.returncode == 0, done.stdout + done.stderr
