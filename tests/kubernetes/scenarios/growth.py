"""Adds nodes and shards to a Helm release under load, and splits its search worker into parts."""

import json

import histories
import install
import membership
from commands import wait
from load import Load
from namespace import Namespace

ADDED_NODES = ["hansard-node-3", "hansard-node-4"]
ADDED_SHARDS = 8


def split_search(namespace: Namespace, parts: int) -> None:
    install.helm_upgrade(nodes={"replicas": 5}, search={"enabled": True, "parts": parts})
    namespace.wait_for_rollouts()


def add_nodes(namespace: Namespace) -> None:
    install.helm_upgrade(nodes={"replicas": 5}, search={"enabled": True})
    for pod in ADDED_NODES:
        namespace.hansard(f"cluster join {membership.wait_for_node(namespace, pod, 'STANDBY')}")
    membership.wait_until_balanced(namespace, 5)
    namespace.wait_for_rollouts()


def add_shards(namespace: Namespace) -> None:
    """Adds shards, and closes the initial ones to new rooms."""
    initial = [shard["name"] for shard in membership.status(namespace)["shards"]]
    added = json.loads(namespace.hansard(f"cluster shards add {ADDED_SHARDS} --output json"))["shards"]
    assert len(added) == ADDED_SHARDS, added
    cluster = membership.wait_until_balanced(namespace, 5)
    assert {shard["name"] for shard in cluster["shards"]} == {*initial, *added}, cluster
    for name in set(initial) - {"meta"}:
        namespace.hansard(f"cluster shards weight {name} 0")


def create_rooms(namespace: Namespace, prefix: str) -> list[str]:
    """Creates rooms that each have one message to search for, and returns their ids."""
    rooms = []
    for number in range(4):
        room = json.loads(namespace.hansard(f"room create {prefix}-{number} --output json", "user"))
        histories.send(namespace, "user", room["id"], "aardvark")
        rooms.append(room["id"])
    return rooms


def find_all(namespace: Namespace, rooms: list[str]) -> None:
    """Waits until a search finds the message of each room once, newest first."""

    def found() -> list[str]:
        lines = namespace.hansard("search aardvark --output json", "user").splitlines()
        return [json.loads(line)["event"]["room"] for line in lines]

    wait("the search index", lambda: found() == rooms[::-1])


def test() -> None:
    namespace = install.with_client()
    with Load(namespace) as load:
        with load.step("scale from 3 to 5 nodes"):
            add_nodes(namespace)
            rooms = create_rooms(namespace, "before")
            find_all(namespace, rooms)
        with load.step("grow from 12 to 20 shards"):
            add_shards(namespace)
    # The rooms of this load are all in the added shards.
    with Load(namespace) as load:
        with load.step("use the added shards"):
            rooms += create_rooms(namespace, "after")
            find_all(namespace, rooms)
        for parts in (3, 2):
            with load.step(f"split the search worker into {parts} parts"):
                split_search(namespace, parts)
                find_all(namespace, rooms)
    claims = {f"index-hansard-search-{part}" for part in range(2)}
    wait(
        "the volumes of the former search indexes to be deleted",
        lambda: {name for claim in namespace.get("pvc") if "search" in (name := claim["metadata"]["name"])} == claims,
    )
    histories.check(namespace)
