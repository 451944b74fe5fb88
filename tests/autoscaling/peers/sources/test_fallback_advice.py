"""What `gantry doctor -f` says of a ScaledObject's fallback."""

import pytest
from support.init_groups import doctor

CRON = {"source": "cron", "start": "0 0 * * *", "end": "0 1 * * *", "timezone": "UTC", "desiredReplicas": "1"}
NO_TOLERANCE = {"horizontalPodAutoscalerConfig": {"behavior": {"scaleDown": {"tolerance": "0"}}}}
FORMULA = {"scalingModifiers": {"formula": "hours ?? 3", "target": "1"}}


def check(directory, behavior, advanced):
    trigger = {"type": "external", "name": "hours", "metadata": {"scalerAddress": "scaler:6000", **CRON}}
    spec = {"scaleTargetRef": {"name": "worker"}, "triggers": [trigger], "advanced": advanced}
    spec["fallback"] = {"failureThreshold": 3, "replicas": 4, "behavior": behavior}
    manifest = {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": {"name": "worker"}, "spec": spec}
    return doctor(directory / "object.yaml", manifest)


@pytest.mark.parametrize(
    ("behavior", "advanced", "warns"),
    [
        ("currentReplicas", {}, True),
        ("currentReplicasIfHigher", {}, True),
        ("currentReplicasIfHigher", NO_TOLERANCE, False),
        ("currentReplicasIfLower", {}, False),
        ("static", {}, False),
        ("scalingModifiers", FORMULA, False),
    ],
)
def test_only_a_fallback_that_can_follow_a_surge_gets_a_warning(binary, tmp_path, behavior, advanced, warns):
    code, findings = check(tmp_path, behavior, advanced)
    assert code == 0 and " value: replicas = " in findings, findings
    assert ("warning worker fallback" in findings) == warns, findings


def test_a_fallback_for_a_formula_needs_one(binary, tmp_path):
    code, findings = check(tmp_path, "scalingModifiers", {})
    assert code == 1 and "expected advanced.scalingModifiers.formula" in findings, findings
