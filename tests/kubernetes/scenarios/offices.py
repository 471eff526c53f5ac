"""Three offices in three namespaces, each on its own machine. They are upgraded together, and one is partitioned."""

import concurrent.futures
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
from namespace import HOST, IMAGE, NODES, Namespace

PAGE = "offices/install"
# Each office's machine.
OFFICES = {"boston": "m1", "denver": "m2", "bangalore": "m3"}
# Acks wait this long for an off-site replica before the office counts as isolated.
ISOLATION_SECONDS = 10


def in_namespaces(script: str) -> str:
    """Adapts the manual's commands, so that a namespace stands in for each office's Kubernetes cluster."""
    script = re.sub(r"--(?:kube-)?context (\S+) -n hansard", r"-n \1", script)
    script = re.sub(r"--context (\S+) create namespace hansard", r"create namespace \1", script)
    script = re.sub(r"kubectl --context (\S+)", r'sed "s/namespace: .*/namespace: \1/" | kubectl', script)
    return re.sub(r"--set office.name=([$\w]+)", r"-f \1.json \g<0>", script)


def deploy() -> list[Namespace]:
    """Installs the offices. Cluster IPs stand in for their load balancers."""
    values = manual(PAGE, "networks:", {"REGISTRY/hansard:0.5.0": IMAGE, "fast-ssd": "null"})
    pathlib.Path("values.yaml").write_text(values)
    for office, machine in OFFICES.items():
        pin = {"nodeSelector": {"kubernetes.io/hostname": machine}}
        own = {part: requests | pin for part, requests in install.SMALL_REQUESTS.items()}
        pathlib.Path(f"{office}.json").write_text(json.dumps(own | {"priorityClasses": office == "boston"}))
    run(in_namespaces(manual(PAGE, "createKeys")))
    run(manual(install.PAGE, "> signing.key", {"-n hansard": "-n boston"}))
    for office in OFFICES:
        run(manual(install.PAGE, "> public.crt", {"-n hansard": f"-n {office}", "> public": ">> public"}))
    namespaces = [Namespace(office, f"https://{office}.{HOST}:8443") for office in OFFICES]
    for namespace in namespaces:
        for service in namespace.get("services"):
            if name := service["metadata"]["annotations"].get("external-dns.alpha.kubernetes.io/hostname"):
                servers.add_dns_record(name, service["spec"]["clusterIP"])
    for namespace in namespaces:
        namespace.start_client(nodeSelector={"kubernetes.io/hostname": OFFICES[namespace.name]})
    return namespaces


def upgrade_together(namespaces: list[Namespace]) -> None:
    """Replaces the nodes of all offices at once, so that only the nodes themselves coordinate."""
    pods = [namespace.pod_ids(NODES) for namespace in namespaces]
    script = in_namespaces(manual(PAGE, "|| break", {"|| break": "--set nodes.settings.HANSARD_LOG=info"}))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(run, [script.replace(" ".join(OFFICES), office) for office in OFFICES]))
    for namespace, previous in zip(namespaces, pods, strict=True):
        namespace.wait_for_rollouts()
        assert not previous & namespace.pod_ids(NODES)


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
    boston, _, bangalore = namespaces = deploy()
    for namespace in namespaces:
        namespace.wait_for_rollouts()
    assign_homes(boston)
    with Load(boston, RATE // 2) as majority, Load(bangalore, RATE // 2) as isolated:
        with majority.step("upgrade all offices, in Boston"), isolated.step("upgrade all offices, in Bangalore"):
            upgrade_together(namespaces)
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
