"""The DNS rows of src/monitoring/lag/README.md, for Kafka. librdkafka resolves each name on its own thread."""

import pytest
from support import gantry
from support.dns_fixture import dns_fixture  # noqa: F401
from support.scaler_calls import Scaler
from support.waiting import eventually

pytestmark = pytest.mark.long


@pytest.fixture
def port(broker, name):
    broker.create_topic(name, 1)
    broker.commit(name, name, [0])
    broker.produce(name, [10])
    return broker.bootstrap.rpartition(":")[2]


def read(scaler, name, servers):
    options = {"source": "kafka", "bootstrapServers": servers, "topic": name, "consumerGroup": name}
    return scaler.value(name, options | {"lagThreshold": 100_000})


def test_silent_dns_for_one_bootstrap_server(dns, port, name):
    dns.addresses, dns.silent = {"kafka": "127.0.0.1"}, ["silent"]
    servers = f"silent:{port},kafka:{port}"
    with Scaler() as scaler:
        assert "silent" in read(scaler, name, f"silent:{port}")
        assert [read(scaler, name, servers) for _ in range(8)] == [10] * 8
        assert scaler.process.stop(timeout_s=8) == 0
    for _ in range(4):
        assert gantry.document("lag", "--bootstrap-server", servers, "-g", name, "-t", name)["lag"] == 10


def test_a_bootstrap_name_moves_to_a_running_server(dns, port, name):
    dns.addresses = {"kafka": "127.0.0.2"}  # Nothing listens there.
    with Scaler() as scaler:
        assert f"kafka:{port}" in read(scaler, name, f"kafka:{port}")
        dns.addresses = {"kafka": "127.0.0.1"}
        eventually(lambda: read(scaler, name, f"kafka:{port}") == 10)
