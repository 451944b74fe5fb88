"""A translation must not keep a command that the English manual has corrected."""

import pytest
from doc_pages import PAGES, code_blocks, page_name, shell_lines

TRANSLATIONS = [page for page in PAGES if "zh-CN" in page_name(page)]


def commands(page):
    return {line for info, block in code_blocks(page) if info.startswith("sh") for line in shell_lines(block)}


@pytest.mark.parametrize("page", TRANSLATIONS, ids=page_name)
def test_a_translation_shows_the_commands_of_the_english_manual(page):
    english = {command for other in PAGES if other not in TRANSLATIONS for command in commands(other)}
    assert commands(page) - english == set()
