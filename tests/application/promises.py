"""What an event may cost the groups and producers that it concerns, by RocketMQ's defaults and the manual."""

import dataclasses

from .workload import PROMPT, SHOP

ROUTE_REFRESH_S = 30
HEARTBEAT_S = 30
REBALANCE_S = 20
MEMBER_EXPIRY_S = 130  # A broker drops a member that is silent for 120 s, and checks that every 10 s.
QUEUE_LOCK_S = 60
POP_INVISIBLE_S = 60  # Also the lease of a gRPC consumer's messages.
CONVERTED_INVISIBLE_S = 30
POP_REDELIVERY_S = 10  # "Plus a few seconds."
UNCOMMITTED_S = 20  # A client first commits after 10 s, and a slow handler holds its queue's offset back.
SLAVE_COPY_S = 13
PLANNED_SWITCH_S = 6
FAILOVER_S = 20  # A silent master is noticed within 15 s.
SLAVE_REMOVAL_S = 25  # A master drops a slave that is 15 s behind, and checks that every 5 s.
GROUP_SWITCH_S = 10


@dataclasses.dataclass(frozen=True)
class Cost:
    """See ledger.Allowance."""

    pause_s: float = 0
    replay_s: float = 0
    overlaps: bool = False
    repeats: int = 4  # A rolling deployment of two pods rebalances four times.


def takeover_s(group):
    """How long messages can wait for another member after their consumer has gone."""
    if group.client == "orderly":
        return QUEUE_LOCK_S + REBALANCE_S
    if group.uses_pop:
        return POP_INVISIBLE_S + POP_REDELIVERY_S
    return CONVERTED_INVISIBLE_S + POP_REDELIVERY_S if group.conversion else REBALANCE_S


def members_change(groups, outage_s=0, overlaps=False):
    return {group.name: Cost(outage_s + takeover_s(group), UNCOMMITTED_S, overlaps) for group in groups}


def broker_outage(groups, outage_s, changes_master):
    """A new master has no queue locks, and only older copies of some offsets."""
    routes_s = ROUTE_REFRESH_S if changes_master else 0
    costs = {PROMPT: Cost(outage_s), SHOP: Cost(outage_s + routes_s)}
    for group in groups:
        pause_s = outage_s + routes_s + max(HEARTBEAT_S, takeover_s(group))
        # A broker settles a POP delivery only when its invisible time is over.
        unsettled_s = takeover_s(group) if group.uses_pop or group.conversion else 0
        costs[group.name] = Cost(pause_s, UNCOMMITTED_S + SLAVE_COPY_S + unsettled_s, changes_master)
    return costs
