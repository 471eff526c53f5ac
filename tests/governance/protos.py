"""Reads the messages and methods of `hansard.v1` from its .proto files."""

import pathlib
import re
from dataclasses import dataclass, field

ROOT = pathlib.Path(__file__).resolve().parents[2]
OTHER_SCALARS = re.compile(r"bool|double|float|[su]?int(32|64)|s?fixed(32|64)|google\.protobuf\.(Duration|Timestamp)")
FIELD = re.compile(r"(?:repeated |optional )?(?:map ?< ?(\w+) ?, ?([\w.]+) ?> ?|([\w.]+) )(\w+) ?= ?\d+( ?\[.*\])?")
METHOD = re.compile(r"rpc (\w+) ?\( ?(?:stream )?([\w.]+) ?\) ?returns.*")


@dataclass
class Schema:
    # The types of each field, by message. A map has two types.
    messages: dict[str, dict[str, list[str]]] = field(default_factory=dict)
    enums: set[str] = field(default_factory=set)
    # The request of each method, by service and method.
    requests: dict[tuple[str, str], str] = field(default_factory=dict)

    def add(self, source: str) -> None:
        """Fails on a declaration that it cannot parse, so that no field is overlooked."""
        source = re.sub(r'"[^"\n]*"|//[^\n]*|/\*.*?\*/', "", source, flags=re.DOTALL)
        blocks: list[tuple[str, str]] = []
        for text, end in re.findall(r"([^{};]*)([{};])", source):
            words = text.split()
            statement = " ".join(words)
            kind, name = blocks[-1] if blocks else ("", "")
            if end == "}":
                blocks.pop()
            elif not words or words[0] in ("syntax", "package", "import", "option", "reserved") or kind == "enum":
                continue
            elif method := METHOD.fullmatch(statement):
                self.requests[name, method[1]] = method[2]
                if end == "{":
                    blocks.append(("rpc", name))
            elif end == "{":
                name = name if words[0] == "oneof" else f"{name}.{words[1]}".lstrip(".")
                blocks.append((words[0], name))
                if words[0] == "message":
                    self.messages[name] = {}
                elif words[0] == "enum":
                    self.enums.add(name)
            elif found := FIELD.fullmatch(statement):
                self.messages[name][found[4]] = [each for each in found.group(1, 2, 3) if each]
            else:
                raise SystemExit(f"cannot parse `{statement}` in {name}: extend {__file__}")

    def resolve(self, scope: str, name: str) -> str | None:
        parts = scope.split(".")
        candidates = (".".join([*parts[:depth], name]) for depth in range(len(parts), -1, -1))
        return next((each for each in candidates if each in self.messages or each in self.enums), None)

    def inputs(self) -> set[str]:
        """Returns the path from a request to each string or bytes field. A type from another package counts as bytes.
        """
        requests = set(self.requests.values())

        def visit(path: str, message: str, enclosing: set[str]) -> set[str]:
            found = set()
            for name, types in self.messages[message].items():
                for type_name in types:
                    inner = self.resolve(message, type_name)
                    if inner is None and not OTHER_SCALARS.fullmatch(type_name):
                        found.add(f"{path}.{name}")
                    elif inner in self.messages and inner not in requests | enclosing:
                        found |= visit(f"{path}.{name}", inner, enclosing | {inner})
            return found

        return {path for request in requests for path in visit(request, request, set())}


def load() -> Schema:
    schema = Schema()
    for path in sorted((ROOT / "proto/proto/hansard/v1").glob("*.proto")):
        schema.add(path.read_text())
    return schema
