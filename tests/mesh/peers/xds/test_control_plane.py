"""`gantry xds`, as gRPC's own client sees it."""

import re
import subprocess

import grpc
import pytest
from ads_client import CLUSTER, ENDPOINTS, ROUTE, AdsClient
from control_plane import ControlPlane, FakeNameServer, wait_until
from prometheus_client.parser import text_string_to_metric_families
from support import gantry, ports, wire
from support.codes import DELETE_TOPIC_IN_BROKER, GET_ROUTEINFO_BY_TOPIC, WIPE_WRITE_PERM_OF_BROKER

both_protocols = pytest.mark.parametrize("protocol", ["delta", "sotw"])


@pytest.fixture
def start(cleanup):
    return cleanup.enter_context


@pytest.fixture
def brokers(start):
    return {name: start(FakeNameServer()) for name in "ab"}


@pytest.fixture
def namesrv(start, brokers):
    addresses = {name: {0: broker.address} for name, broker in brokers.items()}
    return start(FakeNameServer(addresses, {"orders": {"a": 4, "b": 4}}))


@pytest.fixture
def plane(start, namesrv):
    return start(ControlPlane("--namesrv", namesrv.address))


@both_protocols
def test_a_topic_is_followed_from_creation_to_deletion(cleanup, start, tmp_path, protocol):
    broker = gantry.Broker(gantry.path(), tmp_path)
    cleanup.callback(broker.stop)
    client = start(AdsClient(start(ControlPlane("-n", broker.namesrv)).address, protocol))
    client.expect("orders", "perm", [])

    gantry.command("topic", "create", "orders", "--queues", 3, "-n", broker.namesrv)
    client.expect("orders", "perm", [6])
    identity = {"address": broker.broker, "broker_name": "broker-a", "broker_id": 0, "cluster_name": "DefaultCluster"}
    assert client.endpoints("orders") == [
        identity | {"read_queue_num": 3, "write_queue_num": 3, "perm": 6, "weight": 0}
    ]

    wire.call(broker.namesrv, WIPE_WRITE_PERM_OF_BROKER, {"brokerName": "broker-a"})
    client.expect("orders", "perm", [4])
    wire.call(broker.broker, DELETE_TOPIC_IN_BROKER, {"topic": "orders"})
    client.expect("orders", "perm", [])


@both_protocols
def test_only_subscribed_topics_are_queried_and_equal_layouts_share_a_cluster(start, namesrv, plane, protocol):
    namesrv.topics |= {"same": {"b": 4, "a": 4}, "other": {"a": 4, "b": 8}, "unused": {"a": 1}}
    client = start(AdsClient(plane.address, protocol))
    for topic in ("orders", "same", "other"):
        client.expect(topic, "broker_name", ["a", "b"])
    assert client.cluster_of("orders").name == client.cluster_of("same").name != client.cluster_of("other").name
    assert namesrv.queried == {"orders", "same", "other", "TBW102"}


def test_a_subscription_does_not_wait_for_the_next_poll(start, namesrv):
    client = start(AdsClient(start(ControlPlane("-n", namesrv.address, poll_interval="1m")).address))
    client.expect("new", "broker_name", [])
    namesrv.topics["new"] = {"a": 1}
    client.subscribe(ROUTE, "new")
    client.expect("new", "broker_name", ["a"])
    assert namesrv.polls == 1


@both_protocols
def test_replicas_serve_equal_versions(start, namesrv, plane, protocol):
    namesrv.topics["clicks"] = {"a": 1, "b": 1}
    first = start(AdsClient(plane.address, protocol))
    second = start(AdsClient(start(ControlPlane("-n", namesrv.address)).address, protocol))
    for client, topics in ((first, ["orders", "clicks"]), (second, ["clicks", "orders"])):
        for topic in topics:
            client.expect(topic, "broker_name", ["a", "b"])
    assert first.versions == second.versions
    assert first.resources == second.resources


def test_a_failover_updates_only_the_endpoints(start, brokers, namesrv, plane):
    client = start(AdsClient(plane.address))
    client.expect("orders", "broker_id", [0, 0])
    client.updates.clear()
    promoted = ports.free_address()
    namesrv.brokers["a"] = {0: promoted, 2: brokers["a"].address}
    client.expect("orders", "address", [promoted, brokers["a"].address, brokers["b"].address])
    assert client.updates == [ENDPOINTS]


def test_a_restarted_name_server_removes_only_brokers_that_have_stopped(start, brokers, namesrv, plane):
    client = start(AdsClient(plane.address))
    client.expect("orders", "broker_name", ["a", "b"])
    client.updates.clear()
    registered = namesrv.brokers
    for known in ({}, {"a": registered["a"]}):
        namesrv.brokers = known
        namesrv.wait_for_polls()
    assert client.updates == []
    assert [one["registered"] for one in plane.json("/clusters")["clusters"][0]["brokers"]] == [True, False]

    brokers["b"].stop()
    client.expect("orders", "broker_name", ["a"])
    namesrv.brokers = registered
    client.expect("orders", "broker_name", ["a", "b"])


def test_name_servers_that_disagree_give_the_union_of_their_brokers(start, namesrv):
    namesrv.topics["orders"]["c"] = 4
    other = start(FakeNameServer({"a": namesrv.brokers["a"], "c": {0: ports.free_address()}}, namesrv.topics))
    addresses = f"{namesrv.address};{other.address}"
    plane = start(ControlPlane("-n", addresses))
    start(AdsClient(plane.address)).expect("orders", "broker_name", ["a", "b", "c"])
    assert plane.metric('gantry_xds_name_server_disagreements{cluster="default"}') == 2
    assert f"{namesrv.address} does not list c" in plane.json("/clusters")["clusters"][0]["disagreement"]
    with gantry.Proxy(gantry.path(), addresses) as proxy:
        route = wire.call(proxy.address, GET_ROUTEINFO_BY_TOPIC, {"topic": "orders"}).body.decode()
    assert set(re.findall(r'"brokerName":"(\w)"', route)) == {"a", "b", "c"}


def test_a_name_server_that_hangs_leaves_the_others_in_use(start, namesrv):
    partial = start(FakeNameServer({"a": namesrv.brokers["a"]}, namesrv.topics))
    client = start(AdsClient(start(ControlPlane("-n", f"{partial.address};{namesrv.address}")).address))
    client.expect("orders", "broker_name", ["a", "b"])
    namesrv.hung = True
    partial.topics["new"] = {"a": 1}
    client.expect("new", "broker_name", ["a"])


@both_protocols
def test_without_name_servers_known_topics_stay_and_others_are_not_called_missing(start, namesrv, plane, protocol):
    with AdsClient(plane.address) as earlier:
        earlier.expect("orders", "broker_name", ["a", "b"])
    namesrv.hung = True
    wait_until(lambda: plane.metric('gantry_xds_name_servers_up{cluster="default"}') == 0)
    client = start(AdsClient(plane.address, protocol))
    client.subscribe(ROUTE, "new")
    client.subscribe(CLUSTER, "rocketmq-brokers")
    client.expect("orders", "broker_name", ["a", "b"])
    wait_until(lambda: "cluster default are unavailable" in str(client.resources[CLUSTER]["rocketmq-brokers"]))
    assert client.endpoints("new") is None
    assert plane.get("/ready")[0] == 200

    namesrv.topics["new"] = {"b": 1}
    namesrv.hung = False
    client.expect("new", "broker_name", ["b"])
    wait_until(lambda: "unavailable" not in str(client.resources[CLUSTER]["rocketmq-brokers"]))


def test_a_new_replica_sends_nothing_until_it_knows_the_brokers(start, namesrv):
    registered, namesrv.brokers = namesrv.brokers, {}
    plane = start(ControlPlane("-n", namesrv.address))
    client = start(AdsClient(plane.address))
    client.subscribe(CLUSTER, "*", "unknown")
    wait_until(lambda: plane.metric("gantry_xds_subscriptions") == 1 and "lists no brokers" in plane.get("/ready")[1])
    namesrv.wait_for_polls()
    assert (plane.get("/ready")[0], plane.get("/healthz")[0], client.updates) == (503, 200, [])

    namesrv.brokers = registered
    wait_until(lambda: set(client.resources[CLUSTER]) == {"rocketmq-brokers", "broker/a", "broker/b", "unknown"})
    assert plane.get("/ready")[0] == 200


def test_the_routes_file_sets_weights_and_an_invalid_one_changes_nothing(start, namesrv, tmp_path):
    green = start(FakeNameServer({"g": {0: ports.free_address()}}, {"orders": {"g": 4}, "TBW102": {"g": 8}}))
    namesrv.topics["TBW102"] = {"a": 8, "b": 8}
    file = tmp_path / "routes.yaml"

    def write(destinations):
        clusters = f"clusters: {{blue: '{namesrv.address}', green: '{green.address}'}}"
        draft = tmp_path / "draft"
        draft.write_text(f"{clusters}\nroutes: [{{name: r, match: {{}}, balance: key, to: [{destinations}]}}]\n")
        draft.rename(file)

    write("{cluster: blue, weight: 90, subset: {broker: b}}, {cluster: green, weight: 10}")
    plane = start(ControlPlane("--config", file))
    client = start(AdsClient(plane.address))
    client.expect("orders", "weight", [90, 10])
    assert dict(client.cluster_of("orders").metadata.filter_metadata["gantry"]) == {"balance": "key"}
    client.expect("not-yet-created", "broker_name", ["b", "g"])
    assert client.cluster_of("not-yet-created").metadata.filter_metadata["gantry"]["auto_create"]

    write("{cluster: grean}")
    wait_until(lambda: plane.metric("gantry_xds_config_valid") == 0)
    assert "grean" in plane.json("/clusters")["configError"]
    client.expect("orders", "weight", [90, 10])

    write("{cluster: green}")
    client.expect("orders", "broker_name", ["g"])
    client.expect("orders", "broker_name", ["g", "b"], route=1)  # Consumers still drain the former destination.


def test_ordered_and_static_topics_keep_their_settings(start, namesrv, plane):
    namesrv.route_extras = {"orderTopicConf": "a:4;b:4", "topicQueueMappingByBroker": {"a": {"epoch": 1}}}
    client = start(AdsClient(plane.address))
    client.expect("orders", "broker_name", ["a", "b"])
    metadata = dict(client.cluster_of("orders").metadata.filter_metadata["gantry"])
    assert metadata == {"order_topic_conf": "a:4;b:4", "topic_queue_mapping": '{"a":{"epoch":1}}'}


def test_thousands_of_topics_arrive_and_take_turns_being_polled(start, namesrv):
    topics = [f"{'long-name-' * 10}{number}" for number in range(2_000)]
    namesrv.topics = dict.fromkeys(topics, {"a": 1})
    plane = start(ControlPlane("-n", namesrv.address, "--poll-topics", 300))
    for protocol in ("delta", "sotw"):  # The second client gets all topics at once, which fills the stream's buffer.
        client = start(AdsClient(plane.address, protocol))
        client.subscribe(ROUTE, *topics)
        wait_until(lambda client=client: len(client.resources[ROUTE]) == len(topics))
    namesrv.topics[max(topics)] = {"b": 1}
    client.expect(max(topics), "broker_name", ["b"])


@both_protocols
def test_the_admin_endpoints_show_each_proxys_ack_state(start, namesrv, plane, protocol):
    client = start(AdsClient(plane.address, protocol, node="sidecar\n1"))
    client.expect("orders", "perm", [6, 6])

    def states():
        (proxy,) = plane.json("/proxies?node=sidecar%201")["proxies"]
        assert proxy["protocol"] == protocol
        return {(one["state"], one["error"]) for one in proxy["resources"].values()}

    wait_until(lambda: states() == {("acked", None)})
    client.reject = "too few queues"
    namesrv.read_only.add("a")
    wait_until(lambda: states() == {("nacked", "too few queues")})
    assert "NACK: too few queues" in plane.get("/")[1]
    assert plane.metric('gantry_xds_nacks_total{type="route"}') == 1
    manual = (gantry.ROOT / "docs/monitoring/alerts.md").read_text()
    for family in text_string_to_metric_families(plane.get("/metrics")[1]):
        assert family.name in manual

    client.close()
    wait_until(lambda: plane.json("/proxies") == {"proxies": []})
    assert plane.metric("gantry_xds_subscriptions") == 0


def test_a_malformed_request_ends_only_its_stream_and_sigterm_ends_the_others(start, plane):
    client = start(AdsClient(plane.address))
    channel = start(grpc.insecure_channel(plane.address, [("grpc.enable_http_proxy", 0)]))
    method = channel.stream_stream("/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources")
    with pytest.raises(grpc.RpcError, match="expected a DeltaDiscoveryRequest"):
        next(method(iter([b"\xff\xff"]), timeout=60))
    assert channel.unary_unary("/grpc.health.v1.Health/Check")(b"", timeout=60) == b"\x08\x01"  # SERVING
    client.expect("orders", "perm", [6, 6])
    assert plane.process.stop(30) == 0
    wait_until(lambda: client.status)


def self_signed(directory, name):
    cert, key = directory / f"{name}.crt", directory / f"{name}.key"
    command = "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -addext subjectAltName=IP:127.0.0.1"
    subprocess.run([*command.split(), "-subj", f"/CN={name}", "-out", cert, "-keyout", key], check=True)
    return cert, key


def test_mtls_admits_only_clients_of_the_ca(cleanup, start, tmp_path):
    cert, key = self_signed(tmp_path, "mesh")
    other_cert, other_key = self_signed(tmp_path, "stranger")
    tls = ["--tls-cert", cert, "--tls-key", key]
    broker = gantry.Broker(gantry.path(), tmp_path / "data", *tls)
    cleanup.callback(broker.stop)
    plane = start(ControlPlane("-n", broker.namesrv, "--upstream-tls-ca", cert, *tls, "--tls-client-ca", cert))

    def credentials(*files):
        return grpc.ssl_channel_credentials(*(file.read_bytes() for file in files))

    for refused in (None, credentials(cert), credentials(cert, other_key, other_cert)):
        client = start(AdsClient(plane.address, credentials=refused))
        assert wait_until(lambda client=client: client.status) == grpc.StatusCode.UNAVAILABLE
    client = start(AdsClient(plane.address, credentials=credentials(cert, key, cert)))
    client.expect("TBW102", "broker_name", ["broker-a"])
    assert [proxy["certificate"] for proxy in plane.json("/proxies")["proxies"]] == ["mesh"]


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("--listen 18000", "--listen"),
        ("--namesrv nowhere", "name servers of cluster default"),
        ("--poll-interval 0s", "expected 10ms to 1m"),
        ("--config missing.yaml", "missing.yaml"),
        ("--tls-client-ca ca.crt", "--tls-cert"),
    ],
)
def test_a_wrong_option_is_named(arguments, message):
    result = gantry.command("xds", "--check", *arguments.split(), check=False)
    assert result.returncode != 0
    assert message in result.stderr
