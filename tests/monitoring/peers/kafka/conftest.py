"""Gantry against a real Kafka broker.

KAFKA_VERSION selects the broker's version.
"""

import uuid

import pytest
from gantry_process import Gantry
from kafka_broker import Broker
from kafka_cluster import Cluster
from support import session

bounded = session.bounded(300)


@pytest.fixture(scope="session")
def broker(tmp_path_factory):
    with Broker(tmp_path_factory.mktemp("broker")) as running:
        yield running


@pytest.fixture(scope="session")
def cluster(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("cluster")) as running:
        yield running


@pytest.fixture(scope="session")
def gantry(tmp_path_factory):
    return Gantry(tmp_path_factory.mktemp("gantry"))


@pytest.fixture(scope="module")
def scaler(gantry):
    with gantry.scaler() as running:
        yield running


@pytest.fixture
def name():
    """A new name for the test's topic and group. RocketMQ would reject the dot."""
    return f"test.{uuid.uuid4().hex[:8]}"
