#!/usr/bin/python3
"""baton-client.yaml is current, accepts every example of baton.yaml, and has nothing that a known generator fails on.

The tests in clients/ run generated clients.
"""

import pathlib
import subprocess
import sys

import jsonschema
import yaml

OPENAPI = pathlib.Path(__file__).resolve().parents[2] / "openapi"
sys.path.insert(0, str(OPENAPI))

from contract import TEXT, Contract  # noqa: E402

SOURCE = Contract()
DERIVED_TEXT = (OPENAPI / "baton-client.yaml").read_text(encoding="utf-8")
DERIVED = yaml.load(DERIVED_TEXT, yaml.CSafeLoader)


def target(reference):
    prefix, _, name = reference.rpartition("/")
    assert prefix == "#/components/schemas", f"{reference} is not a whole schema"
    return DERIVED["components"]["schemas"][name]


def json_schema(schema):
    """The schema with its references resolved, and with `nullable` as JSON Schema writes it."""
    result = dict(target(schema["$ref"]) if "$ref" in schema else schema)
    if result.pop("nullable", False):
        result["type"] = [result["type"], "null"]
    if "items" in result:
        result["items"] = json_schema(result["items"])
    if "properties" in result:
        result["properties"] = {name: json_schema(field) for name, field in result["properties"].items()}
    return result


def with_nested(schema):
    yield schema
    for nested in [*schema.get("properties", {}).values(), *([schema["items"]] if "items" in schema else [])]:
        yield from with_nested(nested)


def check_value(schema, value, place):
    """The value fits the schema, and the schema has each of its fields, so a generated client loses none."""
    assert jsonschema.Draft4Validator(schema).is_valid(value), f"{place}: {value!r} does not fit"
    if isinstance(value, list):
        for item in value:
            check_value(schema["items"], item, place)
    elif isinstance(value, dict) and "properties" in schema:
        for name, field in value.items():
            assert name in schema["properties"], f"{place} lacks {name}"
            check_value(schema["properties"][name], field, f"{place}.{name}")


def derived(operation):
    return DERIVED["paths"][operation.path][operation.method.lower()]


def response_schemas():
    for operation in SOURCE.operations:
        for status, response in derived(operation)["responses"].items():
            yield f"{operation.name} {status}", [json_schema(media["schema"]) for media in response["content"].values()]


def test_the_file_is_current():
    subprocess.run([sys.executable, "-B", OPENAPI / "client_spec.py", "--check"], check=True)


def test_the_file_has_no_aliases():
    assert not any(isinstance(event, yaml.AliasEvent) for event in yaml.parse(DERIVED_TEXT, yaml.CSafeLoader))


def test_every_example_fits():
    checked = 0
    for operation in SOURCE.operations:
        for example in operation.examples:
            check_value(json_schema(derived(operation)["requestBody"]["content"]["application/json"]["schema"]), example, operation.name)
        for status, response in operation.responses.items():
            content = derived(operation)["responses"][str(status)]["content"]
            assert set(content) == set(response.content) - {TEXT}
            for kind in (kind for kind in content if kind.endswith("json")):
                for example in response.examples[kind].values():
                    check_value(json_schema(content[kind]["schema"]), example["value"], f"{operation.name} {status}")
                    checked += 1
    assert checked > len(SOURCE.operations)


def test_a_response_fixes_only_types():
    allowed = {"title", "description", "type", "format", "required", "properties", "items", "additionalProperties"}
    for place, schemas in response_schemas():
        for schema in with_nested(schemas[0]):
            assert set(schema) <= allowed, f"{place} has {set(schema) - allowed}"
            assert schema.get("additionalProperties") is not False, f"{place} has a closed object"
            if "integer" in schema.get("type", ""):
                assert schema["format"] == "int64", f"{place} has a 32-bit integer"


def test_a_status_has_one_schema_for_all_json():
    for place, schemas in response_schemas():
        objects = [schema for schema in schemas if "properties" in schema]
        assert all(schema == objects[0] for schema in objects), place


def test_an_opened_enum_lists_its_values():
    description = DERIVED["components"]["schemas"]["Run"]["properties"]["outcome"]["description"]
    values = SOURCE.document["components"]["schemas"]["Run"]["properties"]["outcome"]["enum"]
    assert "Known values: " + ", ".join(f"`{value}`" for value in values) in description


if __name__ == "__main__":
    for name, test in list(globals().items()):
        if name.startswith("test_"):
            test()
            print(f"ok {name}")
