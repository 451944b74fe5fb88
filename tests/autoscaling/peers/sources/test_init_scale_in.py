"""`gantry init` leaves the scale-in to the scaler where that is safe, and `gantry doctor -f` names where it is not."""

import json

import pytest
import yaml
from support.init_groups import doctor, spec_of
from support.kube_objects import Objects, objects_of
from test_init_all import CPU, CRON, Site, autoscaler

SHORT_WINDOW = {"scaleDown": {"stabilizationWindowSeconds": 60}}
NO_WINDOW = {"scaleDown": {"stabilizationWindowSeconds": 0}}
OWN_WINDOW = {"scaleDown": {"stabilizationWindowSeconds": 900}}
SLOW_START = {"scaleUp": {"policies": [{"type": "Pods", "value": 1, "periodSeconds": 60}]}}
FALLBACK = {"failureThreshold": 3, "replicas": 4}
WARNING = "warning worker scaleDown.stabilizationWindowSeconds: it is 0 beside"


@pytest.fixture
def site(binary, tmp_path, monkeypatch):
    monkeypatch.setenv("GANTRY_CONSUMER_REPORTS", "false")  # These members would let each request time out.
    with Site(tmp_path, Objects()) as running:
        running.group = running.run("pay", running.objects.workload("worker"))
        yield running


def one_step(replicas):
    return {"scaleUp": {"policies": [{"type": "Pods", "value": replicas, "periodSeconds": 15}]}}


def behavior_in(spec):
    return spec.get("advanced", {}).get("horizontalPodAutoscalerConfig", {}).get("behavior")


def with_behavior(behavior):
    return {"advanced": {"horizontalPodAutoscalerConfig": {"behavior": behavior}}}


def test_a_new_object_or_hpa_has_a_short_window(site, tmp_path):
    done = site.group.init()
    assert behavior_in(spec_of(done)) == SHORT_WINDOW | one_step(8)
    assert "stabilizationWindowSeconds" not in doctor(tmp_path / "object.yaml", done.stdout)[1]
    done = site.group.init("--hpa", "--values", tmp_path / "values.yaml")
    assert spec_of(done)["behavior"] == SHORT_WINDOW | one_step(8)
    assert "stabilizationWindowSeconds" not in doctor(tmp_path / "hpa.yaml", done.stdout)[1]

    hpa = yaml.safe_load(done.stdout)
    hpa["spec"]["metrics"].append(CPU)
    hpa["spec"]["behavior"] |= NO_WINDOW
    assert WARNING in doctor(tmp_path / "hpa.yaml", hpa)[1]
    del hpa["spec"]["behavior"]
    for metrics, expected in ((2, None), (1, SHORT_WINDOW | one_step(8))):
        del hpa["spec"]["metrics"][metrics:]
        (tmp_path / "hpa.json").write_text(json.dumps(hpa))
        done = site.group.init("--hpa", "--values", tmp_path / "values.yaml", "--from-hpa", tmp_path / "hpa.json")
        assert spec_of(done).get("behavior") == expected


def test_a_takeover_keeps_the_window_beside_other_triggers(site):
    for kind, spec in {
        "HorizontalPodAutoscaler": {"maxReplicas": 5, "metrics": [CPU]},
        "ScaledObject": {"triggers": [CRON]},
    }.items():
        old = autoscaler(site.objects, kind, "worker", "worker", **spec)
        assert behavior_in(objects_of(site.init("--all", "--take-over"))["worker"]["spec"]) is None
        site.objects.items.remove(old)


def test_an_existing_object_loses_only_a_default_window_that_it_does_not_need(site):
    written = objects_of(site.init("--all"))["worker"]
    del written["spec"]["advanced"]
    (trigger,) = written["spec"]["triggers"]
    threshold = trigger | {"metadata": {k: v for k, v in trigger["metadata"].items() if k != "targetDelaySeconds"}}
    for changes, expected in (
        ({}, SHORT_WINDOW | one_step(8)),
        (with_behavior(SLOW_START), SHORT_WINDOW | SLOW_START),
        (with_behavior(OWN_WINDOW), OWN_WINDOW),
        ({"fallback": FALLBACK}, None),
        ({"triggers": [trigger, CRON]}, None),
        ({"triggers": [threshold]}, None),
    ):
        site.objects.apply(yaml.safe_dump(written | {"spec": written["spec"] | changes}))
        for selection in (["--all"], ["-g", "pay"]):
            assert behavior_in(objects_of(site.init(*selection))["worker"]["spec"]) == expected, changes


def test_the_single_step_follows_a_new_maximum(site):
    site.objects.apply(site.init("--all").stdout)
    done = site.init("--all", "--name", "worker", "--max-replicas", 20)
    assert behavior_in(objects_of(done)["worker"]["spec"]) == SHORT_WINDOW | one_step(20)


def test_doctor_warns_of_a_window_of_zero_beside_anything_else(site, tmp_path):
    written = yaml.safe_load(site.group.init().stdout)
    written["spec"] |= with_behavior(NO_WINDOW)
    (trigger,) = written["spec"]["triggers"]
    for changes, warns in (
        ({}, False),
        ({"fallback": FALLBACK}, True),
        ({"triggers": [trigger, CRON]}, True),
        ({"fallback": FALLBACK} | with_behavior(OWN_WINDOW), False),
        ({"triggers": [CRON]}, False),
    ):
        code, findings = doctor(tmp_path / "object.yaml", written | {"spec": written["spec"] | changes})
        assert (code, WARNING in findings) == (0, warns), findings
