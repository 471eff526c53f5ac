"""Converts protobuf messages to JSON Schemas of their ProtoJSON forms.

The router accepts more forms than it sends, so a type that occurs in both directions has two schemas.
"""

import re

from protos import PACKAGE, Json, Protos

# The types that an `Any` can hold. In unary calls, the only `Any` is the detail of a status.
DETAILS = (".google.rpc.ErrorInfo", ".google.rpc.RetryInfo")
# The format and bounds of each integer type. Only the format gives the range of a 64-bit integer: the router, like most
# OpenAPI tools, rounds larger JSON numbers to doubles, so no exact bound would hold.
INTEGERS: dict[str, Json] = {
    "TYPE_INT32": {"format": "int32", "minimum": -(2**31), "maximum": 2**31 - 1},
    "TYPE_UINT32": {"format": "uint32", "minimum": 0, "maximum": 2**32 - 1},
    "TYPE_INT64": {"format": "int64"},
    "TYPE_UINT64": {"format": "uint64", "minimum": 0},
}


def reference(kind: str, name: str) -> Json:
    return {"$ref": f"#/components/{kind}/{name}"}


def described(schema: Json, comment: str) -> Json:
    return {"description": comment} | schema if comment else schema


def nullable(schema: Json) -> Json:
    if "type" not in schema:
        return {"anyOf": [schema, {"type": "null"}]}
    types = schema["type"] if isinstance(schema["type"], list) else [schema["type"]]
    return schema | {"type": [*types, "null"]}


class Schemas:
    """Collects the schemas of the types that are referred to."""

    def __init__(self, protos: Protos) -> None:
        self._types = protos.types
        self._origins: dict[str, tuple[str, bool]] = {}
        self.components: dict[str, Json] = {}

    def of_type(self, type_name: str, *, is_input: bool) -> Json:
        """Returns the schema of a message or enum, as the router accepts it or else as the router sends it."""
        if type_name == ".google.protobuf.Timestamp":
            return {"type": "string", "format": "date-time"}
        if type_name == ".google.protobuf.Duration":
            return {"type": "string", "pattern": r"^-?[0-9]{1,11}(\.[0-9]{1,9})?s$"}
        if type_name == ".google.protobuf.Any" and not is_input:
            return {"anyOf": [self.of_type(detail, is_input=False) for detail in DETAILS]}
        if not type_name.startswith((f".{PACKAGE}.", ".google.rpc.")):
            raise SystemExit(f"the ProtoJSON form of {type_name} is not described: add it to {__file__}")
        name = re.sub(rf"^\.({PACKAGE}|google\.rpc)|\.", "", type_name)
        if is_input and not name.endswith("Request"):
            name += "Input"
        if self._origins.setdefault(name, (type_name, is_input)) != (type_name, is_input):
            raise SystemExit(f"two schemas would be named {name}: rename {type_name}")
        if name not in self.components:
            # The placeholder ends the recursion of a message that contains itself.
            self.components[name] = {}
            descriptor = self._types[type_name]
            build = self._enum if "value" in descriptor else self._message
            self.components[name] = build(type_name, descriptor, is_input)
        return reference("schemas", name)

    def _enum(self, type_name: str, descriptor: Json, is_input: bool) -> Json:
        values = descriptor["value"]
        lines = [f"- `{value['name']}` ({value['number']}): {' '.join(value['comment'].split())}" for value in values]
        schema: Json = {"type": "string", "enum": [value["name"] for value in values]}
        if is_input:
            schema = {"anyOf": [schema, self._integer("TYPE_INT32", is_input=False)]}
        return described(schema, "\n".join([descriptor["comment"], "", *lines]))

    def _message(self, type_name: str, descriptor: Json, is_input: bool) -> Json:
        fields = descriptor.get("field", [])
        properties = {field["jsonName"]: self._field(field, is_input) for field in fields}
        schema: Json = {"type": "object", "properties": properties}
        if type_name in DETAILS:
            properties["@type"] = {"type": "string", "const": f"type.googleapis.com/{type_name[1:]}"}
            schema["required"] = ["@type"]
        if is_input:
            schema["additionalProperties"] = False
        for index in range(len(descriptor.get("oneofDecl", []))):
            members = [field["jsonName"] for field in fields if field.get("oneofIndex") == index]
            # An `optional` field is a oneof with a single member.
            if len(members) > 1:
                note = f"At most one of {', '.join(f'`{member}`' for member in members)} is set."
                schema["description"] = f"{schema.get('description', descriptor['comment'])}\n\n{note}"
                for at, member in enumerate(members[:-1]):
                    later = {other: False for other in members[at + 1 :]}
                    schema.setdefault("dependentSchemas", {})[member] = {"properties": later}
        return described(schema, descriptor["comment"])

    def _field(self, field: Json, is_input: bool) -> Json:
        entry = self._types.get(field.get("typeName", ""), {})
        if entry.get("options", {}).get("mapEntry"):
            schema = {"type": "object", "additionalProperties": self._value(entry["field"][1], is_input)}
        elif field["label"] == "LABEL_REPEATED":
            schema = {"type": "array", "items": self._value(field, is_input)}
        else:
            schema = self._value(field, is_input)
        return described(nullable(schema) if is_input else schema, field["comment"])

    def _value(self, field: Json, is_input: bool) -> Json:
        match field["type"]:
            case "TYPE_MESSAGE" | "TYPE_ENUM":
                return self.of_type(field["typeName"], is_input=is_input)
            case "TYPE_STRING":
                return {"type": "string"}
            case "TYPE_BOOL":
                return {"type": "boolean"}
            case "TYPE_BYTES":
                return {"type": "string", "format": "byte", "contentEncoding": "base64"}
            case kind if kind in INTEGERS:
                return self._integer(kind, is_input)
        raise SystemExit(f"the ProtoJSON form of {field['type']} is not described: add it to {__file__}")

    def _integer(self, kind: str, is_input: bool) -> Json:
        number, is_long = INTEGERS[kind], kind.endswith("64")
        digits = {"pattern": "^[0-9]+$" if kind.startswith("TYPE_UINT") else "^-?[0-9]+$"}
        if is_input:
            return {"type": ["string", "integer"] if is_long else ["integer", "string"]} | number | digits
        return {"type": "string", "format": number["format"]} | digits if is_long else {"type": "integer"} | number
