"""Queries on built manifests, for the checks in this folder."""

from __future__ import annotations

import ipaddress
import typing
from collections.abc import Iterable

Json = dict[str, typing.Any]
Labels = dict[str, str]
# An address, or a namespace and pod labels.
Destination = str | tuple[str, Labels]

# An example destination for buckets and identity providers.
BUCKET = ("203.0.113.7", 443)


def of_kind(documents: list[Json], kind: str) -> dict[str, Json]:
    return {document["metadata"]["name"]: document for document in documents if document["kind"] == kind}


def node_sets(documents: list[Json]) -> dict[str, Json]:
    """Returns the StatefulSets of nodes by name. The others are workers that run in parts."""
    sets = of_kind(documents, "StatefulSet").items()
    return {name: owner for name, owner in sets if owner["metadata"]["labels"]["app.kubernetes.io/component"] == "node"}


def selects(selector: Json, labels: Labels) -> bool:
    """Returns whether a Kubernetes label selector matches these labels."""
    expressions = selector.get("matchExpressions", [])
    assert all(expression["operator"] == "In" for expression in expressions), "check.py supports only the operator In"
    exact = all(labels.get(key) == value for key, value in selector.get("matchLabels", {}).items())
    return exact and all(labels.get(expression["key"]) in expression["values"] for expression in expressions)


def matches_peer(peer: Json, destination: Destination) -> bool:
    """Returns whether a NetworkPolicy peer matches the destination."""
    if isinstance(destination, str):
        address, block = ipaddress.ip_address(destination), peer.get("ipBlock", {"cidr": "::/128"})
        within = [address in ipaddress.ip_network(cidr) for cidr in [block["cidr"], *block.get("except", [])]]
        return within[0] and not any(within[1:])
    namespace, labels = destination
    name = {"kubernetes.io/metadata.name": namespace}
    return "namespaceSelector" in peer and selects(peer["namespaceSelector"], name) and selects(peer.get("podSelector", {}), labels)


def reaches(policies: Iterable[Json], pod: Labels, destination: Destination, port: int) -> bool:
    """Returns whether a pod with these labels may connect to a port of the destination."""
    for policy in policies:
        if selects(policy["spec"]["podSelector"], pod):
            for rule in policy["spec"].get("egress", []):
                # A rule without ports allows all ports, and one without peers allows all destinations.
                ports = {allowed["port"] for allowed in rule.get("ports", [])}
                if port in (ports or {port}) and ("to" not in rule or any(matches_peer(peer, destination) for peer in rule["to"])):
                    return True
    return False
