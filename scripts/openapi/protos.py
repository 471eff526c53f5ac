"""Reads the inputs of the OpenAPI description: the .proto files with their comments, and the method table."""

import json
import pathlib
import re
import subprocess
from dataclasses import dataclass
from typing import Any

Json = dict[str, Any]

ROOT = pathlib.Path(__file__).resolve().parents[2]
PACKAGE = "hansard.v1"
TABLE = "proto/src/methods.rs"
# A row of the method table: `request: scope, weight, placement, flags;`.
ROW = re.compile(r"^ +(\w+Request): (\w+), \w+, \w+(?:\(.*\))?((?:, \w+)*);$", re.MULTILINE)
# The lists of a descriptor that can have comments, with their field numbers in descriptor.proto.
CHILDREN: dict[str, dict[str, int]] = {
    "file": {"messageType": 4, "enumType": 5, "service": 6},
    "messageType": {"field": 2, "nestedType": 3, "enumType": 4},
    "nestedType": {"field": 2, "nestedType": 3, "enumType": 4},
    "enumType": {"value": 2},
    "service": {"method": 2},
}


@dataclass(frozen=True)
class Row:
    """The columns of the method table that a caller can observe."""

    scope: str
    flags: frozenset[str]


class Protos:
    """Descriptors in their JSON form. Each has its comment under the additional key `comment`."""

    def __init__(self) -> None:
        # Messages and enums by their full names, which begin with a dot.
        self.types: dict[str, Json] = {}
        # The services of the public package.
        self.services: list[Json] = []
        tools = subprocess.check_output([ROOT / "scripts/tools.sh", "buf"], text=True).strip()
        command = [f"{tools}/node_modules/.bin/buf", "build", "--output=-#format=json"]
        for file in json.loads(subprocess.check_output(command, cwd=ROOT / "proto"))["file"]:
            locations = file["sourceCodeInfo"]["location"]
            comments = {tuple(at["path"]): at["leadingComments"] for at in locations if "leadingComments" in at}
            self._add(file, "file", f".{file['package']}", (), comments)
            if file["package"] == PACKAGE:
                self.services += file.get("service", [])

    def _add(
        self, descriptor: Json, kind: str, name: str, path: tuple[int, ...], comments: dict[tuple[int, ...], str]
    ) -> None:
        descriptor["comment"] = "\n".join(line.removeprefix(" ") for line in comments.get(path, "").splitlines())
        if kind.endswith("Type"):
            self.types[name] = descriptor
        for key, number in CHILDREN.get(kind, {}).items():
            for index, child in enumerate(descriptor.get(key, [])):
                self._add(child, key, f"{name}.{child['name']}", (*path, number, index), comments)


def method_table() -> dict[str, Row]:
    """Returns the rows by the full name of their request."""
    rows = ROW.findall((ROOT / TABLE).read_text())
    return {f".{PACKAGE}.{name}": Row(scope, frozenset(re.findall(r"\w+", flags))) for name, scope, flags in rows}


def constant(path: str, name: str) -> int:
    """Returns a Rust constant that is written as `a * b` or `a << b`."""
    found = re.search(rf"const {name}: \w+ = ([\d_]+) (\*|<<) ([\d_]+);", (ROOT / path).read_text())
    if found is None:
        raise SystemExit(f"cannot read {name} in {path}: update {__file__}")
    return int(found[1]) * int(found[3]) if found[2] == "*" else int(found[1]) << int(found[3])
