"""Access control in a proxy that learns of its brokers from the control plane."""

from control_plane import ControlPlane
from support import acl, grpc_calls
from support.codes import NO_PERMISSION


def test_the_first_requests_are_checked():
    with acl.FakeBroker() as broker, ControlPlane("--namesrv", broker.address) as plane:
        alice = broker.add("alice", acl.entry("Topic:orders"))
        with acl.Proxy("--xds", plane.address, "--acl") as proxy:
            client = grpc_calls.Client(proxy.endpoint, user=alice)
            assert [client.try_send(topic, b"x").status.code for topic in ("orders", "payroll")] == [20000, 40300]
            assert [proxy.send(alice, topic).code for topic in ("orders", "payroll")] == [0, NO_PERMISSION]
