"""The scaler's alerts notice one bad trigger, and the commands that they advise name its cause."""

import contextlib
import os
import re
import shlex
import subprocess
import urllib.request

import pytest
import yaml
from alert_rules import assert_rules_pass
from support import api_server, gantry
from support.scaler_calls import Scaler
from support.waiting import eventually
from test_chart_names import helm  # noqa: F401

CHART = gantry.ROOT / "deploy/helm/gantry-scaler"
ERRORS, REQUESTS = "gantry_scaler_trigger_errors_total", "gantry_scaler_trigger_questions_total"
BLOCKED = "gantry_scaler_trigger_scale_in_blocked"
OBJECT = "{{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.name }}"


def counters(labels, errors, requests):
    return [(ERRORS, labels, errors), (REQUESTS, labels, requests)]


HEALTHY = counters('topics="a"', "0x120", "0+6x120")
# The series with one value a minute, and the alerts that fire after 100 minutes.
CASES = {
    "one of two triggers fails": (HEALTHY + counters('topics="b"', "0+6x120", "0+6x120"), ["TriggerFailing"]),
    "a query fails beside a topic": (HEALTHY + counters('subject="up"', "0+6x120", "0+6x120"), ["TriggerFailing"]),
    "a trigger was removed": (HEALTHY + counters('topics="b"', "50x120", "50x120"), []),
    "a spare replica fails its few requests": (
        HEALTHY + counters('topics="a",instance="b",node="b"', "0+1x120", "0+1x120"),
        [],
    ),
    "blocked with one complete reading": ([(BLOCKED, 'topics="a"', "1x70 0 1x50")], ["ScaleInBlocked"]),
    "blocked while KEDA changes replicas": (
        [(BLOCKED, 'instance="a"', "1x70 stale"), (BLOCKED, 'instance="b"', "_x71 1x50")],
        ["ScaleInBlocked"],
    ),
    "blocked for half an hour": ([(BLOCKED, 'topics="a"', "0x70 1x50")], []),
    "a burst in every fourth minute": ([(BLOCKED, 'topics="a"', "1 0 0 0 " * 30)], []),
}


@pytest.mark.parametrize("case", CASES)
def test_only_a_lasting_fault_fires(case, tmp_path):
    series, alerts = CASES[case]
    inputs = [
        {"series": f'{name}{{job="gantry",name="mailer",{labels}}}', "values": values.strip()}
        for name, labels, values in series
    ]
    check = {
        "expr": 'count by (alertname) (ALERTS{alertstate="firing",name="mailer"})',
        "eval_time": "100m",
        "exp_samples": [{"labels": f'{{alertname="GantryScaler{alert}"}}', "value": 1} for alert in alerts],
    }
    test = {"interval": "1m", "input_series": inputs, "promql_expr_test": [check]}
    assert_rules_pass("scaler", [test], tmp_path)


def install(helm, release, namespace, *values):  # noqa: F811
    """Renders the README's install with alerts. Returns the Deployment, and the commands in each alert."""
    settings = [f"--set={value}" for value in ("serviceMonitor.enabled=true", "prometheusRule.enabled=true", *values)]
    command = [helm, "template", release, CHART, "-n", namespace, *settings]
    objects = {it["kind"]: it for it in yaml.safe_load_all(subprocess.check_output(command)) if it}
    advice = {}
    for rule in objects["PrometheusRule"]["spec"]["groups"][0]["rules"]:
        parts = rule["annotations"]["description"].split("`")
        assert not re.search(r"\b(gantry|kubectl|helm) |Events", " ".join(parts[::2])), "advice that is not tested"
        advice[rule["alert"]] = parts[1::2]
    return objects["Deployment"], advice


def run_in_pod(deployment, advised, workload):
    """Does what `kubectl exec` would: it runs the command with the container's variables."""
    words = shlex.split(advised.replace(OBJECT, workload))
    name, namespace = (deployment["metadata"][key] for key in ("name", "namespace"))
    assert words[:6] == ["kubectl", f"--namespace={namespace}", "exec", f"deploy/{name}", "--", "gantry"]
    [container] = deployment["spec"]["template"]["spec"]["containers"]
    variables = {it["name"]: it["value"] for it in container["env"] if "value" in it}
    return subprocess.run([gantry.path(), *words[6:]], env=os.environ | variables, capture_output=True, text=True)


def workload(name, minimum):
    """A ScaledObject and its HPA, which has eight replicas and lacks a metric."""
    spec = {"scaleTargetRef": {"name": name}, "minReplicaCount": minimum, "maxReplicaCount": 20}
    failing = {"type": "ScalingActive", "status": "False", "reason": "FailedGetExternalMetric", "message": "no metric"}
    hpa = {"metadata": {"namespace": "shop", "name": f"keda-hpa-{name}"}, "spec": {"maxReplicas": 20}}
    hpa["status"] = {"currentReplicas": 8, "desiredReplicas": 0, "conditions": [failing]}
    return {"metadata": {"namespace": "shop", "name": name}, "spec": spec}, hpa


@pytest.fixture(scope="module")
def scaler(binary, tmp_path_factory):
    """`mailer` has a trigger with a wrong topic. The other workloads miss a broker."""
    directory = tmp_path_factory.mktemp("alerts")
    minimums = {"mailer": 1, "held": 1, "at-minimum": 8, "growing": 1}
    objects, hpas = zip(*(workload(*entry) for entry in minimums.items()), strict=True)
    with contextlib.ExitStack() as stack:
        broker = gantry.Broker(binary, directory / "broker")
        stack.callback(broker.stop)
        gantry.command("send", "--namesrv", broker.namesrv, "--topic", "mails", "--count", 12)
        kubeconfig = stack.enter_context(api_server.serving(directory, objects, hpas=hpas))
        running = stack.enter_context(Scaler("--kubeconfig", kubeconfig))
        running.namespace = "shop"
        trigger = {"nameServers": broker.namesrv, "topic": "mails", "consumerGroup": "workers", "lagThreshold": 100}
        bounded = trigger | {"expectedBrokers": "broker-lost", "allowIdleConsumers": "true"}

        def poll():
            running.value("mailer", trigger)
            running.value("mailer", trigger | {"topic": "mials"})
            running.value("held", bounded)
            running.value("at-minimum", bounded)
            running.value("growing", bounded | {"lagThreshold": 1})
            return "8 of" in gantry.command("explain", "shop/held", "--http", running.dashboard).stdout

        eventually(poll, "the HPAs")
        poll()
        yield running


def test_only_a_workload_that_could_shrink_counts_as_blocked(scaler):
    with urllib.request.urlopen(f"http://{scaler.metrics}/metrics", timeout=30) as response:
        found = re.findall(rf'(?m)^{BLOCKED}\{{.*?,name="([^"]+)".*\}} (\d)$', response.read().decode())
    assert dict(found) == {"mailer": "0", "held": "1", "at-minimum": "0", "growing": "0"}


@pytest.mark.parametrize(("release", "namespace"), [("gantry-scaler", "gantry-system"), ("second", "tools")])
def test_each_advised_command_works_as_written(helm, scaler, release, namespace):  # noqa: F811
    deployment, advice = install(helm, release, namespace, f"page.port={scaler.dashboard.rpartition(':')[2]}")
    causes = {
        "GantryScalerTriggerFailing": ("shop/mailer", "topic mials"),
        "GantryScalerScaleInBlocked": ("shop/held", "broker-lost"),
        "GantryScalerPartMissing": ("shop/held", "broker-lost"),
        "GantryScalerBacklogGrowing": ("shop/growing", "1..20 allowed"),
        "GantryScalerDelayTargetMissed": ("shop/growing", "12 replicas"),
    }
    assert {alert for alert, commands in advice.items() if commands} == set(causes)
    for alert, (name, cause) in causes.items():
        [command] = advice[alert]
        done = run_in_pod(deployment, command, name)
        assert done.returncode == 0, done.stderr
        assert cause in done.stdout
        assert "8 of 8 replicas wanted" in done.stdout


def test_without_the_dashboard_the_command_says_how_to_get_it(helm, binary):  # noqa: F811
    deployment, advice = install(helm, "gantry-scaler", "gantry-system", "page.enabled=false", "state.enabled=false")
    done = run_in_pod(deployment, advice["GantryScalerTriggerFailing"][0], "shop/mailer")
    assert done.returncode == 1
    assert "page.enabled=true" in done.stderr
