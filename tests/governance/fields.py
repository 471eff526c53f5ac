#!/usr/bin/env python3
"""Checks that proto/fields.toml classifies each input exactly once, and that all user content has a driver."""

import collections
import sys
import tomllib

import protos
from drivers import DRIVERS

CLASSES = {"content", "account_name", "private", "administrative", "query", "envelope", "token", "id"}
Declaration = dict[str, dict[str, list[str]]]


def load() -> Declaration:
    return tomllib.loads((protos.ROOT / "proto/fields.toml").read_text())


def paths(table: dict[str, list[str]]) -> list[str]:
    return [f"{request}.{name}" for request, names in table.items() for name in names]


def problems(declaration: Declaration, inputs: set[str], driven: set[str]) -> list[str]:
    counts = collections.Counter(path for table in declaration.values() for path in paths(table))
    content = set(paths(declaration["content"]))
    found = {
        "is not a known class": declaration.keys() - CLASSES,
        "is not classified: add it to proto/fields.toml": inputs - counts.keys(),
        "does not exist: remove it from proto/fields.toml": {path for path in counts if path[0] != "/"} - inputs,
        "is classified more than once": {path for path, count in counts.items() if count > 1},
        "is user content: add a driver to tests/governance/drivers.py": content - driven,
        "has a driver, but is not classified as content": driven - content,
    }
    return [f"{name} {problem}" for problem, names in found.items() for name in sorted(names)]


def check() -> None:
    declaration = load()
    if found := problems(declaration, protos.load().inputs(), {name.partition(" (")[0] for name in DRIVERS}):
        sys.exit("\n".join(found))
    print("fields:", ", ".join(f"{len(paths(table))} {name}" for name, table in declaration.items()))


if __name__ == "__main__":
    check()
