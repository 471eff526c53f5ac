"""Installs Hansard with the commands of the manual."""

import json
import pathlib

from commands import Json, manual, run
from namespace import IMAGE, Namespace
from servers import S3_CREDENTIALS

PAGE = "install-kubernetes"
CHART = "deploy/helm/hansard"


def create_secrets() -> Namespace:
    run(manual(PAGE, "make-secrets.sh"))
    namespace = Namespace()
    assert (
        namespace.get("namespace/hansard")["metadata"]["labels"]["pod-security.kubernetes.io/enforce"] == "restricted"
    )
    return namespace


def with_helm(image: str = IMAGE, chart: str = CHART) -> Namespace:
    namespace = create_secrets()
    # A null class selects the cluster's default.
    values = manual(PAGE, "storageClass:", {"REGISTRY/hansard:0.4.0": image, "fast-ssd": "null"})
    pathlib.Path("values.yaml").write_text(values)
    run(manual(PAGE, "helm install", {CHART: chart}))
    namespace.start_client()
    namespace.wait_for_rollouts()
    return namespace


def helm_upgrade(**values: Json) -> None:
    """Applies the manual's values, and these on top."""
    run(f"helm upgrade --install hansard {CHART} -n hansard --values values.yaml --values -", json.dumps(values))


def shrink_cpu_requests() -> Json:
    """A kustomize patch that lets a whole site fit on a machine with two cores."""
    patch = [{"op": "replace", "path": "/spec/template/spec/containers/0/resources/requests/cpu", "value": "300m"}]
    return {"target": {"kind": "StatefulSet|Deployment"}, "patch": json.dumps(patch)}


def with_kustomize() -> Namespace:
    namespace = create_secrets()
    overlay = pathlib.Path("deploy/k8s/overlays/production")
    overlay.mkdir()
    text = manual(PAGE, "kind: Kustomization", {"REGISTRY/": "", "0.4.0": "test"})
    (overlay / "kustomization.yaml").write_text(f"{text}  - {json.dumps(shrink_cpu_requests())}\n")
    run(manual(PAGE, "apply -k"))
    namespace.wait_for_rollouts()
    return namespace


def store_s3_credentials(secret: str) -> None:
    values = {f"={name}": f"={value}" for name, value in S3_CREDENTIALS.items()}
    run(manual("backup", "create secret", values | {"hansard-backup-keys": secret}))
