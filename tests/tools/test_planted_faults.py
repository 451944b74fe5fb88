"""Each linter and type checker reports a fault that is planted in a scratch repository with this one's settings."""

import runpy
import shutil
import subprocess

import pytest
from testing.architecture import ROOT

pytestmark = pytest.mark.long  # `make test` installs no linters.
NULL = "int read(bool b) {\n  int* p = nullptr;\n  return b ? *p : 0;\n}\n"
FREED = "int read() {\n  int* p = new int(1);\n  delete p;\n  return *p;\n}\n"
COROUTINE = """#include <utility>
// Older versions of Asio lack that include.
#include <boost/asio/awaitable.hpp>
boost::asio::awaitable<int> inner();
boost::asio::awaitable<int> outer() { co_return co_await inner(); }
"""
UNTYPED = '#!/usr/bin/env python3\nCOUNT: int = "one"\n'
# The file, its text, and a part of the finding.
FAULTS = [
    ("src/common/format.cc", "int  spaced;\n", "clang-format-violations"),
    ("src/common/tidy.cc", "int* pointer = 0;\n", "modernize-use-nullptr"),
    ("format.proto", "message  A {}\n", "clang-format-violations"),
    ("tests/unused.py", "import os\n", "imported but unused"),
    ("tests/format.py", "A  = 1\n", "+A = 1"),
    ("typed.py", UNTYPED, "Incompatible types"),
    ("examples/a/run", UNTYPED, "Incompatible types"),
    ("quote.sh", "#!/bin/sh\necho $1\n", "SC2086"),
    ("unused.mjs", "const unused = 1;\n", "no-unused-vars"),
    ("web/src/typed.ts", "export const count: number = 'one';\n", "TS2322"),
    ("Star.java", "import java.util.*;\nclass Star { }\n", "AvoidStarImport"),
    ("go/format.go", "package  a\n", "+package a"),
    ("go/vet.go", "package a\n\nfunc F(a int) { a = a }\n", "self-assignment"),
    ("format.rs", "fn  main() {}\n", "Diff in"),
    ("long.cmake", f"set(A {'a' * 130})\n", "linelength"),
    ("twice.yaml", "a: 1\na: 2\n", "key-duplicates"),
]
SETTINGS = [".clang-format", ".clang-tidy", "pyproject.toml"]
WEB = ["web/.npmrc", "web/package.json", "web/package-lock.json", "web/tsconfig.json"]


@pytest.fixture(scope="module")
def lint(tmp_path_factory):
    root = tmp_path_factory.mktemp("repository")
    subprocess.run(["git", "init", "--quiet", root], check=True)
    tracked = ["git", "ls-files", "tools/lint", "tools/linting", *SETTINGS, *WEB]
    for name in subprocess.check_output(tracked, cwd=ROOT, text=True).split():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, root / name)
    (root / "tools/venv").write_text(f"#!/bin/sh\nexec {ROOT}/tools/venv\n")
    (root / "tools/venv").chmod(0o755)
    (root / ".gitignore").write_text("build\nnode_modules\n")
    (root / "go.mod").write_text("module planted\n")
    (root / "src").mkdir()

    def run(files, *options):
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        command = [root / "tools/lint", *options, *files]
        return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=600)

    return run


@pytest.fixture(scope="module")
def findings(lint):
    return lint({name: text for name, text, _ in FAULTS})


@pytest.mark.parametrize(("name", "finding"), [(name, finding) for name, _, finding in FAULTS])
def test_the_fault_is_reported(findings, name, finding):
    assert name.rpartition("/")[2] in findings.stdout
    assert finding in findings.stdout


def test_every_check_fails(findings):
    checks = runpy.run_path(str(ROOT / "tools/lint"))["CHECKS"]
    commands = [command for language in checks.values() for command in language if "npm ci" not in command]
    failed = [line for line in findings.stdout.splitlines() if line.startswith("lint: failed: ")]
    assert failed == [f"lint: failed: {command}" for command in (*commands, "clang-tidy")]
    assert findings.returncode == 1


@pytest.mark.parametrize(("text", "finding"), [(NULL, "NullDereference"), (FREED, "NewDelete")], ids=["null", "freed"])
def test_the_analyzer_follows_paths_that_the_usual_lint_has_passed(lint, text, finding):
    files = {"src/common/paths.cc": text}
    assert lint(files).returncode == 0
    done = lint(files, "--analyze")
    assert (done.returncode, finding in done.stdout) == (1, True)


def test_the_analyzer_accepts_a_coroutine_but_not_a_fault_beside_it(lint):
    assert lint({"src/common/paths.cc": COROUTINE}, "--analyze").returncode == 0
    done = lint({"src/common/paths.cc": COROUTINE + NULL}, "--analyze")
    assert (done.returncode, "NullDereference" in done.stdout) == (1, True)
