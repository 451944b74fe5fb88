"""Decides which suites a change needs, and in which order CI runs them."""

import dataclasses

from .architecture import FOLDERS, GROUPS, used_by
from .suites import Suite

CHANGED, AFFECTED, UNAFFECTED = range(3)
# Top-level folders, and folders of tests/, that are not part of a group.
AREAS = {
    **{name: name for name in ("docs", "deploy", "examples", "web", "tools", "fuzz")},
    "application": "tools",
    "fleet": "tools",
    "architecture": "tools",
    "browser": "web",
    "compat": "compat",
    "portable": "deploy",
    "bench": "tools",
    ".ci": "tools",
}


@dataclasses.dataclass(frozen=True)
class History:
    changed_paths: list[str]  # Since the suite last passed.
    passed_at_s: float = 0  # Unix time; 0 if it has never passed here.


def areas_of(path: str) -> set[str]:
    """The source folders, or other areas, that a file belongs to. Unknown files count as `base`, which all use."""
    if path.endswith(".md"):
        return {"docs"}
    top, name, *below = [*path.split("/"), ""]
    if top not in ("src", "tests"):
        return {AREAS.get(top, "base")}
    if name not in GROUPS:
        return {AREAS.get(name, "base")}
    # The peer tests of a suite are found by its paths, in relevance().
    if top == "tests" and below[0] == "peers":
        return set()
    named = set(below[:1] if top == "src" else below[1:2]) & set(FOLDERS)
    return named or {one for one, folder in FOLDERS.items() if folder.group == name}


def relevance(suite: Suite, changed_paths: list[str]) -> int:
    areas = {area for path in changed_paths for area in areas_of(path)}
    # Tests in a folder share its conftest.py and helpers.
    own_tests = tuple(path.rpartition("/")[0] if ".py" in path else path for path in suite.arguments)
    if areas & set(suite.covers) or (suite.runner == "pytest" and any(p.startswith(own_tests) for p in changed_paths)):
        return CHANGED
    used = {other for area in suite.covers if area in FOLDERS for other in used_by(area)}
    return AFFECTED if areas & used else UNAFFECTED


def in_ci_order(suites: list[Suite], history: dict[str, History], rotation: int) -> list[list[Suite]]:
    """The suites by relevance. Within each list the longest unrun comes first, and `rotation` breaks ties."""
    first = rotation % len(suites)
    waiting = sorted(suites[first:] + suites[:first], key=lambda suite: history[suite.name].passed_at_s)
    return [
        [suite for suite in waiting if relevance(suite, history[suite.name].changed_paths) == level]
        for level in (CHANGED, AFFECTED, UNAFFECTED)
    ]


def stages(suites: list[Suite]) -> list[list[Suite]]:
    """Suites that can run side by side form one stage, at the position of the first of them."""
    shared = [suite for suite in suites if not suite.alone]
    return [[suite] if suite.alone else shared for suite in suites if suite.alone or suite is shared[0]]


def built_during(plan: list[list[Suite]], index: int) -> list[Suite]:
    """The later suites to compile while a stage of `plan` runs. A suite that must run alone gets the whole machine."""
    return [] if plan[index][0].alone else [suite for stage in plan[index + 1 :] for suite in stage]


def parallel_jobs(suites: list[Suite]) -> list[dict[str, str | bool]]:
    """The matrix of .github/workflows/suites.yml. C++ suites of one kind share a job, because they share objects."""
    by_job: dict[str, list[Suite]] = {}
    for suite in suites:
        by_job.setdefault(suite.name.partition("-")[0] if suite.runner == "ctest" else suite.name, []).append(suite)
    return [
        {
            "name": name,
            "suites": ",".join(suite.name for suite in members),
            "compiles": members[0].runner == "ctest" or members[0].preset != "release",
            "kubernetes": name.endswith(("e2e", "istio", "bench", "coverage")),
        }
        for name, members in by_job.items()
    ]
