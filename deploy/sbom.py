#!/usr/bin/env python3
"""Prints the software bill of materials as CycloneDX JSON: the linked crates and the web client's libraries.

Usage: deploy/sbom.py >hansard.cdx.json. It needs cargo.
"""

from __future__ import annotations

import json
import pathlib
import re
import subprocess
import sys
import urllib.parse

ROOT = pathlib.Path(__file__).resolve().parents[1]
PACKAGE = "hansard-cli"


def component(kind: str, name: str, version: str, licence: str) -> dict[str, object]:
    """Describes one library. `kind` is its package URL type, such as `cargo` or `npm`."""
    if not licence:
        sys.exit(f"sbom.py: {name} {version} declares no licence")
    purl = f"pkg:{kind}/{urllib.parse.quote(name)}@{urllib.parse.quote(version)}"
    # Crates from before 2018 separate alternative licences with a slash.
    licences = [{"expression": re.sub(r"\s*/\s*", " OR ", licence)}]
    return {"type": "library", "bom-ref": purl, "name": name, "version": version, "purl": purl, "licenses": licences}


def crates() -> tuple[str, list[dict[str, object]]]:
    """Returns the program's version and the registry crates linked into it. Build and test dependencies are left out.
    """
    tree = ["cargo", "tree", "--locked", "-p", PACKAGE, "-e", "normal,no-proc-macro", "--prefix", "none", "--no-dedupe"]
    lines = subprocess.run([*tree, "-f", "{p}|{l}"], cwd=ROOT, check=True, capture_output=True, text=True).stdout.splitlines()
    packages = {re.fullmatch(r"(\S+) v(\S+)( \(.*\))?\|(.*)", line).groups() for line in lines}
    (version,) = {version for name, version, _, _ in packages if name == PACKAGE}
    # Crates with a path belong to this workspace.
    return version, [component("cargo", name, number, licence) for name, number, path, licence in sorted(packages, key=str) if not path]


def web_libraries() -> list[dict[str, object]]:
    """Returns the third-party libraries in the built web client, as listed by its build."""
    locked = json.loads((ROOT / "web/package-lock.json").read_text(encoding="utf-8"))["packages"]
    built = re.findall(r"^(\S+) (\S+)\n={9,}$", (ROOT / "web/dist/licences.txt").read_text(encoding="utf-8"), re.MULTILINE)
    return [component("npm", name, version, locked[f"node_modules/{name}"]["license"]) for name, version in built]


def main() -> None:
    version, components = crates()
    program = {"type": "application", "name": "hansard", "version": version, "licenses": [{"expression": "Apache-2.0"}]}
    bom = {"bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1, "metadata": {"component": program}}
    print(json.dumps({**bom, "components": components + web_libraries()}, indent=1))


if __name__ == "__main__":
    main()
