"""Schemas of openapi/baton.yaml as tables: one row for each field, with what it may be."""

import json

from contract import COMPONENT
from page_text import escape, words

# What a schema says of its value besides its type, and how a reader is told.
BOUNDS = (
    ("minimum", "maximum", "{} to {}", "at least {}", "at most {}"),
    ("minLength", "maxLength", "{} to {} characters", "at least {} characters", "at most {} characters"),
    ("minItems", "maxItems", "{} to {} of them", "at least {} of them", "at most {} of them"),
)


def is_object(schema):
    kinds = schema.get("type", [])
    return "object" in (kinds if isinstance(kinds, list) else [kinds]) and "properties" in schema


def called(schema):
    """The component that it came from, when that has a table of its own."""
    return schema.get(COMPONENT) if is_object(schema) else None


def problem_code(schema):
    """Of what refuses; None of other objects."""
    return schema["properties"].get("code", {}).get("const")


def link(schema):
    code = problem_code(schema)
    return f'<a href="#code-{escape(code)}"><code>{escape(code)}</code></a>' if code else f'<a href="#{escape(called(schema))}">{escape(called(schema))}</a>'


def number(value):
    """Long ones in groups of three digits, as people read them."""
    if value == 2**53 - 1:
        return "2^53 − 1"
    return f"{value:,}".replace(",", "\u202f") if value >= 10000 else str(value)


def bounds(schema):
    for least, most, both, above, below in BOUNDS:
        if least in schema and most in schema:
            yield both.format(number(schema[least]), number(schema[most]))
        elif least in schema and schema[least] > 0:
            yield above.format(number(schema[least]))
        elif most in schema:
            yield below.format(number(schema[most]))


def type_of(schema):
    """As HTML."""
    if "const" in schema:
        return f"<code>{escape(as_json(schema['const']))}</code>"
    if "enum" in schema:
        return " or ".join(f"<code>{escape(as_json(value))}</code>" for value in schema["enum"])
    if "oneOf" in schema:
        return " or ".join(type_of(branch) for branch in schema["oneOf"])
    if called(schema):
        return link(schema)
    kinds = schema.get("type", [])
    kinds = kinds if isinstance(kinds, list) else [kinds]
    parts = [f"array of {type_of(schema['items'])}" if kind == "array" else escape(kind) for kind in kinds]
    more = list(bounds(schema))
    if "default" in schema:
        more.append(f"default {as_json(schema['default'])}")
    return " or ".join(parts) + "".join(f", {escape(text)}" for text in more)


def as_json(value):
    if isinstance(value, int) and not isinstance(value, bool):
        return number(value)
    return value if isinstance(value, str) else json.dumps(value)


def rows(schema, place=""):
    """(name, schema, whether it must be there), with those of objects that have no table of their own."""
    for name, member in schema["properties"].items():
        yield place + name, member, name in schema.get("required", [])
        inner = member.get("items", member)
        if is_object(inner) and not called(inner):
            yield from rows(inner, f"{place}{name}{'[]' if inner is not member else ''}.")


def table(heads, lines):
    head = "".join(f'<th scope="col">{escape(text)}</th>' for text in heads)
    body = "".join(f'<tr><th scope="row">{first}</th>{"".join(f"<td>{cell}</td>" for cell in cells)}</tr>\n' for first, *cells in lines)
    return f"<table>\n<thead><tr>{head}</tr></thead>\n<tbody>\n{body}</tbody>\n</table>"


def fields(schema, needed="always there"):
    """The table of an object. `needed` is said of members that must be there, unless all must."""
    found = list(rows(schema))
    says_needed = not all(is_needed for _, _, is_needed in found)
    lines = []
    for name, member, is_needed in found:
        note = f" <em>{escape(needed)}</em>" if is_needed and says_needed else ""
        lines.append((f"<code>{escape(name)}</code>", type_of(member) + note, words(member.get("description", ""))))
    return table(("field", "value", "what it is"), lines)
