#!/usr/bin/env python3
"""Generates the OpenAPI description that routers serve. `make gen` runs it, and `make lint` runs it with --check."""

import argparse
import json
import pathlib
import re
from typing import Any

import errors
import file_api
from protos import ROOT, TABLE, Json, Protos, Row, constant, method_table
from schemas import Schemas, described

OUTPUT = "router/src/http/openapi.json"
# An object or list is written on one line if it fits into this many columns.
COLUMNS = 120
# For each scope of the method table: the alternative scopes of a token, and the sentence that describes them.
SCOPES: dict[str, tuple[list[list[str]], str]] = {
    "Any": ([[]], "Accepts a token with any scope."),
    "Chat": ([["chat"]], "Requires the scope `chat`."),
    "ChatOrOperate": ([["chat"], ["operate"]], "Requires the scope `chat` or `operate`."),
    "Operate": ([["operate"]], "Requires the scope `operate`."),
    "Unrestricted": ([["unrestricted"]], "Requires a token that is not restricted to scopes."),
}
INTRODUCTION = """\
Every unary method of Hansard, and its file API. To receive events as they happen, open a session over WebSocket or \
gRPC.

Bodies are ProtoJSON. 64-bit integers are strings, bytes are Base64, and enum values are names. A response omits the \
fields that have their default values: 0, false, empty, or the first value of an enum. Later releases may add fields, \
enum values and error reasons, so a client must tolerate unknown ones.

In a request, an absent or null field has its default value, and an unknown field is refused. The router also accepts \
field names as the .proto files spell them, such as `request_id`, which is the spelling in descriptions and errors.

Ids are 32 hexadecimal digits. Generate a random `requestId` for each operation, and reuse it for every retry: a \
repeated request has no further effect, and returns the original response. Handle an error by its `code` and the \
`reason` of its `ErrorInfo`, never by its `message`."""
TOKEN = """\
A token from your identity provider or from `hansard token create`. Each operation lists the scope that it needs. A \
token that is not restricted to scopes (`unrestricted`) has all of them. The user's own permissions apply as well."""


def operation(service: Json, method: Json, row: Row, schemas: Schemas) -> Json:
    scopes, requirement = SCOPES[row.scope]
    if row.flags & {"policy", "picture"}:
        limit = constant(TABLE, "LARGE_REQUEST_BYTES")
    else:
        limit = constant("domain/src/limits.rs", "MAX_FRAME_BYTES")
    if "before_notice" in row.flags:
        requirement += " Available before the user has accepted the recording notice."
    request = schemas.of_type(method["inputType"], is_input=True)
    response = schemas.of_type(method["outputType"], is_input=False)
    return {
        "operationId": method["name"],
        "tags": [service["name"]],
        "summary": re.split(r"(?<=\.) ", " ".join(method["comment"].split()))[0],
        "description": f"{method['comment']}\n\n{requirement}",
        "security": [{"token": names} for names in scopes],
        "x-max-request-bytes": limit,
        "requestBody": {
            "description": f"At most {limit // 1024:,} KiB. An empty body is the same as `{{}}`.",
            "content": {"application/json": {"schema": request}},
        },
        "responses": {"200": {"description": "Success.", "content": {"application/json": {"schema": response}}}}
        | errors.RESPONSES,
    }


def document() -> Json:
    protos, table = Protos(), method_table()
    schemas = Schemas(protos)
    paths: Json = {}
    tags = []
    for service in sorted(protos.services, key=lambda service: service["name"]):
        # Streams have no row, and a new method has none at the first `make gen`. A router test finds any omission.
        methods = [method for method in service["method"] if method["inputType"] in table]
        if methods:
            tags.append({"name": service["name"]} | described({}, service["comment"]))
        for method in methods:
            row = table[method["inputType"]]
            paths[f"/v1/call/{service['name']}/{method['name']}"] = {"post": operation(service, method, row, schemas)}
    responses = errors.components(schemas.of_type(".google.rpc.Status", is_input=False))
    return {
        "openapi": "3.1.0",
        "info": {"title": "Hansard", "version": "v1", "description": INTRODUCTION},
        "servers": [{"url": "/", "description": "The router that serves this document."}],
        "tags": [*tags, file_api.TAG],
        "paths": paths | file_api.paths(),
        "components": {
            "securitySchemes": {"token": {"type": "http", "scheme": "bearer", "description": TOKEN}},
            "responses": responses,
            "schemas": dict(sorted(schemas.components.items())),
        },
    }


def render(value: Any, indent: str = "") -> str:
    """Formats JSON with short objects and lists on one line, which keeps the file and its diffs small."""
    line, inner = json.dumps(value, ensure_ascii=False), indent + " "
    if len(indent + line) <= COLUMNS or not isinstance(value, dict | list):
        return line
    if isinstance(value, list):
        return "[\n" + ",\n".join(inner + render(item, inner) for item in value) + f"\n{indent}]"
    members = (f"{inner}{json.dumps(key)}: {render(item, inner)}" for key, item in value.items())
    return "{\n" + ",\n".join(members) + f"\n{indent}}}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="fail if the file is out of date, instead of writing it")
    parser.add_argument("--output", type=pathlib.Path, default=ROOT / OUTPUT, help=f"the file (default: {OUTPUT})")
    arguments = parser.parse_args()
    content = (render(document()) + "\n").encode()
    # An unchanged file is not written, because that would recompile the router.
    if arguments.output.exists() and arguments.output.read_bytes() == content:
        return
    if arguments.check:
        raise SystemExit(f"{arguments.output} is out of date; run `make gen`")
    arguments.output.write_bytes(content)


if __name__ == "__main__":
    main()
