"""Rollouts, drains and failures in three zones.

Promise acked-is-durable: No acked message is lost when Kubernetes drains a machine, a process or a whole zone is
killed, or a volume is reverted to an older copy.
"""

import json

import histories
import install
import membership
from commands import REPOSITORY, failure, manual, run, wait
from load import FAILURE_SECONDS, Load
from namespace import IMAGE, NODES, PREVIOUS_IMAGE, ROUTERS, Namespace, is_ready

MACHINE_SCRIPT = REPOSITORY / "tests/kubernetes/cluster/machine.sh"
# The only machine of zone-c, and its node.
MACHINE, POD = "m3", "hansard-node-c-0"


def upgrade(namespace: Namespace) -> None:
    install.helm_upgrade(**install.SMALL_REQUESTS, image=IMAGE)
    assert {node.get("newestLevel") for node in membership.status(namespace)["nodes"]} == {5}
    namespace.wait_for_rollouts()


def roll_back_bad_release(namespace: Namespace) -> None:
    pods = namespace.pod_ids(NODES)
    command = install.upgrade_command(f"--set image={IMAGE},nodes.settings.HANSARD_TLS_CA=/missing")
    failure(lambda: run(command, json.dumps(install.SMALL_REQUESTS)))
    assert "keeps crashing" in namespace.wait_for_job("hansard-roll", "Failed")
    install.helm_rollback()
    namespace.wait_for_rollouts()
    assert len(pods - namespace.pod_ids(NODES)) == 1


def drain(namespace: Namespace) -> None:
    first, second = (namespace.get(f"pod/hansard-node-{zone}-0")["spec"]["nodeName"] for zone in "bc")
    run(manual("kubernetes-rollouts", "kubectl drain", {"MACHINE": first}))
    evict = f"kubectl drain {second} --pod-selector app.kubernetes.io/component=node --timeout 3s"
    assert "disruption budget" in failure(lambda: run(evict))
    run(f"kubectl uncordon {first} {second}")
    namespace.wait_for_rollouts()


def kill_process(namespace: Namespace) -> None:
    def container() -> dict:
        return namespace.get(f"pod/{POD}")["status"]["containerStatuses"][0]

    task = container()["containerID"].removeprefix("containerd://")
    run(f"{MACHINE_SCRIPT} run {MACHINE} ctr --namespace k8s.io task kill --signal KILL {task}")
    wait("the container to restart", lambda: (now := container())["restartCount"] == 1 and now["ready"])


def volume(namespace: Namespace) -> str:
    return f"$CLUSTER/volumes/{namespace.get(f'pvc/data-{POD}')['spec']['volumeName']}"


def kill_machine(namespace: Namespace) -> None:
    run(f"{MACHINE_SCRIPT} kill {MACHINE}")
    run(f"cp -a {volume(namespace)}/data stale")
    wait("Kubernetes to notice", lambda: not is_ready(namespace.get(f"pod/{POD}")))
    run(f"{MACHINE_SCRIPT} start {MACHINE}")
    membership.wait_until_balanced(namespace, 3)
    namespace.wait_for_rollouts()


def revert_volume(namespace: Namespace) -> None:
    old = membership.wait_for_node(namespace, POD, "ACTIVE")
    namespace.kubectl("scale statefulset hansard-node-c --replicas 0")
    namespace.wait_for("delete", f"pod/{POD}")
    run(f"rm -r {volume(namespace)}/data && mv stale {volume(namespace)}/data")
    namespace.kubectl("scale statefulset hansard-node-c --replicas 1")
    wait("the node to reject its data", lambda: f"HANSARD_REJOIN={old}" in namespace.kubectl(f"logs {POD}"))
    assert not is_ready(namespace.get(f"pod/{POD}"))
    run(manual("replace-node", "patch configmap", {"hansard-node-N": POD, "OLD_ID": old}))
    membership.swap(namespace, POD, old)


def spread_clients(namespace: Namespace) -> None:
    """The clients stand for users outside the cluster, whom a load balancer spreads over all zones."""
    namespace.kubectl("""patch service hansard-router -p '{"spec": {"trafficDistribution": null}}'""")


def start_client(namespace: Namespace) -> None:
    namespace.wait_for_rollouts()
    spread_clients(namespace)
    namespace.start_client(nodeName="m1")


def kustomize() -> None:
    namespace = install.with_kustomize()
    wait("the autoscalers", lambda: len(namespace.get(f"pods {ROUTERS}")) == 6)
    start_client(namespace)
    with Load(namespace) as load, load.step("replace all nodes with roll.sh"):
        namespace.kubectl(f"set env statefulset {NODES} HANSARD_LOG=info")
        run(manual("kubernetes-rollouts", "roll.sh"))
        namespace.wait_for_rollouts()
    histories.check(namespace)


def test() -> None:
    install.write_values(has_zones=True, image=PREVIOUS_IMAGE)
    namespace = install.with_helm(**install.SMALL_REQUESTS, jobs={"image": IMAGE})
    start_client(namespace)
    with Load(namespace) as load:
        with load.step("upgrade from 1be1dfa"):
            upgrade(namespace)
        with load.step("roll back a bad release"):
            roll_back_bad_release(namespace)
        spread_clients(namespace)
        with load.step("kill a node's process", FAILURE_SECONDS):
            kill_process(namespace)
        with load.step("kill a machine, and with it a zone", FAILURE_SECONDS):
            kill_machine(namespace)
        with load.step("drain a machine"):
            drain(namespace)
        with load.step("revert a volume to an older copy", FAILURE_SECONDS):
            revert_volume(namespace)
    histories.check(namespace)
