#!/usr/bin/env -S python3 -B
"""Opens what 60b0943 has stored, and compares what is seen of it with what was seen then.

    check_60b0943.py HANSARD             its data, backups and exports
    check_60b0943.py HANSARD PROGRAM     the program of 60b0943 uses the servers of today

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
    """Twice: what the first start has written anew is read by the second, and requests that were made again between them had no effect."""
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
    """Requests of then have the answers that they had."""

    def answers():
        for number, asked in enumerate(read("requests.jsonl")):
            try:
                yield f"{number} {asked['method']}", cluster.call(asked["who"], asked["method"], **asked["body"])
            except Refused as refused:
                yield f"{number} {asked['method']}", {"refused": refused.reason}

    compare("requests that are made again", [(f"{number} {asked['method']}", asked["answer"]) for number, asked in enumerate(read("requests.jsonl"))], answers())


def go_on(cluster, folder):
    """Exports, witnesses, watchers and backups go on in what they have written then."""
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
    """The program of then uses today's servers, which have opened its data."""
    unpack("data", folder)
    unpack("files", folder)
    (folder / "files").rename(folder / "data/files")
    cluster = Cluster(hansard, folder)
    cluster.ids = read("data.json")[0]["ids"]
    with cluster:
        use(cluster, program, folder)


def use(cluster, program, folder):
    """Everyday commands, and what auditors do."""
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
        raise SystemExit(f"60b0943: its program sees {kinds} on today's servers")
    for arguments in (("thread", room, seq), ("pins", room), ("mentions",), ("unread",), ("room", "list"), ("room", "members", room), ("people", "find", "jones")):
        if not lines(*arguments, who="alice"):
            raise SystemExit(f"60b0943: its program sees nothing by {arguments}")
    eventually("its program finds what was said", lambda: lines("search", "yourself"))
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
    """A backup of then becomes a cluster in whose rooms all is as it was, and after it that it was restored."""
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
    """What has left a cluster of then is verified, and so is the folder of a node that is stopped."""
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
    said = "its program works" if program else "its data, backup and exports are whole, and people see in them what they saw then"
    print(f"60b0943: {said}")


main()
