"""`gantry init --quick-scale-in`."""

import json

import pytest
from support import gantry
from support.init_groups import Group, spec_of

HPA = {
    "apiVersion": "autoscaling/v2",
    "kind": "HorizontalPodAutoscaler",
    "metadata": {"name": "worker"},
    "spec": {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "worker"},
        "maxReplicas": 8,
        "behavior": {"scaleDown": {"stabilizationWindowSeconds": 900}},
    },
}


@pytest.fixture
def group(binary, tmp_path):
    broker = gantry.Broker(binary, tmp_path / "broker")
    with Group(broker) as one:
        one.callback(broker.stop)
        one.commit(one.topic(12))
        yield one


def behavior_of(done):
    return spec_of(done).get("advanced", {}).get("horizontalPodAutoscalerConfig", {}).get("behavior")


def test_it_is_opt_in_and_cheaper_on_recurring_bursts(group, tmp_path):
    usual, quick = group.init("--capacity=10"), group.init("--capacity=10", "--quick-scale-in")
    assert behavior_of(usual) is None
    assert behavior_of(quick)["scaleUp"] == {"policies": [{"type": "Pods", "value": 12, "periodSeconds": 15}]}
    rows = "".join(f"{second},{100 if second % 300 == 270 else 2}\n" for second in range(0, 7200, 30))
    (tmp_path / "load.csv").write_text("t_s,rate\n" + rows)

    def replica_hours(done):
        (tmp_path / "policy.yaml").write_text(done.stdout)
        files = ["--policy", tmp_path / "policy.yaml", "--load", tmp_path / "load.csv"]
        return gantry.document("simulate", *files, "--capacity=10", "--partitions=12")["policies"][0]["replica_hours"]

    assert replica_hours(quick) < 0.9 * replica_hours(usual)


def test_a_plain_hpa_gets_it_too(group, tmp_path):
    done = group.init("--quick-scale-in", "--hpa", "--values", tmp_path / "values.yaml")
    assert spec_of(done)["behavior"]["scaleDown"]["stabilizationWindowSeconds"] == 60


def test_an_existing_behavior_stays(group, tmp_path):
    (tmp_path / "hpa.json").write_text(json.dumps(HPA))
    done = group.init("--quick-scale-in", "--from-hpa", tmp_path / "hpa.json")
    assert behavior_of(done) == HPA["spec"]["behavior"] and "--quick-scale-in is not applied" in done.stdout
