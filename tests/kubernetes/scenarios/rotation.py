"""Rotates the cluster key and replaces the CA of a Helm release."""

import base64
import json
import pathlib

import histories
import install
from commands import TIMEOUT_SECONDS, failure, manual, run, wait
from load import Load
from namespace import NODES, Namespace

PAGE = "rotate-keys"


def rotate_cluster_key(namespace: Namespace) -> None:
    pods = namespace.pod_ids(NODES)
    install.helm_upgrade(rotation={"clusterKey": 1})
    assert not pods & namespace.pod_ids(NODES)
    pathlib.Path("phrase.txt").write_text("four words or more\n")
    run(manual(PAGE, "/dev/stdin"))
    run("hansard key restore escrow-new.txt cluster.key --passphrase-file phrase.txt")
    new, old = run("hansard key check cluster.key").splitlines()[1:]
    used = run(manual(PAGE, "exec POD", {"POD": "hansard-node-0"}))
    assert new in used and old in used, used


def trusted(namespace: Namespace) -> str:
    return base64.b64decode(namespace.secrets()["hansard-node-tls"]["ca.crt"]).decode()


def replace_ca(namespace: Namespace) -> None:
    old, keys = trusted(namespace), namespace.secrets()["hansard-cluster-key"]
    rotation = {"clusterKey": 1, "ca": 1}
    helm = install.start_helm(install.upgrade_command(), rotation=rotation)
    wait("the second phase", lambda: not trusted(namespace).startswith(old))
    namespace.kubectl("delete job hansard-roll")
    helm.terminate()
    helm.wait(TIMEOUT_SECONDS)
    assert old in trusted(namespace)

    install.helm_upgrade(rotation=rotation)
    new = trusted(namespace)
    assert old not in new and new.count("BEGIN") == 1
    namespace.wait_for_rollouts()
    for pod in namespace.get("pods -l 'app.kubernetes.io/component in (node,router,worker)'"):
        assert namespace.kubectl(f"exec {pod['metadata']['name']} -- cat /etc/hansard/tls/ca.crt") == new
    install.helm_upgrade(rotation=rotation)
    assert trusted(namespace) == new and namespace.secrets()["hansard-cluster-key"] == keys


def refuse_new_cluster_key(namespace: Namespace) -> None:
    namespace.kubectl("delete secret hansard-cluster-key")
    failure(lambda: install.helm_upgrade(rotation={"clusterKey": 1, "ca": 1}))
    assert "escrow copy" in namespace.wait_for_job("hansard-prepare", "Failed")
    run(manual("encryption", "create secret"))


def test() -> None:
    install.write_values(sealed=True, search={"enabled": True})
    namespace = install.with_client()
    with Load(namespace) as load:
        with load.step("rotate the cluster key"):
            rotate_cluster_key(namespace)
        with load.step("replace the CA, with an interruption"):
            replace_ca(namespace)
            room = json.loads(namespace.hansard("room create rotated --output json", "user"))["id"]
            histories.send(namespace, "user", room, "aardvark")
            wait("the search index", lambda: room in namespace.hansard("search aardvark --output json", "user"))
            refuse_new_cluster_key(namespace)
    histories.check(namespace)
