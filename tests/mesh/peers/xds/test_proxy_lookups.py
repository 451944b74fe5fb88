"""Route lookups through `gantry proxy --xds` that a name server answers in a special way."""

import json

import pytest
from control_plane import ControlPlane, FakeNameServer, wait_until
from proxy_support import OK, Broker, XdsProxy
from support import wire
from support.codes import GET_ROUTEINFO_BY_TOPIC


class ZonedNameServer(FakeNameServer):
    """Each broker is in the zone of its own name."""

    def respond(self, request):
        code, content = super().respond(request)
        for broker in [*(content or {}).get("brokerAddrTable", {}).values(), *(content or {}).get("brokerDatas", [])]:
            broker["zoneName"] = broker["brokerName"]
        return code, content


@pytest.mark.parametrize(
    ("mode", "zone", "expected"),
    [("true", "East", ["east", "orphan"]), ("false", "east", ["east", "orphan", "west"]), ("true", "x", ["orphan"])],
)
def test_a_client_in_zone_mode_sees_its_zone_and_brokers_without_master(cleanup, mode, zone, expected):
    names = cleanup.enter_context(ZonedNameServer())
    names.brokers = {"east": {"0": names.address}, "west": {"0": names.address}, "orphan": {"1": names.address}}
    names.topics = {"t": dict.fromkeys(names.brokers, 4)}
    plane = cleanup.enter_context(ControlPlane("--namesrv", names.address))
    proxy = XdsProxy(cleanup, "--xds", plane.address)
    fields = {"topic": "t", "__ZONE_MODE": mode, "__ZONE_NAME": zone}
    route = json.loads(wire.call(proxy.address, GET_ROUTEINFO_BY_TOPIC, fields, timeout_s=30).body)
    for table in ("brokerDatas", "queueDatas"):
        assert sorted(entry["brokerName"] for entry in route[table]) == expected


def test_a_topic_without_permissions_keeps_its_route(cleanup, tmp_path):
    broker = Broker(cleanup, tmp_path, "a")
    broker.create("closed", perm=0)
    plane = cleanup.enter_context(ControlPlane("--namesrv", broker.namesrv))
    proxy = XdsProxy(cleanup, "--xds", plane.address)
    wait_until(lambda: proxy.lookup("closed").code == OK, "route")
    assert [queues["perm"] for queues in json.loads(proxy.lookup("closed").body)["queueDatas"]] == [0]
