#!/usr/bin/env python3
"""Writes what the Helm chart installs from the manifests of deploy/k8s, so that both install the same, and the schema of its values.

    deploy/helm/render.py KUBECTL           writes them
    deploy/helm/render.py KUBECTL --check   says whether they are as they would be written

The chart's own templates put in what `hansard/values.yaml` says; everything else stays as it is there.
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
# What a value switches on, and which files of deploy/k8s/components that is.
PARTS = {
    "backup": ["backup/settings.yaml", "backup/backup.yaml"],
    "cert-manager": ["cert-manager/authority.yaml", "cert-manager/certificates.yaml"],
    "digest": ["digest/settings.yaml", "digest/digest.yaml"],
    "gateway": ["gateway/gateway.yaml"],
    "ingress": ["ingress/ingress.yaml"],
    "push": ["push/settings.yaml", "push/push.yaml"],
    "router-hpa": ["router-hpa/autoscaler.yaml"],
    "search": ["search/search.yaml"],
    "sign-in": ["sign-in/network-policy.yaml"],
}
# Components that change each other's objects: without a scanner, with a clamd, with one of the company's.
FILES = ["files", "antivirus", "icap"]
MONITORING = ["pod-monitor.yaml", "rules.yaml", "dashboards/hansard.json", "dashboards/hansard-nodes.json", "dashboards/hansard-offices.json"]
# Values that Kubernetes knows more of than we do.
FREE = {"resources", "nodeSelector", "affinity", "annotations"}
SETTINGS = {"nodes": "node", "routers": "router", "digest": "digest", "push": "push"}

Json = dict[str, typing.Any]


def build(kubectl: str, *components: str) -> dict[tuple[str, str], Json]:
    """The objects of the base with these components, by kind and name; but for those that the chart makes otherwise."""
    with tempfile.TemporaryDirectory() as folder:
        used = [os.path.relpath(K8S / "components" / component, os.path.realpath(folder)) for component in components]
        of = {"resources": [os.path.relpath(K8S / "base", os.path.realpath(folder))], "components": used}
        (pathlib.Path(folder) / "kustomization.yaml").write_text(json.dumps(of), encoding="utf-8")
        built = subprocess.run([kubectl, "kustomize", folder], stdout=subprocess.PIPE, check=True, text=True).stdout
    # Settings that change roll the pods by an annotation, not by the ConfigMap's name.
    named = re.sub(r"\b(hansard-(?:node|router))-[0-9a-z]{10}$", r"\1", built, flags=re.MULTILINE)
    objects = {(one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(named)}
    return {key: one for key, one in objects.items() if key[0] != "Namespace" and key[1] != "hansard-alerts"}


def written(objects: typing.Iterable[Json]) -> str:
    return "---\n".join(yaml.safe_dump(one, sort_keys=False, width=200) for one in objects)


def settings_schema(program: str) -> Json:
    """All settings of a program that a variable can hold."""
    table = (DEPLOY.parent / "cli/src/settings" / f"{program}.rs").read_text(encoding="utf-8")
    keys = re.findall(r'^        (\w+): ([^"]+), "', table, re.MULTILINE)
    names = [name for name, kind in keys if kind != "Rates"]
    names += [f"{name}_file" for name, kind in keys if kind == "Hidden"] + ["config"]
    text = {"type": ["string", "number", "boolean", "array"]}
    return {"type": "object", "additionalProperties": False, "properties": {f"HANSARD_{name.upper()}": text for name in names}}


def schema(values: Json, above: str = "") -> Json:
    """What may be said: what `values.yaml` has, in the same kinds."""
    properties: Json = {}
    for key, value in values.items():
        if key == "settings":
            properties[key] = settings_schema(SETTINGS[above])
        elif key in FREE:
            properties[key] = {"type": "object"}
        elif isinstance(value, dict):
            properties[key] = schema(value, key)
        else:
            kinds = {bool: "boolean", int: "integer", list: "array", str: "string", type(None): ["string", "null"]}
            properties[key] = {"type": ["integer", "null"] if key == "maxReplicas" else kinds[type(value)]}
    return {"type": "object", "additionalProperties": False, "properties": properties}


def files(kubectl: str) -> dict[pathlib.Path, str]:
    """All that is written, by its place."""
    base, plain = build(kubectl), build(kubectl, "tls-at-ingress")
    components = K8S / "components"
    made = {
        "base.yaml": written(base.values()),
        "tls-at-ingress.yaml": written(one for key, one in plain.items() if one != base[key]),
    }
    for part, names in PARTS.items():
        made[f"{part}.yaml"] = "---\n".join((components / name).read_text(encoding="utf-8") for name in names)
    for part in FILES:
        made[f"{part}.yaml"] = written(one for key, one in build(kubectl, part).items() if key not in base)
    for name in MONITORING:
        made[name.split("/")[-1]] = (components / "monitoring" / name).read_text(encoding="utf-8")
    found = {CHART / "files" / name: text for name, text in made.items()}
    values = schema(yaml.safe_load((CHART / "values.yaml").read_text(encoding="utf-8")))
    # Helm itself puts this in where a chart is a part of another one.
    values["properties"]["global"] = {}
    found[CHART / "values.schema.json"] = json.dumps({"$schema": "http://json-schema.org/draft-07/schema#", **values}, indent=1) + "\n"
    return found


def main(kubectl: str, *options: str) -> int:
    wanted = files(kubectl)
    there = {path for path in (CHART / "files").iterdir()} | {CHART / "values.schema.json"}
    if "--check" in options:
        stale = [path for path in there | set(wanted) if not path.exists() or path.read_text(encoding="utf-8") != wanted.get(path)]
        for path in sorted(stale):
            print(f"{path.relative_to(DEPLOY)} is out of date: run deploy/helm/render.sh", file=sys.stderr)
        return int(bool(stale))
    for path in there - set(wanted):
        path.unlink()
    for path, text in wanted.items():
        path.write_text(text, encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
