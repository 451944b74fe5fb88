"""`gantry topic` and `gantry group` when the name servers still list an address that another broker has taken over."""

import pytest
from support import acl, codes, gantry

CHANGES = [
    ("topic", "create", "t"),
    ("topic", "update", "t", "--type", "FIFO"),
    ("topic", "delete", "t", "--force"),
    ("group", "create", "g"),
    ("group", "reset", "g", "--topic", "t", "--to", "latest", "--force"),
    ("group", "delete", "g", "--force"),
]
READS = {codes.GET_ROUTEINFO_BY_TOPIC, codes.GET_BROKER_CLUSTER_INFO, codes.GET_BROKER_CONFIG, codes.GET_TOPIC_CONFIG}
READS |= {codes.GET_MIN_OFFSET}


def run(arguments, *settings):
    """Returns the command's error output, and whether it went beyond identifying the broker-a of cluster Main."""
    with acl.FakeBroker() as broker:
        broker.settings, broker.topic_attributes = settings, {"message.type": "NORMAL"}
        done = gantry.command(*arguments, "--namesrv", broker.address, check=False)
        return done.stderr, any(request.code not in READS for request in broker.requests)


@pytest.mark.parametrize("arguments", CHANGES, ids=lambda arguments: " ".join(arguments[:2]))
def test_a_command_changes_only_the_listed_broker(binary, arguments):
    for cluster, name in ("Other", "broker-a"), ("Main", "broker-b"):
        error, went_on = run(arguments, f"brokerClusterName={cluster}", f"brokerName={name}")
        assert f'broker "{name}" of cluster "{cluster}" runs there' in error
        assert not went_on
    assert run(arguments, "brokerClusterName=Main", "brokerName=broker-a")[1]
    assert run(arguments)[1], "a broker that does not show its names"
