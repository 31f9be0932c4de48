"""Checks answers of HTTP against agent/frontends/http/page/openapi.yaml: run by Debian's own Python, which has what it needs.

Standard input: a JSON list of [path without parameters, status, media type, body or null]. Standard output: what is wrong,
a line each; and of the file's paths those that no answer is of, as `missing PATH`.
"""
import json
import sys

import jsonschema
import yaml


def as_json_schema(node):
    """OpenAPI's 3.0 schemas are JSON schemas, but for `nullable`."""
    if isinstance(node, list):
        return [as_json_schema(each) for each in node]
    if not isinstance(node, dict):
        return node
    made = {key: as_json_schema(value) for key, value in node.items() if key != "nullable"}
    if node.get("type") == "object":
        made.setdefault("additionalProperties", False)
    if node.get("nullable") is True and isinstance(made.get("type"), str):
        made["type"] = [made["type"], "null"]
    return made


def resolved(document, node):
    while "$ref" in node:
        place = document
        for step in node["$ref"].removeprefix("#/").split("/"):
            place = place[step]
        node = place
    return node


def main():
    with open(sys.argv[1]) as file:
        document = yaml.safe_load(file)
    schemas = as_json_schema(document["components"]["schemas"])
    seen = set()
    for path, status, media, body in json.load(sys.stdin):
        operation = next(iter(document["paths"].get(path, {}).values()), None)
        if operation is None:
            print(f"{path}: the file does not have it")
            continue
        seen.add(path)
        responses = operation["responses"]
        response = responses.get(str(status), responses.get("default"))
        if response is None:
            print(f"{path}: status {status} is not in the file")
            continue
        content = resolved(document, response)["content"]
        if media not in content:
            print(f"{path}: {media} is not in the file, but {', '.join(content)}")
            continue
        if media != "application/json":
            continue
        schema = as_json_schema(content[media]["schema"]) | {"components": {"schemas": schemas}}
        for error in jsonschema.Draft7Validator(schema).iter_errors(body):
            print(f"{path}: {'/'.join(map(str, error.absolute_path))}: {error.message[:300]}")
    for path in document["paths"]:
        if path not in seen:
            print(f"missing {path}")


main()
