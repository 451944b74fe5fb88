"""The site that `make docs` builds. tests/browser/site.test.mjs checks its search and diagrams in Chromium."""

import html.parser
import re
import subprocess
import urllib.parse

import pytest
from doc_pages import ROOT, manual_pages, prose


class Page(html.parser.HTMLParser):
    def __init__(self, file):
        super().__init__()
        self.ids, self.links, self.resources = set(), [], []
        self.text = file.read_text()
        self.feed(self.text)

    def handle_starttag(self, tag, attributes):
        attributes = dict(attributes)
        self.ids.add(attributes.get("id"))
        if url := attributes.get("href") or attributes.get("src"):
            (self.links if tag == "a" else self.resources).append(urllib.parse.urlsplit(url))


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    directory = tmp_path_factory.mktemp("site")
    subprocess.run([ROOT / "tools/docs", "build", "--site-dir", directory], check=True, timeout=600)
    return directory


@pytest.fixture(scope="module")
def pages(site):
    return {file: Page(file) for file in site.rglob("index.html")}


def target_of(file, url):
    path = (file.parent / urllib.parse.unquote(url.path)).resolve()
    return path / "index.html" if path.is_dir() else path


def built_pages(site):
    for source in manual_pages():
        name = source.relative_to(ROOT / "docs").with_suffix("")
        yield source, site / (name.parent if name.name == "README" else name) / "index.html"


def test_links_and_anchors_resolve(pages):
    def resolves(file, url):
        target = target_of(file, url)
        return urllib.parse.unquote(url.fragment) in pages[target].ids if url.fragment else target.exists()

    local = [(file, url) for file, page in pages.items() for url in page.links + page.resources if not url.scheme]
    assert local
    assert [(file, url.geturl()) for file, url in local if not resolves(file, url)] == []


def test_nothing_is_loaded_from_other_hosts(pages):
    assert [(file, url.geturl()) for file, page in pages.items() for url in page.resources if url.netloc] == []


def test_the_navigation_has_every_page(site, pages):
    file = site / "concepts/index.html"
    linked = {target_of(file, url) for url in pages[file].links}
    assert [source for source, built in built_pages(site) if built not in linked] == []


def test_numbered_steps_stay_in_one_list(site, pages):
    """A code block within a step must not restart the numbering."""
    for source, built in built_pages(site):
        assert pages[built].text.count("<ol>") == len(re.findall(r"^ *1\. ", prose(source), re.MULTILINE)), source
