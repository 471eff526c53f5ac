"""Reads and changes the membership of the Hansard cluster, as an operator."""

import json

from commands import Json, manual, wait
from namespace import Namespace


def status(namespace: Namespace) -> Json:
    return json.loads(namespace.hansard("cluster status --output json"))


def pod_of(node: Json) -> str:
    return node["address"].split(".")[0]


def nodes(cluster: Json, state: str = "ACTIVE") -> dict[str, str]:
    """Maps pod names to the ids of the nodes in a state."""
    return {pod_of(node): node["id"] for node in cluster["nodes"] if node["state"] == f"NODE_STATE_{state}"}


def wait_for_node(namespace: Namespace, pod: str, state: str) -> str:
    return wait(f"a {state} node in {pod}", lambda: nodes(status(namespace), state).get(pod))


def wait_until_balanced(namespace: Namespace, count: int) -> Json:
    """Waits until `count` reachable nodes share the voters evenly, and returns the status."""

    def balanced() -> Json:
        cluster = status(namespace)
        active = [node for node in cluster["nodes"] if node["state"] == "NODE_STATE_ACTIVE" and node.get("reachable")]
        voters = [node.get("voters", 0) for node in active]
        is_placed = all(len(shard["voters"]) >= 3 and not shard.get("learners") for shard in cluster["shards"])
        return is_placed and len(active) == count and max(voters) - min(voters) <= 2 and cluster

    return wait(f"{count} nodes to share the replicas", balanced)


def swap(namespace: Namespace, pod: str, old: str) -> None:
    """Replaces a pod's previous node with the new one in it."""
    namespace.hansard(manual("replace-node", "cluster replace", {"hansard-node-N": pod}).removeprefix("hansard "))
    assert wait_for_node(namespace, pod, "DECOMMISSIONED") == old
    namespace.wait_for_rollouts()
