"""Renewal, two proxies and the lag, for a user whose policy has just its topic and group."""

import contextlib
import time

import pytest
from acl_layouts import *  # noqa: F403
from support import gantry, grpc_calls, wire
from support.acl import ADMIN
from support.grpc_calls import OK

pytestmark = [pytest.mark.long, pytest.mark.seconds(300)]
LEASE_S = 6


def test_one_proxy_settles_what_another_has_renewed(layout):
    topic, group, alice = layout.application()
    options = "--acl", "--acl-credentials", layout.own_key(), "--grpc-lease", f"{LEASE_S}s"
    with contextlib.ExitStack() as stack:
        first, second = (stack.enter_context(layout.start_proxy(*options)) for _ in range(2))
        receiver, twin, observer = (
            stack.enter_context(contextlib.closing(grpc_calls.Client(proxy.endpoint, user=alice)))
            for proxy in (first, second, second)
        )
        twin.metadata = receiver.metadata
        subscription = {"group": {"name": group}, "subscriptions": [{"topic": {"name": topic}}]}
        streams = [one.telemetry(client_type="PUSH_CONSUMER", subscription=subscription) for one in (receiver, twin)]
        for stream in streams:
            next(stream)
        for _ in range(3):
            observer.send(topic, b"x")
        held = []
        while len(held) < 3:
            held += receiver.receive(topic, group, push_from=("broker-a", 0))

        def redelivered(seconds):
            deadline, got = time.monotonic() + seconds, []
            while time.monotonic() < deadline:
                assert [one.call("Heartbeat").status.code for one in (receiver, twin)] == [OK, OK]
                got += observer.receive(topic, group, wait_s=1)
            return got

        def lag():
            keys = "--access-key", ADMIN[0], "--secret-key", ADMIN[1]
            return gantry.document("lag", "-n", layout.server.namesrv, "-t", topic, "-g", group, *keys)["lag"]

        assert redelivered(3 * LEASE_S) == []
        assert lag() == 3
        assert [twin.ack(group, message).code for message in held] == [OK] * 3
        wire.wait_until(lambda: lag() == 0, 30, "a lag of 0")
        first.process.kill()  # Whatever it still renewed would return now.
        receiver = twin
        assert redelivered(3 * LEASE_S) == []
