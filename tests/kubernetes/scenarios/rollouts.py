"""Rolling restarts, upgrades and rollbacks of a Helm release.

Promise rolling-upgrades: While Kubernetes replaces every node and router under load, no send fails.
"""

import histories
import install
import membership
from commands import REPOSITORY, manual, run, wait
from load import Load
from namespace import IMAGE, ROUTERS, Namespace

PREVIOUS = "hansard:previous"


def restart() -> None:
    namespace = install.with_helm()
    assert "/join#" in run(manual(install.PAGE, "operator invite", {"node-a-0": "node-0"}))
    with Load(namespace) as load, load.step("restart all nodes and routers"):
        namespace.kubectl("rollout restart statefulset,deployment")
        namespace.wait_for_rollouts()
    histories.check(namespace)


def expect_levels(namespace: Namespace, supported: int, active: int) -> None:
    def matches() -> bool:
        cluster = membership.status(namespace)
        return {node.get("newestLevel") for node in cluster["nodes"]} == {supported} and cluster["level"] == active

    namespace.wait_for_rollouts()
    wait(f"nodes that support feature level {supported} and use level {active}", matches)


def upgrade() -> None:
    run(f"git -C {REPOSITORY} archive --prefix previous/ 1be1dfa {install.CHART} | tar -x")
    namespace = install.with_helm(PREVIOUS, f"previous/{install.CHART}")
    expect_levels(namespace, supported=4, active=4)
    with Load(namespace) as load:
        with load.step("upgrade from 1be1dfa"):
            run(f"sed -i s/{PREVIOUS}/{IMAGE}/ values.yaml")
            for command in ("rollout pause", "helm upgrade"):
                run(manual("kubernetes-rollouts", command))
            assert {pod["spec"]["containers"][0]["image"] for pod in namespace.get(f"pods {ROUTERS}")} == {PREVIOUS}
            run(manual("kubernetes-rollouts", "rollout resume"))
            expect_levels(namespace, supported=5, active=4)
        with load.step("roll back"):
            run("helm -n hansard rollback hansard")
            expect_levels(namespace, supported=4, active=4)
        with load.step("upgrade nodes and routers together, and raise the feature level"):
            install.helm_upgrade()
            expect_levels(namespace, supported=5, active=4)
            # The upgrade is refused while a router of the previous release is still draining.
            wait("the old routers to exit", lambda: "skip the wait" in membership.status(namespace)["upgradeWaitsFor"])
            namespace.hansard("cluster upgrade")
            expect_levels(namespace, supported=5, active=5)
    histories.check(namespace)
