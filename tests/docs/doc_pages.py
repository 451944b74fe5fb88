"""Finds the project's Markdown pages and splits them into prose and code."""

import os
import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
GANTRY = Path(os.environ.get("GANTRY", ROOT / "build/release/gantry")).resolve()
PATTERNS = [
    "*.md",
    "docs/**/*.md",
    "*/README.md",
    "src/**/README.md",
    "tests/*/README.md",
    "tests/*/peers/*/README.md",
    "examples/*/README.md",
]
PAGES = sorted(
    {
        page
        for pattern in PATTERNS
        for page in ROOT.glob(pattern)
        if not page.parent.name.startswith(".") or page.parent == ROOT
    }
)
FENCE = re.compile(r"^ *```([^\n]*)\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)


def page_name(page):
    return str(page.relative_to(ROOT))


def manual_pages():
    """The pages that the index and the site's navigation must list."""
    return [*ROOT.glob("docs/*.md"), *ROOT.glob("docs/*/*.md")]


def prose(page):
    return FENCE.sub("", page.read_text())


def code_blocks(page):
    """Returns (info string, content) for each fenced block."""
    return FENCE.findall(page.read_text())


def shell_lines(block):
    """Returns a block's commands, without comments and with continuation lines joined."""
    lines = (re.sub(r"(^|\s)#.*", "", line).strip() for line in block.replace("\\\n", " ").splitlines())
    return [line for line in lines if line]
