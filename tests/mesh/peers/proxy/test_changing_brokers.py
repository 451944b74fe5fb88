"""A broker that is slow, or that has been retired, costs the other brokers nothing."""

import contextlib
import json
import re
import types

import pytest
from support import acl, ports, wire, wrong_clock
from support.codes import GET_ROUTEINFO_BY_TOPIC, SEND_MESSAGE_V2
from support.waiting import eventually


class SlowBroker(acl.FakeBroker):
    """Reads large sends, and does not respond to them."""

    def _respond(self, request):
        response = super()._respond(request)
        return b"" if len(request.body) >= 2**20 else response


def test_sends_that_wait_at_a_broker_do_not_count_as_buffered():
    with contextlib.ExitStack() as stack:
        slow = stack.enter_context(SlowBroker())
        proxy = stack.enter_context(acl.Proxy("--namesrv", slow.address, "--buffer-mib-max=64"))
        wire.wait_for_broker(proxy.address)
        for count in range(1, 41):
            client = stack.enter_context(wire.Connection(proxy.address))
            # Until it has a connection to the broker, the proxy keeps a copy of each message for another one.
            assert client.call(SEND_MESSAGE_V2, acl.send_fields("t"), b"x").code == 0
            client.socket.sendall(wire.request(SEND_MESSAGE_V2, acl.send_fields("t"), bytes(2**20)))
            eventually(lambda count=count: slow.sends == 2 * count, every_s=0.005)
        metrics = dict(re.findall(r"^gantry_buffer_(\w+) (\d+)", proxy.get("/metrics"), re.M))
        assert (metrics["bytes"], metrics["pauses_total"]) == ("0", "0")


@pytest.mark.long
def test_a_new_broker_gets_the_port_of_one_that_was_retired():
    prefix = wrong_clock.prefix("FAKETIME=+1h", "FAKETIME_START_AFTER_SECONDS=20", "FAKETIME_DONT_FAKE_MONOTONIC=0")
    first = ports.free(8)
    with contextlib.ExitStack() as stack:
        names, new = stack.enter_context(acl.FakeBroker()), stack.enter_context(acl.FakeBroker("broker-2"))
        names.peers = [types.SimpleNamespace(name="broker-0", address=ports.free_address())]
        options = "--namesrv", names.address, f"--broker-ports={first}-{first + 3}"
        proxy = stack.enter_context(acl.Proxy(*options, prefix=prefix))

        def addresses():
            body = proxy.call(None, GET_ROUTEINFO_BY_TOPIC, {"topic": "t"}).body.decode() or "{}"
            brokers = json.loads(wire.quote_keys(body)).get("brokerDatas", [])
            return {broker["brokerName"]: broker["brokerAddrs"]["0"] for broker in brokers}

        address = eventually(addresses)["broker-0"]
        names.peers = [new]
        proxy.wait_for_log("collide")
        eventually(lambda: addresses() == {"broker-2": proxy.address})
        eventually(lambda: addresses() == {"broker-2": address})
        fields = acl.send_fields("t")
        del fields["n"]
        assert wire.call(address, SEND_MESSAGE_V2, fields, b"x").code == 0
        assert new.sends == 1
