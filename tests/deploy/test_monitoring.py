"""The charts' alerts under promtool, and the dashboards' queries against a Prometheus that scrapes every role."""

import contextlib
import json
import re
import socket
import urllib.parse
import urllib.request

import pytest
import yaml
from alert_rules import assert_rules_pass, rules_file
from support import api_server, gantry, ports, wire
from support.process import Process
from support.scaler_calls import ScalerClient
from support.waiting import eventually

ROOT = gantry.ROOT
ROLES = ["scaler", "proxy", "xds", "controller"]
# Series that appear only after a failover.
ABSENT_HERE = {"gantry_controller_master_changes_total"}
# Only with TLS. tests/failover/peers/controller/test_controller_operations.py reads it from a real process.
EXPIRY = "gantry_certificate_expiry_timestamp_seconds"

# Alert: ({series: (healthy values, faulty values)}, labels of the alert). One value a minute, in promtool's notation.
ON, OFF = ("1x60", "0x60"), ("0x60", "1x60")
CASES = {
    **{f"Gantry{role.title()}Down": ({"up{}": ON, 'up{instance="b"}': ("0x60", "0x60")}, {}) for role in ROLES},
    # The error came before the first scrape, so the counter never rises.
    **{f"Gantry{role.title()}InternalError": ({"gantry_internal_errors_total{}": OFF}, {}) for role in ROLES},
    **{f"Gantry{r.title()}CertificateExpiring": ({EXPIRY + "{}": ("9000000x60", "90000x60")}, {}) for r in ROLES},
    "GantryControllerSlaveLacksMetadata": ({"gantry_controller_slaves_lacking_metadata{}": OFF}, {}),
    "GantryControllerQueueMismatch": ({"gantry_controller_slaves_with_mismatched_queues{}": OFF}, {}),
    "GantryControllerSetStalled": ({"gantry_controller_sets_stalled{}": OFF}, {}),
    "GantryControllerMessagesLost": ({"gantry_controller_short_log_elected{}": OFF}, {}),
    "GantryControllerStateOutOfDate": ({"gantry_controller_sets_behind_brokers{}": OFF}, {}),
    "GantryScalerTriggerFailing": (
        {
            'gantry_scaler_trigger_errors_total{name="a"}': ("0+1x60", "0+4x60"),
            'gantry_scaler_trigger_questions_total{name="a"}': ("0+4x60", "0+4x60"),
        },
        {"name": "a"},
    ),
    # KEDA polls one replica, so the other always finds the object silent.
    "GantryScalerObjectNotPolled": (
        {
            'gantry_scaler_object_silent{name="a"}': OFF,
            'gantry_scaler_object_silent{name="a",instance="b"}': ("1x60", "1x60"),
        },
        {"name": "a"},
    ),
    "GantryScalerMetricMissing": ({'gantry_scaler_object_metric_missing{name="a"}': OFF}, {"name": "a"}),
    "GantryScalerScaleInBlocked": (
        {'gantry_scaler_trigger_scale_in_blocked{name="a"}': ("0x80", "1x80")},
        {"name": "a"},
    ),
    "GantryScalerPartMissing": ({'gantry_scaler_trigger_part_missing{name="a"}': OFF}, {"name": "a"}),
    "GantryScalerBacklogGrowing": (
        {
            'gantry_scaler_trigger_lag_messages{name="a"}': ("9000-100x60", "2000+100x60"),
            'gantry_scaler_trigger_lag_threshold_messages{name="a"}': ("100x60", "100x60"),
        },
        {"name": "a"},
    ),
    "GantryScalerDelayTargetMissed": (
        {
            'gantry_scaler_trigger_target_missed{name="a"}': OFF,
            'gantry_scaler_trigger_target_missed{name="a",instance="b"}': ("0x60", "0x60"),
        },
        {"name": "a"},
    ),
    "GantryProxyClusterUnreachable": ({'gantry_proxy_cluster_reachable{cluster="a"}': ON}, {"cluster": "a"}),
    "GantryProxyBrokerUnresponsive": (
        {
            'gantry_proxy_broker_ejected{broker_address="a"}': ("0x60", "0x60"),
            'gantry_proxy_broker_hangs{broker_address="a"}': OFF,
        },
        {"broker_address": "a"},
    ),
    "GantryProxyRequestsFailing": (
        {
            'gantry_proxy_failures_total{request="SEND_MESSAGE_V2"}': ("0+1x60", "0+10x60"),
            'gantry_proxy_requests_total{request="SEND_MESSAGE_V2"}': ("0+100x60", "0+100x60"),
        },
        {},
    ),
    "GantryProxyConsumersFailing": (
        {'gantry_proxy_failures_total{request="PULL_MESSAGE",topic="a"}': ("0x30 100x30", "0+3x60")},
        {"topic": "a"},
    ),
    "GantryProxyGroupNotConverted": (
        {'gantry_proxy_pop_objections{group="a",reason="order"}': OFF},
        {"group": "a", "reason": "order"},
    ),
    "GantryProxyPopWindowWidened": (
        {'gantry_proxy_pop_widened_windows_total{group="a"}': ("0 1x59", "0x40 1x20")},
        {"group": "a"},
    ),
    "GantryProxyConnectionsRefused": ({"gantry_proxy_connections_refused_total{}": ("5x60", "0+1x60")}, {}),
    "GantryProxyConfigInvalid": ({"gantry_proxy_config_valid{}": ON}, {}),
    "GantryProxyUsersUnchecked": ({"gantry_proxy_acl_unchecked{}": OFF}, {}),
    "GantryXdsNameServersDown": ({'gantry_xds_name_servers_up{cluster="a"}': ON}, {"cluster": "a"}),
    "GantryXdsUpdatesRejected": (
        {
            'gantry_xds_ack_state_streams{state="nacked"}': OFF,
            'gantry_xds_ack_state_streams{state="acked"}': ("3x60", "2x60"),
        },
        {},
    ),
    "GantryXdsConfigInvalid": ({"gantry_xds_config_valid{}": ON}, {}),
    "GantryControllerNoLeader": (
        {"gantry_controller_leader_known{}": ON, 'gantry_controller_leader_known{instance="b"}': ("0x60", "0x60")},
        {},
    ),
    "GantryControllerMemberDown": ({'gantry_controller_member_alive{member="n1"}': ON}, {"member": "n1"}),
    "GantryControllerDiskStalled": ({"gantry_controller_raft_silent_seconds{}": ("0.1x60", "0+60x60")}, {}),
    "GantryControllerSetWithoutMaster": (
        {'gantry_controller_sets{state="no_master"}': OFF, "gantry_controller_ready{}": ("1x60", "1x60")},
        {},
    ),
    "GantryControllerSetDegraded": (
        {'gantry_controller_sets{state="degraded"}': OFF, "gantry_controller_ready{}": ("1x60", "1x60")},
        {},
    ),
    "GantryControllerBrokersUnknown": (
        {"gantry_controller_unknown_brokers{}": OFF, "gantry_controller_import_pending{}": ("0x60", "0x60")},
        {},
    ),
}


def rules_of(role):
    return yaml.safe_load(rules_file(role).read_text())["groups"][0]["rules"]


def promtool_case(rule, is_faulty):
    series, labels = CASES[rule["alert"]]
    inputs = [
        {"series": name.replace("{", '{job="gantry",'), "values": values[is_faulty]} for name, values in series.items()
    ]
    alert = {"alertname": rule["alert"], "alertstate": "firing", **rule["labels"], **labels}
    matchers = ",".join(f'{name}="{value}"' for name, value in alert.items())
    expected = [{"labels": f"ALERTS{{{matchers}}}", "value": 1}] if is_faulty else []
    eval_time = "70m" if rule.get("for") == "1h" else "50m"
    check = {"expr": f'ALERTS{{alertname="{rule["alert"]}"}}', "eval_time": eval_time, "exp_samples": expected}
    return {"interval": "1m", "input_series": inputs, "promql_expr_test": [check]}


@pytest.mark.parametrize("role", ROLES)
def test_each_alert_fires_for_its_fault_and_not_otherwise(role, tmp_path):
    tests = [promtool_case(rule, is_faulty) for rule in rules_of(role) for is_faulty in (False, True)]
    assert_rules_pass(role, tests, tmp_path)


def read_trigger(scaler, namesrv, **changes):
    options = {"nameServers": namesrv, "topic": "orders", "consumerGroup": "workers", "lagThreshold": "2"}
    options |= {"lagSecondsThreshold": "30", "offsetResetPolicy": "earliest"} | changes
    eventually(lambda: socket.create_connection(scaler.rsplit(":", 1)).close() is None, "a listening scaler")
    with ScalerClient(scaler, "shop") as client:
        result = client.active("orders", options)
    assert isinstance(result, bool), result


def scaled_object(name, namesrv, interval_s=30):
    options = {"scalerAddress": "gantry-scaler.gantry-system:6000", "nameServers": namesrv, "topic": "orders"}
    options |= {"consumerGroup": name, "offsetResetPolicy": "latest", "replicaCapacity": "5"}
    options |= {"targetDelaySeconds": "1m"}
    spec = {"scaleTargetRef": {"name": name}, "pollingInterval": interval_s}
    spec["triggers"] = [{"type": "external", "metadata": options}]
    metadata = {"name": name, "namespace": "shop", "annotations": {"gantry/hpa-sync-period": "1s"}}
    return {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": metadata, "spec": spec}


@pytest.fixture(scope="module")
def query(binary, tmp_path_factory):
    """Evaluates PromQL over the series of one process of each role. The job is the role's name."""
    directory = tmp_path_factory.mktemp("monitoring")
    metrics = {role: ports.free_address() for role in ROLES}
    scaler, xds, controller, prometheus = (ports.free_address() for _ in range(4))
    jobs = [
        {
            "job_name": role,
            "scrape_interval": "1s",
            "static_configs": [{"targets": [address], "labels": {"namespace": "ops"}}],
        }
        for role, address in metrics.items()
    ]
    (directory / "prometheus.json").write_text(json.dumps({"scrape_configs": jobs}))
    with contextlib.ExitStack() as stack:
        broker = gantry.Broker(binary, directory / "broker")
        stack.callback(broker.stop)
        gantry.command("topic", "create", "orders", "--namesrv", broker.namesrv)
        kubeconfig = stack.enter_context(api_server.serving(directory, [scaled_object("orders", broker.namesrv, 3600)]))
        (directory / "scaler.yaml").write_text(json.dumps({"observe": [scaled_object("trial", broker.namesrv)]}))
        watching = ["--config", directory / "scaler.yaml", "--kubeconfig", kubeconfig, "--http", "127.0.0.1:0"]
        for command in (
            [binary, "scaler", "--grpc-listen", scaler, "--metrics-listen", metrics["scaler"], *watching],
            [binary, "xds", "--namesrv", broker.namesrv, "--listen", xds, "--admin-listen", metrics["xds"]],
            [
                binary,
                "controller",
                "--peers",
                f"n0-{controller}",
                "--data",
                directory / "raft",
                "--http",
                metrics["controller"],
            ],
            [
                "prometheus",
                f"--config.file={directory}/prometheus.json",
                f"--web.listen-address={prometheus}",
                f"--storage.tsdb.path={directory}/tsdb",
            ],
        ):
            stack.callback(Process(command).stop)
        options = ("--admin-listen", metrics["proxy"], "--pull-via-pop", "converted")
        proxy = stack.enter_context(gantry.Proxy(binary, broker.namesrv, *options))
        gantry.command("send", "--namesrv", proxy.address, "--topic", "orders", "--count", 9)
        gantry.command("consume", "--namesrv", proxy.address, "--topic", "orders", "--group", "reader", "--count", 9)
        read_trigger(scaler, broker.namesrv)

        def evaluate(expression):
            # A delay target without lag. Its late share needs several readings.
            timely = {"consumerGroup": "timely", "offsetResetPolicy": "latest", "targetDelaySeconds": "10"}
            if "gantry_scaler" in expression:
                read_trigger(scaler, broker.namesrv, **timely)
            url = f"http://{prometheus}/api/v1/query?{urllib.parse.urlencode({'query': expression})}"
            with urllib.request.urlopen(url, timeout=30) as response:
                return json.load(response)["data"]["result"]

        yield evaluate


def dashboard_targets(role):
    dashboard = json.loads((ROOT / f"deploy/grafana/gantry-{role}.json").read_text())
    for panel in dashboard["panels"]:
        for target in panel["targets"]:
            expression = (
                target["expr"].replace("$job", role).replace("$instance", ".*").replace("$__rate_interval", "1m")
            )
            yield panel["title"], expression, re.findall(r"{{(\w+)}}", target["legendFormat"])


@pytest.mark.parametrize("role", ROLES)
def test_every_panel_has_data_with_the_labels_of_its_legend(query, role):
    for title, expression, legend in dashboard_targets(role):
        if any(name in expression for name in ABSENT_HERE):
            assert wire.wait_until(lambda expression=expression: query(expression) == [], 60, title)
            continue
        found = wire.wait_until(lambda expression=expression: query(expression), 60, title)
        assert found[0]["metric"].keys() >= set(legend), title


def test_the_scalers_dashboard_shows_the_backlog_under_the_workloads_name(query):
    expressions = {title: expression for title, expression, _ in dashboard_targets("scaler")}

    (lag,) = wire.wait_until(
        lambda: [one for one in query(expressions["Lag"]) if one["metric"]["name"] != "trial"], 60, "the lag"
    )

    assert (lag["metric"]["namespace"], lag["metric"]["name"], lag["value"][1]) == ("shop", "orders", "9")


@pytest.mark.parametrize("role", ROLES)
def test_alerts_select_real_series_and_are_silent_on_a_healthy_system(query, role):
    for rule in rules_of(role):
        expression = rule["expr"].replace('job="gantry"', f'job="{role}"')
        for selector in re.findall(r"\w+\{[^}]*\}", expression):
            # An objection has a series only while it lasts. tests/mesh/peers/pull_via_pop/test_check.py reads those.
            if not selector.startswith(EXPIRY) and not selector.startswith("gantry_proxy_pop_objections"):
                wire.wait_until(lambda selector=selector: query(selector), 60, selector)
        wire.wait_until(lambda expression=expression: query(expression) == [], 60, f"silence of {rule['alert']}")
