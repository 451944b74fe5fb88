"""Draws the shape of a cluster from a seed, and then its groups and faults."""

import dataclasses
import math
import random

from .truth import Fault, Fleet, Group, Queue, Trigger

# It ends 90 s after the last fault, and between two of the exporter's cycles, so that no count depends on a second.
RUN_S = 236
BROKER_FAULT_AT_S, FAULT_S = 80, 60
FREEZE_S = 75  # Longer than a report counts, and shorter than a broker lists a silent member.
CLIENTS = ("push", "pop", "grpc")
BROKER_FAULTS = ("dead-broker", "silent-broker", "slow-broker")
SCALED_GROUPS_MAX = 48  # The exporter reads all groups, and the scaler these.
MEMBERS_PER_PROXY = 120
# These bound the work of the stand-ins, and the reports that can pass a single distant broker.
TOPIC_PLACEMENTS_MAX = 3200
POP_MEMBERS_MAX = 640
BEFORE_THE_RUN_S = -600


@dataclasses.dataclass(frozen=True)
class Shape:
    brokers: int = 1
    round_trip_ms: int = 0
    groups: int = 12
    members: tuple = (1, 2, 4, 8)  # Each group draws from this tuple and the next three.
    clients: tuple = CLIENTS
    topics: tuple = (1, 1, 1, 2, 3)
    loads: tuple = ("busy", "busy", "busy", "behind", "slows", "slows", "idle", "starts", "stops", "asleep", "wakes")
    filtered_share: float = 0.3
    has_acl: bool = False
    faults: tuple = ()
    has_old_proxies: bool = False


# The conditions under which a release has failed. The checker knows none of them.
SCENARIOS = {
    "small": Shape(brokers=2, groups=24),
    "documented-rights": Shape(
        groups=20, members=(4,), clients=("pop",), topics=(1, 2, 2), loads=("busy", "busy", "idle"), has_acl=True
    ),
    "distant-acl": Shape(2, 80, groups=30, loads=("busy",), filtered_share=0.5, has_acl=True),
    "frozen-pods": Shape(groups=20, members=(24,), clients=("grpc", "grpc", "pop"), faults=("frozen-pods",)),
    "distant-proxies": Shape(round_trip_ms=40, groups=10, members=(24,), clients=("grpc",), loads=("busy", "idle")),
    "lost-broker": Shape(brokers=8, groups=20, faults=("dead-broker",)),
    "many-groups": Shape(8, 80, 400, (1, 2), ("push",), topics=(1,), loads=("behind",), filtered_share=0.5),
    "rolling-deployment": Shape(2, 20, 16, (2, 4, 8), loads=("busy", "busy", "behind"), faults=("rolling-deployment",)),
    "wide-pop": Shape(8, 80, members=(6,), clients=("pop",), topics=(3,), loads=("busy", "idle")),
    "other-tags": Shape(
        brokers=2, groups=30, loads=("busy", "behind"), filtered_share=0.8, faults=("other-tag", "wrong-clock")
    ),
}


def draw_shape(seed):
    choices = random.Random(f"{seed} shape")
    faults = [choices.choice(BROKER_FAULTS), "frozen-pods", "wrong-clock", "other-tag"]
    rollout = ("rolling-deployment",) if random.Random(f"{seed} rollout").random() < 0.6 else ()
    return Shape(
        brokers=choices.choice((1, 2, 4, 8, 8, 8, 12, 16)),
        round_trip_ms=choices.choice((0, 2, 20, 40, 60, 80, 80, 80)),
        groups=choices.choice((12, 40, 40, 150, 400, 400)),
        members=choices.choice(((1, 2, 4, 8), (2, 4, 16, 24), (1, 4, 8, 24, 64))),
        filtered_share=choices.choice((0.1, 0.3, 0.5)),
        has_acl=choices.random() < 0.5,
        faults=tuple(fault for fault in faults if choices.random() < 0.6) + rollout,
        has_old_proxies=choices.random() < 0.25,
    )


class _GroupDrawer:
    def __init__(self, choices, shape, brokers):
        self._choices, self._shape, self._brokers = choices, shape, brokers
        self._pods = self._pop_members = self._grpc_members = 0

    def draw(self, number):
        choices, shape, is_scaled = self._choices, self._shape, number < SCALED_GROUPS_MAX
        load, client, size = choices.choice(shape.loads), choices.choice(shape.clients), choices.choice(shape.members)
        if load in ("asleep", "wakes"):
            size = 0
        if self._pop_members + size > POP_MEMBERS_MAX:
            client = "push"
        brokers = self._draw_brokers(is_scaled)
        queues_per_broker = choices.choice((2, 4) if is_scaled else (1, 2))
        if client == "push" and is_scaled:
            queues_per_broker = max(queues_per_broker, math.ceil(size / len(brokers)))
        # A member gets at least two messages a second from each topic.
        rate = max(1, math.ceil(2 * size / (len(brokers) * queues_per_broker)))
        is_filtered = choices.random() < shape.filtered_share and size > 0  # Only members have a subscription.
        group = Group(
            name=f"{client}-{load}-{number:03}",
            client=client,
            members=self._members(client, size),
            topics=tuple(f"topic-{number:03}-{n}" for n in range(choices.choice(shape.topics) if is_scaled else 1)),
            brokers=brokers,
            queues_per_broker=queues_per_broker,
            queue=Queue(rate, *self._draw_period(load), self._draw_bursts(is_scaled) if is_filtered else ()),
            wait_s=choices.randint(40, 120) if load == "behind" else 0,
            hold_s=5 if client == "push" else 10,
            is_filtered=is_filtered,
            slows_at=BROKER_FAULT_AT_S if load == "slows" else math.inf,
        )
        group.trigger = self._draw_trigger(group, load) if is_scaled else None
        return group

    def _draw_brokers(self, is_scaled):
        count = len(self._brokers)
        if not is_scaled:
            count = min(count, TOPIC_PLACEMENTS_MAX // self._shape.groups)
        elif self._choices.random() < 0.3:
            count = self._choices.randint(1, count)
        return tuple(sorted(self._choices.sample(self._brokers, count)))

    def _members(self, client, size):
        pods = range(self._pods, self._pods + size)
        self._pods += size
        self._pop_members += size if client != "push" else 0
        if client != "grpc":
            return tuple(f"198.18.{pod // 250}.{pod % 250 + 1}@1#{pod}" for pod in pods)
        first_proxy = 2 * (self._grpc_members // (2 * MEMBERS_PER_PROXY))  # A group uses two proxies.
        self._grpc_members += size
        return tuple(f"pod-{pod}@1@0@a@gantry-{first_proxy + pod % 2:08x}-{pod}" for pod in pods)

    def _draw_period(self, load):
        change_at = self._choices.uniform(30, 70)
        if load in ("idle", "asleep"):
            return math.inf, 0
        if load in ("starts", "wakes"):
            return change_at, math.inf
        return BEFORE_THE_RUN_S - self._choices.random(), change_at if load == "stops" else math.inf

    def _draw_bursts(self, is_scaled):
        bursts = [(at, 10) for at in range(-150, 2 * RUN_S, 10)]
        if is_scaled and "other-tag" in self._shape.faults and self._choices.random() < 0.5:
            bursts += [(at, 2000) for at in range(self._choices.randint(30, 50), RUN_S, 20)]
        return bursts

    def _draw_trigger(self, group, load):
        """At first, its threshold asks for a multiple of the members that depends on the load."""
        topics = self._choices.choice((group.topics, group.topics[:1]))
        lag = group.queue.rate * (group.wait_s + group.hold_s) * group.queues * len(topics)
        replicas = max(1, len(group.members)) * {"behind": 4, "slows": 1}.get(load, 0.5)
        has_delay_target = load == "busy" and topics == group.topics and self._choices.random() < 0.4
        return Trigger(topics, math.ceil(lag / replicas), has_delay_target)


def _draw_frozen_pods(choices, groups):
    """A lost node takes pods of a few groups, and most often of those whose lag needs reports."""
    pods = []
    for client, count in (("pop", 4), ("push", 1)):
        candidates = [group for group in groups if group.client == client and group.trigger and group.members]
        for group in choices.sample(candidates, min(count, math.ceil(len(candidates) / 2))):
            pods += group.members
    return choices.sample(pods, min(len(pods), choices.randint(6, 20)))


def _draw_rollout(choices, groups, faults):
    """Replaces the pods of a third of the scaled groups, one at a time. Frozen pods stay as they are."""
    frozen = [fault for fault in faults if fault.kind == "frozen-pods"]
    candidates = [it for it in groups if it.trigger and it.members and not any(one.concerns(it) for one in frozen)]
    start, pods = choices.randint(40, 80), set()
    for group in choices.sample(candidates, math.ceil(len(candidates) / 3)):
        group.replaced_at = tuple(start + FAULT_S * (n + 1) / len(group.members) for n in range(len(group.members)))
        pods.update(group.members)
    return Fault("rolling-deployment", start, start + FAULT_S, frozenset(pods))


def draw_fleet(seed, shape):
    choices = random.Random(f"{seed} fleet")
    brokers = tuple(f"broker-{number:02}" for number in range(shape.brokers))
    drawer = _GroupDrawer(choices, shape, brokers)
    groups = [drawer.draw(number) for number in range(shape.groups)]
    faults = []
    for kind in shape.faults:
        if kind in BROKER_FAULTS:
            start = BROKER_FAULT_AT_S + choices.randint(-5, 5)
            faults.append(Fault(kind, start, start + FAULT_S, frozenset([choices.choice(brokers)])))
        elif kind == "frozen-pods":
            start = choices.randint(45, 60)
            faults.append(Fault(kind, start, start + FREEZE_S, frozenset(_draw_frozen_pods(choices, groups))))
        elif kind == "rolling-deployment":
            faults.append(_draw_rollout(random.Random(f"{seed} rollout"), groups, faults))
    clock_error_s = choices.choice((-300, 300)) if "wrong-clock" in shape.faults else 0
    by_name = {group.name: group for group in groups}
    return Fleet(
        brokers, by_name, tuple(faults), shape.round_trip_ms / 1000, clock_error_s, shape.has_acl, shape.has_old_proxies
    )
