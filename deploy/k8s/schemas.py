#!/usr/bin/env python3
"""Validates manifests strictly against the schemas of Kubernetes versions. Usage: schemas.py VERSION,... FILE...

A document that appears in several files is validated once.
"""

import functools
import json
import sys
from typing import Any

import yaml
from kubernetes_validate import utils

# The Kubernetes schemas do not cover cert-manager, the Prometheus operator or the Gateway API. check.py checks their
# objects.
CUSTOM_API_GROUPS = ("cert-manager.io/", "monitoring.coreos.com/", "gateway.networking.k8s.io/")


def documents(files: list[str]) -> dict[str, tuple[str, dict[str, Any]]]:
    """Returns each distinct document, with the first file that contains it."""
    distinct: dict[str, tuple[str, dict[str, Any]]] = {}
    for name in files:
        with open(name, encoding="utf-8") as file:
            for document in yaml.load_all(file, yaml.CSafeLoader):
                if document and not document["apiVersion"].startswith(CUSTOM_API_GROUPS):
                    distinct.setdefault(json.dumps(document, sort_keys=True, default=str), (name, document))
    return distinct


def main(versions: str, *files: str) -> int:
    # The library would read the schemas from disk again for each document.
    utils.schema_contents = functools.cache(utils.schema_contents)
    invalid = 0
    for name, document in documents(list(files)).values():
        for version in versions.split(","):
            invalid += utils.validate_resource(document, name, version, strict=True, quiet=True, no_warn=False) != 0
    return 1 if invalid else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
