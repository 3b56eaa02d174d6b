"""Renders the Markdown of openapi/baton.yaml as HTML.

Only the part of Markdown that the file uses is supported: paragraphs, `###` headings, lists with dashes, tables, fenced code, and
within a line code, strong text and links to a place on the page. tests/openapi/test_page.py fails if the file uses anything else.
"""

import re
from collections.abc import Iterator

from page_text import block, escape, table

CODE = r"`[^`]+`"
# The leftmost match wins, so markup within code stays text, and code within markup stays whole.
INLINE = re.compile(
    rf"(?P<code>{CODE})"
    rf"|\*\*(?P<strong>(?:{CODE}|[^`])+?)\*\*"
    rf"|\[(?P<label>(?:{CODE}|[^`\]])+)\]\((?P<target>#[\w-]+)\)"
)
FENCE = re.compile(r"^```(\w*)\n(.*?)\n```$", re.MULTILINE | re.DOTALL)


def words(text: str) -> str:
    """Renders the text of one paragraph, list item or table cell."""
    text = re.sub(r"\s+", " ", text).strip()
    parts, end = [], 0
    for match in INLINE.finditer(text):
        parts += [escape(text[end : match.start()]), inline_element(match)]
        end = match.end()
    return "".join([*parts, escape(text[end:])])


def inline_element(match: re.Match[str]) -> str:
    if match["code"]:
        return f"<code>{escape(match['code'][1:-1])}</code>"
    if match["strong"]:
        return f"<strong>{words(match['strong'])}</strong>"
    return f'<a href="{escape(match["target"])}">{words(match["label"])}</a>'


def text_blocks(text: str) -> Iterator[str]:
    """Renders text that has no fenced code."""
    for chunk in re.split(r"\n\s*\n", text.strip()):
        if chunk.startswith("### "):
            yield f"<h3>{words(chunk.removeprefix('### '))}</h3>"
        elif chunk.startswith("|"):
            heads, _, *rows = ([words(cell) for cell in line.strip("|").split("|")] for line in chunk.splitlines())
            yield table(heads, rows)
        else:
            paragraph, *items = re.split(r"(?:^|\n)- ", chunk)
            if paragraph:
                yield f"<p>{words(paragraph)}</p>"
            if items:
                yield f"<ul>{''.join(f'<li>{words(item)}</li>' for item in items)}</ul>"


def prose(text: str) -> str:
    """Renders a whole description."""
    blocks, end = [], 0
    for fence in FENCE.finditer(text):
        blocks += [*text_blocks(text[end : fence.start()]), block(fence[2], language=fence[1])]
        end = fence.end()
    return "\n".join([*blocks, *text_blocks(text[end:])])


def chapters_of(text: str) -> Iterator[tuple[str, str, str]]:
    """Splits text that begins with a `##` heading. Yields each chapter's anchor, title and Markdown."""
    for chapter in text.strip().removeprefix("## ").split("\n## "):
        title, _, body = chapter.partition("\n")
        yield title.lower().replace(" ", "-"), title, body
