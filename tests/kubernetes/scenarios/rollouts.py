"""Rolling restarts, upgrades and rollbacks of a Helm release.

Promise rolling-upgrades: While Kubernetes replaces every node and router under load, no send fails.
"""

import json
import pathlib

import histories
import install
import membership
from commands import REPOSITORY, manual, run, wait
from load import Load
from namespace import HOST, IMAGE, NODES, PREVIOUS_IMAGE, ROUTERS, Namespace

# Values for the chart of 1be1dfa, which needs the Secrets of make-secrets.sh.
PREVIOUS_VALUES = {
    "image": PREVIOUS_IMAGE,
    "search": {"enabled": True, "parts": 2},
    "routers": {"settings": {"HANSARD_ISSUER": f"https://{HOST}", "HANSARD_ADVERTISE_GRPC": f"https://{HOST}"}},
}


def restart() -> None:
    namespace = install.with_client()
    invitation = next(line for line in run("helm get notes hansard -n hansard").splitlines() if " invite " in line)
    assert invitation.split() == manual(install.PAGE, "operator invite", {"node-a-0": "node-0", "\\": ""}).split()
    assert "/join#" in run(invitation)
    secrets = namespace.secrets()
    with Load(namespace) as load, load.step("restart all nodes and routers"):
        namespace.kubectl("rollout restart statefulset,deployment")
        install.helm_upgrade()
        namespace.wait_for_rollouts()
    assert namespace.secrets() == secrets
    histories.check(namespace)


def expect_levels(namespace: Namespace, supported: int, active: int) -> None:
    def matches() -> bool:
        cluster = membership.status(namespace)
        return {node.get("newestLevel") for node in cluster["nodes"]} == {supported} and cluster["level"] == active

    namespace.wait_for_rollouts()
    wait(f"nodes that support feature level {supported} and use level {active}", matches)


def images(namespace: Namespace, selector: str) -> set[str]:
    return {pod["spec"]["containers"][0]["image"] for pod in namespace.get(f"pods {selector}")}


def hold_back_nodes(namespace: Namespace, count: int) -> None:
    patch = {"spec": {"updateStrategy": {"rollingUpdate": {"partition": count}}}}
    namespace.kubectl(f"patch statefulset hansard-node -p '{json.dumps(patch)}'")


def use_new_routers_and_workers(namespace: Namespace) -> None:
    """Upgrades everything but the nodes, with values that lack the keys of the new chart."""
    hold_back_nodes(namespace, 3)
    run(f"helm upgrade hansard {install.CHART} -n hansard --reuse-values --set image={IMAGE}")
    others = "-l 'app.kubernetes.io/component in (router,worker)'"
    wait("the new routers and workers", lambda: images(namespace, others) == {IMAGE})
    namespace.wait_for("condition=Ready", f"pods {ROUTERS}")
    room = json.loads(namespace.hansard("room create mixed --output json", "user"))["id"]
    histories.send(namespace, "user", room, "aardvark")
    wait("the search index", lambda: room in namespace.hansard("search aardvark --output json", "user"))
    for command in ("room list", "history mixed", "unread", "inbox"):
        namespace.hansard(command, "user")
    assert images(namespace, NODES) == {PREVIOUS_IMAGE}


def upgrade() -> None:
    run(f"git -C {REPOSITORY} archive --prefix previous/ 1be1dfa deploy/helm/hansard | tar -x")
    namespace = install.create_secrets()
    pathlib.Path("values.yaml").write_text(json.dumps(PREVIOUS_VALUES))
    run("helm install hansard previous/deploy/helm/hansard -n hansard -f values.yaml")
    namespace.start_client()
    expect_levels(namespace, supported=4, active=4)
    with Load(namespace) as load:
        with load.step("upgrade routers and workers from 1be1dfa"):
            use_new_routers_and_workers(namespace)
        with load.step("upgrade the nodes"):
            hold_back_nodes(namespace, 0)
            expect_levels(namespace, supported=5, active=4)
        with load.step("roll back"):
            install.helm_rollback()
            expect_levels(namespace, supported=4, active=4)
        with load.step("upgrade nodes and routers together, and raise the feature level"):
            install.helm_upgrade(image=IMAGE)
            expect_levels(namespace, supported=5, active=4)
            # The upgrade is refused while a router of the previous release is still draining.
            wait("the old routers to exit", lambda: "skip the wait" in membership.status(namespace)["upgradeWaitsFor"])
            namespace.hansard("cluster upgrade")
            expect_levels(namespace, supported=5, active=5)
    histories.check(namespace)
