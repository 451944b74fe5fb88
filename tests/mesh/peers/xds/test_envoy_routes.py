"""Routes in Envoy's format serve only the topics that they list, at a proxy and at a control plane."""

import json

import pytest
from control_plane import ControlPlane, wait_until
from proxy_support import OK, TOPIC_NOT_EXIST, Broker, XdsProxy
from support import gantry, wire
from support.codes import PULL_MESSAGE

IMPLIED = ["%RETRY%billing", "%DLQ%billing", "DefaultCluster_REPLY_TOPIC", "rmq_sys_TRACE_DATA_eu"]


@pytest.fixture
def broker(cleanup, tmp_path):
    started = Broker(cleanup, tmp_path, "a")
    for topic in "orders", "payroll", *IMPLIED[:2]:
        started.create(topic)
    return started


def write_routes(path, *matches):
    path.write_text(json.dumps({"routes": [{"match": it, "route": {"cluster": "default"}} for it in matches]}))
    return path


@pytest.mark.parametrize("uses_xds", [False, True])
def test_an_unlisted_topic_is_rejected_until_a_route_matches_it(cleanup, broker, tmp_path, uses_xds):
    listed = {"topic": {"exact": "orders"}}
    source = "--namesrv", broker.namesrv, "--config", write_routes(tmp_path / "envoy.json", listed)
    if uses_xds:
        source = "--xds", cleanup.enter_context(ControlPlane(*source)).address
    proxy = XdsProxy(cleanup, *source)

    assert {proxy.lookup(topic).code for topic in ("orders", "TBW102", *IMPLIED[:2])} == {OK}
    assert proxy.send("orders", "a").code == OK
    for topic in "payroll", "new":
        assert (proxy.lookup(topic).code, proxy.send(topic, "a").code != OK) == (TOPIC_NOT_EXIST, True)
    assert broker.stored("payroll") == 0

    write_routes(tmp_path / "envoy.json", listed, {})
    wait_until(lambda: proxy.send("payroll", "a").code == OK)


def test_requests_that_skip_the_lookup_are_rejected_too(cleanup, broker, tmp_path):
    routes = write_routes(tmp_path / "envoy.json", {"topic": {"exact": "orders"}})
    proxy = XdsProxy(cleanup, "--namesrv", broker.namesrv, "--config", routes)
    pull = {"topic": "payroll", "consumerGroup": "g", "queueId": "0", "queueOffset": "0"}

    for response in wire.call(proxy.address, PULL_MESSAGE, pull), proxy.send("payroll", "a"):
        assert (response.code, "match: {}" in response.remark) == (TOPIC_NOT_EXIST, True)
    assert not [topic for topic in IMPLIED if "Envoy" in (proxy.lookup(topic).remark or "")]
    assert (
        "(unlisted topics)"
        in gantry.command("explain", "route", "--admin", proxy.admin, "--topic", "payroll", check=False).stdout
    )
