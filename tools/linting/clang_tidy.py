"""Runs clang-tidy. Library headers take most of its time, so files are batched and clean results are cached."""

import collections
import concurrent.futures
import hashlib
import json
import os
import pathlib
import re
import subprocess

SOURCES = pathlib.Path(__file__).resolve().parents[2] / "src"
FLAGS = [
    *("-std=c++23", "-Itests", "-isystem", "build/release/generated", "-isystem", "build/release/generated/proto"),
    *("-isystem", "build/release/librdkafka/include"),
    *(f"-I{tree}/{group.name}" for tree in ("src", "tests") for group in sorted(SOURCES.iterdir())),
    *("-DSPDLOG_FMT_EXTERNAL", "-DSPDLOG_COMPILED_LIB", "-DBOOST_ASIO_SEPARATE_COMPILATION", "-I."),
]
# The steps that the static analyzer may explore in one function. Its time grows with them, and its default is 225,000.
ANALYZER_FLAGS = ["-Xclang", "-analyzer-config", "-Xclang", "max-nodes=25000"]
# It misjudges these headers: it never constructs a coroutine's promise, and takes a replaced `delete` for a later use.
MISJUDGED_HEADERS = ("/boost/asio/impl/awaitable.hpp", "/mimalloc-new-delete.h")


def batch_of(file: str) -> str:
    """Files share a batch if they are linked into one program, so that their names cannot clash."""
    if file.startswith(("src/", "cmake/")):
        return "-".join(file.split("/")[:2])
    program = file.rpartition("/")[0] if "/unit/" in file or "/sim/" in file else file
    return program.replace("/", "-")


def _run_analyzer(command: list[str]) -> bool:
    # NewDeleteLeaks loses track of what a std::function owns. The address sanitizer finds leaks instead.
    checks = "--checks=-bugprone-*,-performance-*,-misc-*,-modernize-*,-clang-analyzer-cplusplus.NewDeleteLeaks"
    command = [command[0], checks, "--warnings-as-errors=-*", *command[1:], *ANALYZER_FLAGS]
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    findings = re.split(r"^(?=.*:\d+:\d+: (?:warning|error): )", done.stdout, flags=re.MULTILINE)
    report = "".join(text for text in findings if not text.partition(":")[0].endswith(MISJUDGED_HEADERS))
    print(report, end="", flush=True)
    return done.returncode == 0 and not report


def _check_batch(name: str, files: list[str], cache: pathlib.Path, analyze: bool) -> bool:
    # The static analyzer follows paths into included .cc files only if the main file's name has this word.
    unit = pathlib.Path("build/lint") / (f"UnifiedSource-{name}.cc" if analyze else f"{name}.cc")
    unit.parent.mkdir(parents=True, exist_ok=True)
    unit.write_text("".join(f'#include "{file}"\n' for file in files))
    source = subprocess.run(["clang++-22", "-E", "-C", *FLAGS, str(unit)], stdout=subprocess.PIPE, check=False)
    if source.returncode != 0:
        return False
    clean = cache / hashlib.sha256(source.stdout + pathlib.Path(".clang-tidy").read_bytes()).hexdigest()
    if clean.exists():
        return True
    only = json.dumps([{"name": file} for file in files])
    command = ["clang-tidy-22", "--quiet", "--header-filter=.*", f"--line-filter={only}", str(unit), "--", *FLAGS]
    passed = _run_analyzer(command) if analyze else subprocess.call(command) == 0
    if passed:
        clean.touch()
    return passed


def check(files: list[str], cache: pathlib.Path, *, analyze: bool = False) -> bool:
    """With `analyze`, only the static analyzer runs, and it follows the paths through each function."""
    cache.mkdir(parents=True, exist_ok=True)
    batches = collections.defaultdict(list)
    for file in files:
        batches[batch_of(file)].append(file)
    with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("JOBS", "2"))) as pool:
        results = list(pool.map(lambda name: _check_batch(name, batches[name], cache, analyze), batches))
    return all(results)
