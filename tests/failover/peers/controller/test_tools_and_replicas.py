"""The changes of `gantry topic` and `gantry group` reach every Apache replica."""

import contextlib

import pytest
from support import codes, gantry, java, ports, replicas, wire
from test_equal_successor import Pair

pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]
GET_TOPIC_CONFIG = 351


def test_changes_are_on_the_slave_when_a_command_returns(peer, tmp_path):
    with contextlib.ExitStack() as stack:
        pair = Pair(stack, tmp_path, "minInSyncReplicas=1")

        def run(*arguments, check=True):
            return gantry.command(*arguments, "--namesrv", pair.namesrv, check=check).stderr

        def on_slave(code):
            return pair.call(pair.slave, code, {"topic": "t", "queueId": 0, "consumerGroup": "g"})

        assert run("topic", "create", "t", "--queues", 1) == ""
        assert on_slave(GET_TOPIC_CONFIG).code == 0
        assert run("group", "create", "g") == ""
        assert b'"g"' in on_slave(codes.GET_ALL_SUBSCRIPTIONGROUP_CONFIG).body
        run("send", "--topic", "t", "--count", 30)
        for to, offset in ("latest", "30"), ("earliest", "0"):
            assert run("group", "reset", "g", "--topic", "t", "--to", to) == ""
            assert on_slave(codes.QUERY_CONSUMER_OFFSET).fields["offset"] == offset

        pair.slave.kill()
        for deletion in ("topic", "delete", "t"), ("group", "delete", "g"):
            assert f"replica {pair.slave.address} of broker-a is down" in run(*deletion, check=False)
        assert run("topic", "create", "other") == ""
        pair.slave.start().up()
        pair.find_master()
        assert on_slave(codes.GET_MAX_OFFSET).fields["offset"] == "30"

        run("group", "delete", "g")
        assert b"t@g" not in on_slave(codes.GET_ALL_CONSUMER_OFFSET).body
        run("topic", "delete", "t")
        assert on_slave(codes.GET_MAX_OFFSET).fields["offset"] == "0"


def test_a_deletion_spares_another_clusters_broker_at_a_replicas_address(peer, tmp_path):
    """The other cluster has the same names, as when both keep Apache's examples."""
    with contextlib.ExitStack() as stack:
        pair = Pair(stack, tmp_path, "minInSyncReplicas=1")
        gantry.command("topic", "create", "orders", "--namesrv", pair.namesrv)
        gantry.command("group", "create", "billing", "--namesrv", pair.namesrv)
        pair.slave.kill()

        port = ports.free(1)
        other_namesrv = f"127.0.0.1:{port}"
        stack.callback(java.namesrv(tmp_path / "other-namesrv", port).kill)
        controllers = stack.enter_context(contextlib.closing(replicas.Controllers(tmp_path / "other", "gantry", 1)))
        other = replicas.Replica(
            tmp_path / "other-broker", other_namesrv, controllers.addresses, "minInSyncReplicas=1", port=pair.slave.port
        )
        stack.callback(other.kill)
        create = "topic", "create", "orders", "--queues", 1, "--namesrv", other_namesrv
        wire.wait_until(lambda: gantry.command(*create, check=False).returncode == 0, 120, "the other cluster")
        gantry.command("group", "create", "billing", "--namesrv", other_namesrv)
        gantry.command("send", "--topic", "orders", "--count", 61, "--namesrv", other_namesrv)

        for deletion in ("topic", "delete", "orders"), ("group", "delete", "billing"):
            refused = gantry.command(*deletion, "--namesrv", pair.namesrv, check=False)
            assert f"replica {other.address} of broker-a is down" in refused.stderr
            assert refused.returncode == 1
            gantry.command(*deletion, "--force", "--namesrv", pair.namesrv)
        assert (
            wire.call(other.address, codes.GET_MAX_OFFSET, {"topic": "orders", "queueId": 0}).fields["offset"] == "61"
        )
        assert b'"billing"' in wire.call(other.address, codes.GET_ALL_SUBSCRIPTIONGROUP_CONFIG).body
