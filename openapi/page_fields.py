"""Schemas of openapi/baton.yaml as tables: one row for each field, with what it may be."""

import json

from contract import COMPONENT
from page_markdown import prose
from page_text import escape, table

# What a schema says of its value besides its type, and how a reader is told.
BOUNDS = (
    ("minimum", "maximum", "{} to {}", "at least {}", "at most {}"),
    ("minLength", "maxLength", "{} to {} characters", "at least {} characters", "at most {} characters"),
    ("minItems", "maxItems", "{} to {} items", "at least {} items", "at most {} items"),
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


def fields(schema, needed="always present", place=""):
    """The table of an object, and a folded one for each nested object that has no section of its own.

    `needed` marks the required members. In a response that has no other members, the mark is left out."""
    required = schema.get("required", [])
    marks = needed == "required" or set(schema["properties"]) - set(required)
    lines, nested = [], []
    for name, member in schema["properties"].items():
        note = f" <em>{escape(needed)}</em>" if marks and name in required else ""
        lines.append((f"<code>{escape(place + name)}</code>", type_of(member) + note, prose(member.get("description", ""))))
        inner = member.get("items", member)
        if is_object(inner) and inner["properties"] and not called(inner):
            path = place + name + ("" if inner is member else "[]")
            nested.append(folded(f"Fields of <code>{escape(path)}</code>", fields(inner, needed, f"{path}.")))
    return "\n".join([table(("Field", "Type", "Description"), lines), *nested])


def folded(title, inner):
    return f"<details><summary>{title}</summary>\n{inner}\n</details>"
