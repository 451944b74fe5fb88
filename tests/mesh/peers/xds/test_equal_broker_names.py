"""Two clusters whose brokers have one name, at a proxy and at a control plane."""

import json

import pytest
from control_plane import ControlPlane, FakeNameServer, http_get, wait_until
from proxy_support import OK, QUEUES, Broker, XdsProxy
from support import gantry, ports

pytestmark = pytest.mark.parametrize("role", ["proxy", "xds"])


@pytest.fixture
def twins(cleanup, tmp_path):
    both = [Broker(cleanup, tmp_path / cluster, "a") for cluster in ("blue", "green")]
    for broker in both:
        broker.create("orders")
    return both


def write_clusters(path, **clusters):
    path.write_text(json.dumps({"clusters": clusters}))
    return path


def serve(cleanup, role, *options):
    """The proxy that clients use, and the server that reads the file."""
    plane = cleanup.enter_context(ControlPlane(*options)) if role == "xds" else None
    proxy = XdsProxy(cleanup, *(("--xds", plane.address) if plane else options))
    return proxy, plane or proxy


def test_the_start_fails_unless_the_operator_allows_it(cleanup, tmp_path, twins, role):
    file = write_clusters(tmp_path / "mesh.json", blue=twins[0].namesrv, green=twins[1].namesrv)

    done = gantry.command(role, "--config", file, "--listen", ports.free_address(), check=False)
    assert (done.returncode, "--allow-equal-broker-names" in done.stderr) == (2, True)

    proxy, _ = serve(cleanup, role, "--config", file, "--allow-equal-broker-names")
    assert proxy.send("orders", "a").code == OK
    assert [broker.stored("orders") for broker in twins] == [1, 0]


def test_one_broker_may_register_in_both_clusters(cleanup, tmp_path, twins, role):
    other = cleanup.enter_context(FakeNameServer({"a": {0: twins[0].broker}}, {"orders": {"a": QUEUES}}))
    file = write_clusters(tmp_path / "mesh.json", old=twins[0].namesrv, new=other.address)
    proxy, _ = serve(cleanup, role, "--config", file)
    assert proxy.send("orders", "a").code == OK


def test_a_reload_is_undone(cleanup, tmp_path, twins, role):
    file = write_clusters(tmp_path / "mesh.json", green=twins[1].namesrv)
    proxy, server = serve(cleanup, role, "--config", file)
    assert proxy.send("orders", "a").code == OK

    write_clusters(file, blue=twins[0].namesrv, green=twins[1].namesrv)
    wait_until(lambda: f"\ngantry_{role}_config_valid 0" in http_get(server.admin, "/metrics")[1])
    wait_until(lambda: "is undone" in server.process.tail())
    assert proxy.send("orders", "a").code == OK
    assert [broker.stored("orders") for broker in twins] == [0, 2]

    write_clusters(file, green=twins[1].namesrv)
    wait_until(lambda: f"\ngantry_{role}_config_valid 1" in http_get(server.admin, "/metrics")[1])


def test_a_broker_that_appears_later_does_not_take_the_name(cleanup, tmp_path, twins, role):
    first = cleanup.enter_context(FakeNameServer({"z": {0: twins[0].namesrv}}))
    file = write_clusters(tmp_path / "mesh.json", blue=first.address, green=twins[1].namesrv)
    proxy, server = serve(cleanup, role, "--config", file)
    assert proxy.send("orders", "a").code == OK

    first.brokers["a"], first.topics["orders"] = {0: twins[0].broker}, {"a": QUEUES}
    wait_until(lambda: '"a" of cluster blue is hidden' in server.process.tail())

    assert proxy.send("orders", "a").code == OK
    assert [broker.stored("orders") for broker in twins] == [0, 2]
