#!/usr/bin/python3
"""Writes the page at /docs, all of openapi/baton.yaml for readers:

    page.py FILE

One page that works without a script; its looks are in server/web/assets/docs.css.
"""

import collections
import sys

from contract import Contract, schemas_below
from page_fields import called, fields, link, problem_code, table, type_of
from page_text import block, command, escape, json_text, prose, words

PROBLEM = "application/problem+json"
ROLES = {
    None: "Needs no token.",
    "read": "With tokens on it needs one that may <code>read</code>.",
    "lock": "With tokens on it needs one that may <code>lock</code>.",
    "admin": "With tokens on it needs one of an <code>admin</code>.",
}


def section(level, name, title, *parts):
    inner = "\n".join(part for part in parts if part)
    return f'<section id="{escape(name)}">\n<h{level}>{title}</h{level}>\n{inner}\n</section>'


def examples_of(response, kind):
    for example in response.examples[kind].values():
        text = example["value"] if isinstance(example["value"], str) else json_text(example["value"])
        yield f"<figure><figcaption>{words(example['summary'])}</figcaption>{block(text)}</figure>"


# ---- one operation ----


def parameters(operation):
    lines = []
    for parameter in [*operation.path_parameters, *operation.query.values(), *operation.headers.values()]:
        note = " <em>required</em>" if parameter.get("required") else ""
        lines.append((f"<code>{escape(parameter['name'])}</code>", escape(parameter["in"]), type_of(parameter["schema"]) + note,
                      words(parameter["description"])))  # fmt: skip
    return table(("parameter", "in", "value", "what it is"), lines) if lines else ""


def request_body(operation):
    bodies = (("Body", operation.body), ("Body as a form", operation.form))
    return "\n".join(f"<h4>{title}</h4>\n{fields(schema, 'required')}" for title, schema in bodies if schema is not None)


def headers_of(response):
    """Those that not every answer has."""
    names = [name for name in response.headers if name not in ("Baton-Node", "Baton-Leader")]
    return f" Headers: {', '.join(f'<code>{escape(name)}</code>' for name in names)}." if names else ""


def events_of(response):
    lines = [(f"<code>{escape(kind)}</code>", link(schema), words(schema["description"])) for kind, schema in response.events.items()]
    return table(("event", "data", "what happened"), lines) if lines else ""


def answers(operation):
    for status, response in operation.responses.items():
        for kind, schema in response.content.items():
            if kind != PROBLEM and not response.problems:
                what = link(schema) if called(schema) else f"<code>{escape(kind)}</code>"
                yield f"<p><strong>{status}</strong> {what}: {words(response.description)}{headers_of(response)}</p>"
                yield events_of(response)
                yield from examples_of(response, kind)


def common_codes(contract):
    """What most operations may answer, so that it needn't be told of each."""
    counts = collections.Counter(code for operation in contract.operations for response in operation.responses.values()
                                 for code in response.problems)  # fmt: skip
    return {code for code, n in counts.items() if 2 * n > len(contract.operations)}


def refusals(operation, common):
    found = [(status, code, schema) for status, response in operation.responses.items() for code, schema in response.problems.items()]
    own = [(str(status), link(schema), words(schema["description"])) for status, code, schema in found if code not in common]
    if own:
        yield table(("status", "code", "when, and what to do"), own)
    usual = ", ".join(f"{status} {link(schema)}" for status, code, schema in found if code in common)
    yield f"<p>{'And as' if own else 'As'} usual: {usual}.</p>"


def operation_section(operation, common):
    method = f'<span class="method {operation.method.lower()}">{operation.method}</span> <code>{escape(operation.path)}</code>'
    return section(
        3, operation.name, words(operation.summary), f'<p class="route">{method}<br>{ROLES[operation.role]}</p>',
        block(command(operation)), prose(operation.description), parameters(operation),
        request_body(operation), "<h4>Answer</h4>", *answers(operation), "<h4>Refusals</h4>", *refusals(operation, common),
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
    return section(3, name, escape(name), f"<p>{words(schema.get('description', ''))}</p>", fields(schema))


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
    chapters, sections = [("about", "About", [])], [section(2, "about", "About", prose(info["description"]))]
    for tag in contract.document["tags"]:
        own = [operation for operation in contract.operations if operation.tag == tag["name"]]
        title = tag["name"].capitalize()
        chapters.append((tag["name"], title, [(operation.name, words(operation.summary)) for operation in own]))
        sections.append(section(2, tag["name"], title, prose(tag["description"]), *(operation_section(operation, common) for operation in own)))
    found = problems(contract)
    chapters.append(("refusals", "Refusals", [(f"code-{code}", f"<code>{escape(code)}</code>") for code in found]))
    sections.append(section(2, "refusals", "Refusals", "<p>Every code, in the order of the statuses. Each has <code>type</code>, "
                            "<code>title</code>, <code>status</code>, <code>code</code> and <code>detail</code>, and what its table names.</p>",
                            *(problem_section(code, *problem) for code, problem in found.items())))  # fmt: skip
    made = objects(contract)
    chapters.append(("objects", "Objects", [(name, escape(name)) for name in made]))
    sections.append(section(2, "objects", "Objects", "<p>What answers are made of.</p>", *(object_section(*item) for item in made.items())))
    links, body = "\n".join(contents(chapters)), "\n\n".join(sections)
    return f"""<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>baton {escape(contract.version)}: the API</title>
<meta name="description" content="{escape(info['summary'])}">
<link rel="icon" href="assets/icon.svg">
<link rel="stylesheet" href="assets/docs.css">
</head>
<body>
<a class="skip" href="#about">Skip the contents</a>
<header>
<h1>baton {escape(contract.version)}: the API</h1>
<p>{words(info['summary'])} The same for machines: <a href="openapi.yaml">openapi.yaml</a>. What it looks like at this node:
<a href="./">the dashboard</a>.</p>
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
