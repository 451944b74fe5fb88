#!/usr/bin/env python3
"""Checks the includes of src/ against the table in cmake/layers.cmake: one arrow, always downwards.

A folder includes itself and what the table allows it; PURE folders include no header of sockets, threads or clocks.
usage: check_layers.py [ROOT]; exit 1 with one line for each include that breaks the rule."""
import pathlib
import re
import sys

IMPURE = re.compile(
    r"<(boost/asio|boost/beast|sys/|netinet/|arpa/|unistd|thread|mutex|shared_mutex|condition_variable|atomic|future|"
    r"chrono|ctime|time\.h|poll|fcntl|fstream|filesystem|rocksdb|spdlog)")
# Pure code reports its bugs from every thread. No decision reads that count.
IMPURE_ALLOWED = {("src/common/base/invariant.cc", "<atomic>")}
LAYER = re.compile(r"^gantry_layer\((\w+)\s+(PURE|EDGE)([^)]*)\)", re.M)
INCLUDE = re.compile(r'^\s*#\s*include\s+(?:"([^"]+)"|(<[^>]+>))', re.M)


def read_table(root):
    """folder -> (pure, allowed folders)"""
    text = (root / "cmake/layers.cmake").read_text()
    return {m[1]: (m[2] == "PURE", set(m[3].split())) for m in LAYER.finditer(text)}


def read_groups(root):
    """(group -> groups that it may use, folder -> its group, folder -> its subfolders in order)"""
    uses, group_of, parts = {}, {}, {}
    for kind, row in re.findall(r"^gantry_(\w+)\(([^)]*)\)", (root / "cmake/layers.cmake").read_text(), re.M):
        name, *rest = row.split()
        if kind == "group":
            group, uses[name] = name, rest
        elif kind == "layer":
            group_of[name] = group
        else:
            parts[name] = rest
    return uses, group_of, parts


def diagram(root):
    """The groups for ARCHITECTURE.md. An arrow is left out where a longer path leads to the same group."""
    uses = read_groups(root)[0]

    def below(group):
        return {lower for other in uses[group] for lower in (other, *below(other))}

    direct = {group: [one for one in used if not any(one in below(other) for other in used)] for group, used in uses.items()}
    return "graph TD\n" + "".join(f"  {group} --> {' & '.join(to)}\n" for group, to in reversed(direct.items()) if to)


def violations(root):
    table = read_table(root)
    uses, group_of, subfolders = read_groups(root)
    for position, (group, used) in enumerate(uses.items()):
        needed = {group_of.get(other) for folder in table if group_of[folder] == group for other in table[folder][1]}
        if needed - {group, None} != set(used) or not set(used) <= set(list(uses)[:position]):
            yield f"cmake/layers.cmake: group {group} must list exactly the groups that its folders use, all above it"
    for folder, (pure, allowed) in table.items():
        for other in allowed:
            if other not in table:
                yield f"cmake/layers.cmake: {folder} allows {other}, which is not in the table"
            elif pure and not table[other][0]:
                yield f"cmake/layers.cmake: PURE {folder} allows {other}, which is not PURE"
    src = root / "src"
    for path in sorted([*src.rglob("*.h"), *src.rglob("*.cc")]):
        group, *parts = path.relative_to(src).parts
        if len(parts) <= 1:
            continue  # main.cc
        folder = parts[0]
        if group_of.get(folder) != group:
            yield f"{path.relative_to(root)}: folder {group}/{folder} is not in cmake/layers.cmake"
            continue
        order = subfolders.get(folder) if len(parts) > 2 else None
        if order and parts[1] not in order:
            yield f"{path.relative_to(root)}: subfolder {parts[1]} is not in cmake/layers.cmake"
            continue
        pure, allowed = table[folder]
        text = path.read_text()
        for match in INCLUDE.finditer(text):
            line = text.count("\n", 0, match.start()) + 1
            where = f"{path.relative_to(root)}:{line}"
            if match[2]:
                if pure and IMPURE.match(match[2]) and (str(path.relative_to(root)), match[2]) not in IMPURE_ALLOWED:
                    yield f"{where}: PURE folder {folder} includes {match[2]}"
                continue
            target = match[1].split("/")[0]
            if "/" in match[1] and target in table and target != folder and target not in allowed:
                yield f"{where}: {folder} must not include {match[1]}"
            elif order and target == folder and match[1].split("/")[1] not in order[:order.index(parts[1]) + 1]:
                yield f"{where}: {folder}/{parts[1]} must not include {match[1]}"


def main():
    root = pathlib.Path(sys.argv[1] if len(sys.argv) > 1 else pathlib.Path(__file__).parents[2])
    found = list(violations(root))
    for what in found:
        print(what)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
