"""Checks that built manifests give the history stores to every workload that needs them."""

from __future__ import annotations

from collections.abc import Iterator

from manifests import BUCKET, Json, node_sets, of_kind, reaches

HISTORY_STORES = "HANSARD_HISTORY_STORES"


def history_users(documents: list[Json]) -> Iterator[tuple[str, Json, bool]]:
    """Yields the name and the pod template of each workload that needs the history stores, and whether it writes."""
    for document in documents:
        spec = document.get("spec") or {}
        template = spec.get("jobTemplate", {}).get("spec", spec).get("template", {})
        for container in template.get("spec", {}).get("containers", [])[:1]:
            args = container.get("args", [])
            writes = any(argument.startswith("--archive=") for argument in args)
            if writes or args[:1] in (["node"], ["recover"]) or args[:2] in (["backup", "verify"], ["backup", "restore"]):
                yield document["metadata"]["name"], template, writes


def check_history(documents: list[Json]) -> Iterator[str]:
    """Checks that the nodes, the archiving worker, drills and restores have the same stores, and can use them."""
    policies, configs = of_kind(documents, "NetworkPolicy").values(), of_kind(documents, "ConfigMap")
    lists: dict[str, str] = {}
    is_needed = False
    for name, template, writes in history_users(documents):
        container = template["spec"]["containers"][0]
        env = {variable["name"]: variable for variable in container["env"]}
        setting = env.get(HISTORY_STORES, {})
        source = setting.get("valueFrom", {}).get("configMapKeyRef")
        lists[name] = configs[source["name"]]["data"][source["key"]] if source else setting.get("value", "")
        is_needed |= writes or (name in node_sets(documents) and bool(lists[name]))
        has_keys = "AWS_SECRET_ACCESS_KEY" in env or any("secretRef" in imported for imported in container.get("envFrom", []))
        read_only = {mount["mountPath"]: mount.get("readOnly", False) for mount in container["volumeMounts"]}
        for store in filter(None, lists[name].split(",")):
            if "s3://" not in store:
                # A site's store is given as SITE=PLACE.
                if read_only.get(store.split("=")[-1]) != (not writes):
                    yield f"{name}: mount {store} {'for writing' if writes else 'read-only'}"
            elif not (has_keys and reaches(policies, template["metadata"]["labels"], *BUCKET)):
                yield f"{name}: needs credentials, and a NetworkPolicy that lets it reach {store}"
    if is_needed and (len(set(lists.values())) > 1 or "" in lists.values()):
        yield f"these must all have the same {HISTORY_STORES}: {lists}"
