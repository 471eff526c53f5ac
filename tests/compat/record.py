#!/usr/bin/env -S python3 -B
"""Records a release's data and what its users see, for check.py. Run it once per release: record.py HANSARD NAME"""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile

from cluster import Cluster

HERE = pathlib.Path(__file__).resolve().parent
REQUEST = "0123456789abcdef0123456789abcdef"
# Files that the cluster re-creates when it starts.
EXCLUDED = ("data/logs", "data/dev/control.sock", "data/dev/lock", "data/dev/pids.json", "data/*/BALLAST")


def populate(cluster):
    """Performs each kind of user action. Returns the rooms, and a request to repeat."""

    def run(caller, *arguments):
        (response,) = cluster.run(caller, *arguments)
        return response

    general = run("alice", "room", "create", "general")["id"]
    team = run("alice", "room", "create", "Équipe d'été 東京")["id"]
    run("alice", "room", "invite", general, "bob")
    for number in range(40):
        run("alice", "send", general, f"alice {number}: naïve ☕ 日本語")
        run("bob", "send", general, f"bob {number}")
    run("bob", "edit", general, "4", "bob, corrected")
    run("bob", "redact", general, "6")
    cluster.run("bob", "read", general, "50")
    run("alice", "redact", general, "8")
    run("alice", "room", "topic", general, "what everybody should know")
    direct = run("alice", "dm", "bob")["id"]
    run("alice", "send", direct, "between us")
    text = "asked once"
    seq = run("alice", "send", "--request-id", REQUEST, direct, text)["seq"]
    run("alice", "room", "remove", general, "bob")
    run("alice", "room", "invite", team, "bob")
    run("alice", "send", team, "x" * 16384)
    run("alice", "send", general, "bob does not see this")
    return [general, team, direct], {"id": REQUEST, "room": direct, "text": text, "seq": str(seq)}


def pack(folder, archive):
    for pattern in EXCLUDED:
        for path in folder.glob(pattern):
            shutil.rmtree(path) if path.is_dir() else path.unlink()
    # Turn the zeros of preallocated files into holes, which take no space in the archive.
    subprocess.run(["cp", "-a", "--sparse=always", folder / "data", folder / "holes"], check=True)
    options = ["--sparse", "--owner=0", "--group=0", "--sort=name", "--transform=s/^holes/data/", "--xz"]
    subprocess.run(["tar", *options, "-C", folder, "-cf", archive, "holes"], check=True)


def main():
    if len(sys.argv) != 3:
        raise SystemExit(__doc__)
    release = HERE / sys.argv[2]
    recorded = release / "seen"
    recorded.mkdir(parents=True)
    with tempfile.TemporaryDirectory(prefix="hansard-compat", dir="/var/tmp") as folder:
        with Cluster(sys.argv[1], folder) as cluster:
            rooms, request = populate(cluster)
            (recorded / "rooms").write_text("\n".join(rooms) + "\n")
            (recorded / "request").write_text(json.dumps(request) + "\n")
            for name, lines in cluster.observe(rooms).items():
                text = [line if isinstance(line, str) else json.dumps(line, ensure_ascii=False) for line in lines]
                (recorded / name).write_text("\n".join(text) + "\n")
        pack(pathlib.Path(folder), release / "data.tar.xz")


main()
