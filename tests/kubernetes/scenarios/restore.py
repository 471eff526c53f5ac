"""Restores a backup into a new namespace, and then recovers from a single surviving volume."""

import datetime
import json
import os
import pathlib
import re
import time

import histories
import install
import membership
import servers
from commands import TIMEOUT_SECONDS, Json, failure, manual, run, substitute, wait
from load import Load
from namespace import IMAGE, NODES, Namespace

PAGE = "restore-kubernetes"


def write_values(extra: str = "") -> None:
    install.write_values(extra=extra, sealed=True, search={"enabled": True})


def apply_recovery_job(volume: str, *arguments: str) -> None:
    arguments = ("--by=first operator", "--by=second operator", *arguments)
    replacements = {"hansard:0.5.0": IMAGE, "--by=NAME, --by=NAME": ", ".join(arguments), ": VOLUME": f": {volume}"}
    # The optional lines for the cluster key are enabled.
    text = re.sub(r"#(- .*key)", r"\1", pathlib.Path("deploy/k8s/recover.yaml").read_text())
    run("kubectl apply -f -", substitute(text, replacements))


def configure(namespace: Namespace, store: str) -> None:
    install.helm_upgrade(backup={"store": store})
    namespace.wait_for_rollouts()


def back_up(namespace: Namespace, job: str) -> None:
    namespace.kubectl(f"create job {job} --from cronjob/hansard-backup")
    namespace.wait_for_job(job)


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


def write_restore_values(store: str, new_store: str, date: datetime.date) -> None:
    replacements = {
        "s3://acme-backup?region=eu-central-1": store,
        "s3://acme-backup/restored?region=eu-central-1": new_store,
        "2026-12-20": date.isoformat(),
    }
    write_values(manual(PAGE, "restore:", replacements))


def restore(namespace: Namespace, store: str) -> None:
    command, today = manual(PAGE, "helm upgrade"), datetime.datetime.now(datetime.UTC).date()
    new_store = servers.bucket("restored")

    def expect_refusal(reason: str) -> None:
        failure(lambda: run(command))
        assert reason in namespace.wait_for_job("hansard-prepare", "Failed")

    write_restore_values(store, new_store, today)
    expect_refusal("has nodes or their volumes")
    namespace.kubectl("get secret hansard-cluster-key -o jsonpath='{.data.cluster\\.key}' | base64 -d > cluster.key")
    run("kubectl -n hansard delete deployments,cronjobs,jobs,pods --all && kubectl delete namespace hansard")
    install.create_namespace()
    install.store_s3_credentials("hansard-backup-keys")
    expect_refusal("escrow copy")
    run(manual("encryption", "create secret"))
    write_restore_values(store, new_store, today - datetime.timedelta(days=30))
    expect_refusal("restore.date")

    write_restore_values(store, new_store, today)
    helm = install.start_helm(command)
    interrupt_restore()
    assert helm.wait(TIMEOUT_SECONDS) != 0
    assert not namespace.get(f"pods {NODES}")
    run(command)
    output = namespace.wait_for_job("hansard-restore")
    install.fetch_credentials()
    namespace.start_client()
    # With the values left in place, nothing is restored again.
    namespace.kubectl("delete job hansard-restore")
    run(command)
    assert not namespace.kubectl("get job hansard-restore --ignore-not-found")
    expect_cluster_of(namespace, output)


def recover(namespace: Namespace) -> None:
    volume = namespace.get("pvc/data-hansard-node-0")["spec"]["volumeName"]
    for command in ("xargs kubectl patch", "delete pvc"):
        run(manual(PAGE, command))
    run(manual("recover", "claimRef", {"VOLUME": volume}))
    apply_recovery_job(volume)
    code = re.search(r"--accept (\w+)", namespace.wait_for_job("hansard-recover", "Failed"))[1]
    namespace.kubectl("delete job hansard-recover")
    apply_recovery_job(volume, f"--accept={code}")
    output = namespace.wait_for_job("hansard-recover")
    run(manual("recover", "pvc/hansard-left"))
    write_values()
    configure(namespace, servers.bucket("recovered"))
    expect_cluster_of(namespace, output)


def test() -> None:
    write_values()
    namespace, store = install.with_client(), servers.bucket("original")
    install.store_s3_credentials("hansard-backup-keys")
    configure(namespace, store)
    cluster = use(namespace, "original")
    run(manual(PAGE, "last-backup"))
    logs = histories.check(namespace, cluster=cluster)
    restore(namespace, store)
    logs = histories.check(namespace, cluster=use(namespace, "restored"), restored=logs)
    recover(namespace)
    histories.check(namespace, cluster=use(namespace, "recovered"), restored=logs)
