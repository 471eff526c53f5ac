"""Restores a cluster from a backup (docs/operate/restore-kubernetes.md), then recovers it from one surviving disk."""

from __future__ import annotations

import argparse
import json
import pathlib
import re
import shutil
import signal
import time
import typing

import jobs
from cluster import Cluster
from load import Load, dump
from manifests import read_job
from pods import Fault, say, wait

Json = typing.Any

FILES = pathlib.Path(__file__).resolve().parent.parent
# What restore.yaml and recover.yaml have, and what somebody says in a copy.
PLACE = "s3://hansard-backup?region=us-east-1"
NOBODY, BY = "--by=NAME, --by=NAME", "--by=Ann Smith, --by=Bob Jones"
FIRST = "hansard-node-0"


def talk(cluster: Cluster, rate: int) -> int:
    """People talk for a while; how many messages there are of it."""
    load = Load(cluster.program, cluster.settings("bob"), rate)
    wait("both crowds have talked", lambda: len(load.talks) > 1)
    load.stop()
    return load.messages()


def close(cluster: Cluster) -> Json:
    """Nobody comes in any more; the status before that."""
    status = cluster.settle()
    for router in cluster.routers:
        router.delete()
    return status


def back_up(cluster: Cluster, place: str, wanted: int) -> None:
    """`kubectl create job last-backup --from=cronjob/hansard-backup`, which must end with this code."""
    layout = cluster.machine.layout
    layout.configs["hansard-backup"]["STORE"] = place
    code, said = jobs.make(cluster.machine, read_job(layout.crons["hansard-backup"]), cluster.program).end()
    if code != wanted:
        raise Fault(f"a backup into {place} ended with {code}, not {wanted}: {said[-500:]}")


def keep(cluster: Cluster) -> pathlib.Path:
    """All claims are deleted. Their volumes stay, and those that were kept before go."""
    kept, volumes = cluster.folder / "kept", cluster.folder / "volumes"
    shutil.rmtree(kept, ignore_errors=True)
    volumes.rename(kept)
    volumes.mkdir()
    return kept


def interrupt(task: jobs.Task) -> None:
    """Its machine is gone while it makes the new node."""
    work = task.volumes["/var/lib/hansard"] / "data/rebuilding"
    while task.is_under_way() and not work.exists():
        time.sleep(0.001)
    task.kill()
    code, said = task.end()
    if code != -signal.SIGKILL:
        raise Fault(f"{task.name} ended with {code} before it could be killed: {said[-500:]}")


def begin(cluster: Cluster, task: jobs.Task) -> None:
    """The Job makes the first node. Its StatefulSet goes on with it, and the other nodes join."""
    code, said = task.end()
    made = re.search(rf"^{FIRST} is the first node of cluster (\w+)\.", said, re.MULTILINE)
    if code or not made:
        raise Fault(f"{task.name} ended with {code}: {said[-500:]}")
    cluster.apply(cluster.program)
    nodes = sum(len(one.pods) for one in cluster.sets)

    def is_whole() -> bool:
        status = cluster.operate("status")
        active = [node for node in status["nodes"] if node["state"] == "NODE_STATE_ACTIVE"]
        return len(active) == nodes and all(len(shard["voters"]) == min(3, nodes) for shard in status["shards"])

    wait("all nodes have taken their share", is_whole)
    if (found := cluster.operate("status")["cluster"]) != made[1]:
        raise Fault(f"the pods began the cluster {found}, and {task.name} had made {made[1]}")


def from_backup(cluster: Cluster) -> None:
    """By restore.yaml, at the second try."""
    keep(cluster)
    changes = {PLACE: jobs.BUCKET, NOBODY: BY}
    interrupt(jobs.apply(cluster.machine, cluster.program, FILES / "restore.yaml", changes))
    begin(cluster, jobs.apply(cluster.machine, cluster.program, FILES / "restore.yaml", changes))
    if "said before" not in cluster.ask("carol", "history", "kept"):
        raise Fault("a message is not shown once the cluster is restored")
    back_up(cluster, jobs.BUCKET, wanted=3)
    back_up(cluster, f"{jobs.BUCKET}/2", wanted=0)
    say("restore.yaml made the first node of a new cluster, once a first try had been killed half way; backups go to a new place")


def from_disk(cluster: Cluster) -> None:
    """By recover.yaml, which says a word at first."""
    for volume in keep(cluster).iterdir():
        if volume.name != f"data-{FIRST}":
            shutil.rmtree(volume)
    changes = {"volumeName: VOLUME": f"volumeName: data-{FIRST}", NOBODY: BY}
    code, said = jobs.apply(cluster.machine, cluster.program, FILES / "recover.yaml", changes).end()
    word = re.search(r"--accept (\w+)", said)
    if code != 3 or not word:
        raise Fault(f"hansard recover ended with {code}, and should have said a word: {said[-500:]}")
    changes[NOBODY] = f"{BY}, --accept={word[1]}"
    begin(cluster, jobs.apply(cluster.machine, cluster.program, FILES / "recover.yaml", changes))
    say("all disks but one were lost, and recover.yaml made the first node of a new cluster from that")


def records(history: pathlib.Path) -> dict[str, list[str]]:
    """Those that a stopped node had, entry by entry."""
    found: dict[str, list[str]] = {}
    record: list[str] = []
    for line in history.read_text(encoding="utf-8").splitlines()[1:]:
        told = json.loads(line)
        if "shard" in told:
            record = found.setdefault(told["shard"]["id"], [])
        elif "end" not in told:
            record.append(line)
    return found


def compare(cluster: Cluster, status: Json, before: str, after: str) -> str:
    """All nodes' records must begin with those that there were when this was the status."""
    old = records(next((cluster.folder / before).glob("node-*.history")))
    new = {history.stem: records(history) for history in (cluster.folder / after).glob("node-*.history")}
    count = 0
    for shard in status["shards"]:
        size = int(shard["recordSize"])
        wanted = old[shard["id"]][:size]
        count += size
        for node, found in new.items():
            if len(wanted) != size or found[shard["id"]][:size] != wanted:
                raise Fault(f"{node} has not all of the {size} entries that {shard['name']} had, as they were")
    return f"the {count} entries of before are there as they were, on each of {len(new)} nodes"


def restore(options: argparse.Namespace) -> str:
    """One site, which is lost twice."""
    cluster, rate = Cluster(options.program, options.scratch / "backed-up.yaml", options.scratch / "restore"), options.rate // 10
    programs = pathlib.Path(options.program).parent
    cluster.ask("carol", "room", "create", "kept")
    cluster.ask("carol", "send", "kept", "said before")
    messages = talk(cluster, rate) + 1
    first = close(cluster)
    back_up(cluster, jobs.BUCKET, wanted=0)
    cluster.stop()
    say(f"a backup was taken, and all was stopped: {cluster.check(first, messages)}")

    from_backup(cluster)
    talk(cluster, rate)
    second = close(cluster)
    cluster.stop()
    dump(programs, cluster.folder / "restored", cluster.folders(second))
    say(f"people talked on, and all was stopped: {compare(cluster, first, 'histories', 'restored')}")

    from_disk(cluster)
    talk(cluster, rate)
    third = close(cluster)
    cluster.stop()
    dump(programs, cluster.folder / "recovered", cluster.folders(third))
    return f"people talked on: {compare(cluster, second, 'restored', 'recovered')}"
