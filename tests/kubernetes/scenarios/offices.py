"""The office overlay in three namespaces, each on its own machine, with one office partitioned from the others."""

import contextlib
import json
import pathlib
import re
from collections.abc import Iterator

import histories
import install
import membership
import servers
from commands import manual, run, wait
from load import FAILURE_SECONDS, RATE, Load
from namespace import HOST, Namespace

PAGE = "offices/install"
# Each office's machine.
OFFICES = {"boston": "m1", "denver": "m2", "bangalore": "m3"}
# Acks wait this long for an off-site replica before the office counts as isolated.
ISOLATION_SECONDS = 10


def deploy(office: str) -> Namespace:
    """Deploys an office. A namespace stands in for its Kubernetes cluster, and cluster IPs for its load balancers."""
    selector = {"kubernetes.io/hostname": OFFICES[office]}
    pin = json.dumps([{"op": "add", "path": "/spec/template/spec/nodeSelector", "value": selector}])
    issuer = {"name": "hansard-router", "behavior": "merge", "literals": [f"HANSARD_ISSUER=https://{HOST}"]}
    overlay = {
        "namespace": office,
        "resources": [f"../../deploy/k8s/overlays/{office}", "secrets.yaml"],
        "images": [{"name": "hansard", "newTag": "test"}],
        "configMapGenerator": [issuer],
        "patches": [install.shrink_cpu_requests(), {"target": {"kind": "StatefulSet|Deployment"}, "patch": pin}],
    }
    pathlib.Path(f"certificates/{office}/kustomization.yaml").write_text(json.dumps(overlay))
    run(f"kubectl apply -k certificates/{office}")
    namespace = Namespace(office, f"https://{office}.{HOST}:8443")
    for service in namespace.get("services"):
        if name := service["metadata"]["annotations"].get("external-dns.alpha.kubernetes.io/hostname"):
            servers.add_dns_record(name, service["spec"]["clusterIP"])
    namespace.start_client(nodeSelector=selector)
    return namespace


def assign_homes(namespace: Namespace) -> None:
    namespace.hansard("cluster status", "admin2")
    for office in OFFICES:
        command = manual("offices/set-homes", "office set", {"hansard ": "", "bangalore": office}).strip()
        number = re.search(r"approve (\d+)", namespace.hansard(f"{command} 2>&1"))[1]
        namespace.hansard(f"operator approve {number}", "admin2")
    wait("the shards to move", lambda: namespace.hansard("cluster offices").count("3 of 3") == len(OFFICES))


@contextlib.contextmanager
def partition(machine: str) -> Iterator[None]:
    """Drops all packets between one machine and the others. Its control plane and DNS stay reachable."""
    rules = f"type filter hook forward priority 0; iifname {machine} drop; oifname {machine} drop;"
    run("nft -f -", f"table ip partition {{ chain forward {{ {rules} }}; }}\n")
    try:
        yield
    finally:
        run("nft delete table ip partition")


def test() -> None:
    run(manual(PAGE, "make-secrets.sh"))
    run(manual(PAGE, "cp -r office"))
    boston, _, bangalore = namespaces = [deploy(office) for office in OFFICES]
    for namespace in namespaces:
        namespace.wait_for_rollouts()
    assign_homes(boston)
    with Load(boston, RATE // 2) as majority, Load(bangalore, RATE // 2) as isolated:
        with (
            partition(OFFICES["bangalore"]),
            majority.step("partition, in a connected office", FAILURE_SECONDS),
            isolated.step("partition, in the isolated office", ISOLATION_SECONDS + FAILURE_SECONDS),
        ):
            wait("the partition to be detected", lambda: membership.status(boston).get("cutOff"))
            # New pods must pass their readiness probes without the other offices.
            bangalore.kubectl("rollout restart deployment")
            bangalore.wait_for_rollouts()
        with (
            majority.step("heal, in a connected office", FAILURE_SECONDS),
            isolated.step("heal, in the isolated office", FAILURE_SECONDS),
        ):
            wait("the office to return", lambda: not membership.status(boston).get("cutOff"))
            for namespace in namespaces:
                namespace.wait_for_rollouts()
    histories.check(*namespaces)
