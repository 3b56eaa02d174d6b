#!/usr/bin/python3
"""The page at /docs shows all that the contract has and no raw Markdown, and nothing of its text becomes markup."""

import html.parser
import pathlib
import re
import sys

import yaml

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "openapi"))

from contract import Contract  # noqa: E402
from page import page  # noqa: E402
from page_markdown import prose  # noqa: E402

EMPTY = {"meta", "link", "br"}
SPOKEN = {"description", "summary", "detail", "reason", "example"}
HOSTILE = "<script>x</script><b title=\"y\">&amp;'"
# Markdown in the text outside code, whether or not the page supports it: emphasis, code, links, tables, list items, headings, quotes.
RAW = re.compile(r"[*`|\\]|~~|(?<!\w)_+\w|\]\s?[(\[]|<https?:|(?:^|\s)(?:[-+>]|#+|-{3,})\s|(?:^|[.:]\s)1\.\s")
RELEASE = re.compile(r"\bversions? \d|(?<![\d.])\d+\.\d+\.\d+(?!\.?\d)")


class Reader(html.parser.HTMLParser):
    """Every element with its attributes; they have to end in the order in which they begin."""

    def __init__(self, text):
        super().__init__()
        self.open, self.seen, self.attributes, self.texts = [], [], [], []
        self.feed(text)
        self.close()
        assert not self.open, f"never closed: {self.open}"

    def handle_starttag(self, tag, attrs):
        self.seen.append(tag)
        self.attributes += attrs
        if tag not in EMPTY:
            self.open.append(tag)

    def handle_endtag(self, tag):
        assert self.open and self.open[-1] == tag, f"</{tag}> within {self.open}, line {self.getpos()[0]}"
        self.open.pop()

    def handle_data(self, data):
        if "code" not in self.open:
            self.texts.append(data)

    def raw_markdown(self):
        return [text for text in self.texts if RAW.search(text)]

    def values(self, name):
        return [value for key, value in self.attributes if key == name]


def spoil(node):
    """With markup behind every text that is for people."""
    if isinstance(node, list):
        return [spoil(item) for item in node]
    if not isinstance(node, dict):
        return node
    return {name: value + HOSTILE if name in SPOKEN and isinstance(value, str) else spoil(value) for name, value in node.items()}


def descriptions(node):
    if isinstance(node, dict):
        if isinstance(node.get("description"), str):
            yield node["description"]
        node = list(node.values())
    if isinstance(node, list):
        for item in node:
            yield from descriptions(item)


def check_markdown():
    for markdown, wanted in (
        ("**`@firing`** and **a `b` c**", "<p><strong><code>@firing</code></strong> and <strong>a <code>b</code> c</strong></p>"),
        ("`**` and `**`", "<p><code>**</code> and <code>**</code></p>"),
        ("[`a[0]`](#b)", '<p><a href="#b"><code>a[0]</code></a></p>'),
        ("a:\n- b\n  c\n- d", "<p>a:</p>\n<ul><li>b c</li><li>d</li></ul>"),
        ("```sh\na **b**\n\n- c\n```", '<pre><code class="language-sh">a **b**\n\n- c</code></pre>'),
    ):
        assert prose(markdown) == wanted, f"{markdown!r} became {prose(markdown)!r}"
    for unsupported in ("*a*", "_a_", "`a", "[a](b.md)", "a:\n1. b", "* a", "> a", "# a", "a | b"):
        assert Reader(prose(unsupported)).raw_markdown(), f"{unsupported!r} would reach the reader unnoticed"


def main():
    check_markdown()
    contract = Contract()
    text = page(contract)
    found = Reader(text)
    places = found.values("id")
    assert len(places) == len(set(places)), "a place has its name for itself"
    links = {link[1:] for link in found.values("href") if link.startswith("#")}
    assert links <= set(places), f"links to nowhere: {links - set(places)}"
    codes = {f"code-{code}" for operation in contract.operations for answer in operation.responses.values() for code in answer.problems}
    wanted = {operation.name for operation in contract.operations} | codes
    assert wanted <= links, f"not in the contents: {wanted - links}"
    # the policy that it is served with allows neither
    assert found.seen.count("script") == len(found.values("src")), "an inline script in the page"
    assert "style" not in found.seen and not found.values("style"), "an inline style in the page"
    assert not found.raw_markdown(), f"Markdown that openapi/page_markdown.py doesn't render: {found.raw_markdown()}"
    dated = [text for text in descriptions(contract.document) if RELEASE.search(text)]
    assert not dated, f"only the changelog says which release added something: {dated}"

    hostile = Reader(page(Contract(yaml.safe_dump(spoil(contract.document), sort_keys=False))))
    assert hostile.seen == found.seen, "text became markup"
    print(f"{len(contract.operations)} operations, {len(codes)} codes, {len(text)} characters")


if __name__ == "__main__":
    main()
