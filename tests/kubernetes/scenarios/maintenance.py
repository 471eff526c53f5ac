"""Scaling, larger and lost volumes, a bad setting and certificate renewal, on a Helm release."""

import json
import re
import time

import histories
import install
import membership
from commands import Json, failure, manual, run, wait
from load import Load
from namespace import NODES, ROUTERS, Namespace

ADDED = ["hansard-node-3", "hansard-node-4"]
SIZE = "80Gi"


def apply(**values: Json) -> None:
    """Applies values on top of those with the larger volumes."""
    install.helm_upgrade(**values | {"nodes": {"storage": SIZE, **values.get("nodes", {})}})


def claim_sizes(namespace: Namespace) -> set[str]:
    return {claim["spec"]["resources"]["requests"]["storage"] for claim in namespace.get(f"pvc {NODES}")}


def allow_expansion(is_allowed: bool) -> None:
    run(f"kubectl patch storageclass fast-ssd -p '{json.dumps({'allowVolumeExpansion': is_allowed})}'")


def grow_volumes(namespace: Namespace) -> None:
    pods = namespace.pod_ids(NODES)
    allow_expansion(False)
    failure(apply)
    allow_expansion(True)
    assert "allowVolumeExpansion" in namespace.wait_for_job("hansard-prepare", "Failed")
    assert claim_sizes(namespace) == {"50Gi"}
    apply()
    assert claim_sizes(namespace) == {SIZE}
    assert namespace.pod_ids(NODES) == pods


def refuse_other_layout(namespace: Namespace) -> None:
    failure(lambda: apply(zones=["zone-a", "zone-b", "zone-c"]))
    assert "cannot change" in namespace.wait_for_job("hansard-prepare", "Failed")


def scale_up(namespace: Namespace) -> None:
    apply(nodes={"replicas": 5})
    for pod in ADDED:
        membership.wait_for_node(namespace, pod, "STANDBY")
        namespace.hansard(f"cluster join {pod}")
    membership.wait_until_balanced(namespace, 5)
    namespace.wait_for_rollouts()


def scale_down(namespace: Namespace) -> None:
    namespace.hansard(manual("add-remove-nodes", "cluster decommission").removeprefix("hansard "))
    apply(nodes={"replicas": 3})
    namespace.wait_for_rollouts()
    membership.wait_until_balanced(namespace, 3)


def lose_volume(namespace: Namespace) -> None:
    old = membership.wait_for_node(namespace, "hansard-node-0", "ACTIVE")
    run(manual("replace-node", "delete pvc", {"node-N": "node-0"}))
    membership.swap(namespace, "hansard-node-0", old)
    assert claim_sizes(namespace) == {SIZE}


def roll_back_bad_setting(namespace: Namespace) -> None:
    def restarts() -> list[int]:
        pods = namespace.get(f"pods {NODES}")
        return [each["restartCount"] for pod in pods for each in pod["status"].get("containerStatuses", [])]

    run(f"helm upgrade hansard {install.CHART} -n hansard --reuse-values --set nodes.settings.HANSARD_TLS_CA=/missing")
    wait("only the last node to crash", lambda: list(map(bool, restarts())) == [False, False, True])
    install.helm_rollback()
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
    def expiries() -> list[float]:
        series = 'hansard_certificate_left_seconds(?=.*"internal")(?=.*"own")'
        left = metrics(namespace, "-l 'app.kubernetes.io/component in (node,router)'", series)
        return [time.time() + seconds for seconds in left]

    previous, started = namespace.secrets(), time.time()
    due = [f"hansard-{role}-tls" for role in ("node", "router", "worker")]
    namespace.kubectl(f"annotate secret {' '.join(due)} --overwrite hansard.internal/expires={started:.0f}")
    namespace.kubectl("create job renew --from cronjob/hansard-renew")
    namespace.wait_for_job("renew")
    assert [name for name, data in namespace.secrets().items() if data != previous[name]] == due
    wait("every process to reload its certificate", lambda: min(expiries()) > started - 1 + 365 * 86_400)


def remove_busiest_router(namespace: Namespace) -> None:
    names = namespace.kubectl(f"get pods {ROUTERS} -o name").split()
    sessions, busiest = max(zip(metrics(namespace, ROUTERS, "hansard_router_sessions[ {]"), names, strict=True))
    assert sessions > 0
    namespace.kubectl(f"annotate {busiest} controller.kubernetes.io/pod-deletion-cost=-1")
    apply(routers={"replicas": 1})
    namespace.wait_for("delete", busiest)


def test() -> None:
    namespace = install.with_client()
    steps = {
        # The later steps open new connections with the renewed certificates.
        "renew the certificates": renew_certificates,
        "refuse a change to zones": refuse_other_layout,
        "grow the volumes": grow_volumes,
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
