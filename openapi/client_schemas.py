"""Rewrites the schemas of baton.yaml for code generators. client_spec.py puts them into baton-client.yaml.

The schemas of baton.yaml say exactly what one release accepts and returns. A generated client needs something else:

- Every object is a named component, and everything else is written in place. Generators then invent no names.
- Objects are open, and so are the enums of responses, because a later release may add a field or a value.
- There are no patterns and no limits. The server checks them, and a later release may raise a limit.
- There is no `oneOf`. Generated decoders need exactly one branch to match, which open objects can't ensure, so the branches
  are merged into one object.
"""

import enum
import re
from typing import Any

from contract import COMPONENT

Schema = dict[str, Any]

# An object keeps its name from baton.yaml, or else is named after its place, as in JobCause. These places get a better name.
NAMES = {
    "AcquireRequest.timetable": "AcquireTimetable",
    "AcquireRequest.constraints": "ConstraintsRequest",
    "AcquireBatchRequest.locks": "AcquireBatchItem",
    "AcquireBatchItem.timetable": "AcquireTimetable",
    "AcquireBatchItem.constraints": "ConstraintsRequest",
    "TimetableRequest.constraints": "ConstraintsRequest",
    "AcquireBatch.results": "AcquireResult",
    "RenewBatchRequest.locks": "RenewBatchItem",
    "RenewBatch.results": "RenewResult",
    "ActionList.actions": "AdminAction",
    "AdvisedAction.options": "AdvisedOption",
    "HealthServing.details": "HealthDetail",
    "HealthUnavailable.details": "HealthDetail",
    "Job.holders": "JobHolder",
    "Job.hosts": "JobHost",
    "Job.planned_pauses": "PlannedPause",
    "JobList.counts": "JobCounts",
    "JobList.member_health": "MemberHealth",
    "JobList.quiet_since": "QuietSince",
    "FleetlockRequest.client_params": "FleetlockClientParams",
    "revokeLock.200": "Revocation",  # in a generated Python class `Revoked`, the field `revoked` clashes with a variable
    "deleteSchedule.200": "DeletedSchedule",
    "fleetlockLock.200": "FleetlockDone",
    "fleetlockUnlock.200": "FleetlockDone",
    "getHealth.503": "HealthUnavailable",
    "getReady.503": "HealthUnavailable",
}
# The description of a merged object's field names the branches that have it: an error by its code, and the others like this.
BRANCHES = {
    "Grant": "a grant",
    "HeldLock": "a renewed lock",
    "HealthUnavailable": "a health report",
    "Schedule": "the response without `purge`",
    "Purged": "the response with `purge`",
}
ERROR_FIELDS = {
    "type": "`urn:baton:problem:`, followed by the code.",
    "title": "A short summary of the code.",
    "status": "The HTTP status.",
    "code": "Identifies the error.",
    "detail": "A sentence for people, which says what to do.",
}
TYPES = {bool: "boolean", int: "integer", str: "string", type(None): "null"}


class Use(enum.Enum):
    REQUEST = enum.auto()
    RESPONSE = enum.auto()


def values_of(schema: Schema) -> list[Any]:
    """The values that an enum or a constant allows."""
    return [schema["const"]] if "const" in schema else schema.get("enum", [])


def types_of(schema: Schema) -> set[str]:
    stated = schema.get("type") or [TYPES[type(value)] for value in values_of(schema)]
    return {stated} if isinstance(stated, str) else set(stated)


def code_of(schema: Schema) -> str | None:
    """The error code, if the schema is that of an error."""
    return schema.get("properties", {}).get("code", {}).get("const")


def code_list(values: list[Any]) -> str:
    return ", ".join(f"`{value}`" for value in dict.fromkeys(values))


def known_values(values: list[Any]) -> str:
    return f"Known values: {code_list(values)}. A later release may add others." if values else ""


def number_range(schema: Schema) -> str:
    return f"Range: {schema['minimum']} to {schema['maximum']}." if "minimum" in schema and "maximum" in schema else ""


def without_descriptions(node: Any) -> Any:
    if not isinstance(node, dict):
        return node
    return {key: without_descriptions(value) for key, value in node.items() if not (key == "description" and isinstance(value, str))}


def described(schema: Schema, *paragraphs: str) -> Schema:
    """Adds a description. A link to a section of the page at /docs becomes plain text."""
    text = "\n\n".join(paragraph.strip() for paragraph in paragraphs if paragraph)
    text = re.sub(r"\[([^]]+)\]\(#[^)]*\)", r"\1 (see `/docs`)", text)
    return {"description": text, **schema} if text else schema


def without_union(schema: Schema) -> Schema:
    """The schema with its `oneOf` replaced by a nullable type or by one merged object."""
    if "oneOf" not in schema:
        return schema
    branches = [branch for branch in schema["oneOf"] if types_of(branch) != {"null"}]
    result = branches[0] if len(branches) == 1 else merge_objects(branches)
    if len(branches) < len(schema["oneOf"]):
        result = {**result, "type": [*types_of(result), "null"]}
    return {**result, "description": schema.get("description", result.get("description", ""))}


def merge_objects(branches: list[Schema]) -> Schema:
    """One object with the fields of all branches. A field is required only if every branch requires it."""
    properties = {}
    for name in dict.fromkeys(name for branch in branches for name in branch["properties"]):
        fields = [without_union(branch["properties"][name]) for branch in branches if name in branch["properties"]]
        properties[name] = {**merge_fields(name, fields), "description": merged_description(name, branches)}
    required = [name for name in properties if all(name in branch["required"] for branch in branches)]
    return {"type": "object", "required": required, "properties": properties}


def merge_fields(name: str, fields: list[Schema]) -> Schema:
    merged = {key: value for key, value in fields[0].items() if key not in ("const", "enum")}
    merged["type"] = sorted(set().union(*map(types_of, fields)))
    if name != "type" and all(values_of(field) for field in fields):  # an error's `type` would only repeat the codes
        merged["enum"] = [value for field in fields for value in values_of(field)]
    return merged


def merged_description(name: str, branches: list[Schema]) -> str:
    """Says in which branches a field occurs, and what it means in each."""
    meanings: dict[str, list[str]] = {}
    owners = [branch for branch in branches if name in branch["properties"]]
    for owner in owners:
        code = code_of(owner)
        if code and name in ERROR_FIELDS:
            case, text = "an error", ERROR_FIELDS[name]
        else:
            case = f"`{code}`" if code else BRANCHES[owner[COMPONENT]]
            text = owner["properties"][name].get("description", "").strip()
        meanings.setdefault(text, []).append(case)
    if len(owners) == len(branches) and len(meanings) == 1:
        return next(iter(meanings))
    return "\n\n".join(f"In {', '.join(dict.fromkeys(cases))}{': ' + text if text else '.'}" for text, cases in meanings.items())


def object_fields(schema: Schema, body: Schema) -> str:
    """OpenAPI 3.0 ignores a description beside a $ref, so the owner describes its fields that are objects."""
    texts = {name: schema["properties"][name].get("description") for name, field in body.get("properties", {}).items() if "$ref" in field}
    return "\n\n".join(f"`{name}`: {text.strip()}" for name, text in texts.items() if text)


def name_of(schema: Schema, place: str) -> str:
    """The name of an object's component."""
    if place in NAMES:
        return NAMES[place]
    if COMPONENT in schema:
        # `nullable` has no effect beside a $ref, so a component that may be null gets a nullable twin.
        return schema[COMPONENT] + ("OrNull" if "null" in types_of(schema) else "")
    owner, _, field = place.partition(".")
    field_name = field.title().replace("_", "")
    # A free-form object, such as `metadata`, is the same in every owner.
    return owner + field_name if "properties" in schema else field_name


class Components:
    """The named schemas of the derived file. `convert` adds each object that it meets."""

    def __init__(self, source_schemas: dict[str, Schema]) -> None:
        self.source_schemas = source_schemas
        self.schemas: dict[str, Schema] = {}

    def convert(self, schema: Schema, place: str, use: Use) -> Schema:
        """Returns the OpenAPI 3.0 form of a resolved schema. `place` is `Object.field` or `operation.status`."""
        schema = without_union(schema)
        if "object" in types_of(schema):
            return self.reference(schema, place, use)
        kinds = types_of(schema) - {"null"}
        description = schema.get("description", "")
        if len(kinds) > 1:  # OpenAPI 3.0 has no list of types, and a schema without a type allows any value
            return described({}, description, f"Its type is {' or '.join(sorted(kinds))}.", known_values(values_of(schema)))

        result: Schema = {"type": kinds.pop() if kinds else "string"}
        if result["type"] == "integer":
            result["format"] = "int64"
        elif "format" in schema:
            result["format"] = schema["format"]
        if "null" in types_of(schema):
            result["nullable"] = True
        if result["type"] == "array":
            result["items"] = self.convert(schema["items"], place, use)

        values = [value for value in values_of(schema) if isinstance(value, str)]
        if values and use is Use.REQUEST:
            # In a request, null means the same as a missing field. Generators would make it a member of the enum.
            return described({"type": "string", "enum": values}, description)
        return described(result, description, known_values(values), number_range(schema) if use is Use.REQUEST else "")

    def reference(self, schema: Schema, place: str, use: Use) -> Schema:
        name = name_of(schema, place)
        body: Schema = {"title": name, "type": "object"}  # without a title, some generators add a suffix to a nullable object
        if "null" in types_of(schema):
            body["nullable"] = True
        if schema.get("required"):
            body["required"] = schema["required"]
        if "properties" in schema:
            body["properties"] = {field: self.convert(value, f"{name}.{field}", use) for field, value in schema["properties"].items()}
        else:
            body["additionalProperties"] = True
        self.add(name, described(body, self.own_description(schema), object_fields(schema, body)))
        return {"$ref": f"#/components/schemas/{name}"}

    def own_description(self, schema: Schema) -> str:
        """A reference to a component may have replaced the component's description with that of a field."""
        return self.source_schemas.get(schema.get(COMPONENT, ""), schema).get("description", "")

    def add(self, name: str, schema: Schema) -> None:
        if without_descriptions(self.schemas.setdefault(name, schema)) != without_descriptions(schema):
            raise ValueError(f"two different objects would be named {name}: give one of them a name in NAMES")
