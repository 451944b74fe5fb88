"""Links, anchors and references to pages must resolve. External URLs are not fetched."""

import re

import pytest
from doc_pages import PAGES, ROOT, manual_pages, page_name, prose


def anchors(page):
    headings = re.findall(r"^#+ (.*)", prose(page), re.MULTILINE)
    explicit = re.findall(r'<a id="([^"]+)">', prose(page))
    return {*explicit, *(re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings)}


def local_links(page):
    for link in re.findall(r"\]\(([^)\s]+)\)", prose(page)):
        if "://" not in link:
            path, _, anchor = link.partition("#")
            yield link, (page.parent / path).resolve() if path else page, anchor


def broken_links(page):
    return [
        link
        for link, target, anchor in local_links(page)
        if not target.exists() or (anchor and anchor not in anchors(target))
    ]


@pytest.mark.parametrize("page", PAGES, ids=page_name)
def test_links_resolve(page):
    assert broken_links(page) == []


def test_missing_files_and_anchors_are_detected(tmp_path):
    page = tmp_path / "page.md"
    page.write_text("# 1. Run `up`\n[a](#1-run-up) [b](page.md#comment) [c](gone.md)\n```sh\n# comment\n```\n")
    assert broken_links(page) == ["page.md#comment", "gone.md"]


def test_the_index_lists_every_page():
    pages = manual_pages()
    listed = {target for _, target, _ in local_links(ROOT / "docs/README.md")}
    assert [page.name for page in pages if page not in listed] == ["README.md"]


def test_every_task_page_has_prerequisites_and_a_check():
    cells = [line.split("|")[2] for line in prose(ROOT / "docs/README.md").splitlines() if line.startswith("| ")]
    tasks = re.findall(r"\]\((?!zh-CN)([^)]+)\)", "".join(cells))
    assert tasks
    outline = re.compile(r"^## Prerequisites$.*^##+ Check", re.MULTILINE | re.DOTALL)
    assert [task for task in tasks if not outline.search(prose(ROOT / "docs" / task))] == []


@pytest.mark.parametrize("folder", ["src", "cmake", "deploy", "tools", "bench", "proto"])
def test_pages_named_in_source_files_exist(folder):
    missing = [
        (page_name(file), name)
        for file in (ROOT / folder).rglob("*")
        if file.is_file() and not {"node_modules", "__pycache__", "target"} & set(file.relative_to(ROOT).parts)
        for name in re.findall(r"(?<![\w/])docs/[\w/-]+\.md", file.read_text(errors="replace"))
        if not (ROOT / name).exists()
    ]
    assert missing == []
