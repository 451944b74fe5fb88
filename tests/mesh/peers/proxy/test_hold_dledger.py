"""--failover-hold before Apache's DLedger brokers, which report a missing quorum after they have stored the send."""

import concurrent.futures
import contextlib
import json
import pathlib
import signal

import pytest
from support import acl, gantry, java, ports, wire
from support.codes import GET_BROKER_CLUSTER_INFO, GET_MAX_OFFSET, SEND_MESSAGE_V2
from support.process import Process

pytestmark = [pytest.mark.long, pytest.mark.seconds(300)]
SENDS, SYSTEM_ERROR = 12, 1


def start_two_of_three(stack: contextlib.ExitStack, directory: pathlib.Path, namesrv: str) -> tuple[str, Process]:
    """Returns the leader's address, and the follower without which it has no quorum."""
    peers = ";".join(f"n{number}-127.0.0.1:{ports.free(1)}" for number in range(3))
    settings = "enableDLegerCommitLog=true", "dLegerGroup=test", f"dLegerPeers={peers}", "brokerFastFailureEnable=false"
    brokers = {}
    for name in ("n0", "n1"):
        port = ports.free(4) + 2
        broker = java.broker(directory / name, port, namesrv, *settings, f"dLegerSelfId={name}")
        stack.callback(broker.kill)
        brokers[f"127.0.0.1:{port}"] = broker

    def leader_of_both() -> str | None:
        table = json.loads(wire.quote_keys(wire.call(namesrv, GET_BROKER_CLUSTER_INFO).body.decode()))
        addresses = table["brokerAddrTable"].get("broker-a", {}).get("brokerAddrs", {})
        return addresses.get("0") if len(addresses) == 2 else None

    leader = wire.wait_until(leader_of_both, 90, "a leader and a follower")
    (follower,) = (broker for address, broker in brokers.items() if address != leader)
    return leader, follower


def test_a_send_that_finds_no_quorum_fails_once_and_is_stored_once(binary: str, peer: None, tmp_path: pathlib.Path):
    with contextlib.ExitStack() as stack:
        namesrv = ports.free_address()
        stack.callback(java.namesrv(tmp_path / "namesrv", namesrv.split(":")[1]).kill)
        leader, follower = start_two_of_three(stack, tmp_path, namesrv)
        gantry.command("topic", "create", "orders", "--queues=2", "--namesrv", namesrv, timeout_s=60)
        proxy = stack.enter_context(gantry.Proxy(binary, namesrv, "--failover-hold=2s"))

        def send(queue: int) -> wire.Frame:
            fields = acl.send_fields("orders") | {"e": str(queue)}
            return wire.call(proxy.address, SEND_MESSAGE_V2, fields, b"x", timeout_s=30)

        def stored(queue: int) -> int:
            return int(wire.call(leader, GET_MAX_OFFSET, {"topic": "orders", "queueId": str(queue)}).fields["offset"])

        wire.wait_until(lambda: send(1).code == 0, 60, "a quorum")
        follower.signal(signal.SIGSTOP)
        try:
            with concurrent.futures.ThreadPoolExecutor(SENDS) as pool:
                responses = list(pool.map(send, [0] * SENDS))
        finally:
            follower.signal(signal.SIGCONT)
        # The log is committed and indexed in order, so a later message shows that queue 0 is complete.
        last = wire.wait_until(lambda: (sent := send(1)).code == 0 and sent, 60, "the quorum's return")
        wire.wait_until(lambda: stored(1) > int(last.fields["queueOffset"]), 30, "the last message")
        assert stored(0) == SENDS
        assert {(it.code, it.remark) for it in responses} == {(SYSTEM_ERROR, "in-sync replicas not enough")}
