"""The cron source, scraped pod metrics, and the scaler's configuration of sources."""

import datetime
import json
import re
import zoneinfo

import pytest

CUSTOM_API = "custom.metrics.k8s.io/v1beta2"


def cron(start_in_hours, end_in_hours):
    hour = datetime.datetime.now(zoneinfo.ZoneInfo("Asia/Tokyo")).hour
    start, end = (f"0 {(hour + offset) % 24} * * *" for offset in (start_in_hours, end_in_hours))
    return {"source": "cron", "timezone": "Asia/Tokyo", "start": start, "end": end, "desiredReplicas": "3"}


def test_cron(start_scaler):
    scaler = start_scaler({"metrics": [{"name": "office-hours", "metadata": cron(0, 2)}]})
    assert scaler.target(cron(0, 2)) == 1
    assert (scaler.value(cron(0, 2), "replicas"), scaler.active(cron(0, 2))) == (3, True)
    assert (scaler.value(cron(2, 4), "replicas"), scaler.active(cron(2, 4))) == (0, False)
    assert scaler.api("external.metrics.k8s.io/v1beta1/namespaces/shop/office-hours")["items"][0]["value"] == "3"
    assert "differs from start" in scaler.value(cron(0, 2) | {"start": "0 6 * * *", "end": "0 6 * * *"})
    for zone in ("Mars/Olympus", "Asia", "Asia/../UTC", "/usr/share/zoneinfo/UTC"):
        assert "timezone: expected a time zone" in scaler.value(cron(0, 2) | {"timezone": zone})


def test_scraped_pod_metrics(start_scaler, pages, eventually):
    def pod(name, text, app="words"):
        pages.texts[f"/{name}"] = text
        annotations = {"prometheus.io/port": str(pages.server_port), "prometheus.io/path": f"/{name}"}
        metadata = {"name": name, "namespace": "shop", "labels": {"app": app}, "annotations": annotations}
        return {"metadata": metadata, "status": {"phase": "Running", "podIP": "127.0.0.1"}}

    pods = [
        pod("busy", 'records_lag{topic="a",} 30.0\nrecords_lag{topic="b",} 12.0\n'),
        pod("idle", 'records_lag{topic="a",} 0.0\n'),
        pod("starting", 'records_lag{topic="a",} NaN\n'),
        pod("broken", None),
        pod("other", "records_lag 5\n", app="other"),
    ]
    pages.texts["/api/v1/pods"] = json.dumps({"metadata": {"resourceVersion": "1"}, "items": pods})
    metrics = [
        {"name": "records_lag", "namespaces": ["shop"]},
        {"name": "worst", "series": "records_lag", "aggregation": "max"},
    ]
    scaler = start_scaler({"podMetrics": metrics})

    def values(path, namespace="shop", **query):
        response = scaler.api(f"{CUSTOM_API}/namespaces/{namespace}/pods/{path}", labelSelector="app=words", **query)
        return response.get("message") or {item["describedObject"]["name"]: item["value"] for item in response["items"]}

    eventually(lambda: "not known" not in values("*/records_lag"))
    assert values("*/records_lag") == {"busy": "42", "idle": "0"}
    assert values("*/records_lag", metricLabelSelector="topic=b") == {"busy": "12"}
    assert values("busy/worst") == {"busy": "30"}
    assert "NaN" in values("starting/records_lag")
    assert "HTTP status 404" in values("broken/records_lag")
    assert "no running pod" in values("absent/records_lag")
    assert "no metric records_lag for namespace other" in values("*/records_lag", namespace="other")
    assert [resource["name"] for resource in scaler.api(CUSTOM_API)["resources"]] == ["pods/records_lag", "pods/worst"]


def test_rocketmq_lag_is_capped_only_with_a_threshold(start_scaler, spawn_gantry, gantry, eventually, tmp_path):
    log = spawn_gantry("broker", "--namesrv-listen=127.0.0.1:0", "--listen=127.0.0.1:0", f"--data={tmp_path / 'data'}")
    address = eventually(lambda: re.search(r"127\.0\.0\.1:\d+", log.read_text()))[0]
    assert gantry("topic", "create", "orders", "--queues=2", f"--namesrv={address}").returncode == 0
    assert gantry("send", "--topic=orders", "--count=100", f"--namesrv={address}").returncode == 0
    trigger = {"nameServers": address, "topic": "orders", "consumerGroup": "billing"}
    metrics = [{"name": "raw", "metadata": trigger}, {"name": "capped", "metadata": trigger | {"lagThreshold": "5"}}]
    scaler = start_scaler({"metrics": metrics}, rocketmq={"requestTimeout": "10s"})
    for name, value in {"raw": "100", "capped": "10"}.items():
        assert scaler.api(f"external.metrics.k8s.io/v1beta1/namespaces/shop/{name}")["items"][0]["value"] == value


@pytest.mark.parametrize(
    ("config", "error"),
    [
        ("sources: {rabbitmq: {}}", "sources.rabbitmq: expected one of"),
        ("sources: {prometheus: {allowedAddresses: []}}", "at least one item"),
        ("sources: {prometheus: {allowedAddresses: [prom]}}", "expected an address host:port"),
        ("sources: {cron: {exporter: {}}}", "no section exporter"),
        ("credentials: {clusters: {a: {accessKey: k}}}", "secretKey: expected a value"),
        ("metricsApi: {clusters: [{name: a, metadata: {source: cron}}]}", "a source of consumer lag"),
    ],
)
def test_invalid_configuration(gantry, tmp_path, config, error):
    (tmp_path / "scaler.yaml").write_text(config)
    result = gantry("scaler", "--check", "--config", tmp_path / "scaler.yaml")
    assert result.returncode == 2
    assert error in result.stderr
