"""One run from start to end: the events under traffic, the wait until it is quiet, and the final readings."""

import dataclasses
import subprocess
import time

from support.waiting import eventually

from . import apache_logs, checker, promises, workload
from .events import EVENTS

# A message counts as lost when it is this much later than all events explain.
LOST_AFTER_S = 45
LAG_SETTLES_S = 60
FINAL_BACKLOG = 7


def run(system, steps):
    _warm_up(system)
    for step in steps:
        _carry_out(system, step)
    _wait_until_sends_succeed(system.ledger)
    system.ledger.add("event", name="end-of-traffic")
    system.stop_traffic()
    _wait_until_quiet(system.ledger)
    # A closed connection that counts as a member can delay messages beyond the first wait.
    apache_logs.add_closed_members(system.directory, system.ledger)
    _wait_until_quiet(system.ledger)
    _leave_a_backlog(system)
    _read_lags(system)
    for group in system.groups:
        for key in system.cluster.dead_letters(group):
            system.ledger.add("dead-letter", group=group.name, key=key)
        if group.commits_each_message:
            count = system.cluster.uncommitted(group, system.queues[group.topic])
            system.ledger.add("uncommitted", group=group.name, count=count)
    for pod in system.all_pods():
        if pod.process.code is not None:
            system.ledger.add("problem", subject=pod.name, text=f"it exited: {pod.process.err[:3]}")
    system.costs.commit_log_bytes = system.cluster.commit_log_bytes()
    system.ledger.add("event", name="end")


def _allow(ledger, start, costs):
    for subject, cost in costs.items():
        ledger.add("allow", subject=subject, start=start, **dataclasses.asdict(cost))


def _warm_up(system):
    """The members of each group have just joined it, and the JVMs are cold."""
    system.ledger.add("event", name="start")
    cost = promises.Cost(promises.HEARTBEAT_S, promises.UNCOMMITTED_S)
    _allow(system.ledger, time.time(), dict.fromkeys([*workload.PRODUCERS, *system.ledger.groups], cost))
    time.sleep(cost.pause_s)


def _carry_out(system, step):
    name, *target = step.split(":")
    start = time.time()
    if name != "wait":
        print(f"{start - system.ledger.first_at:7.1f} s  {step}", flush=True)
        system.ledger.add("event", name=step)
    try:
        _allow(system.ledger, start, EVENTS[name].run(system, *target) or {})
    except (AssertionError, OSError, subprocess.TimeoutExpired) as error:
        system.ledger.add("problem", subject=step, text=str(error)[-600:])


def _wait_until_sends_succeed(ledger):
    """Otherwise the last pause would have no end. The checker judges a producer that does not recover."""
    start = time.time()
    while time.time() < start + promises.ROUTE_REFRESH_S + LOST_AFTER_S:
        time.sleep(max(workload.INTERVALS_S.values()) + 1)
        with ledger.lock:
            newest = {it.topic: it for it in ledger.messages.values() if it.acknowledged_at or it.error}
        if all(message.acknowledged_at and message.sent_at > start for message in newest.values()):
            return


def _awaits_a_message(ledger):
    for group in ledger.groups.values():
        for wait in checker.waits_of_group(ledger, group):
            if wait.ended is not None:
                continue
            is_endless = ledger.messages[wait.key].fails == "always" and group.client != "push"
            if is_endless and wait.key in ledger.calls[group.name]:
                continue
            if checker.unexcused_s(ledger, group.name, dataclasses.replace(wait, ended=time.time())) < LOST_AFTER_S:
                return True
    return False


def _wait_until_quiet(ledger):
    while True:
        time.sleep(2)
        with ledger.lock:
            if not _awaits_a_message(ledger):
                return


def _leave_a_backlog(system):
    """One deployment scales to zero, so that a reader which always reports 0 is noticed."""
    for pod in system.pods.pop("monolith"):
        pod.stop()
    for group in system.groups_of("monolith"):
        system.ledger.add("stopped", group=group.name)
    last = [system.send("notices") for _ in range(FINAL_BACKLOG)][-1]
    eventually(lambda: (sent := system.ledger.messages.get(last)) and (sent.acknowledged_at or sent.error), last)


def _read_lags(system):
    """Consumers commit, and the exporter collects, only at intervals. A reading is repeated until they have."""
    ledger, readers = system.ledger, system.watchers.lag_readers()
    pending = [(role, group) for role in readers for group in system.groups]
    deadline = time.time() + LAG_SETTLES_S
    while pending:
        time.sleep(3)
        for role, group in list(pending):
            value = readers[role](group)
            with ledger.lock:
                is_right = value == str(checker.true_lag(ledger, group))
            if is_right or time.time() > deadline:
                ledger.add("lag", reader=role, group=group.name, value=value)
                pending.remove((role, group))
