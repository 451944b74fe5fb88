"""The README may repeat headline figures, but each must stand in the section of the manual that its row links to."""

import re

import pytest
from doc_pages import ROOT

ROW = re.compile(r"^\| \[[^]]+\]\((docs/performance\.md)#([\w-]+)\) \| ([^|]+) \|", re.MULTILINE)


def numbers(text):
    return set(re.findall(r"\d+(?:[.,]\d+)*", text))


def section(page, anchor):
    sections = re.split(r"(?m)^#+ ", (ROOT / page).read_text())
    return next(text for text in sections if text.partition("\n")[0].lower().replace(" ", "-") == anchor)


def headlines(readme):
    rows = ROW.findall((ROOT / readme).read_text())
    return {(page, anchor): numbers(result) for page, anchor, result in rows}


@pytest.mark.parametrize(("place", "figures"), headlines("README.md").items())
def test_a_headline_agrees_with_its_table(place, figures):
    assert figures
    assert figures <= numbers(section(*place))


def test_both_languages_have_the_same_headlines():
    assert headlines("README.md")
    assert headlines("README.zh-CN.md") == headlines("README.md")
