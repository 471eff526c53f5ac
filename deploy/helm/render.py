#!/usr/bin/env python3
"""Generates the Helm chart's files from the manifests in deploy/k8s, and the schema of the chart's values.

    deploy/helm/render.py KUBECTL           writes the files
    deploy/helm/render.py KUBECTL --check   fails if the files are out of date

The chart's templates apply `hansard/values.yaml`. Apart from that and from the chart's Jobs, Helm and kustomize install
the same objects.
"""

from __future__ import annotations

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import typing

import yaml

DEPLOY = pathlib.Path(__file__).resolve().parents[1]
CHART = DEPLOY / "helm/hansard"
K8S = DEPLOY / "k8s"
# The optional parts of the chart, each with its files in deploy/k8s/components.
PARTS = {
    "archive": ["archive/network-policy.yaml"],
    "backup": ["backup/settings.yaml", "backup/backup.yaml"],
    "backup-worker": ["backup-worker/worker.yaml"],
    "cert-manager": ["cert-manager/authority.yaml", "cert-manager/certificates.yaml"],
    "digest": ["digest/settings.yaml", "digest/digest.yaml"],
    "gateway": ["gateway/gateway.yaml"],
    "ingress": ["ingress/ingress.yaml"],
    "push": ["push/settings.yaml", "push/push.yaml"],
    "router-hpa": ["router-hpa/autoscaler.yaml"],
    "search": ["search/search.yaml"],
    "sign-in": ["sign-in/network-policy.yaml"],
    "webhooks": ["webhooks/settings.yaml", "webhooks/webhooks.yaml"],
}
# The file attachment components, which patch each other's objects: without a scanner, with clamd, and with an ICAP
# scanner.
FILE_COMPONENTS = ["files", "antivirus", "icap"]
MONITORING = ["pod-monitor.yaml", "rules.yaml", "dashboards/hansard.json", "dashboards/hansard-nodes.json", "dashboards/hansard-offices.json"]
# Values that are passed to Kubernetes unchanged, so the schema accepts any object.
FREE_FORM = {"resources", "nodeSelector", "affinity", "annotations"}
# The values that the chart of release 0.4.0 did not have, so that `helm upgrade --reuse-values` leaves them unset.
ADDED_VALUES = ["host", "zones", "office", "archive", "rotation", "restore", "jobs", "loadTest"]
# The schemas that do not follow from a default, by section and key.
SCHEMAS = {
    ("", "host"): {"type": "string", "pattern": "^([a-z0-9]([a-z0-9.-]*[a-z0-9])?)?$"},
    ("", "zones"): {"type": "array", "items": {"type": "string", "minLength": 1}, "uniqueItems": True, "maxItems": 26},
    ("office", "name"): {"type": "string", "pattern": "^([a-z0-9]([a-z0-9-]{0,30}[a-z0-9])?)?$"},
    ("office", "seeds"): {"type": "object", "additionalProperties": {"type": "integer", "minimum": 0}},
    ("routers", "maxReplicas"): {"type": ["integer", "null"]},
    ("archive", "stores"): {"type": "array", "items": {"type": "string", "pattern": "^([^:=,]+=)?(s3://[^,]+|claim:[a-z0-9][a-z0-9.-]*)$"}, "uniqueItems": True},
    ("archive", "after"): {"type": "string", "pattern": "^[0-9]+[smhd]$"},
    ("archive", "keepUnused"): {"type": "string", "pattern": "^([0-9]+[smhd])?$"},
    ("archive", "nodeSecret"): {"type": "string", "minLength": 1},
    ("archive", "cacheMiB"): {"type": "integer", "minimum": 16},
    ("rotation", "ca"): {"type": "integer", "minimum": 0},
    ("rotation", "clusterKey"): {"type": "integer", "minimum": 0},
    ("jobs", "enabled"): {"type": ["boolean", "null"]},
    ("loadTest", "workers"): {"type": "integer", "minimum": 1, "maximum": 1024},
}
SETTINGS = {"nodes": "node", "routers": "router", "digest": "digest", "push": "push", "webhooks": "webhooks"}
# The same limit as in domain/src/base/part.rs.
MAX_PARTS = 64

Json = dict[str, typing.Any]


def build(kubectl: str, *components: str) -> dict[tuple[str, str], Json]:
    """Builds the base with these components. Returns the objects by kind and name, except the Namespace and the alerts,
    which the chart handles differently.
    """
    with tempfile.TemporaryDirectory() as folder:
        used = [os.path.relpath(K8S / "components" / component, os.path.realpath(folder)) for component in components]
        kustomization = {"resources": [os.path.relpath(K8S / "base", os.path.realpath(folder))], "components": used}
        (pathlib.Path(folder) / "kustomization.yaml").write_text(json.dumps(kustomization), encoding="utf-8")
        built = subprocess.run([kubectl, "kustomize", folder], stdout=subprocess.PIPE, check=True, text=True).stdout
    # Remove the hash from ConfigMap names. The chart uses an annotation to restart pods when settings change.
    without_hashes = re.sub(r"\b(hansard-(?:node|router))-[0-9a-z]{10}$", r"\1", built, flags=re.MULTILINE)
    objects = {(manifest["kind"], manifest["metadata"]["name"]): manifest for manifest in yaml.safe_load_all(without_hashes)}
    return {key: manifest for key, manifest in objects.items() if key[0] != "Namespace" and key[1] != "hansard-alerts"}


def to_yaml(objects: typing.Iterable[Json]) -> str:
    return "---\n".join(yaml.safe_dump(manifest, sort_keys=False, width=200) for manifest in objects)


def settings_schema(program: str) -> Json:
    """Returns the schema of a program's settings that can be set through environment variables."""
    table = (DEPLOY.parent / "cli/src/settings" / f"{program}.rs").read_text(encoding="utf-8")
    if "monitored_worker_settings!" in table:
        # A worker's own settings are followed by the common ones, which are in the macros of worker.rs.
        macros = (DEPLOY.parent / "cli/src/settings/worker.rs").read_text(encoding="utf-8")
        common = re.findall(r"^ {8}( {8}\w+: [^\"\n]+, \".*\n)", macros, re.MULTILINE)
        table = table.replace("    log_target = ", "".join(common))
    keys = re.findall(r'^        (\w+): ([^"]+), "', table, re.MULTILINE)
    # The value `parts` sets each pod's part.
    names = [name for name, kind in keys if kind not in ("Rates", "PartSetting")]
    names += [f"{name}_file" for name, kind in keys if kind == "Hidden"] + ["config"]
    text = {"type": ["string", "number", "boolean", "array"]}
    return {"type": "object", "additionalProperties": False, "properties": {f"HANSARD_{name.upper()}": text for name in names}}


def schema(values: Json, parent: str = "") -> Json:
    """Returns a schema that accepts only the keys of `values.yaml`, with the same types."""
    properties: Json = {}
    for key, value in values.items():
        if key == "settings":
            properties[key] = settings_schema(SETTINGS[parent])
        elif (parent, key) in SCHEMAS:
            properties[key] = SCHEMAS[parent, key]
        elif key == "parts":
            properties[key] = {"type": "integer", "minimum": 1, "maximum": MAX_PARTS}
        elif key in FREE_FORM:
            properties[key] = {"type": "object"}
        elif isinstance(value, dict):
            properties[key] = schema(value, key)
        else:
            kinds = {bool: "boolean", int: "integer", list: "array", str: "string", type(None): ["string", "null"]}
            properties[key] = {"type": kinds[type(value)]}
    return {"type": "object", "additionalProperties": False, "properties": properties}


def files(kubectl: str) -> dict[pathlib.Path, str]:
    """Returns the content of every generated file, by path."""
    base, plain = build(kubectl), build(kubectl, "tls-at-ingress")
    components = K8S / "components"
    contents = {
        "base.yaml": to_yaml(base.values()),
        "tls-at-ingress.yaml": to_yaml(manifest for key, manifest in plain.items() if manifest != base[key]),
    }
    for part, names in PARTS.items():
        contents[f"{part}.yaml"] = "---\n".join((components / name).read_text(encoding="utf-8") for name in names)
    for part in FILE_COMPONENTS:
        contents[f"{part}.yaml"] = to_yaml(manifest for key, manifest in build(kubectl, part).items() if key not in base)
    for name in MONITORING:
        contents[name.split("/")[-1]] = (components / "monitoring" / name).read_text(encoding="utf-8")
    contents["restore.yaml"] = (K8S / "restore.yaml").read_text(encoding="utf-8")
    defaults = yaml.safe_load((CHART / "values.yaml").read_text(encoding="utf-8"))
    contents["defaults.yaml"] = to_yaml([{key: defaults[key] for key in ADDED_VALUES}])
    by_path = {CHART / "files" / name: text for name, text in contents.items()}
    values = schema(defaults)
    # Helm adds this value when the chart is used as a subchart.
    values["properties"]["global"] = {}
    by_path[CHART / "values.schema.json"] = json.dumps({"$schema": "http://json-schema.org/draft-07/schema#", **values}, indent=1) + "\n"
    return by_path


def main(kubectl: str, *options: str) -> int:
    expected = files(kubectl)
    existing = {path for path in (CHART / "files").iterdir()} | {CHART / "values.schema.json"}
    if "--check" in options:
        stale = [path for path in existing | set(expected) if not path.exists() or path.read_text(encoding="utf-8") != expected.get(path)]
        for path in sorted(stale):
            print(f"{path.relative_to(DEPLOY)} is out of date: run deploy/helm/render.sh", file=sys.stderr)
        return int(bool(stale))
    for path in existing - set(expected):
        path.unlink()
    for path, text in expected.items():
        path.write_text(text, encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
