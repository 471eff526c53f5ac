"""Runs scenarios on the cluster that run.sh provides, and removes Hansard after each."""

import argparse
import contextlib
import os
import pathlib
import shutil
import signal
import sys
import time
from collections.abc import Callable

from commands import REPOSITORY, log, run
from scenarios import growth, load_job, maintenance, offices, restore, rollouts, rotation, workers, zones

API_ONLY = {
    "restart": rollouts.restart,
    "upgrade": rollouts.upgrade,
    "rotation": rotation.test,
    "growth": growth.test,
    "load": load_job.test,
}
# The additional scenarios also control machines, volumes, the network or servers outside Kubernetes.
ALL = API_ONLY | {
    "maintenance": maintenance.test,
    "zones": zones.test,
    "kustomize": zones.kustomize,
    "workers": workers.test,
    "restore": restore.test,
    "offices": offices.test,
}
NAMESPACES = ["hansard", *offices.OFFICES]


def describe(namespace: str) -> None:
    """Prints what is needed to debug a failure."""
    logs = "logs -l app.kubernetes.io/name=hansard --prefix --all-containers --tail 25 --ignore-errors"
    for command in ("get pods,pvc -o wide", "events --types Warning", logs):
        print(run(f"timeout 20 kubectl -n {namespace} {command} || true"), end="")


def run_scenario(name: str, scenario: Callable[[], None]) -> None:
    folder = pathlib.Path(os.environ["SCRATCH"], name)
    shutil.copytree(REPOSITORY / "deploy", folder / "deploy")
    (folder / "histories").mkdir()
    run(f"{REPOSITORY}/deploy/helm/package.sh {folder}")
    started = time.monotonic()
    log(f"{name}: started")
    try:
        with contextlib.chdir(folder):
            scenario()
    except Exception:
        for namespace in NAMESPACES if name == "offices" else NAMESPACES[:1]:
            describe(namespace)
        log(f"{name}: failed; set K8S_LOGS=FOLDER to keep the logs of the built-in cluster")
        raise
    log(f"{name}: passed in {time.monotonic() - started:.0f} s")


def main() -> None:
    is_external = bool(os.environ.get("K8S_KUBECONFIG"))
    available = API_ONLY if is_external else ALL
    parser = argparse.ArgumentParser(prog="k8s-test", description=__doc__)
    parser.add_argument("scenarios", nargs="*", default=list(available))
    parser.add_argument("--list", action="store_true", help="only print the selected scenarios")
    options = parser.parse_args()
    if unknown := set(options.scenarios) - set(available):
        parser.error(f"cannot run {', '.join(unknown)} on this cluster; choose from {', '.join(available)}")
    if options.list:
        print(*options.scenarios)
        return

    namespaces = NAMESPACES[:1] if is_external else NAMESPACES
    objects = [f"namespace/{name}" for name in namespaces]
    owned = " ".join([*objects, "priorityclass/hansard-node", "priorityclass/hansard-router", "--ignore-not-found"])
    if existing := run(f"kubectl get {owned} -o name").split():
        sys.exit(f"k8s-test: the cluster already has {', '.join(existing)}; use a cluster without Hansard")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    for name in dict.fromkeys(options.scenarios):
        try:
            run_scenario(name, available[name])
        finally:
            if is_external or name != options.scenarios[-1]:
                signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
                # Kubernetes takes a minute longer to delete a namespace that still has pods.
                for namespace in namespaces:
                    run(
                        f"kubectl -n {namespace} delete statefulsets,deployments,cronjobs,jobs,pods --all --ignore-not-found"
                    )
                run(f"kubectl delete {owned}")
                signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGTERM])


if __name__ == "__main__":
    main()
