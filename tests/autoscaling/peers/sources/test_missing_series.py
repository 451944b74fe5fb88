"""A scrape target is lost under a real Prometheus."""

import json

import pytest

QUERY = "sum(waiting_orders)"
LOST = None  # The target responds with an error, and Prometheus marks its series as stale.


def expose(pages, value):
    pages.texts["/metrics"] = value if value is LOST else f"waiting_orders {value}\n"


def is_held(value):
    return 'set ignoreNullValues: "true"' in str(value)


def test_a_busy_trigger_is_unknown_until_its_series_returns(start_scaler, prometheus, pages, eventually):
    scaler, trigger = start_scaler(), prometheus.trigger(QUERY)
    opted_out, idle = trigger | {"ignoreNullValues": "true"}, trigger | {"activationThreshold": "500"}
    expose(pages, 500)
    eventually(lambda: [scaler.value(one) for one in (trigger, opted_out, idle)] == [500] * 3)

    expose(pages, LOST)
    assert is_held(eventually(lambda: (value := scaler.value(trigger)) != 500 and str(value)))
    assert is_held(scaler.active(trigger))
    assert is_held(scaler.value(trigger | {"threshold": "50"}))
    assert [scaler.value(opted_out), scaler.value(idle)] == [0, 0]

    expose(pages, 300)
    eventually(lambda: scaler.value(trigger) == 300)


def test_a_scaler_that_never_read_the_series_finds_it_in_the_history(start_scaler, prometheus, pages, eventually):
    scaler, trigger = start_scaler(), prometheus.trigger(QUERY)
    expose(pages, 700)
    eventually(lambda: scaler.value(prometheus.trigger("sum(waiting_orders offset 16s)")) == 700)  # One step.
    expose(pages, LOST)
    eventually(lambda: scaler.value(prometheus.trigger(f"absent({QUERY})")) == 1)

    assert is_held(scaler.value(trigger))
    for other in ({"ignoreNullValues": "true"}, {"activationThreshold": "700"}, {"query": "sum(never_recorded)"}):
        assert scaler.value(trigger | other) == 0

    expose(pages, 300)
    eventually(lambda: scaler.value(trigger) == 300)


def test_a_server_without_range_queries_still_reads_zero(start_scaler, prometheus, pages):
    pages.texts["/api/v1/query"] = json.dumps({"status": "success", "data": {"resultType": "vector", "result": []}})
    assert start_scaler().value(prometheus.trigger(QUERY, serverAddress=f"http://{pages.address}")) == 0


@pytest.mark.parametrize("last", [0, "NaN"])
def test_a_trigger_that_has_become_idle_stays_at_zero(start_scaler, prometheus, pages, eventually, last):
    scaler, trigger = start_scaler(), prometheus.trigger(QUERY)
    for value, expected in ((500, 500), (last, 0)):
        expose(pages, value)
        eventually(lambda expected=expected: scaler.value(trigger) == expected)

    expose(pages, LOST)
    eventually(lambda: scaler.value(prometheus.trigger(f"absent({QUERY})")) == 1)
    assert (scaler.value(trigger), scaler.active(trigger)) == (0, False)


def workload(name, trigger, directory):
    """Each replica has a file in `directory` while it runs."""
    script = f"file=$(mktemp {directory}/{name}.XXXX); trap 'rm $file; kill $!; exit' TERM; sleep 300 & wait"
    labels = {"app": name}
    pod = {"containers": [{"name": "app", "image": "app", "command": ["sh", "-c", script]}]}
    spec = {
        "replicas": 0,
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": pod},
    }
    yield {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec}
    spec = {"scaleTargetRef": {"name": name}, "pollingInterval": 1, "cooldownPeriod": 3, "triggers": [trigger]}
    metadata = {"name": name, "annotations": {"gantry/hpa-sync-period": "1s"}}
    yield {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": metadata, "spec": spec}


def test_a_busy_workload_keeps_its_size_except_with_kedas_own_type(
    spawn_gantry, prometheus, pages, eventually, tmp_path
):
    options = {"serverAddress": prometheus.url, "query": QUERY, "threshold": "100"}
    ours = {"type": "external", "metadata": options | {"scalerAddress": "scaler:6000", "source": "prometheus"}}
    kedas = {"type": "prometheus", "metadata": options}
    objects = [*workload("ours", ours, tmp_path), *workload("kedas", kedas, tmp_path)]
    (tmp_path / "app.yaml").write_text("\n---\n".join(map(json.dumps, objects)))

    def sizes():
        return [len(list(tmp_path.glob(f"{name}.*"))) for name in ("ours", "kedas")]

    expose(pages, 500)
    spawn_gantry("up", "--file", tmp_path / "app.yaml", "--http=127.0.0.1:0")
    eventually(lambda: sizes() == [5, 5])

    expose(pages, LOST)
    eventually(lambda: sizes()[1] == 0)
    assert sizes() == [5, 0]

    expose(pages, 0)
    eventually(lambda: sizes() == [0, 0])
