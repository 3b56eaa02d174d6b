#!/usr/bin/python3
"""The page at /docs shows all that the contract has, and nothing of its text becomes markup."""

import html.parser
import pathlib
import sys

import yaml

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "openapi"))

from contract import Contract  # noqa: E402
from page import page  # noqa: E402

EMPTY = {"meta", "link", "br"}
SPOKEN = {"description", "summary", "detail", "reason", "example"}
HOSTILE = "<script>x</script><b title=\"y\">&amp;'"


class Reader(html.parser.HTMLParser):
    """Every element with its attributes; they have to end in the order in which they begin."""

    def __init__(self, text):
        super().__init__()
        self.open, self.seen, self.attributes = [], [], []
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

    def values(self, name):
        return [value for key, value in self.attributes if key == name]


def spoil(node):
    """With markup behind every text that is for people."""
    if isinstance(node, list):
        return [spoil(item) for item in node]
    if not isinstance(node, dict):
        return node
    return {name: value + HOSTILE if name in SPOKEN and isinstance(value, str) else spoil(value) for name, value in node.items()}


def main():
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
    assert not {"script", "style"} & set(found.seen) and not found.values("style"), "a script or a style in the page"

    hostile = Reader(page(Contract(yaml.safe_dump(spoil(contract.document), sort_keys=False))))
    assert hostile.seen == found.seen, "text became markup"
    print(f"{len(contract.operations)} operations, {len(codes)} codes, {len(text)} characters")


if __name__ == "__main__":
    main()
