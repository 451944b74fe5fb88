"""One of two brokers fails each request in turn. The command, the scaler and the exporter must report the same lag."""

import contextlib

import pytest
from lag_brokers import Broker
from lag_readers import Readers
from request_relay import FAULTS, start_behind_relay
from support import gantry
from support.reporting_members import Member
from support.waiting import eventually

OFFSETS = {"topic stats": 202, "consume stats": 208}
DETAILS = {
    "offset": 14,
    "all topics": 21,
    "runtime": 28,
    "min offset": 31,
    "all offsets": 43,
    "all groups": 201,
    "members": 203,
    "time span": 303,
    "report": 307,
    "producers": 328,
    "subscription": 345,
    "modes": 402,
    "lite group": 200078,
}
# Each broker has 20 messages. The failing one does not know the group `one-sided`.
LAGS = {"idle": 20, "connected": 30, "one-sided": 30}


@pytest.fixture(scope="module")
def two_brokers(tmp_path_factory):
    with contextlib.ExitStack() as stack:
        directory = tmp_path_factory.mktemp("brokers")
        (healthy, _), (failing, relay) = (start_behind_relay(stack, directory, name) for name in "ab")
        for process, groups in ((healthy, LAGS), (failing, ["idle"])):
            gantry.command("topic", "create", "orders", "--queues", 2, "-n", process.namesrv)
            broker = Broker(process.namesrv, process.broker, process)
            broker.send("orders", 20)
            for group in groups:
                broker.commit("orders", group, (5, 5))
        members = [Member(failing, queue, "orders", ["connected"], queue) for queue in range(2)]
        for member in members:
            stack.callback(member.close)
        yield f"{healthy.namesrv};{failing.namesrv}", relay, members


def read_all(stack, two_brokers, faults):
    namesrv, relay, members = two_brokers
    relay.faults = faults
    for member in members:
        member.heartbeat()
    readers = Readers(stack, namesrv)
    eventually(readers.cycles)
    return {
        "command": {group: readers.cli("orders", group).get("lag") for group in LAGS},
        "scaler": {group: readers.scaler("orders", group) for group in LAGS},
        "exporter": {group: readers.exporter("lag_messages", group=group) for group in LAGS},
    }


def test_the_list_of_requests_is_complete(stack, two_brokers):
    counts = two_brokers[1].counts
    counts.clear()
    assert list(read_all(stack, two_brokers, {}).values()) == [LAGS] * 3
    assert set(counts) == set((OFFSETS | DETAILS).values())


@pytest.mark.parametrize(
    "fault", [name if FAULTS[name] else pytest.param(name, marks=pytest.mark.long) for name in FAULTS]
)
@pytest.mark.parametrize("name", OFFSETS | DETAILS)
def test_only_missing_offsets_remove_the_lag(stack, two_brokers, name, fault):
    found = read_all(stack, two_brokers, {(OFFSETS | DETAILS)[name]: fault})
    # After a denial, the readers get the offsets as a consumer does.
    expected = dict.fromkeys(LAGS) if name in OFFSETS and fault != "denied" else LAGS
    if name == "consume stats" and fault in ("error", "garbled"):
        # The exporter does not send this request for a group that the broker does not know.
        assert found.pop("exporter") == expected | {"one-sided": LAGS["one-sided"]}
    assert found == dict.fromkeys(found, expected)
