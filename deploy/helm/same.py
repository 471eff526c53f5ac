#!/usr/bin/env python3
"""Reports differences between the output of Helm and of kustomize. Usage: deploy/helm/same.py BASE KUSTOMIZE HELM.

Compares the content only of objects that KUSTOMIZE adds to BASE, because the two configure nodes and routers
differently.
"""

from __future__ import annotations

import sys
import typing

import yaml

Objects = dict[tuple[str, str], dict[str, typing.Any]]


def read(path: str) -> Objects:
    """Returns the objects in a YAML file, by kind and name."""
    with open(path, encoding="utf-8") as file:
        return {(manifest["kind"], manifest["metadata"]["name"]): manifest for manifest in yaml.safe_load_all(file) if manifest}


def main(base: str, kustomize: str, helm: str) -> int:
    base_objects, expected, actual = read(base), read(kustomize), read(helm)
    for (kind, _), manifest in actual.items():
        if kind == "Deployment":
            # Only Helm can compute this annotation, which restarts a pod when its values change.
            pod = manifest["spec"]["template"]["metadata"]
            pod["annotations"].pop("checksum/settings", None)
            if not pod["annotations"]:
                del pod["annotations"]
    added = expected.keys() - base_objects.keys()
    unmatched = {key for key in expected.keys() ^ actual.keys() if key[0] in ("Deployment", "NetworkPolicy", "CronJob")}
    different = sorted(unmatched | {key for key in added if actual.get(key) != expected[key]})
    for kind, name in different:
        print(f"{kind} {name} is not the same in {kustomize} and {helm}", file=sys.stderr)
    return int(bool(different))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
