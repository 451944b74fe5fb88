"""The manual stays short."""

from doc_pages import ROOT

WORDS_MAX = 65_000
MANUAL = sorted((ROOT / "docs").rglob("*.md"))


def test_the_manual_stays_within_its_limit():
    """Counts as `wc -w` does, with tables, code and translations."""
    assert sum(len(page.read_text().split()) for page in MANUAL) <= WORDS_MAX
