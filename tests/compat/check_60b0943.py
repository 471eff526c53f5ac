#!/usr/bin/env -S python3 -B
"""Opens the data that release 60b0943 stored, and compares today's responses with the recorded ones.

    check_60b0943.py HANSARD             check its data, backups and exports
    check_60b0943.py HANSARD PROGRAM     check that its CLI works with today's servers

compare.py says which differences are allowed.
"""

import pathlib
import sys
import tempfile

from compare import Release, past
from look import CASE, Cluster, Refused, asking, eventually, seen, seen_by

RELEASE = pathlib.Path(__file__).resolve().parent / "60b0943"
release = Release(RELEASE)
read, unpack, compare = release.read, release.unpack, release.compare


def opened(hansard, folder, name):
    """Starts the cluster twice. The second start reads what the first one rewrote, and shows that the repeated requests
    had no effect.
    """
    unpack(name, folder)
    unpack("files", folder)
    (folder / "files").rename(folder / "data/files")
    (known,), then = read(f"{name}.json"), read(f"{name}.jsonl")
    cluster = Cluster(hansard, folder)
    cluster.ids = known.get("ids", {})
    look = lambda: seen(cluster, known) if cluster.ids else (answer for who in ("alice", "bob") for answer in seen_by(who, known["rooms"], asking(cluster, {})))
    for start in ("first", "second"):
        with cluster:
            compare(f"{name}, {start} start", then, look())
            if name == "data" and start == "first":
                repeat(cluster)
                if not past(known["until"]):
                    cluster.call(known["bot"], "GetAccount")
            if name == "data" and start == "second":
                go_on(cluster, folder)


def repeat(cluster):
    """Checks that each repeated request gets its original response."""

    def answers():
        for number, asked in enumerate(read("requests.jsonl")):
            try:
                yield f"{number} {asked['method']}", cluster.call(asked["who"], asked["method"], **asked["body"])
            except Refused as refused:
                yield f"{number} {asked['method']}", {"refused": refused.reason}

    compare("repeated requests", [(f"{number} {asked['method']}", asked["answer"]) for number, asked in enumerate(read("requests.jsonl"))], answers())


def go_on(cluster, folder):
    """Checks that exports, witnesses, watchers and backups resume from the state that the old release wrote."""
    unpack("evidence", folder)
    unpack("backup", folder)
    evidence, backup = folder / "evidence", folder / "backup"
    cluster.worker("worker", "export", "--folder", evidence / "export", "--format", "eml,html,rsmf", "--files", cluster.data / "files")
    cluster.worker("worker", "witness", "--folder", evidence / "witness", "--once")
    cluster.worker("audit", "watch", "--state", evidence / "watched", "--once")
    for known in ("keys", "witness", "watched"):
        cluster.run("audit", "verify", evidence / "export", "--known", evidence / known)
    cluster.worker("backup", "create", "--store", backup)
    cluster.run("backup", "verify", "--store", backup, "--scratch", folder)


def commands(hansard, program, folder):
    """Checks that the release's own CLI works with today's servers, which run on its data."""
    unpack("data", folder)
    unpack("files", folder)
    (folder / "files").rename(folder / "data/files")
    cluster = Cluster(hansard, folder)
    cluster.ids = read("data.json")[0]["ids"]
    with cluster:
        use(cluster, program, folder)


def use(cluster, program, folder):
    """Runs everyday commands and audit commands with the old CLI."""
    older = Cluster(cluster.hansard, folder, commands=program)
    older.ready = cluster.ready
    lines = lambda *arguments, who="bob": older.lines(who, *arguments)
    room = lines("room", "create", "by an older program")[0]["id"]
    lines("room", "invite", room, "alice")
    lines("room", "topic", room, "everyday commands")
    seq = lines("send", room, "hello", "--mention", "alice")[0]["seq"]
    lines("send", room, "with a file", "--file", str(RELEASE / "seen/data.json"))
    lines("edit", room, seq, "hello, all")
    lines("react", room, seq, "👍")
    lines("reply", room, seq, "hello yourself", who="alice")
    lines("pin", room, seq)
    lines("read", room, seq, who="alice")
    kinds = [event["kind"] for event in lines("history", room, "--after", "0") if "kind" in event]
    expected = ["room_created", "invited", "topic", "message", "message", "edit", "reaction", "message", "pinned"]
    if [kind for kind in kinds if kind != "file_judged"] != expected:
        raise SystemExit(f"60b0943: its CLI sees {kinds} on today's servers")
    for arguments in (("thread", room, seq), ("pins", room), ("mentions",), ("unread",), ("room", "list"), ("room", "members", room), ("people", "find", "jones")):
        if not lines(*arguments, who="alice"):
            raise SystemExit(f"60b0943: its CLI shows nothing for {arguments}")
    eventually("the old CLI finds the message", lambda: lines("search", "yourself"))
    got = folder / "got"
    older.run("file", "get", room, str(int(seq) + 1), "--to", got, who="alice")
    assert got.read_bytes() == (RELEASE / "seen/data.json").read_bytes()
    older.run("cluster", "status", who="alice")
    older.run("worker", "export", "--folder", folder / "exported", "--config", cluster.data / "dev/worker.toml")
    look = ("--case", CASE, "--reason", "production")
    older.run("audit", "export", "--collection", "The offer", "--folder", folder / "offer", *look, who="rita")
    for name in ("exported", "offer"):
        older.run("audit", "verify", folder / name)


def restored(hansard, folder):
    """Checks that the restored backup has the same histories. Each room also gets a final entry for the restore."""
    unpack("backup", folder)
    (known,), then = read("data.json"), read("data.jsonl")
    cluster = Cluster(hansard, folder)
    cluster.ids = known["ids"]
    cluster.run("backup", "verify", "--store", folder / "backup", "--scratch", folder)
    by = ["--by", "Ann Smith", "--by", "Bob Jones", "--name", "node1", "--site", "boston"]
    cluster.run("backup", "restore", "--store", folder / "backup", "--data", cluster.data / "node1", *by)
    histories = [(name, answer) for name, answer in then if "ListHistory" in name and "events" in answer and not name.startswith(("dana", "ivan"))]
    with cluster:
        now = {}
        for name, answer in histories:
            who, method, called = name.split()
            now[name] = asking(cluster, {})(who, method, called, room=known["rooms"][called], pageSize=1000)[1]
    events = lambda answer, count: {"events": answer.get("events", [])[:count]}
    was = [(name, events(answer, None)) for name, answer in histories]
    compare("restored from a backup", was, {name: events(now[name], len(answer["events"])) for name, answer in was})


def proved(hansard, folder):
    """Verifies the release's exports, its witness's checkpoints, and the data directories of its stopped nodes."""
    unpack("evidence", folder)
    unpack("data", folder)
    evidence, cluster = folder / "evidence", Cluster(hansard, folder)
    for name in ("export", "person", "offer", "witness"):
        cluster.run("audit", "verify", evidence / name, "--known", evidence / "keys")
    for node in ("node1", "node2", "node3"):
        cluster.run("audit", "verify", cluster.data / node, "--known", evidence / "witness")


def main():
    if len(sys.argv) not in (2, 3):
        raise SystemExit(__doc__)
    hansard, *program = sys.argv[1:]
    with tempfile.TemporaryDirectory(prefix="hansard-compat") as place:
        place = pathlib.Path(place)
        try:
            if program:
                commands(hansard, program[0], place / "commands")
            else:
                proved(hansard, place / "proved")
                for name in ("data", "sealed", "raised"):
                    opened(hansard, place / name, name)
                restored(hansard, place / "restored")
        except Refused as refused:
            raise SystemExit(f"60b0943: {refused}") from refused
    said = "its CLI works" if program else "its data, backup and exports verify, and responses are unchanged"
    print(f"60b0943: {said}")


main()
