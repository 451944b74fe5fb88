"""The comparison in bench/reports/autoscaling.md: Gantry's trigger beside the RocketMQ 5 broker's own lag metric.

The metric is read as KEDA's Prometheus scaler reads it: from a real Prometheus, with the query on that page.
"""

import contextlib
import dataclasses
import json
import re
import urllib.parse
import urllib.request

import lag_brokers
import pytest
from lag_readers import Readers
from stock_clients import Clients
from support import gantry, ports
from support.codes import UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, UPDATE_BROKER_CONFIG
from support.process import Process
from support.waiting import settles
from test_truth_table import KINDS, PARTLY_MATCHING, SENT

pytestmark = pytest.mark.long
PAGE = gantry.ROOT / "docs/monitoring/lag.md"
PLAIN_QUERY = 'sum(rocketmq_consumer_lag_messages{topic="orders", consumer_group="billing"})'


@dataclasses.dataclass
class Case:
    """The expected readings: None is an error of the trigger, or an empty result of the query."""

    topic: str
    gantry: int | None
    default: int | None
    static: int | None  # With useStaticSubscription=true.
    filter: dict = dataclasses.field(default_factory=dict)


# By group. The groups named *-running have a connected consumer that finishes no message.
CASES = {
    **{
        f"{name}-running": Case(name, kind.lag, kind.lag, kind.lag, kind.filter)
        for name, kind in KINDS.items()
        if name not in ("appender", "openmessaging")  # The test consumer cannot stall on these messages.
    },
    **{f"{name}-stopped": Case(name, kind.lag, None, kind.lag, kind.filter) for name, kind in KINDS.items()},
    # The metric ignores SQL filters. Without any match, a running consumer commits the end offset.
    "sql-running": Case("sql", 3, SENT, SENT, KINDS["sql"].filter),
    "sql-stopped": Case("sql", 3, None, SENT, KINDS["sql"].filter),
    "sql-no-match-stopped": Case("sql-no-match", 0, None, SENT, KINDS["sql-no-match"].filter),
    "never-committed": Case("sync", SENT, None, 0),
    "partly-consumed": Case("ordered", 4, 4, 4),
    "retrying": Case("sync", SENT, 0, 0),
    "rejecting": Case("sync", 0, 0, 0),
    "broadcasting": Case("sync", None, 0, 0),
    "pop-in-flight": Case("sync", 0, SENT, SENT),
    "pop-expired": Case("sync", SENT, SENT, SENT),
    "shrinking": Case("shrinking", SENT, 0, 0),
}


def exporting(port):
    return "metricsExporterType=PROM", "metricsPromExporterHost=127.0.0.1", f"metricsPromExporterPort={port}"


class Prometheus:
    def __init__(self, stack, directory, *target_ports):
        targets = [{"targets": [f"127.0.0.1:{port}" for port in target_ports]}]
        config = directory / "prometheus.json"
        job = {"job_name": "rocketmq", "scrape_interval": "3s", "static_configs": targets}
        config.write_text(json.dumps({"scrape_configs": [job]}))
        self._address = ports.free_address()
        flags = [f"--config.file={config}", f"--storage.tsdb.path={directory / 'tsdb'}"]
        flags.append("--query.lookback-delta=30s")  # A broker's last sample stays this long; by default for 5 minutes.
        process = Process(["prometheus", *flags, f"--web.listen-address={self._address}"])
        stack.callback(process.kill)
        process.wait_for(lambda process: any("Server is ready" in line for line in process.err), 60, "Prometheus")

    def lag(self, topic, group, query=PLAIN_QUERY):
        query = query.replace('"orders"', f'"{topic}"').replace('"billing"', f'"{group}"')
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{self._address}/api/v1/query?query={urllib.parse.quote(query)}", timeout=30) as reply:
            result = json.load(reply)["data"]["result"]
        return int(result[0]["value"][1]) if result else None


def declare_subscription(broker, group, topic, tagFilter="*", sqlFilter=None):
    expression = {"expressionType": "SQL92" if sqlFilter else "TAG", "expression": sqlFilter or tagFilter}
    config = {"groupName": group, "subscriptionDataSet": [{"topic": topic, "version": 1, **expression}]}
    broker.request(UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, json.dumps(config).encode())


def build_backlogs(broker, clients):
    for topic, kind in KINDS.items():
        broker.update_topic(topic)
        clients.send(topic, SENT, **kind.send)
    broker.update_topic("shrinking", 4)
    broker.send("shrinking", SENT, first_queue=2, n=0)
    broker.update_topic("shrinking", read=4, write=2)
    for group, case in CASES.items():
        if group not in ("never-committed", "broadcasting"):
            broker.commit(case.topic, group, [0] * (4 if group == "shrinking" else 2))
        declare_subscription(broker, group, case.topic, **case.filter)
        if group.endswith("-running") or group == "shrinking":
            clients.consume(case.topic, group, stall_from=0, **case.filter)
    clients.consume("ordered", "partly-consumed", stall_from=8)
    clients.consume("sync", "retrying", fail_level=1)
    clients.consume("sync", "rejecting", fail_level=-1)
    clients.consume("sync", "broadcasting", "broadcast")
    broker.pop("sync", "pop-in-flight", SENT, invisible_ms=3_600_000)
    broker.pop("sync", "pop-expired", SENT, invisible_ms=1000)


@pytest.fixture(scope="module", params=["5.3.3", "5.5.0"])
def cluster(request, tmp_path_factory):
    directory, port = tmp_path_factory.mktemp("metric"), ports.free(1)
    with contextlib.ExitStack() as stack:
        broker = lag_brokers.start_apache(stack, directory, *exporting(port), version=request.param)
        clients = Clients(stack, directory, broker.namesrv)
        build_backlogs(broker, clients)
        for group in (*(f"{name}-running" for name in PARTLY_MATCHING), "shrinking"):
            settles(lambda group=group: clients.received(group) > 0, True)
        settles(lambda: [clients.received(group) for group in ("retrying", "rejecting", "broadcasting")], [SENT] * 3)
        yield broker, port


def expect(column, read):
    """Waits until `read` gives every case's value in that column."""

    def differences():
        return {group: value for group, case in CASES.items() if (value := read(group, case)) != getattr(case, column)}

    settles(differences, {})


def test_gantry(cluster, stack):
    readers = Readers(stack, cluster[0].namesrv, "--no-client-details")
    expect("gantry", lambda group, case: readers.scaler(case.topic, group, **case.filter))


@pytest.mark.parametrize("column", ["default", "static"])
def test_broker_metric(cluster, column, stack, tmp_path):
    broker, port = cluster
    broker.request(UPDATE_BROKER_CONFIG, f"useStaticSubscription={str(column == 'static').lower()}".encode())
    prometheus = Prometheus(stack, tmp_path, port)  # A new one, which has no samples from the other setting.
    expect(column, lambda group, case: prometheus.lag(case.topic, group))


def test_one_of_two_brokers_dies(stack, tmp_path):
    first_port, second_port = ports.free(1), ports.free(1)
    first = lag_brokers.start_apache(stack, tmp_path, *exporting(first_port))
    second = lag_brokers.add_apache(stack, tmp_path / "b", first.namesrv, "brokerName=b", *exporting(second_port))
    for broker in (first, second):
        broker.update_topic("orders")
        broker.commit("orders", "billing")
    second.send("orders", SENT, n=0)
    Clients(stack, tmp_path, first.namesrv).consume("orders", "billing", stall_from=0)
    prometheus, readers = Prometheus(stack, tmp_path, first_port, second_port), Readers(stack, first.namesrv)
    guarded = re.search(r"query: >-\n(.*?)\n +threshold:", PAGE.read_text(), re.DOTALL)[1]

    def read():
        queries = (prometheus.lag("orders", "billing", query) for query in (PLAIN_QUERY, guarded))
        return readers.scaler("orders", "billing"), *queries

    settles(read, (SENT, SENT, SENT))
    second.process.kill()
    settles(read, (None, 0, None))
