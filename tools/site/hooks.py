"""MkDocs hooks that build the site from Markdown written for GitHub.

Files outside docs/ that the manual links to become pages below repository/, so the site needs no other host.
"""

import dataclasses
import json
import os
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

import phrases
from mkdocs.exceptions import PluginError
from mkdocs.structure.files import File, InclusionLevel
from mkdocs.utils import get_relative_url

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
MERMAID = "assets/mermaid.min.js"
IMAGES = (".png", ".svg")
NOT_SEARCHED = "---\nsearch: {exclude: true}\n---\n"
FENCE = re.compile(r"(^ *```.*?^ *```$)", re.MULTILINE | re.DOTALL)
LINK_TARGET = re.compile(r"(?<=\]\()(?![a-z]+:)[^)\s#]+")
THEME_WORKER = re.compile(r"(?<=assets/javascripts/workers/)search\.\w+\.min\.js")
SEARCH_WORKER = Path(__file__).with_name("search_worker.js")
SEARCH_TERMS = Path(__file__).with_name("search_terms.json")  # By page: other words that readers use for its topic.

troubleshooting_rows: list[phrases.Row] = []


def source_of(path: Path) -> Path:
    """What GitHub shows for a link to `path`."""
    return path / "README.md" if (path / "README.md").is_file() else path


def uri_of(source: Path) -> str:
    inside = source.is_relative_to(DOCS)
    name = str(source.relative_to(DOCS) if inside else "repository" / source.relative_to(ROOT))
    name = re.sub(r"(^|/)\.", r"\1", name)  # GitHub Pages drops folders such as .github.
    if source.is_dir():
        return f"{name}/README.md"
    return name if source.suffix in (".md", *IMAGES) or inside else f"{name}.md"


def markdown_of(source: Path) -> str:
    """A page's text, a folder's listing, or any other file as a code block."""
    if source.suffix == ".md":
        return source.read_text()
    title = f"# {source.relative_to(ROOT)}\n\n"
    if source.is_dir():
        names = sorted(entry.name for entry in source.iterdir())
        return title + "".join(f"- [{name}]({name})\n" if name.endswith(".md") else f"- `{name}`\n" for name in names)
    return f"{NOT_SEARCHED}{title}````{source.suffix[1:]}\n{source.read_text()}\n````\n"


def map_links(text: str, source: Path, visit: Callable[[Path], str]) -> str:
    """Replaces each local link outside code blocks with what `visit` returns for its target."""

    def replace(link: re.Match[str]) -> str:
        target = ((source if source.is_dir() else source.parent) / link[0]).resolve()
        if not target.exists() or not target.is_relative_to(ROOT):
            raise PluginError(f"{source.relative_to(ROOT)} links to {link[0]}, which is not in the repository")
        return visit(source_of(target))

    parts = FENCE.split(text)
    parts[::2] = [LINK_TARGET.sub(replace, prose) for prose in parts[::2]]
    return "".join(parts)


def indent_list_items(text: str) -> str:
    """GitHub aligns the content of a list item with its text. Python-Markdown needs four spaces and a blank line."""

    def indent(item: re.Match[str]) -> str:
        width = len(item[1])
        content = re.sub(rf"\n {{{width}}}", "\n    ", item[2])
        return item[1] + content + ("\n" if "\n\n" in content else "")

    parts = re.split(r"(^```.*?^```$)", text, flags=re.MULTILINE | re.DOTALL)
    parts[::2] = [re.sub(r"^(- |\d+\. )(.*(?:\n+  .*)*)", indent, part, flags=re.MULTILINE) for part in parts[::2]]
    return "".join(parts)


def navigation() -> list[Any]:
    """A section for each row of the index. Pages that the index lacks go into a last section."""
    index = DOCS / "README.md"
    text = map_links(index.read_text(), index, uri_of)
    header, *rows = (line.strip("|").split("|") for line in text.splitlines() if line.startswith("| "))
    nav: list[Any] = [{"Contents": "README.md"}]
    for topic, *cells in rows:
        kinds = {}
        for kind, cell in zip(header[1:], cells, strict=True):
            links = re.findall(r"\[([^]]+)\]\(([^)#]+)\)", cell.replace("`", ""))
            if links:
                kinds[kind.strip()] = [{re.sub("^[a-z]", lambda m: m[0].upper(), name): uri} for name, uri in links]
        entries = [{kind: pages} for kind, pages in kinds.items()] if len(kinds) > 1 else sum(kinds.values(), [])
        nav.append({topic.strip(): entries})
    pages = sorted(uri_of(page) for page in DOCS.glob("*/*.md")) + sorted(uri_of(page) for page in DOCS.glob("*.md"))
    unlisted = [uri for uri in pages if f"({uri})" not in text and uri != "README.md"]
    return nav + [{"More": unlisted}] if unlisted else nav


def on_config(config: Any) -> None:
    config.nav = navigation()
    troubleshooting_rows.clear()


def on_files(files: Any, config: Any) -> None:
    pending = sorted(DOCS.rglob("*.md"))
    seen = set(pending)

    def add(uri: str, **content: str) -> None:
        if original := files.get_file_from_path(uri):
            files.remove(original)
        files.append(File.generated(config, uri, inclusion=InclusionLevel.NOT_IN_NAV, **content))

    def link(source: Path, target: Path) -> str:
        if target not in seen:
            seen.add(target)
            pending.append(target)
        return os.path.relpath(uri_of(target), Path(uri_of(source)).parent)

    while pending:
        source = pending.pop()
        if not uri_of(source).endswith(".md"):
            add(uri_of(source), abs_src_path=str(source))
        elif source.is_file() and source.suffix != ".md":
            add(uri_of(source), content=markdown_of(source))
        else:
            text = map_links(markdown_of(source), source, lambda target: link(source, target))  # noqa: B023
            # The highlighter rejects words after the language, such as `sh quickstart`.
            add(uri_of(source), content=indent_list_items(re.sub(r"^( *```\w+) .*", r"\1", text, flags=re.MULTILINE)))
    add(MERMAID, abs_src_path=os.environ["MERMAID_SCRIPT"])


def on_page_content(html: str, page: Any, **_: Any) -> str:
    html, rows = phrases.with_row_anchors(html, page.url)
    troubleshooting_rows.extend(rows)
    return html


def on_post_page(html: str, page: Any, **_: Any) -> str:
    if "zh-CN" in page.url:
        html = html.replace('<html lang="en"', '<html lang="zh-CN"')
    if 'class="mermaid"' in html:  # The theme fetches Mermaid from another host unless it is already loaded.
        html = html.replace("</head>", f'<script src="{get_relative_url(MERMAID, page.url)}"></script></head>')
    return THEME_WORKER.sub(SEARCH_WORKER.name, html)


def on_post_build(config: Any) -> None:
    """Hooks run after plugins, so the theme has written its index."""
    terms = json.loads(SEARCH_TERMS.read_text())
    if missing := [page for page in terms if not (DOCS / page).is_file()]:
        raise PluginError(f"{SEARCH_TERMS.relative_to(ROOT)} names pages that are not in docs/: {missing}")
    path = Path(config.site_dir, "search/search_index.json")
    index = json.loads(path.read_text())
    index["config"]["phrases"] = {  # The theme passes only `config` and `docs` to its worker.
        "rows": list(map(dataclasses.asdict, troubleshooting_rows)),
        "terms": {page.removesuffix(".md") + "/": words for page, words in terms.items()},
    }
    for entry in index["docs"]:
        if entry["location"].startswith("repository/"):
            entry["boost"] = 0.2  # The changelog and the like mention everything, but explain little.
    path.write_text(json.dumps(index, separators=(",", ":")))
    (theme_worker,) = Path(config.site_dir).glob("assets/javascripts/workers/search.*.min.js")
    theme_worker.with_name(SEARCH_WORKER.name).write_text(
        SEARCH_WORKER.read_text().replace("THEME_WORKER", theme_worker.name)
    )
