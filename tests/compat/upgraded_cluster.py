"""Raises the feature level of a cluster that runs on the data of release 5bf2861."""

import datetime
import pathlib
import secrets

from compare import Release
from observer import PAGE_SIZE, SERVICES, Cluster, eventually

RECORDED_LEVEL = 3
RAISED_LEVEL = 5
release = Release(pathlib.Path(__file__).resolve().parent / "5bf2861", strict=True)

for service, methods in {
    "MessageService": "SyncRooms SaveDraft ListDrafts CheckCommits",
    "PersonService": "SetStatus",
    "AccountService": "ListNotifications",
    "ClusterService": "ListUnreachedOffices",
}.items():
    SERVICES |= dict.fromkeys(methods.split(), service)


def change(cluster: Cluster, caller: str, method: str, **body: object) -> dict:
    """Calls a method with a new request id."""
    return cluster.call(caller, method, requestId=secrets.token_hex(16), **body)


def run_approved(cluster: Cluster, operators: tuple[str, str], *arguments: str) -> None:
    """Runs a command as the first operator, and approves its request as the second."""
    requester, approver = operators
    cluster.run(*arguments, caller=requester)
    newest = cluster.call(approver, "ListActs")["acts"][0]
    change(cluster, approver, "ConfirmAct", id=newest["id"])


def history(cluster: Cluster, caller: str, room: str) -> list[dict]:
    return cluster.call(caller, "ListHistory", room=room, pageSize=PAGE_SIZE)["events"]


def from_now(**offset: int) -> str:
    """Returns an RFC 3339 time. The arguments are those of `timedelta`."""
    return (datetime.datetime.now(datetime.UTC) + datetime.timedelta(**offset)).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def wait_until_applied(cluster: Cluster) -> None:
    """Waits until all nodes and routers have applied every acknowledged write."""
    cluster.run("dev", "wait", "--data", cluster.data)


def raise_level(cluster: Cluster, operator: str = "alice", recorded: int = RECORDED_LEVEL) -> None:
    """Runs `hansard cluster upgrade`, and waits until the new level is in effect on all nodes and routers."""

    def status() -> dict:
        return cluster.call(operator, "GetClusterStatus")

    level = status()["level"]
    assert level == recorded, f"the recorded data is at level {level}"
    # The upgrade is refused until the leader of `meta` has heard from every node.
    eventually("all nodes report their levels", lambda: "hansard cluster upgrade" in status()["upgradeWaitsFor"])
    cluster.run("cluster", "upgrade", caller=operator)
    wait_until_applied(cluster)
    level = status()["level"]
    assert level == RAISED_LEVEL, f"the upgrade led to level {level}"


def room_shards(cluster: Cluster, operator: str = "alice") -> list[dict]:
    """Returns the status of every shard except `meta`."""
    return cluster.call(operator, "GetClusterStatus")["shards"][1:]


def continue_export(cluster: Cluster, settings: str, *options: object) -> None:
    """Continues the export of the previous release, and verifies it with the keys that were known then.

    `settings` names a worker's settings file of `hansard dev`.
    """
    evidence = cluster.folder / "evidence"
    export = evidence / "export"
    before = {path: path.read_bytes() for path in export.glob("*.jsonl")}
    cluster.run("worker", "export", "--folder", export, "--config", cluster.data / "dev" / settings, *options)
    for path, old in before.items():
        new = path.read_bytes()
        assert new.startswith(old), f"the export has changed old entries in {path.name}"
        assert f'"level":{RAISED_LEVEL}'.encode() in new, f"the export has no entry of the new level in {path.name}"
    cluster.run("audit", "verify", export, "--known", evidence / "keys", "--strict")
