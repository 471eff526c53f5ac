"""Stops the nodes, and runs the history checker on their volumes and on the clients' histories."""

import base64
import json
import pathlib
import uuid

import membership
from commands import Json, log, run, wait
from namespace import NODES, Namespace, idle_pod

FOLDER = pathlib.Path("histories")
# The entries of each shard.
AuditLogs = dict[str, list[Json]]


def write(kind: str, name: str, lines: list[Json]) -> None:
    title = {"hansard_history": 1, "kind": kind, "name": name}
    (FOLDER / f"{kind}-{name}.history").write_text("".join(json.dumps(line) + "\n" for line in [title, *lines]))


def send(namespace: Namespace, subject: str, room: str, text: str, options: str = "") -> int:
    """Sends one message and records it for the checker. Returns its seq."""
    op = uuid.uuid4().hex
    ack = json.loads(namespace.hansard(f"send {room} {text} {options} --request-id {op} --output json", subject))
    invoke, seq = {"op": op, "room": ack["room"], "text": text, "at": 1}, int(ack["seq"])
    write("client", op, [{"invoke": invoke}, {"ack": {"op": op, "seq": seq, "at": 2}}])
    return seq


def holders(shard: Json) -> list[str]:
    return shard["voters"] + shard.get("observers", [])


def converged(namespace: Namespace) -> Json:
    """Waits until all replicas have applied the same entries, and returns the cluster's status."""

    def is_equal(shard: Json) -> bool:
        applied = {replica["node"]: replica.get("appliedIndex") for replica in shard.get("replicas", [])}
        return {applied.get(node, "absent") for node in holders(shard)} == {shard.get("appliedIndex")}

    def probe() -> Json:
        cluster = membership.status(namespace)
        return all(map(is_equal, cluster["shards"])) and cluster

    return wait("equal replicas", probe)


def dump(namespace: Namespace, nodes: dict[str, str]) -> None:
    namespace.wait_for("delete", f"pods {NODES}")
    claims = namespace.kubectl("get pvc -o name")
    pods = {f"data-{pod}": node for pod, node in nodes.items() if f"/data-{pod}\n" in claims}
    namespace.apply(*(idle_pod(pod, {"persistentVolumeClaim": {"claimName": pod}}) for pod in pods))
    key = base64.b64decode(namespace.secrets().get("hansard-cluster-key", {}).get("cluster.key", "")).decode()
    for pod, node in pods.items():
        namespace.wait_for("condition=Ready", f"pod/{pod}")
        options = f"--data /data/data --name {node} --out /tmp" + (" --cluster-key /dev/stdin" if key else "")
        namespace.kubectl(f"exec -i {pod} -- hansard-chaos dump {options}", key)
        namespace.fetch_histories(pod)
    namespace.kubectl(f"delete pod --wait=false {' '.join(pods)}")


def audit_logs(history: pathlib.Path) -> AuditLogs:
    logs: AuditLogs = {}
    for line in map(json.loads, history.read_text().splitlines()[1:-1]):
        if "shard" in line:
            entries = logs[line["shard"]["id"]] = []
        else:
            entries.append(line)
    return logs


def check(
    *namespaces: Namespace, cluster: Json = None, restored: AuditLogs | None = None, generated: int = 0
) -> AuditLogs:
    """Returns the audit logs as of the status `cluster`. They must begin with those that were `restored`.

    The senders' histories are kept, so that a later check also covers their messages. `generated` is the number of
    messages that Hansard itself sent. The checker counts them as phantoms, because they are in no sender's history.
    """
    cluster = cluster or converged(namespaces[0])
    for namespace in namespaces:
        namespace.kubectl(f"scale statefulset {NODES} --replicas 0")
    for namespace in namespaces:
        # Nodes that take turns would wait for the first to return. A second signal ends that.
        for pod in namespace.get(f"pods {NODES}") if len(namespaces) > 1 else []:
            namespace.kubectl(f"exec {pod['metadata']['name']} -- sh -c 'kill 1 && sleep 1 && kill 1' || true")
    for namespace in namespaces:
        dump(namespace, membership.nodes(cluster))
    shards = [
        {"shard": {"id": shard["id"], "voters": holders(shard), "entries": int(shard.get("recordSize", 0))}}
        for shard in cluster["shards"]
    ]
    write("cluster", "end", [*shards, "restored"] if restored else shards)
    report = run(f"hansard-checker {FOLDER} 2>&1 || [ $? = 1 ]")
    assert report.endswith(f" lost=0 doubled=0 reordered=0 phantom={generated} others=0\n"), report
    log(f"  checker: {report.splitlines()[-1]}")
    logs = {shard: entries for node in FOLDER.glob("node-*") for shard, entries in audit_logs(node).items()}
    for shard, entries in (restored or {}).items():
        assert logs[shard][: len(entries)] == entries, f"the restore changed the audit log of shard {shard}"
    run(f"rm {FOLDER}/{{node,follower}}-*")
    return {shard["id"]: logs[shard["id"]][: int(shard.get("recordSize", 0))] for shard in cluster["shards"]}
