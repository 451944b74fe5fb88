"""Runs clang-tidy. Library headers take most of its time, so files are batched and clean results are cached."""

import collections
import concurrent.futures
import hashlib
import json
import os
import pathlib
import subprocess

SOURCES = pathlib.Path(__file__).resolve().parents[2] / "src"
FLAGS = [
    *("-std=c++23", "-Itests", "-isystem", "build/release/generated", "-isystem", "build/release/generated/proto"),
    *("-isystem", "build/release/librdkafka/include"),
    *(f"-I{tree}/{group.name}" for tree in ("src", "tests") for group in sorted(SOURCES.iterdir())),
    *("-DSPDLOG_FMT_EXTERNAL", "-DSPDLOG_COMPILED_LIB", "-DBOOST_ASIO_SEPARATE_COMPILATION", "-I."),
    *("-D__cpp_concepts=202002L", "-Wno-builtin-macro-redefined"),  # As in cmake/toolchain.cmake.
]


def batch_of(file: str) -> str:
    """Files share a batch if they are linked into one program, so that their names cannot clash."""
    if file.startswith(("src/", "cmake/")):
        return "-".join(file.split("/")[:2])
    program = file.rpartition("/")[0] if "/unit/" in file or "/sim/" in file else file
    return program.replace("/", "-")


def _check_batch(name: str, files: list[str], cache: pathlib.Path, analyze: bool) -> bool:
    # The static analyzer follows paths into included .cc files only if the main file's name has this word.
    unit = pathlib.Path("build/lint") / (f"UnifiedSource-{name}.cc" if analyze else f"{name}.cc")
    unit.parent.mkdir(parents=True, exist_ok=True)
    unit.write_text("".join(f'#include "{file}"\n' for file in files))
    source = subprocess.run(["clang++-19", "-E", "-C", *FLAGS, str(unit)], stdout=subprocess.PIPE, check=False)
    if source.returncode != 0:
        return False
    clean = cache / hashlib.sha256(source.stdout + pathlib.Path(".clang-tidy").read_bytes()).hexdigest()
    if clean.exists():
        return True
    only = json.dumps([{"name": file} for file in files])
    command = ["clang-tidy-19", "--quiet", "--header-filter=.*", f"--line-filter={only}", str(unit), "--", *FLAGS]
    if analyze:
        command.insert(1, "--checks=-bugprone-*,-performance-*,-misc-*,-modernize-*")
    if subprocess.call(command) != 0:
        return False
    clean.touch()
    return True


def check(files: list[str], cache: pathlib.Path, *, analyze: bool = False) -> bool:
    """With `analyze`, only the static analyzer runs, and it follows the paths through each function."""
    cache.mkdir(parents=True, exist_ok=True)
    batches = collections.defaultdict(list)
    for file in files:
        batches[batch_of(file)].append(file)
    with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("JOBS", "2"))) as pool:
        results = list(pool.map(lambda name: _check_batch(name, batches[name], cache, analyze), batches))
    return all(results)
