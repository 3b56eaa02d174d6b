#!/usr/bin/python3 -B
"""Derives baton-client.yaml, the OpenAPI file for code generators, from baton.yaml.

    openapi/client_spec.py            write the file
    openapi/client_spec.py --check    fail if the file is out of date

The result is OpenAPI 3.0, which more generators read than 3.1. It has the same operations, without forms and their plain-text
responses, and without YAML aliases. All errors share the schema `Problem`. client_schemas.py rewrites the schemas.
"""

import argparse
import json
import sys
from typing import Any

import yaml
from client_schemas import Components, Schema, Use, code_list, described, merge_objects, number_range
from contract import COMPONENT, FILE, TEXT, Contract, Operation, Response

OUTPUT = FILE.with_name("baton-client.yaml")
HEADER = "# Generated from baton.yaml by client_spec.py. Do not edit: change baton.yaml, and run openapi/client_spec.py.\n"
DESCRIPTION = """\
baton is a lock service that makes each firing of a scheduled job run on one host. This file is for code generators.
The reference is baton.yaml, which every node shows at `/docs`. Only that file has the forms that some descriptions mention.
"""
JSON = "application/json"
PROBLEM_JSON = "application/problem+json"
PROBLEM = "An error (RFC 9457). Decide by `code`, which also determines the optional fields that are present."


def all_errors(contract: Contract) -> Schema:
    """The schema `Problem`, which can hold every error of every operation."""
    errors = [error for operation in contract.operations for response in operation.responses.values() for error in response.problems.values()]
    distinct = {error[COMPONENT]: error for error in errors}
    return {**merge_objects(list(distinct.values())), COMPONENT: "Problem", "description": PROBLEM}


class ClientSpec:
    def __init__(self, contract: Contract) -> None:
        self.contract = contract
        self.components = Components(contract.document["components"]["schemas"])
        self.headers: dict[str, Schema] = {}
        self.problem = all_errors(contract)

    def document(self) -> Schema:
        source = self.contract.document
        paths: dict[str, Schema] = {}
        for operation in self.contract.operations:
            paths.setdefault(operation.path, {})[operation.method.lower()] = self.operation(operation)
        licence = {"name": source["info"]["license"]["name"], "url": "https://www.apache.org/licenses/LICENSE-2.0"}
        return {
            "openapi": "3.0.3",
            "info": {"title": source["info"]["title"], "version": self.contract.version, "description": DESCRIPTION, "license": licence},
            "servers": [{"url": "http://127.0.0.1:7420", "description": "Any node of the cluster."}],
            "security": [{"token": []}, {}],  # {} is a node that needs no API token
            "tags": [described({"name": tag["name"]}, tag["description"]) for tag in source["tags"]],
            "paths": paths,
            "components": {
                "securitySchemes": source["components"]["securitySchemes"],
                "headers": self.headers,
                "schemas": dict(sorted(self.components.schemas.items())),
            },
        }

    def operation(self, operation: Operation) -> Schema:
        result: Schema = {"operationId": operation.name, "tags": [operation.tag], "summary": operation.summary}
        result |= described({}, operation.description, f"An API token needs the role `{operation.role}`." if operation.role else "")
        # The other operations inherit the document's `security`. With their own, some generated clients would demand a token.
        if operation.role is None:
            result["security"] = []
        parameters = [*operation.path_parameters, *operation.query.values(), *operation.headers.values()]
        if parameters:
            result["parameters"] = [self.parameter(parameter) for parameter in parameters]
        if operation.body is not None:
            schema = self.components.convert(operation.body, f"{operation.name}.body", Use.REQUEST)
            result["requestBody"] = {"required": operation.is_body_required, "content": {JSON: {"schema": schema}}}
        result["responses"] = {str(status): self.response(f"{operation.name}.{status}", response) for status, response in operation.responses.items()}
        return result

    def parameter(self, parameter: Schema) -> Schema:
        """A parameter has no `default`, because some generated clients would always send it, and older nodes may refuse that."""
        schema = self.components.convert(parameter["schema"], parameter["name"], Use.REQUEST)
        schema.pop("description", None)
        if schema.get("format") == "date-time":  # generated Python would write the offset without the colon that RFC 3339 needs
            del schema["format"]
        default = parameter["schema"].get("default")
        result = {key: parameter[key] for key in ("name", "in", "required") if key in parameter}
        result |= described({}, parameter["description"], number_range(parameter["schema"]), "" if default is None else f"Default: `{json.dumps(default)}`.")
        return {**result, "schema": schema}

    def response(self, place: str, response: Response) -> Schema:
        content = {kind: schema for kind, schema in response.content.items() if kind != TEXT}
        if PROBLEM_JSON in content:
            # Most generators decode a status with one schema, whatever the media type is.
            shared = {"oneOf": list(content.values()), "description": response.description} if JSON in content else self.problem
            content = dict.fromkeys(content, shared)
        codes = f"Codes: {code_list(list(response.problems))}." if response.problems else ""
        return {
            **described({}, response.description, codes, self.event_list(response)),
            "headers": {name: self.header(name, header) for name, header in response.headers.items()},
            "content": {kind: {"schema": self.body(place, kind, schema)} for kind, schema in content.items()},
        }

    def body(self, place: str, kind: str, schema: Schema) -> Schema:
        if kind == "application/octet-stream":
            return {"type": "string", "format": "binary"}
        return self.components.convert(schema, place, Use.RESPONSE)

    def event_list(self, response: Response) -> str:
        """OpenAPI 3.0 can't describe the items of a stream. Their schemas become components, which this text names."""
        lines = []
        for event, schema in response.events.items():
            self.components.convert(schema, event, Use.RESPONSE)
            lines.append(f"- The data of `{event}` is a `{schema[COMPONENT]}`.")
        return "\n".join(lines)

    def header(self, name: str, header: Schema) -> Schema:
        """No header is required, because a proxy may remove it."""
        schema = self.components.convert(header["schema"], name, Use.RESPONSE)
        schema.pop("description", None)
        result = described({"schema": schema}, header["description"])
        if self.headers.setdefault(name, result) == result:
            return {"$ref": f"#/components/headers/{name}"}
        return result


class Dumper(yaml.SafeDumper):  # type: ignore[misc]
    """Writes no aliases, of which OpenAPI Generator's parser allows only 50, and keeps the lines of a description."""

    def ignore_aliases(self, data: object) -> bool:
        return True

    def represent_text(self, text: str) -> Any:
        return self.represent_scalar("tag:yaml.org,2002:str", text, "|" if "\n" in text else None)


Dumper.add_representer(str, Dumper.represent_text)


def main() -> int:
    parser = argparse.ArgumentParser(description="Derives baton-client.yaml from baton.yaml.")
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if the file is out of date")
    check = parser.parse_args().check
    document = ClientSpec(Contract()).document()
    # The check compares values, because versions of PyYAML may fold lines differently.
    if not check:
        OUTPUT.write_text(HEADER + yaml.dump(document, Dumper=Dumper, sort_keys=False, allow_unicode=True, width=130), encoding="utf-8")
    elif yaml.load(OUTPUT.read_text(encoding="utf-8"), getattr(yaml, "CSafeLoader", yaml.SafeLoader)) != document:
        print(f"{OUTPUT.name} is out of date: run openapi/client_spec.py, and commit the result", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
