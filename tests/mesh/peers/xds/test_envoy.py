"""A stock Envoy takes its clusters and endpoints from `gantry xds`, and carries RocketMQ traffic as a TCP proxy."""

import json

import pytest
from ads_client import CLUSTER, AdsClient
from control_plane import ControlPlane, http_get, wait_until
from support import gantry, ports, wire
from support.codes import SEND_MESSAGE_V2
from support.process import Process

pytestmark = pytest.mark.long


def port_of(address):
    return address.rpartition(":")[2]


def send(address):
    fields = {"a": "test", "b": "orders", "c": "TBW102", "d": "4", "e": "0", "f": "0", "g": "0", "h": "0"}
    return wire.call(address, SEND_MESSAGE_V2, fields, b"through Envoy")


@pytest.mark.parametrize("api_type", ["DELTA_GRPC", "GRPC"])
def test_envoy_follows_a_broker_to_its_new_address(envoy, cleanup, tmp_path, api_type):
    broker = gantry.Broker(gantry.path(), tmp_path / "data")
    cleanup.callback(broker.stop)
    gantry.command("topic", "create", "orders", "-n", broker.namesrv)
    routes = tmp_path / "routes.yaml"
    routes.write_text("routes: [{name: all, match: {}, to: [{cluster: default, weight: 7}]}]")
    plane = cleanup.enter_context(ControlPlane("-n", broker.namesrv, "--config", routes))
    proxy = cleanup.enter_context(AdsClient(plane.address))
    proxy.expect("orders", "weight", [7])
    (layout,) = proxy.resources[CLUSTER]

    # The example, plus a topic's endpoints, which a wildcard subscription does not cover.
    listener, admin = ports.free_address(), ports.free_address()
    text = (
        (gantry.ROOT / "examples/mesh/envoy.yaml").read_text().replace("api_type: DELTA_GRPC", f"api_type: {api_type}")
    )
    for port, address in {18000: plane.address, 20911: listener, 19901: admin}.items():
        text = text.replace(f"port_value: {port}", f"port_value: {port_of(address)}")
    text += f"    - {{name: {layout}, type: EDS, eds_cluster_config: {{eds_config: {{ads: {{}}}}}}}}\n"
    process = Process([envoy, "--config-yaml", text, "--concurrency", "1", "--disable-hot-restart"])
    cleanup.callback(process.stop)
    cleanup.callback(lambda: print(process.tail()))

    def expect_endpoints(address):
        def endpoint_ports():
            clusters = json.loads(http_get(admin, "/clusters?format=json")[1])["cluster_statuses"]
            return {
                cluster["name"]: host["address"]["socket_address"]["port_value"]
                for cluster in clusters
                for host in cluster.get("host_statuses", [])
                if cluster["name"] != "gantry-xds"
            }

        expected = dict.fromkeys(["rocketmq-brokers", "broker/broker-a", layout], int(port_of(address)))
        wait_until(lambda: endpoint_ports() == expected)

    expect_endpoints(broker.broker)
    assert wait_until(lambda: send(listener)).fields["queueOffset"] == "0"
    broker.stop()
    moved = gantry.Broker(gantry.path(), tmp_path / "data", namesrv_port=port_of(broker.namesrv))
    cleanup.callback(moved.stop)
    expect_endpoints(moved.broker)
    assert wait_until(lambda: send(listener)).fields["queueOffset"] == "1"

    def states():
        (stream,) = plane.json("/proxies?node=envoy")["proxies"]
        return [stream["resources"][kind]["state"] for kind in ("cluster", "endpoints")]

    wait_until(lambda: states() == ["acked", "acked"])
    for kind in ("cluster", "endpoints"):
        assert plane.metric(f'gantry_xds_nacks_total{{type="{kind}"}}') == 0
    assert "init_fetch_timeout: 1" not in http_get(admin, "/stats")[1]
