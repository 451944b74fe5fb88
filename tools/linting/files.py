"""Which files are linted, and in which language each is written."""

import pathlib
import subprocess

BASELINE = "57c3d50"  # Files that existed in this release are exempt, also after a move.
RECORDED_DATA = ("tests/compat/v", "tests/fuzz/corpus/")
LANGUAGES = {
    "c++": (".cc", ".h"),
    "proto": (".proto",),
    "python": (".py",),
    "shell": (".sh",),
    "javascript": (".js", ".mjs", ".ts", ".tsx"),
    "java": (".java",),
    "go": (".go",),
    "rust": (".rs",),
    "cmake": (".cmake", "CMakeLists.txt"),
    "yaml": (".yaml", ".yml"),
}


def new_files(root: pathlib.Path, baseline: str = BASELINE) -> list[str]:
    """Files added since the baseline, untracked ones included, relative to `root`."""

    def git(*arguments: str) -> list[str]:
        done = subprocess.run(["git", *arguments], cwd=root, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise SystemExit(f"lint: needs a git clone with commit {baseline} (git fetch --unshallow): {done.stderr}")
        return done.stdout.split("\0")

    names = git("diff", "-z", "--find-renames", "-l0", "--diff-filter=A", "--name-only", baseline)
    names += git("ls-files", "-z", "--others", "--exclude-standard")
    return sorted(name for name in names if (root / name).is_file() and not name.startswith(RECORDED_DATA))


def language_of(path: pathlib.Path) -> str | None:
    if "templates" in path.parts:  # Helm templates are checked by `helm lint` in tests/e2e.
        return None
    for language, endings in LANGUAGES.items():
        if path.name.endswith(endings):
            return language
    first_line = path.read_bytes().partition(b"\n")[0]
    if not first_line.startswith(b"#!"):
        return None
    return "python" if b"python" in first_line else "shell" if first_line.endswith(b"sh") else None
