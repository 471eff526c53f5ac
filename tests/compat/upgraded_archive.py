"""Archives the encrypted data of release 1be1dfa. It is then read, erased in part, restored and verified."""

import pathlib
import shutil
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from check_1be1dfa import release, resume_workers
from observer import CASE, Cluster, eventually
from observer_1be1dfa import MAIN, history, observe_level_4, use_stored_state
from observer_5bf2861 import observe_main
from upgraded_cluster import change, raise_level, room_shards, wait_until_applied
from upgraded_previous import RECORDED_LEVEL

# An entry is archived only after its row of leaf hashes is full.
LEAVES_PER_ROW = 256
OPTIONS = (*MAIN, "--no-push")


def metric(cluster: Cluster, name: str) -> int:
    with urllib.request.urlopen(cluster.ready["nodes"][0]["metrics"]) as page:
        return sum(int(line.split()[-1]) for line in page if line.startswith(f"hansard_node_{name}".encode()))


def history_stores(cluster: Cluster) -> list[str]:
    return [str(cluster.data / name) for name in ("history", "history-mirror")]


def fill_leaves(cluster: Cluster) -> None:
    """Completes the last row of leaf hashes in every shard, in rooms that no recorded response shows."""

    def sizes() -> dict[str, int]:
        return {shard["id"]: int(shard.get("recordSize", 0)) for shard in room_shards(cluster)}

    for shard in room_shards(cluster):
        cluster.run("cluster", "shards", "weight", shard["name"], "250", caller="alice")
    wait_until_applied(cluster)
    goals = {shard: size + -size % LEAVES_PER_ROW for shard, size in sizes().items()}
    with ThreadPoolExecutor(8) as pool:
        while any(size < goals[shard] for shard, size in sizes().items()):
            room = change(cluster, "xena", "CreateRoom", name="filler", visibility="VISIBILITY_PRIVATE")["room"]["id"]
            before = sizes()
            change(cluster, "xena", "SendMessage", room=room, text="filler")
            missing = max(goals[shard] - size for shard, size in sizes().items() if size > before[shard])
            list(pool.map(lambda to: change(cluster, "xena", "SendMessage", room=to, text="filler"), [room] * missing))


def observe(cluster: Cluster, known: dict) -> list[tuple[str, dict]]:
    """Returns what users and auditors see, including search results, holds and a verified proof of one message."""
    seen = [pair for pair in observe_main(cluster, known) if "GetClusterStatus" not in pair[0]]
    seen += [(f"{name}, level 4", response) for name, response in observe_level_4(cluster, known)]
    proof, message = cluster.folder / "proof", (known["rooms"]["general"], str(known["thread"]))
    proof.unlink(missing_ok=True)
    entry = cluster.run("audit", "proof", *message, "--case", CASE, "--reason", "a check", "--file", proof, caller="rita")
    cluster.run("audit", "verify", proof, "--known", cluster.folder / "evidence/keys")
    return [*seen, ("proof", {"entry": entry})]


def export(cluster: Cluster, name: str, *scope: str) -> dict[str, list[str]]:
    """Makes and verifies an export, and returns the lines of each file."""
    folder = cluster.folder / name
    cluster.worker("worker", "export", "--name", name, "--folder", folder, *scope)
    cluster.run("audit", "verify", folder, "--known", cluster.folder / "evidence/keys")
    return {path.name: path.read_text().splitlines() for path in folder.glob("*.jsonl")}


def exports(cluster: Cluster, known: dict, when: str) -> list[dict[str, list[str]]]:
    scopes = (), ("--rooms", known["rooms"]["general"]), ("--person", known["ids"]["bob"])
    return [export(cluster, f"{when}-{number}", *scope) for number, scope in enumerate(scopes)]


def wait_until_archived(cluster: Cluster) -> None:
    """Each shard is small enough for one object, which the worker logs once all its pages are archived."""
    shards = [shard["id"] for shard in room_shards(cluster)]

    def is_done() -> bool:
        lines = (cluster.data / "logs/node1.log").read_text().splitlines()
        return all(any('"archived history"' in line and shard in line for line in lines) for shard in shards)

    eventually("every shard is archived", is_done)


def texts(cluster: Cluster, room: str) -> dict[str, str]:
    return {event["seq"]: event["text"] for event in history(cluster, "xena", room) if event.get("text")}


def check_archive(hansard: str, folder: pathlib.Path) -> None:
    for name in ("data", "evidence", "backup"):
        release.unpack(name, folder)
    shutil.copytree(folder / "evidence/witness", folder / "witness-of-the-release")
    (known,), cluster = release.read("data.json"), Cluster(hansard, folder, *OPTIONS)
    cluster.ids, room = known["ids"], known["long"]["sent"]
    with cluster:
        raise_level(cluster, recorded=RECORDED_LEVEL)
        fill_leaves(cluster)
        seen, exported = observe(cluster, known), exports(cluster, known, "local")
    cluster.options = (*OPTIONS, "--no-search", "--archive", "0s")
    with cluster:
        wait_until_archived(cluster)

    # The search index is built again, from the archive. Without the worker, recalled pages stay local.
    shutil.rmtree(cluster.data / "search")
    cluster.options, store = OPTIONS, ("--store", folder / "archived")
    with cluster:
        release.compare("archived", seen, observe(cluster, known))
        assert metric(cluster, "archive_fetches") > 0, "no page was read"
        for before, after in zip(exported, exports(cluster, known, "archived")):
            assert any(before.values()), "an export is empty"
            for name, lines in before.items():
                assert after[name][: len(lines)] == lines, f"the export of {name} has changed"
        release.compare("archived and continued", release.read("continued.jsonl"), use_stored_state(cluster, known))
        resume_workers(cluster, "--history-stores", ",".join(history_stores(cluster)))
        backup = cluster.worker("backup", "create", *store).split()[0]
        kept = texts(cluster, room)
        # An erasure brings a page back, so the room's later pages must be left out.
        erased = list(kept)[10:40:10]
        change(cluster, "olga", "EraseMessages", room=room, seqs=erased, ground="request 94")
        kept = {seq: text for seq, text in kept.items() if seq not in erased}
        assert texts(cluster, room) == kept, "the erasure has removed other messages, or not all of its own"
        cluster.worker("backup", "create", *store)
    check_restore(cluster, folder / "archived", backup, room, kept)


def check_restore(old: Cluster, store: pathlib.Path, backup: str, room: str, kept: dict[str, str]) -> None:
    """Restores a backup from before the erasure, which must be repeated."""
    stores = history_stores(old)
    setting = "--node-setting", f"history_stores = {stores}"
    cluster = Cluster(old.hansard, old.folder / "restored", *OPTIONS, "--no-search", *setting)
    (cluster.data / "dev").mkdir(parents=True)
    key = shutil.copy(old.data / "dev/cluster.key", cluster.data / "dev")
    common = "--cluster-key", key, "--history-stores", ",".join(stores)
    cluster.run("backup", "verify", "--store", store, "--scratch", cluster.folder, *common)
    target = "--by", "Ann Smith", "--by", "Bob Jones", "--name", "node1", "--site", "boston"
    cluster.run("backup", "restore", "--store", store, "--id", backup, "--data", cluster.data / "node1", *target, *common)
    with cluster:
        assert texts(cluster, room) == kept, "the restored room differs"
        assert metric(cluster, "archive_fetches") > 0, "the restored cluster has read no page"
        (node,) = cluster.ready["nodes"]
        eventually("the new node has a signing key", lambda: f"/node/{node['id']}" in cluster.worker("audit", "keys"))
        (cluster.folder / "keys").write_text(cluster.worker("audit", "keys"))
        cluster.worker("worker", "export", "--folder", cluster.folder / "export")
    known = "--known", old.folder / "witness-of-the-release", "--known", cluster.folder / "keys"
    cluster.run("audit", "verify", cluster.folder / "export", *known)


PARTS = [check_archive]
