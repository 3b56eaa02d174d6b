"""Links of a page that lead nowhere. Those to other sites aren't followed: there is no network here."""

import pathlib
import re

LINK = re.compile(r"\]\(([^)\s]+)\)|^\[[^\]]+\]: (\S+)", re.MULTILINE)


def slug(heading):
    """As the usual renderers name a heading."""
    text = re.sub(r"[`*]|\]\([^)]*\)", "", heading).strip().lower()
    return re.sub(r"[^\w -]", "", text).replace(" ", "-")


def anchors_of(page: pathlib.Path):
    text = re.sub(r"^ *```.*?^ *```$", "", page.read_text(), flags=re.DOTALL | re.MULTILINE)
    headings = {slug(heading) for heading in re.findall(r"^#+ (.*)$", text, re.MULTILINE)}
    return headings | set(re.findall(r'<a id="([^"]+)"></a>', text))


def dead_links(page: pathlib.Path):
    """Each with the number of its line."""
    for number, line in enumerate(page.read_text().splitlines(), start=1):
        for found in LINK.finditer(line):
            link = found[1] or found[2]
            if re.match(r"[a-z]+:", link):
                continue
            path, _, anchor = link.partition("#")
            target = (page.parent / path).resolve() if path else page
            if not target.exists() or (anchor and target.suffix == ".md" and anchor not in anchors_of(target)):
                yield number, link
