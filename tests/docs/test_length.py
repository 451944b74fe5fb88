"""The manual stays short, and a user needs no source folder to follow it."""

import re

from doc_pages import ROOT, page_name, prose

WORDS_MAX = 65_000
MANUAL = sorted((ROOT / "docs").rglob("*.md"))


def test_the_manual_stays_within_its_limit():
    """Counts as `wc -w` does, with tables, code and translations."""
    assert sum(len(page.read_text().split()) for page in MANUAL) <= WORDS_MAX


def test_user_pages_do_not_link_into_the_source():
    pages = [page for page in MANUAL if "development" not in page.parts[len(ROOT.parts) :] and page.name != "README.md"]
    assert [page_name(page) for page in pages if re.search(r"\]\((?:\.\./)+src/", prose(page))] == []
