"""Scaling, a lost volume, a bad setting and certificate renewal, on a Helm release."""

import pathlib
import re

import histories
import install
import membership
from commands import manual, run, substitute, wait
from load import Load
from namespace import NODES, ROUTERS, Namespace

ADDED = ["hansard-node-3", "hansard-node-4"]


def scale_up(namespace: Namespace) -> None:
    install.helm_upgrade(nodes={"replicas": 5})
    for pod in ADDED:
        namespace.hansard(f"cluster join {membership.wait_for_node(namespace, pod, 'STANDBY')}")
    membership.wait_until_balanced(namespace, 5)
    namespace.wait_for_rollouts()


def scale_down(namespace: Namespace) -> None:
    for pod in reversed(ADDED):
        namespace.hansard(f"cluster decommission {membership.wait_for_node(namespace, pod, 'ACTIVE')}")
        membership.wait_for_node(namespace, pod, "DECOMMISSIONED")
    install.helm_upgrade(nodes={"replicas": 3})
    namespace.wait_for_rollouts()
    membership.wait_until_balanced(namespace, 3)


def lose_volume(namespace: Namespace) -> None:
    old = membership.wait_for_node(namespace, "hansard-node-0", "ACTIVE")
    run(manual("replace-node", "delete pvc", {"node-N": "node-0"}))
    membership.swap(namespace, "hansard-node-0", old)


def roll_back_bad_setting(namespace: Namespace) -> None:
    def restarts() -> list[int]:
        pods = namespace.get(f"pods {NODES}")
        return [each["restartCount"] for pod in pods for each in pod["status"].get("containerStatuses", [])]

    install.helm_upgrade(nodes={"settings": {"HANSARD_TLS_CA": "/missing"}})
    wait("only the last node to crash", lambda: list(map(bool, restarts())) == [False, False, True])
    run("helm -n hansard rollback hansard")
    namespace.wait_for_rollouts()


def metrics(namespace: Namespace, selector: str, pattern: str) -> list[float]:
    """Sums the matching series of each pod."""
    sums = []
    for pod in namespace.get(f"pods {selector}"):
        target = f"{pod['metadata']['name']}:{pod['metadata']['annotations']['prometheus.io/port']}"
        text = namespace.kubectl(f"get --raw /api/v1/namespaces/hansard/pods/{target}/proxy/metrics")
        sums.append(sum(float(line.split()[-1]) for line in text.splitlines() if re.match(pattern, line)))
    return sums


def renew_certificates(namespace: Namespace) -> None:
    # A longer lifetime makes the new certificates recognisable.
    script = pathlib.Path("deploy/k8s/make-secrets.sh")
    script.write_text(substitute(script.read_text(), {"\ndays=365": "\ndays=730"}))
    run(manual("rotate-keys", "make-secrets.sh"))
    run("kubectl apply -f certificates/internal.yaml")
    series = 'hansard_certificate_left_seconds(?=.*"internal")(?=.*"own")'
    wait(
        "every process to reload its certificate",
        lambda: min(metrics(namespace, "-l app.kubernetes.io/name=hansard", series)) > 700 * 86_400,
    )


def remove_busiest_router(namespace: Namespace) -> None:
    names = namespace.kubectl(f"get pods {ROUTERS} -o name").split()
    sessions, busiest = max(zip(metrics(namespace, ROUTERS, "hansard_router_sessions[ {]"), names, strict=True))
    assert sessions > 0
    namespace.kubectl(f"annotate {busiest} controller.kubernetes.io/pod-deletion-cost=-1")
    install.helm_upgrade(routers={"replicas": 1})
    namespace.wait_for("delete", busiest)


def test() -> None:
    namespace = install.with_helm()
    steps = {
        # The later steps open new connections with the renewed certificates.
        "renew the certificates": renew_certificates,
        "scale from 3 to 5 nodes": scale_up,
        "scale from 5 to 3 nodes": scale_down,
        "lose a volume": lose_volume,
        "roll back a bad setting": roll_back_bad_setting,
        "scale from 2 routers to 1": remove_busiest_router,
    }
    with Load(namespace) as load:
        for name, action in steps.items():
            with load.step(name):
                action(namespace)
    histories.check(namespace)
