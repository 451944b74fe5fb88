"""What changed, according to git, and when each suite last passed on this machine."""

import json
import os
import pathlib
import subprocess
import time

from .architecture import ROOT
from .selection import History

RECORD = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache")) / "gantry/passed-suites.json"
COMMITS_WITHOUT_RECORD = 50


def _git(*arguments: str) -> list[str] | None:
    done = subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, text=True, check=False)
    return done.stdout.splitlines() if done.returncode == 0 else None


def changed_paths(base: str) -> list[str] | None:
    """Files that differ from the commit `base`, untracked ones included. None if there is no such commit."""
    changed = _git("diff", "--name-only", "--no-renames", base, "--")
    return None if changed is None else changed + (_git("ls-files", "--others", "--exclude-standard") or [])


def commit_count() -> int:
    return int((_git("rev-list", "--count", "HEAD") or ["0"])[0])


def _read() -> dict[str, tuple[str, float]]:
    try:
        return {name: (commit, at_s) for name, (commit, at_s) in json.loads(RECORD.read_text()).items()}
    except OSError, ValueError:
        return {}


def of_suite(name: str) -> History:
    commit, at_s = _read().get(name, (f"HEAD~{COMMITS_WITHOUT_RECORD}", 0))
    changed = changed_paths(commit)
    return History((_git("ls-files") or []) if changed is None else changed, at_s)


def record_passed(names: list[str]) -> None:
    if head := _git("rev-parse", "HEAD"):
        RECORD.parent.mkdir(parents=True, exist_ok=True)
        RECORD.write_text(json.dumps(_read() | dict.fromkeys(names, (head[0], time.time())), indent=1))
