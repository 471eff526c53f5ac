"""Installs Hansard with the commands of the manual."""

import json
import pathlib
import subprocess
import time

from commands import Json, manual, run
from namespace import IMAGE, Namespace
from servers import S3_CREDENTIALS

PAGE = "install-kubernetes"
CHART = "hansard-chart-0.5.0.tgz"
ZONES = "zones: [zone-a, zone-b, zone-c]\n"
# Lets all pods of a zone or an office fit on a machine with two cores.
SMALL_REQUESTS = {part: {"resources": {"requests": {"cpu": "300m"}}} for part in ("nodes", "routers")}


def create_namespace() -> Namespace:
    """Creates the namespace with the strictest pod security level."""
    run("kubectl apply -f deploy/k8s/base/shared/namespace.yaml")
    namespace = Namespace()
    assert (
        namespace.get("namespace/hansard")["metadata"]["labels"]["pod-security.kubernetes.io/enforce"] == "restricted"
    )
    return namespace


def create_secrets() -> Namespace:
    run(manual(PAGE, "make-secrets.sh"))
    run("cp certificates/public.crt .")
    return create_namespace()


def write_values(*, has_zones: bool = False, image: str = IMAGE, extra: str = "", **values: Json) -> None:
    """Writes the manual's values, followed by `values` and by the YAML in `extra`."""
    extra = "".join(f"{key}: {json.dumps(value)}\n" for key, value in values.items()) + extra
    # A null class selects the cluster's default.
    replacements = {"REGISTRY/hansard:0.5.0": image, "fast-ssd": "null", ZONES: ZONES if has_zones else ""}
    pathlib.Path("values.yaml").write_text(manual(PAGE, "storageClass:", replacements) + extra)


def fetch_credentials() -> None:
    run(manual(PAGE, "> public.crt"))
    run(manual(PAGE, "> signing.key"))


def with_helm(**values: Json) -> Namespace:
    """Installs one site, unless `write_values` was called before."""
    namespace = create_namespace()
    if not pathlib.Path("values.yaml").exists():
        write_values()
    run(manual(PAGE, "helm test", {"-f values.yaml": "-f values.yaml -f -"}), json.dumps(values))
    fetch_credentials()
    return namespace


def with_client(**values: Json) -> Namespace:
    namespace = with_helm(**values)
    namespace.start_client()
    namespace.wait_for_rollouts()
    return namespace


def upgrade_command(options: str = "") -> str:
    """Returns the manual's command, which also reads values from its standard input."""
    return manual("kubernetes-rollouts", "helm upgrade", {"-f values.yaml": f"-f values.yaml -f - {options}"})


def helm_upgrade(**values: Json) -> None:
    """Applies the manual's values, and these on top."""
    run(upgrade_command(), json.dumps(values))


def start_helm(command: str, **values: Json) -> subprocess.Popen[str]:
    """Starts a Helm command in the background."""
    name = pathlib.Path(f"values-{time.monotonic_ns()}.json")
    name.write_text(json.dumps(values))
    return subprocess.Popen(["bash", "-c", f"exec {command.strip()} <{name}"], text=True, stdout=subprocess.DEVNULL)


def helm_rollback() -> None:
    run(manual("kubernetes-rollouts", "helm rollback"))


def shrink_cpu_requests() -> Json:
    """A kustomize patch that lets a whole site fit on a machine with two cores."""
    patch = [{"op": "replace", "path": "/spec/template/spec/containers/0/resources/requests/cpu", "value": "300m"}]
    return {"target": {"kind": "StatefulSet|Deployment"}, "patch": json.dumps(patch)}


def with_kustomize() -> Namespace:
    namespace = create_secrets()
    overlay = pathlib.Path("deploy/k8s/overlays/production")
    overlay.mkdir()
    text = manual(PAGE, "kind: Kustomization", {"REGISTRY/": "", "0.5.0": "test"})
    (overlay / "kustomization.yaml").write_text(f"{text}  - {json.dumps(shrink_cpu_requests())}\n")
    run(manual(PAGE, "apply -k"))
    namespace.wait_for_rollouts()
    return namespace


def store_s3_credentials(secret: str) -> None:
    values = {f"={name}": f"={value}" for name, value in S3_CREDENTIALS.items()}
    run(manual("backup", "create secret", values | {"hansard-backup-keys": secret}))
