"""Collects the phrases that search_worker.js matches: error messages, and other words for a page's topic."""

import dataclasses
import html
import re

TROUBLESHOOTING = re.compile(r'<h[23] id="[^"]*troubleshooting".*?(?=<h2|\Z)', re.DOTALL)
ROW = re.compile(r"<tr>(\s*<td>(.*?)</td>(.*?)</tr>)", re.DOTALL)
PLACEHOLDER = re.compile(r"\.\.\.|\b(?:N|NAME|TOPIC|GROUP|HOST|PORT|FILE)\b")


@dataclasses.dataclass(frozen=True)
class Row:
    """A row of a troubleshooting table, as a search result."""

    location: str
    title: str  # The symptom. It is HTML without tags, as is the text.
    text: str
    messages: list[list[str]]  # Each as the fixed parts between its placeholders.


def without_tags(markup: str) -> str:
    return " ".join(re.sub(r"<[^>]+>", "", markup).split())


def messages_in(symptom: str) -> list[list[str]]:
    """A single word such as `pending` is too common to identify an error. One such as ImagePullBackOff is not."""
    quoted = [code for code in re.findall(r"<code>(.*?)</code>", symptom) if re.search(r" |^[A-Z]\w*[a-z][A-Z]", code)]
    return [PLACEHOLDER.split(html.unescape(text)) for text in (*quoted, without_tags(symptom))]


def with_row_anchors(page: str, url: str) -> tuple[str, list[Row]]:
    """Gives each troubleshooting row in a page's HTML an ID, and lists the rows."""
    rows: list[Row] = []

    def mark(row: re.Match[str]) -> str:
        title = without_tags(row[2])
        anchor = "-".join(["error", *re.findall(r"\w+", html.unescape(title).lower())[:8]])
        while any(other.location == f"{url}#{anchor}" for other in rows):
            anchor += "-"
        rows.append(Row(f"{url}#{anchor}", title, without_tags(row[3]), messages_in(row[2])))
        return f'<tr id="{anchor}">{row[1]}'

    return TROUBLESHOOTING.sub(lambda section: ROW.sub(mark, section[0]), page), rows
