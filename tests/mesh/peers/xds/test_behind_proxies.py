"""The proxy's connections pass through another proxy, which accepts every connection and answers HTTP/2 pings."""

import collections
import contextlib
import json
import pathlib
import shutil
import signal
import subprocess
import tempfile
import time

import pytest
from control_plane import ControlPlane, FakeNameServer, http_get, wait_until
from proxy_support import OK, QUEUES, Broker, XdsProxy, create_topic, send_fields, stored_messages
from support import gantry, netns, ports, wire
from support.codes import SEND_MESSAGE_V2
from support.faulty_link import FaultyLink
from support.process import Process

FILTERS = "type.googleapis.com/envoy.extensions.filters."
ISTIO_RULES = """table ip istio {
  chain output {
    type nat hook output priority -100
    meta skuid 1337 return
    ip daddr 127.0.0.0/8 return
    meta l4proto tcp redirect to :15001
  }
}"""


def socket_address(address):
    host, port = address.split(":")
    return {"socket_address": {"address": host, "port_value": int(port)}}


def start_envoy(cleanup, command, address, typed_filter, cluster, **listener):
    chain = {"filters": [{"name": "filter", "typed_config": {"stat_prefix": "test", **typed_filter}}]}
    listener |= {"address": socket_address(address), "filter_chains": [chain]}
    config = {"static_resources": {"listeners": [listener], "clusters": [{"name": "upstream", **cluster}]}}
    process = Process([*command, "--config-yaml", json.dumps(config), "--concurrency", "1", "--disable-hot-restart"])
    cleanup.callback(process.kill)
    process.wait_for(lambda process: "starting main dispatch loop" in "".join(process.err), 60, "start of Envoy")


def start_http2_proxy(cleanup, envoy, servers):
    """As Istio treats a gRPC port. It takes the servers in turn, and never learns that one is dead."""
    route = {"match": {"prefix": "/"}, "route": {"cluster": "upstream", "timeout": "0s"}}
    manager = {
        "@type": FILTERS + "network.http_connection_manager.v3.HttpConnectionManager",
        "stream_idle_timeout": "0s",
        "route_config": {"virtual_hosts": [{"name": "all", "domains": ["*"], "routes": [route]}]},
        "http_filters": [{"name": "router", "typed_config": {"@type": FILTERS + "http.router.v3.Router"}}],
    }
    endpoints = [{"lb_endpoints": [{"endpoint": {"address": socket_address(server)}} for server in servers]}]
    cluster = {"http2_protocol_options": {}, "load_assignment": {"cluster_name": "upstream", "endpoints": endpoints}}
    address = ports.free_address()
    start_envoy(cleanup, [envoy], address, manager, cluster)
    return address


def routes_with_retries(directory):
    path = directory / "retries.yaml"
    path.write_text("routes: [{name: any, retries: 1, to: [{cluster: default}]}]")
    path.chmod(0o644)
    return path


def send_to_both(address, count):
    """Returns how often each response code came."""
    sends = (send_fields("orders", broker, number % QUEUES) for number in range(count) for broker in "ab")
    return collections.Counter(
        wire.call(address, SEND_MESSAGE_V2, fields, b"body", timeout_s=30).code for fields in sends
    )


@pytest.mark.long
@pytest.mark.parametrize("protocol", ["delta", "sotw"])
def test_a_dead_control_plane_behind_an_http2_proxy_is_replaced(envoy, cleanup, tmp_path, protocol):
    broker = Broker(cleanup, tmp_path, "a")
    broker.create("orders")
    planes = [cleanup.enter_context(ControlPlane("-n", broker.namesrv)) for _ in range(2)]
    address = start_http2_proxy(cleanup, envoy, [plane.address for plane in planes])
    proxy = XdsProxy(cleanup, "--xds", address, "--xds-protocol", protocol)
    proxy.wait_for_queues("orders", a=(QUEUES, QUEUES))
    (used,) = (plane for plane in planes if plane.json("/proxies")["proxies"])

    def responses():
        return sum(used.metric(f'gantry_xds_responses_total{{type="{kind}"}}') for kind in ("cluster", "endpoints"))

    before = responses()
    wait_until(lambda: responses() >= before + 2, "two probes")
    assert "control plane unavailable" not in proxy.process.tail()

    used.process.signal(signal.SIGSTOP)  # Just after a probe, which is the worst time.
    cleanup.callback(used.process.signal, signal.SIGCONT)
    stopped = time.monotonic()
    gantry.command("topic", "create", "orders", "--queues", 8, "-n", broker.namesrv)
    proxy.wait_for_queues("orders", a=(8, 8))
    print(f"new route after {time.monotonic() - stopped:.1f} s")
    assert "no response to a request" in proxy.process.tail()
    broker.create("later")
    proxy.wait_for_queues("later", a=(QUEUES, QUEUES))


@pytest.mark.long
def test_a_proxy_leaves_a_control_plane_that_never_responds(envoy, cleanup, tmp_path):
    broker = Broker(cleanup, tmp_path, "a")
    dead, alive = (cleanup.enter_context(ControlPlane("-n", broker.namesrv)) for _ in range(2))
    dead.process.signal(signal.SIGSTOP)
    cleanup.callback(dead.process.signal, signal.SIGCONT)
    broker.create("orders")

    proxy = XdsProxy(cleanup, "--xds", f"{start_http2_proxy(cleanup, envoy, [dead.address])};{alive.address}")

    proxy.wait_for_queues("orders", a=(QUEUES, QUEUES))


def test_sends_move_from_a_dead_broker_whose_connections_are_accepted(cleanup, tmp_path):
    a, b = (Broker(cleanup, tmp_path, name) for name in "ab")
    link = cleanup.enter_context(contextlib.closing(FaultyLink()))
    link.target = a.broker
    for broker in a, b:
        broker.create("orders")
    brokers = {"a": {"0": link.address}, "b": {"0": b.broker}}
    namesrv = cleanup.enter_context(FakeNameServer(brokers, {"orders": dict.fromkeys("ab", QUEUES)}))
    proxy = XdsProxy(cleanup, "--namesrv", namesrv.address, "--config", routes_with_retries(tmp_path))
    assert send_to_both(proxy.address, 10) == {OK: 20}

    a.kill()
    codes = send_to_both(proxy.address, 100)

    # wire.call() is a new client each time, so the proxy has no connection that the kill could close.
    assert codes[OK] >= 199 and b.stored("orders") == 10 + codes[OK], codes
    link.target = b.broker
    wait_until(lambda: send_to_both(proxy.address, 1) and "answers again" in proxy.process.tail(), "recovery")


@pytest.fixture
def pod(envoy, cleanup):
    """The hub of a network, and a machine with Envoy under Istio's redirect rules. Also a function that makes a
    program's command for a user."""
    if reason := netns.lacking() or (None if shutil.which("nft") else "no nft"):
        pytest.skip(reason)
    network = cleanup.enter_context(contextlib.closing(netns.Network(1)))
    (machine,) = network.machines
    programs = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
    programs.chmod(0o755)

    def as_user(user, program):
        return ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups", shutil.copy(program, programs)]

    original = {"name": "original", "typed_config": {"@type": FILTERS + "listener.original_dst.v3.OriginalDst"}}
    tcp_proxy = {"@type": FILTERS + "network.tcp_proxy.v3.TcpProxy", "cluster": "upstream"}
    cluster = {"type": "ORIGINAL_DST", "lb_policy": "CLUSTER_PROVIDED"}
    with machine:
        subprocess.run(["nft", "-f", "-"], input=ISTIO_RULES, text=True, check=True)
        start_envoy(cleanup, as_user(1337, envoy), "0.0.0.0:15001", tcp_proxy, cluster, listener_filters=[original])
    return network.hub, machine, as_user


@pytest.mark.long
def test_capture_and_a_dead_broker_beside_envoy(pod, cleanup, tmp_path):
    hub, machine, as_user = pod
    with hub:
        a = gantry.Broker(gantry.path(), tmp_path / "a", "--name", "a", namesrv_port=9876, host=netns.HUB)
        cleanup.callback(a.kill)
        b = gantry.Broker(gantry.path(), tmp_path / "b", "--name", "b", host=netns.HUB)
        cleanup.callback(b.kill)
        for broker in a, b:
            create_topic(broker.broker, "orders")
    with machine:
        gantry.command("sidecar", "capture", "--exempt-user=19876", "--redirect=9876:19876")
        listen = "--listen=127.0.0.1:19876", "--admin-listen=127.0.0.1:19901"
        *prefix, program = as_user(19876, gantry.path())
        routes = "--config", routes_with_retries(pathlib.Path(program).parent)
        proxy = Process([*prefix, program, "proxy", "--namesrv", f"{a.namesrv};{b.namesrv}", *listen, *routes])
        cleanup.callback(proxy.kill)
        wait_until(lambda: http_get("127.0.0.1:19901", "/ready")[0] == 200, "readiness")
        assert send_to_both(a.namesrv, 10) == {OK: 20}  # Only the proxy takes sends at this address.

        b.kill()
        codes = send_to_both(a.namesrv, 160)
    print(codes)
    with hub:
        assert codes[OK] >= 319 and stored_messages(a.broker, "orders") == 10 + codes[OK], proxy.tail()
