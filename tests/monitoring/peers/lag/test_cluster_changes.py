"""Lag while Apache brokers come and go, and behind Apache's proxy."""

import lag_brokers
import pytest
from lag_readers import Readers
from stock_clients import Clients
from support import java, ports, wire
from support.codes import DELETE_TOPIC_IN_BROKER, DELETE_TOPIC_IN_NAMESRV, GET_ROUTEINFO_BY_TOPIC
from support.process import Process
from support.waiting import settles

pytestmark = pytest.mark.long
GROUP = "mailers"


def create(topic, *brokers):
    for broker in brokers:
        broker.update_topic(topic)
        broker.commit(topic, GROUP)


def kill(broker):
    broker.process.kill()
    settles(lambda: broker.address in lag_brokers.registered(broker.namesrv), False)


def wait_for_replica(slave, topic, offset):
    """Slaves copy topics and offsets about once a minute."""
    query_offset, fields = 14, {"topic": topic, "consumerGroup": GROUP, "queueId": "1"}
    settles(lambda: wire.call(slave, query_offset, fields, timeout_s=60).fields.get("offset"), str(offset))


def test_a_broker_loses_a_topic_then_its_master_then_its_slave(stack, tmp_path):
    first = lag_brokers.start_apache(stack, tmp_path)
    namesrv = first.namesrv
    master = lag_brokers.add_apache(stack, tmp_path / "master", namesrv, "brokerName=broker-b")
    settings = ("brokerName=broker-b", "brokerId=1", "brokerRole=SLAVE", "slaveReadEnable=true")
    slave = lag_brokers.add_apache(stack, tmp_path / "slave", namesrv, *settings)
    for topic in ("moved", "empty", "mails"):
        create(topic, first, master)
    master.send("mails", 42)
    master.commit("mails", GROUP, (1, 1))
    readers = Readers(stack, namesrv)
    readers.expect(0, "moved", GROUP)

    for broker in (first, master):
        broker.request(DELETE_TOPIC_IN_BROKER, topic="moved")
    wire.call(namesrv, DELETE_TOPIC_IN_NAMESRV, {"topic": "moved"})
    create("moved", first)
    first.send("moved", 24)
    readers.expect(24, "moved", GROUP)

    wait_for_replica(slave.address, "mails", 1)
    get_max_offset = 30
    settles(lambda: slave.request(get_max_offset, topic="mails", queueId=1).fields["offset"], "21")
    kill(master)
    settles(lambda: readers.exporter("lag_estimated", topic="mails"), 1)
    readers.expect(40, "mails", GROUP)
    assert "slave" in readers.cli("mails", GROUP)["estimates"][0]
    assert readers.series("gantry_rocketmq_broker_up", broker="broker-b") == 0
    readers.expect(None, "empty", GROUP)

    kill(slave)
    settles(lambda: readers.scaler("mails", GROUP), None)
    restarted = Readers(stack, namesrv, "--expected-brokers=broker-a,broker-b")
    settles(lambda: restarted.series("gantry_rocketmq_broker_up", broker="broker-b"), 0)
    restarted.expect(None, "mails", GROUP, expectedBrokers="broker-a,broker-b")
    assert "broker-b: it is expected" in restarted.scaler_error
    assert readers.scaler("mails", GROUP, expectedBrokers="broker-a") is None


def test_only_a_real_master_shows_that_its_broker_is_drained(stack, tmp_path):
    assert java.setup() is None
    port = ports.free(1)
    stack.callback(java.namesrv(tmp_path / "namesrv", port, "supportActingMaster=true").kill)
    namesrv, acting = f"127.0.0.1:{port}", ("brokerName=broker-b", "enableSlaveActingMaster=true")
    first = lag_brokers.add_apache(stack, tmp_path / "first", namesrv, "brokerName=broker-a")
    master = lag_brokers.add_apache(stack, tmp_path / "master", namesrv, *acting)
    slave = lag_brokers.add_apache(stack, tmp_path / "slave", namesrv, *acting, "brokerId=1", "brokerRole=SLAVE")
    settles(lambda: len(lag_brokers.registered(namesrv)), 3)
    for topic in ("drained", "crashed"):
        create(topic, first, master)
    master.update_topic("drained", perm=4)
    wait_for_replica(slave.address, "crashed", 0)
    expected = {"expectedBrokers": "broker-a,broker-b"}
    readers = Readers(stack, namesrv, "--expected-brokers=broker-a,broker-b")
    for topic in ("drained", "crashed"):
        readers.expect(0, topic, GROUP, **expected)

    def read(topic):
        return readers.scaler(topic, GROUP, **expected), readers.exporter("lag_messages", topic=topic, group=GROUP)

    for stopped in (master, slave):
        kill(stopped)
        settles(lambda: readers.exporter("lag_estimated", topic="drained"), 1)
        settles(lambda: (read("drained"), read("crashed")), ((0, 0), (None, None)))
        # The first reading after the kill still has the old route.
        settles(lambda: (read("crashed"), "retired.brokers" in readers.scaler_error), ((None, None), True))
        assert read("drained") == (0, 0)
        if stopped is master:
            route = wire.quote_keys(wire.call(namesrv, GET_ROUTEINFO_BY_TOPIC, {"topic": "crashed"}).body.decode())
            assert f'"0":"{slave.address}"' in route, "the name server lists the slave as the master"


def test_consumers_reveal_a_broker_that_died_before_the_first_reading(stack, tmp_path):
    first = lag_brokers.start_apache(stack, tmp_path)
    second = lag_brokers.add_apache(stack, tmp_path / "second", first.namesrv, "brokerName=broker-b")
    create("mails", first, second)
    second.send("mails", 40, n=0)
    clients = Clients(stack, tmp_path, first.namesrv)
    clients.consume("mails", GROUP, stall_from=0)
    settles(lambda: clients.received(GROUP), 1)
    earlier = Readers(stack, first.namesrv)  # It shows when the group has all its offsets, and may be asked.
    settles(lambda: earlier.series("gantry_rocketmq_client_consume_seconds", group=GROUP) is not None, True)
    kill(second)
    readers = Readers(stack, first.namesrv)
    settles(lambda: readers.series("gantry_rocketmq_broker_up", broker="broker-a"), 1)
    readers.expect(None, "mails", GROUP)
    assert "broker-b: it held the topic" in readers.scaler_error


def test_dledger_failover(stack, tmp_path):
    leader = lag_brokers.start_dledger(stack, tmp_path)
    create("mails", leader)
    leader.send("mails", 42)
    leader.commit("mails", GROUP, (1, 1))
    readers = Readers(stack, leader.namesrv)
    readers.expect(40, "mails", GROUP)
    settles(lambda: len(lag_brokers.registered(leader.namesrv)), 3)
    for address in lag_brokers.registered(leader.namesrv):
        wait_for_replica(address, "mails", 1)
    kill(leader)

    def has_new_leader():
        assert readers.scaler("mails", GROUP) in (40, None)
        return 0 in lag_brokers.registered(leader.namesrv).values()

    settles(has_new_leader, True)
    readers.expect(40, "mails", GROUP)


def test_grpc_consumer_behind_apaches_proxy(stack, tmp_path):
    broker = lag_brokers.start_apache(stack, tmp_path, "enableConsumeQueueExt=true")
    create("mails", broker)
    port = ports.free(2)
    proxy = Process([java.SCRIPT, "proxy", tmp_path / "proxy", port, broker.namesrv])
    stack.callback(proxy.kill)
    proxy.wait_for(lambda process: any("startup successfully" in line for line in process.out), 600, "the proxy")
    clients = Clients(stack, tmp_path, broker.namesrv)
    clients.send("mails", 1701, "batch")
    clients.consume("mails", GROUP, "grpc", endpoint=f"127.0.0.1:{port + 1}")
    readers = Readers(stack, broker.namesrv)
    readers.expect(1700, "mails", GROUP, lagThreshold=10)
    assert readers.cli("mails", GROUP)["consumers"] is None
    assert readers.exporter("consumers", group=GROUP) is None
    assert readers.cli("mails", GROUP, tagFilter="A")["lag"] == 566
