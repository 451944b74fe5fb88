import contextlib

import pytest
from support import gantry


@pytest.fixture
def stack():
    with contextlib.ExitStack() as cleanup:
        yield cleanup


@pytest.fixture
def upstream(binary, tmp_path):
    """A broker with the topics that the load uses."""
    broker = gantry.Broker(binary, tmp_path / "upstream", "--grpc-listen", "off")
    for topic in ("orders", "events"):
        gantry.command("topic", "create", topic, "--queues", 2, "-n", broker.namesrv)
    yield broker
    broker.stop()
