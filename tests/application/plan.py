"""Draws Gantry's roles and the events of a run from its seed."""

import random

from .events import EVENTS

ROLES = ("scaler", "exporter", "commands", "proxy", "conversion", "controller")
EVENTS_S = 130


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
