#!/usr/bin/env -S python3 -B
"""Opens the data that release 1be1dfa stored, and compares today's responses with the recorded ones.

    check_1be1dfa.py HANSARD             check its data, backups and exports
    check_1be1dfa.py HANSARD PROGRAM     check that its CLI and Python SDK work with today's servers

compare.py says which differences are allowed.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

import check_5bf2861 as earlier
from compare import Release
from observer import Cluster, Refused
from observer_1be1dfa import MAIN, OFFICES, observe_level_4, observe_offices, observe_users, use_stored_state

HERE = pathlib.Path(__file__).resolve().parent
release = Release(HERE / "1be1dfa", strict=True)
read, unpack, compare = release.read, release.unpack, release.compare


def check_data(hansard, folder):
    """Starts twice: the first start replays the log of a killed node, and the second reads what the first one rewrote."""
    for name in ("data", "evidence", "backup"):
        unpack(name, folder)
    (known,), evidence = read("data.json"), folder / "evidence"
    cluster, key = Cluster(hansard, folder, *MAIN, "--no-push"), ("--cluster-key", folder / "backup/cluster.key")
    cluster.ids = known["ids"]
    for name in ("export", "person", "offer", "witness"):
        cluster.run("audit", "verify", evidence / name, "--known", evidence / "keys")
    with cluster:
        compare_responses(cluster, known, "first start")
        earlier.repeat_requests(release, cluster)
    cluster.run("audit", "verify", cluster.data / "node1", "--known", evidence / "witness", *key)
    with cluster:
        compare_responses(cluster, known, "second start")
        compare("continued", read("continued.jsonl"), use_stored_state(cluster, known))
        resume_workers(cluster)


def resume_workers(cluster, *drill_options):
    """Checks that exports, witnesses, watchers and backups resume from the state that the release wrote."""
    folder, evidence = cluster.folder, cluster.folder / "evidence"
    key = ("--cluster-key", folder / "backup/cluster.key")
    cluster.worker("worker", "export", "--folder", evidence / "export", "--format", "eml,html,rsmf", "--files", cluster.data / "files")
    cluster.worker("worker", "witness", "--folder", evidence / "witness", "--once")
    cluster.worker("audit", "watch", "--state", evidence / "watched", "--once")
    cluster.run("audit", "verify", evidence / "export", *(f"--known={evidence / name}" for name in ("keys", "witness", "watched")))
    for part in ("0/2", "1/2"):
        cluster.worker("backup", "create", "--store", folder / "backup/parts", "--part", part)
    cluster.run("backup", "verify", "--store", folder / "backup/parts", "--scratch", folder, *key, *drill_options)


def compare_responses(cluster, known, when):
    earlier.compare_responses(release, cluster, known, when)
    compare(f"{when}, level 4", read("level4.jsonl"), observe_level_4(cluster, known))


def check_old_programs(hansard, folder):
    for name in ("data", "sdk"):
        unpack(name, folder)
    # A script's own directory comes first in the search path, so it imports the release's SDK.
    program = shutil.copy(release.folder / "sdk_program.py", folder / "sdk")
    with Cluster(hansard, folder, *MAIN, "--no-push", "--no-search") as cluster:
        earlier.run_old_cli(cluster, sys.argv[2])
        settings = {"HANSARD_URL": cluster.url, "HANSARD_TOKEN": cluster.token("uma"), "OTHER_TOKEN": cluster.token("zack")}
        subprocess.run([HERE / "../../sdk/python/run.sh", "exec", program], env=os.environ | settings, check=True)


def check_restore(hansard, folder):
    """The undivided backup verifies, and the backup in parts becomes a cluster. Both are encrypted, and have incremental backups."""
    unpack("backup", folder)
    (known,), cluster = read("data.json"), Cluster(hansard, folder, *MAIN, "--no-push", "--no-search")
    cluster.ids = known["ids"]
    (cluster.data / "dev").mkdir(parents=True)
    key = ("--cluster-key", shutil.copy(folder / "backup/cluster.key", cluster.data / "dev"))
    cluster.run("backup", "verify", "--store", folder / "backup/whole", "--scratch", folder, *key)
    by = ["--by", "Ann Smith", "--by", "Bob Jones", "--name", "node1", "--site", "boston"]
    cluster.run("backup", "restore", "--store", folder / "backup/parts", "--data", cluster.data / "node1", *by, *key)
    with cluster:
        now = dict(observe_users(cluster, known))
    # A restore adds an entry to each room, and revokes the secrets of webhooks.
    methods = ("ListHistory", "ListSaved", "ListMembers", "ListPins", "ListDrafts", "GetPeople", "ListImports", "shards", "history")
    then = [(name, old) for name, old in read("level4.jsonl") if name in now and name.split()[1] in methods]
    then = [(name, {"events": old["events"]} if "events" in old else old) for name, old in then]
    compare("restored from the backup", then, now, grows=("ListHistory",))


def check_offices(hansard, folder):
    """A confined shard with a file and a backup, a shard that was added for an office, and strict mode."""
    unpack("offices", folder)
    unpack("offices-evidence", folder)
    (known,), evidence, cluster = read("offices.json"), folder / "evidence", Cluster(hansard, folder, *OFFICES)
    cluster.ids = known["ids"]
    cluster.run("audit", "verify", evidence / "export", "--known", evidence / "keys")
    cluster.run("backup", "verify", "--store", evidence / "backup", "--scratch", folder, "--site", "boston")
    with cluster:
        compare("offices", read("offices.jsonl"), observe_offices(cluster, known))
        for number, room in enumerate(known["rooms"].values()):
            cluster.call("ruth", "SendMessage", at="bangalore", requestId=f"{1000 + number:032x}", room=room, text="with a later release")
        cluster.run("worker", "export", "--folder", evidence / "export", "--config", cluster.data / "dev/worker-boston.toml")
    cluster.run("audit", "verify", evidence / "export", "--known", evidence / "keys")


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        raise SystemExit(__doc__)
    for part in [check_old_programs] if sys.argv[2:] else [check_data, check_restore, check_offices]:
        with tempfile.TemporaryDirectory(prefix="hansard-compat") as scratch:
            try:
                part(sys.argv[1], pathlib.Path(scratch))
            except Refused as refused:
                raise SystemExit(f"1be1dfa, {part.__name__}: {refused}") from refused
    print("1be1dfa:", "its CLI and Python SDK work" if sys.argv[2:] else f"{release.compared} responses are unchanged")
