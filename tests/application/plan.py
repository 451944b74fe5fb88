"""Draws Gantry's roles, the conditions and the events of a run from its seed, or takes them from a named scenario."""

import dataclasses
import random

from .events import EVENTS

ROLES = ("scaler", "exporter", "commands", "proxy", "conversion", "controller")
CONDITIONS = ("secured", "distant")
EVENTS_S = 130
DEFAULT_SEED = "1"
# Each takes a minute or two, so a run has at most one, after its other events.
LONG_EVENTS = ("lose-machine", "rotate-keys", "slow-handler")
NEED_SECOND_BROKER = ("restart-broker", "unordered-group", "busy-admin-threads", "pause-broker")

# The conditions and the events of each scenario. All have every role. The events that may cost least come first,
# because an event's allowance would excuse the next one too.
REGRESSIONS = {
    "consumers": (
        "none",
        "switch-to-pop:meshed,switch-to-pop:go,wait:20,switch-to-pull:meshed,switch-to-pull:go,wait:20,"
        "reset-connections:meshed,freeze-pod:monolith,remove-flag:go,remove-flag:meshed,wait:10",
    ),
    # The kill comes after the drain's allowances have ended, so that the two do not add up.
    "masters": ("none", "drain,wait:80,stop-failures,wait:40,kill-master,wait:10"),
}
SCENARIOS = REGRESSIONS | {
    "unsafe-conversions": (
        "none",
        "unfit-group:two-addresses,unfit-group:colliding,mix-flags:go,mix-flags:meshed,wait:40,freeze-proxy:meshed,"
        "kill-proxy:meshed,wait:10",
    ),
    "absent-broker": ("none", "other-namespace,add-broker,wait:10,unordered-group,wait:20,restart-broker,wait:40"),
    "slow-broker": ("none", "add-broker,wait:10,busy-admin-threads,wait:10,pause-broker,wait:20"),
    "lost-machine": ("none", "lose-machine:slave,wait:10"),
    "rotated-keys": ("secured,distant", "rotate-keys"),
    "slow-handler": ("secured,distant", "slow-handler"),
}


@dataclasses.dataclass(frozen=True)
class Run:
    name: str
    seed: str
    roles: list
    conditions: list
    steps: list
    without_gantry: bool

    @property
    def active_roles(self):
        return [] if self.without_gantry else self.roles

    @property
    def machines(self):
        """How many network namespaces its brokers need."""
        lost = sum(step.startswith("lose-machine") for step in self.steps)
        return 3 + lost if lost else 0

    @property
    def command(self):
        lists = {"ROLES": self.roles, "CONDITIONS": self.conditions or ["none"], "EVENTS": self.steps}
        variables = " ".join(f"{name}={','.join(values)}" for name, values in lists.items())
        return f"make test-application SEED={self.seed} {variables}{' WITHOUT_GANTRY=1' * self.without_gantry}"


def choose(seed="", scenario="", roles="", events="", conditions="", without_gantry=""):
    """Takes the variables of `make test-application`. Conditions are drawn only together with the events."""
    if not (seed := seed or DEFAULT_SEED).isdigit():
        raise ValueError(f"SEED must be a whole number, not {seed!r}")
    if scenario:
        if scenario not in SCENARIOS:
            raise ValueError(f"SCENARIO must be one of {', '.join(SCENARIOS)}, not {scenario!r}")
        its_conditions, its_events = SCENARIOS[scenario]
        roles, conditions, events = roles or "all", conditions or its_conditions, events or its_events
    roles = parse_roles(roles) if roles else draw_roles(seed)
    conditions = parse_conditions(conditions or "none") if conditions or events else draw_conditions(seed)
    steps = parse_steps(events) if events else draw_steps(seed, roles) + draw_long_steps(seed, conditions)
    if "rotate-keys" in steps and "secured" not in conditions:
        raise ValueError("EVENTS: rotate-keys needs CONDITIONS=secured")
    for index, step in enumerate(steps):
        if step in NEED_SECOND_BROKER and "add-broker" not in steps[:index]:
            raise ValueError(f"EVENTS: {step} needs an earlier add-broker")
    is_without = without_gantry not in ("", "0")
    name = "-".join(filter(None, (scenario, seed, "without-gantry" * is_without)))
    return Run(name, seed, roles, conditions, steps, is_without)


def draw_conditions(seed):
    choices = random.Random(f"{seed} conditions")
    return [condition for condition in CONDITIONS if choices.random() < 0.5]


def draw_long_steps(seed, conditions):
    choices = random.Random(f"{seed} last event")
    name = choices.choice((*LONG_EVENTS, None))
    if not name or (name == "rotate-keys" and "secured" not in conditions):
        return []
    targets = EVENTS[name].targets
    return [f"{name}:{choices.choice(targets)}" if targets else name, "wait:10"]


def draw_roles(seed):
    """Apache's controllers can be migrated, which counts as a role so that a replay without Gantry leaves it out."""
    choices = random.Random(f"{seed} roles")
    roles = [role for role in ROLES if choices.random() < 0.8]
    roles = [role for role in roles if role != "conversion" or "proxy" in roles]
    return roles if "controller" in roles else [*roles, "migration"]


def draw_steps(seed, roles):
    """A step is `EVENT` or `EVENT:TARGET`. Other events can come between a procedure and its rollback."""
    choices = random.Random(f"{seed} events")
    names = [name for name, event in EVENTS.items() if event.role in ("", *roles)]
    steps, rollbacks, seconds = [], [], 0
    while seconds < EVENTS_S or rollbacks:
        if rollbacks and (seconds >= EVENTS_S or choices.random() < 0.4):
            steps.append(rollbacks.pop())
        else:
            (name,) = choices.choices(names, [EVENTS[name].weight for name in names])
            event = EVENTS[name]
            target = f":{choices.choice(event.targets)}" if event.targets else ""
            if event.rollback + target in rollbacks:
                continue
            steps.append(name + target)
            seconds += event.seconds
            if event.rollback:
                rollbacks.append(event.rollback + target)
                seconds += EVENTS[event.rollback].seconds
        gap_s = choices.randint(2, 15)
        steps.append(f"wait:{gap_s}")
        seconds += gap_s
    return steps


def parse_roles(text):
    roles = list(ROLES) if text == "all" else text.split(",")
    if unknown := set(roles) - {*ROLES, "migration"}:
        raise ValueError(f"ROLES: unknown role {min(unknown)!r}; use all, or some of {', '.join(ROLES)}, migration")
    if ("conversion" in roles and "proxy" not in roles) or {"controller", "migration"} <= set(roles):
        raise ValueError("ROLES: conversion needs proxy, and migration excludes controller")
    return roles


def parse_conditions(text):
    conditions = [] if text == "none" else text.split(",")
    if unknown := set(conditions) - set(CONDITIONS):
        raise ValueError(
            f"CONDITIONS: unknown condition {min(unknown)!r}; use none, or some of {', '.join(CONDITIONS)}"
        )
    return conditions


def parse_steps(text):
    steps = text.split(",")
    for step in steps:
        name, _, target = step.partition(":")
        if name not in EVENTS:
            raise ValueError(f"EVENTS: unknown event {name!r}; use one of {', '.join(EVENTS)}")
        if not (target.isdigit() if name == "wait" else target in (EVENTS[name].targets or ("",))):
            targets = "SECONDS" if name == "wait" else "|".join(EVENTS[name].targets)
            raise ValueError(f"EVENTS: write {step!r} as {name}{':' if targets else ''}{targets}")
    return steps
