"""Reads the groups and folders of cmake/layers.cmake, and finds their C++ tests."""

import dataclasses
import functools
import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[2]


@dataclasses.dataclass(frozen=True)
class Folder:
    group: str
    pure: bool
    includes: tuple[str, ...]


def read_folders() -> dict[str, Folder]:
    folders: dict[str, Folder] = {}
    for kind, row in re.findall(r"^gantry_(group|layer)\(([^)]*)\)", (ROOT / "cmake/layers.cmake").read_text(), re.M):
        name, *rest = row.split()
        if kind == "group":
            group = name
        else:
            folders[name] = Folder(group, rest[0] == "PURE", tuple(rest[1:]))
    return folders


@functools.cache
def used_by(name: str) -> set[str]:
    """The folders that a folder includes, directly or not. The command line includes all, so it does not count."""
    direct = () if name == "cli" else FOLDERS[name].includes
    return {used for one in direct for used in (one, *used_by(one))}


def cpp_tested_folders(group: str, kind: str) -> tuple[str, ...]:
    """The folders that a group's tests of one kind in tests/CMakeLists.txt cover."""
    tests = ROOT / "tests"
    if kind == "integration":
        has_tests = any(tests.glob(f"{group}/integration/*_test.cc"))
        return tuple(name for name, folder in FOLDERS.items() if has_tests and folder.group == group)
    inputs = re.findall(r"set\(GANTRY_INPUT_FOLDERS([^)]*)", (tests / "CMakeLists.txt").read_text())[0].split()
    units = {file.parent.name for file in tests.glob(f"{group}/unit/*/*.cc")}
    simulated = {file.parent.name for file in tests.glob(f"{group}/sim/*/*.cc")}
    return tuple(sorted(units & set(inputs) if kind == "input" else units - set(inputs) | simulated))


def cpp_programs() -> dict[str, str]:
    """Each test program of tests/CMakeLists.txt, with a pattern for the label of its tests."""
    programs = {}
    for group in GROUPS:
        tests = ROOT / "tests" / group
        for file in sorted(tests.glob("unit/*/*.cc")):
            programs[f"unit_{file.parent.name}"] = f"(unit|input)-{group}/{file.parent.name}"
        for file in sorted(tests.glob("sim/*/*.cc")):
            programs[f"sim_{file.parent.name}"] = f"unit-{group}/{file.parent.name}"
        for name in sorted(file.stem.removesuffix("_test") for file in tests.glob("integration/*_test.cc")):
            programs[f"integration_{name}"] = f"integration-{group}/{name}"
    return programs


FOLDERS = read_folders()
GROUPS = tuple(dict.fromkeys(folder.group for folder in FOLDERS.values()))
