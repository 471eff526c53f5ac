"""Rolling restarts, upgrades and rollbacks of a Helm release.

Promise rolling-upgrades: While Kubernetes replaces every node and router under load, no send fails.
"""

import histories
import install
import membership
from commands import REPOSITORY, manual, run, wait
from load import FAILURE_SECONDS, Load
from namespace import IMAGE, ROUTERS, Namespace

PREVIOUS = "hansard:previous"
DNS_CACHE_SECONDS = 30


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
    run(f"git -C {REPOSITORY} archive --prefix previous/ 5bf2861 {install.CHART} | tar -x")
    namespace = install.with_helm(PREVIOUS, f"previous/{install.CHART}")
    expect_levels(namespace, supported=3, active=3)
    with Load(namespace) as load:
        with load.step("upgrade from 5bf2861"):
            run(f"sed -i s/{PREVIOUS}/{IMAGE}/ values.yaml")
            for command in ("rollout pause", "helm upgrade"):
                run(manual("kubernetes-rollouts", command))
            assert {pod["spec"]["containers"][0]["image"] for pod in namespace.get(f"pods {ROUTERS}")} == {PREVIOUS}
            run(manual("kubernetes-rollouts", "rollout resume"))
            expect_levels(namespace, supported=4, active=3)
        # 5bf2861 can transfer a leadership to a node whose new address stays unknown until DNS caches expire.
        with load.step("roll back", DNS_CACHE_SECONDS + FAILURE_SECONDS):
            run("helm -n hansard rollback hansard")
            expect_levels(namespace, supported=3, active=3)
        with load.step("upgrade nodes and routers together, and raise the feature level"):
            install.helm_upgrade()
            expect_levels(namespace, supported=4, active=3)
            namespace.hansard("cluster upgrade")
            expect_levels(namespace, supported=4, active=4)
    histories.check(namespace)
