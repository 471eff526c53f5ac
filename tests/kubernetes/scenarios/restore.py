"""Restores a backup into a new namespace, and then recovers from a single surviving volume."""

import json
import os
import pathlib
import re
import time

import histories
import install
import membership
import servers
from commands import TIMEOUT_SECONDS, Json, manual, run, substitute, wait
from load import Load
from namespace import IMAGE, Namespace

PAGE = "restore-kubernetes"


def apply_job(name: str, replacements: dict[str, str], *arguments: str) -> None:
    arguments = ("--by=first operator", "--by=second operator", *arguments)
    replacements = replacements | {"hansard:0.4.0": IMAGE, "--by=NAME, --by=NAME": ", ".join(arguments)}
    run("kubectl apply -f -", substitute(pathlib.Path(f"deploy/k8s/{name}.yaml").read_text(), replacements))


def configure(namespace: Namespace, store: str) -> None:
    install.helm_upgrade(backup={"store": store}, search={"enabled": True})
    namespace.wait_for_rollouts()


def back_up(namespace: Namespace, job: str, expected: str = "Complete") -> str:
    namespace.kubectl(f"create job {job} --from cronjob/hansard-backup")
    return namespace.wait_for_job(job, expected)


def use(namespace: Namespace, word: str) -> Json:
    """Sends, searches and takes a backup under load, and then removes the routers. Returns the last status."""
    with Load(namespace) as load, load.step(f"back up the {word} cluster"):
        room = json.loads(namespace.hansard(f"room create {word} --output json", "user"))["id"]
        histories.send(namespace, "user", room, word)
        wait("the search index", lambda: room in namespace.hansard(f"search {word} --output json", "user"))
        back_up(namespace, word)
    cluster = histories.converged(namespace)
    run(manual(PAGE, "delete deployment"))
    return cluster


def expect_cluster_of(namespace: Namespace, job_log: str) -> None:
    assert membership.wait_until_balanced(namespace, 3)["cluster"] in job_log, job_log


def interrupt_restore() -> None:
    """Kills the Job's process while it rebuilds the data."""
    volumes, deadline = pathlib.Path(os.environ["CLUSTER"], "volumes"), time.monotonic() + TIMEOUT_SECONDS
    while not any(volumes.glob("*/data/rebuilding")):
        assert time.monotonic() < deadline, "the restore did not start"
        time.sleep(0.002)
    # This PID namespace contains only the test cluster.
    run("kill -KILL $(pgrep --full '^/usr/local/bin/hansard backup restore')")


def restore(namespace: Namespace, store: str) -> None:
    run("kubectl delete namespace hansard")
    run("kubectl apply -f deploy/k8s/base/shared/namespace.yaml -f certificates/secrets.yaml")
    install.store_s3_credentials("hansard-backup-keys")
    for expected in ("Failed", "Complete"):
        apply_job("restore", {"s3://hansard-backup?region=us-east-1": store})
        if expected == "Failed":
            interrupt_restore()
        output = namespace.wait_for_job("hansard-restore", expected)
        namespace.kubectl("delete job,networkpolicy hansard-restore")
    configure(namespace, store)
    namespace.start_client()
    expect_cluster_of(namespace, output)
    refusal = back_up(namespace, "old-store", "Failed")
    assert "use a separate --store" in refusal, refusal
    configure(namespace, servers.bucket("restored"))


def recover(namespace: Namespace) -> None:
    volume = namespace.get("pvc/data-hansard-node-0")["spec"]["volumeName"]
    for command in ("scale statefulset", "xargs kubectl patch", "delete pvc"):
        run(manual(PAGE, command))
    run(manual("recover", "claimRef", {"VOLUME": volume}))
    survivor = {"volumeName: VOLUME": f"volumeName: {volume}"}
    apply_job("recover", survivor)
    code = re.search(r"--accept (\w+)", namespace.wait_for_job("hansard-recover", "Failed"))[1]
    namespace.kubectl("delete job hansard-recover")
    apply_job("recover", survivor, f"--accept={code}")
    output = namespace.wait_for_job("hansard-recover")
    run(manual("recover", "pvc/hansard-left"))
    configure(namespace, servers.bucket("recovered"))
    expect_cluster_of(namespace, output)


def test() -> None:
    namespace, store = install.with_helm(), servers.bucket("original")
    install.store_s3_credentials("hansard-backup-keys")
    configure(namespace, store)
    cluster = use(namespace, "original")
    run(manual(PAGE, "last-backup"))
    logs = histories.check(namespace, cluster=cluster)
    restore(namespace, store)
    logs = histories.check(namespace, cluster=use(namespace, "restored"), restored=logs)
    recover(namespace)
    histories.check(namespace, cluster=use(namespace, "recovered"), restored=logs)
