#!/usr/bin/python3
"""Writes the page at /docs, all of openapi/baton.yaml for readers:

    page.py FILE

The page works without a script; server/web/assets/docs.js only puts the page's own address into the commands. Its looks are in
docs.css. Each `##` heading of the file's `info.description` begins a chapter. Those after the line `---` follow the operations.
"""

import collections
import sys

from contract import Contract, schemas_below
from page_fields import called, fields, folded, link, problem_code, type_of
from page_markdown import chapters_of, prose, words
from page_text import BASE, block, command, escape, json_text, table

PROBLEM = "application/problem+json"


def section(level, name, title, *parts):
    inner = "\n".join(part for part in parts if part)
    return f'<section id="{escape(name)}">\n<h{level}>{title}</h{level}>\n{inner}\n</section>'


def examples_of(response, kind):
    for example in response.examples[kind].values():
        text = example["value"] if isinstance(example["value"], str) else json_text(example["value"])
        yield f"<figure><figcaption>Example: {words(example['summary'])}</figcaption>{block(text)}</figure>"


# ---- one operation ----


def parameters(operation):
    lines = []
    for parameter in [*operation.path_parameters, *operation.query.values(), *operation.headers.values()]:
        note = " <em>required</em>" if parameter.get("required") else ""
        lines.append((f"<code>{escape(parameter['name'])}</code>", f"{escape(parameter['in'].capitalize())}: {type_of(parameter['schema'])}{note}",
                      prose(parameter["description"])))  # fmt: skip
    return "<h4>Parameters</h4>\n" + table(("Parameter", "Type", "Description"), lines) if lines else ""


def request_body(operation):
    if operation.body is not None:
        yield "<h4>Request body</h4>"
        yield prose(operation.body.get("description", ""))
        yield fields(operation.body, "required")
    if operation.form is not None:
        yield folded("Fields of the form, which you can send instead of JSON", fields(operation.form, "required"))


def headers_of(response):
    """Those that not every answer has."""
    names = [name for name in response.headers if name not in ("Baton-Node", "Baton-Leader")]
    return f" Headers: {', '.join(f'<code>{escape(name)}</code>' for name in names)}." if names else ""


def events_of(response):
    lines = [(f"<code>{escape(kind)}</code>", link(schema), words(schema["description"])) for kind, schema in response.events.items()]
    return table(("Event", "Data", "Description"), lines) if lines else ""


def answers(operation):
    for status, response in operation.responses.items():
        if not response.problems:
            kinds = [link(schema) if called(schema) else f"<code>{escape(kind)}</code>" for kind, schema in response.content.items()]
            yield f"<p><strong>{status}</strong> {words(response.description)} Body: {' or '.join(kinds)}.{headers_of(response)}</p>"
            yield events_of(response)
            for kind in response.content:
                yield from examples_of(response, kind)


def common_codes(contract):
    """What most operations may answer, so that it needn't be told of each."""
    counts = collections.Counter(code for operation in contract.operations for response in operation.responses.values()
                                 for code in response.problems)  # fmt: skip
    return {code for code, n in counts.items() if 2 * n > len(contract.operations)}


def refusals(operation, common):
    own, usual = [], []
    if any(response.problems for response in operation.responses.values()):
        yield "<h4>Errors</h4>"
    for status, response in operation.responses.items():
        for code, schema in response.problems.items():
            if code in common:
                usual.append(f"{status} {link(schema)}")
            else:  # the description of a response with one code says what that code means for this operation
                own.append((str(status), link(schema), prose(response.description if len(response.problems) == 1 else schema["description"])))
    if own:
        yield table(("Status", "Code", "Meaning"), own)
    if usual:
        yield f"<p>General errors: {', '.join(usual)}.</p>"


def access(operation):
    if operation.role is None:
        return "Needs no API token."
    return f'Needs the role <code>{escape(operation.role)}</code> if the node requires <a href="#authentication">API tokens</a>.'


def operation_section(operation, common):
    method = f'<span class="method {operation.method.lower()}">{operation.method}</span> <code>{escape(operation.path)}</code>'
    return section(
        3, operation.name, words(operation.summary), f'<p class="route">{method}<br>{access(operation)}</p>',
        prose(operation.description), "<h4>Example request</h4>", block(command(operation)), "<h4>Response</h4>", *answers(operation),
        parameters(operation), *request_body(operation), *refusals(operation, common),
    )  # fmt: skip


# ---- what several operations have in common ----


def objects(contract):
    """Every object that answers are made of, once: by the name of its component."""
    found = {}
    for operation in contract.operations:
        for response in operation.responses.values():
            roots = [schema for kind, schema in response.content.items() if kind != PROBLEM]
            for root in [*roots, *response.events.values(), *response.problems.values()]:
                for _, schema in schemas_below(root, ""):
                    if called(schema) and not problem_code(schema):
                        found.setdefault(called(schema), schema)
    return found


def object_section(name, schema):
    return section(3, name, escape(name), prose(schema.get("description", "")), fields(schema))


def problems(contract):
    """code to (status, schema, example), in the order of the statuses."""
    found = {}
    for response in [response for operation in contract.operations for response in operation.responses.values()] + [*contract.outside.values()]:
        for example in response.examples.get(PROBLEM, {}).values():
            code = example["value"]["code"]
            found.setdefault(code, (response.status, response.problems[code], example))
    return dict(sorted(found.items(), key=lambda item: item[1][0]))


def problem_section(code, status, schema, example):
    more = {name: member for name, member in schema["properties"].items() if name not in ("type", "title", "status", "code", "detail")}
    own = fields({"properties": more, "required": [*more]}) if more else ""
    return section(3, f"code-{code}", f"{status} <code>{escape(code)}</code>", prose(schema["description"]), own,
                   block(json_text(example["value"])))  # fmt: skip


# ---- the page ----


def contents(chapters):
    """Links to each chapter and what stands in it: (name, title, [(name, title as HTML)])."""
    for name, title, entries in chapters:
        inner = "".join(f'<li><a href="#{escape(to)}">{text}</a></li>' for to, text in entries)
        yield f'<li><a href="#{escape(name)}">{escape(title)}</a>{f"<ul>{inner}</ul>" if inner else ""}</li>'


def page(contract):
    info, common = contract.document["info"], common_codes(contract)
    chapters, sections = [], []

    def add_text(markdown):
        for name, title, text in chapters_of(markdown):
            chapters.append((name, title, []))
            sections.append(section(2, name, escape(title), prose(text)))

    introduction, appendix = info["description"].split("\n---\n")
    add_text(introduction)
    for tag in contract.document["tags"]:
        own = [operation for operation in contract.operations if operation.tag == tag["name"]]
        title = tag["name"].capitalize().replace("Fleetlock", "FleetLock")
        chapters.append((tag["name"], title, [(operation.name, words(operation.summary)) for operation in own]))
        sections.append(section(2, tag["name"], title, prose(tag["description"]), *(operation_section(operation, common) for operation in own)))
    found = problems(contract)
    chapters.append(("errors", "Error codes", [(f"code-{code}", f"<code>{escape(code)}</code>") for code in found]))
    sections.append(section(2, "errors", "Error codes", "<p>Every error has the fields <code>type</code>, <code>title</code>, "
                            "<code>status</code>, <code>code</code> and <code>detail</code>. The tables list any further fields.</p>",
                            *(problem_section(code, *problem) for code, problem in found.items())))  # fmt: skip
    made = objects(contract)
    chapters.append(("objects", "Objects", [(name, escape(name)) for name in made]))
    sections.append(section(2, "objects", "Objects", "<p>The objects in responses and events.</p>",
                            *(object_section(*item) for item in made.items())))  # fmt: skip
    add_text(appendix)
    links, body = "\n".join(contents(chapters)), "\n\n".join(sections)
    return f"""<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>baton {escape(contract.version)} HTTP API</title>
<meta name="description" content="{escape(info['summary'])}">
<link rel="icon" href="assets/icon.svg">
<link rel="stylesheet" href="assets/docs.css">
<script type="module" src="assets/docs.js"></script>
</head>
<body data-example-address="{BASE}">
<a class="skip" href="#{chapters[0][0]}">Skip the contents</a>
<header>
<h1>baton {escape(contract.version)} HTTP API</h1>
<p>{words(info['summary'])} See also <a href="openapi.yaml">openapi.yaml</a> and the <a href="./">dashboard</a>.</p>
<noscript><p>In the commands below, replace <code>{BASE}</code> with the address of this node.</p></noscript>
</header>
<details class="menu">
<summary>Contents</summary>
<nav aria-label="Contents"><ul>
{links}
</ul></nav>
</details>
<div class="columns">
<nav class="side" aria-label="Contents"><ul>
{links}
</ul></nav>
<main>
{body}
</main>
</div>
</body>
</html>
"""


def main():
    with open(sys.argv[1], "w", encoding="utf-8") as file:
        file.write(page(Contract()))


if __name__ == "__main__":
    main()
