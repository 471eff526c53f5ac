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
from observer import CASE, Cluster, Refused, eventually, observe, observe_rooms, query_runner

RELEASE = pathlib.Path(__file__).resolve().parent / "60b0943"
release = Release(RELEASE)
read, unpack, compare = release.read, release.unpack, release.compare


def check_data(hansard, folder, name):
    """Starts the cluster twice. The second start reads what the first one rewrote, and shows that the repeated requests
    had no effect.
    """
    unpack(name, folder)
    unpack("files", folder)
    (folder / "files").rename(folder / "data/files")
    (known,), then = read(f"{name}.json"), read(f"{name}.jsonl")
    cluster = Cluster(hansard, folder)
    cluster.ids = known.get("ids", {})
    observe_all = lambda: observe(cluster, known) if cluster.ids else (response for caller in ("alice", "bob") for response in observe_rooms(caller, known["rooms"], query_runner(cluster, {})))
    for start in ("first", "second"):
        with cluster:
            compare(f"{name}, {start} start", then, observe_all())
            if name == "data" and start == "first":
                repeat_requests(cluster)
                if not past(known["until"]):
                    cluster.call(known["bot"], "GetAccount")
            if name == "data" and start == "second":
                resume_workers(cluster, folder)


def repeat_requests(cluster):
    """Checks that each repeated request gets its original response."""

    def responses():
        for number, request in enumerate(read("requests.jsonl")):
            try:
                yield f"{number} {request['method']}", cluster.call(request["who"], request["method"], **request["body"])
            except Refused as refused:
                yield f"{number} {request['method']}", {"refused": refused.reason}

    compare("repeated requests", [(f"{number} {request['method']}", request["answer"]) for number, request in enumerate(read("requests.jsonl"))], responses())


def resume_workers(cluster, folder):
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


def check_old_cli(hansard, program, folder):
    """Checks that the release's own CLI works with today's servers, which run on its data."""
    unpack("data", folder)
    unpack("files", folder)
    (folder / "files").rename(folder / "data/files")
    cluster = Cluster(hansard, folder)
    cluster.ids = read("data.json")[0]["ids"]
    with cluster:
        run_old_cli(cluster, program, folder)


def run_old_cli(cluster, program, folder):
    """Runs everyday commands and audit commands with the old CLI."""
    older = Cluster(cluster.hansard, folder, cli=program)
    older.ready = cluster.ready
    lines = lambda *arguments, caller="bob": older.lines(caller, *arguments)
    room = lines("room", "create", "by an older program")[0]["id"]
    lines("room", "invite", room, "alice")
    lines("room", "topic", room, "everyday commands")
    seq = lines("send", room, "hello", "--mention", "alice")[0]["seq"]
    lines("send", room, "with a file", "--file", str(RELEASE / "seen/data.json"))
    lines("edit", room, seq, "hello, all")
    lines("react", room, seq, "👍")
    lines("reply", room, seq, "hello yourself", caller="alice")
    lines("pin", room, seq)
    lines("read", room, seq, caller="alice")
    kinds = [event["kind"] for event in lines("history", room, "--after", "0") if "kind" in event]
    expected = ["room_created", "invited", "topic", "message", "message", "edit", "reaction", "message", "pinned"]
    if [kind for kind in kinds if kind != "file_judged"] != expected:
        raise SystemExit(f"60b0943: its CLI sees {kinds} on today's servers")
    for arguments in (("thread", room, seq), ("pins", room), ("mentions",), ("unread",), ("room", "list"), ("room", "members", room), ("people", "find", "jones")):
        if not lines(*arguments, caller="alice"):
            raise SystemExit(f"60b0943: its CLI shows nothing for {arguments}")
    eventually("the old CLI finds the message", lambda: lines("search", "yourself"))
    downloaded = folder / "got"
    older.run("file", "get", room, str(int(seq) + 1), "--to", downloaded, caller="alice")
    assert downloaded.read_bytes() == (RELEASE / "seen/data.json").read_bytes()
    older.run("cluster", "status", caller="alice")
    older.run("worker", "export", "--folder", folder / "exported", "--config", cluster.data / "dev/worker.toml")
    access = ("--case", CASE, "--reason", "production")
    older.run("audit", "export", "--collection", "The offer", "--folder", folder / "offer", *access, caller="rita")
    for name in ("exported", "offer"):
        older.run("audit", "verify", folder / name)


def check_restore(hansard, folder):
    """Checks that the restored backup has the same histories. Each room also gets a final entry for the restore."""
    unpack("backup", folder)
    (known,), then = read("data.json"), read("data.jsonl")
    cluster = Cluster(hansard, folder)
    cluster.ids = known["ids"]
    cluster.run("backup", "verify", "--store", folder / "backup", "--scratch", folder)
    arguments = ["--by", "Ann Smith", "--by", "Bob Jones", "--name", "node1", "--site", "boston"]
    cluster.run("backup", "restore", "--store", folder / "backup", "--data", cluster.data / "node1", *arguments)
    histories = [(name, response) for name, response in then if "ListHistory" in name and "events" in response and not name.startswith(("dana", "ivan"))]
    with cluster:
        now = {}
        for name, response in histories:
            caller, method, room_name = name.split()
            now[name] = query_runner(cluster, {})(caller, method, room_name, room=known["rooms"][room_name], pageSize=1000)[1]
    events = lambda response, count: {"events": response.get("events", [])[:count]}
    expected = [(name, events(response, None)) for name, response in histories]
    compare("restored from a backup", expected, {name: events(now[name], len(response["events"])) for name, response in expected})


def check_evidence(hansard, folder):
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
    with tempfile.TemporaryDirectory(prefix="hansard-compat") as scratch:
        scratch = pathlib.Path(scratch)
        try:
            if program:
                check_old_cli(hansard, program[0], scratch / "commands")
            else:
                check_evidence(hansard, scratch / "proved")
                for name in ("data", "sealed", "raised"):
                    check_data(hansard, scratch / name, name)
                check_restore(hansard, scratch / "restored")
        except Refused as refused:
            raise SystemExit(f"60b0943: {refused}") from refused
    summary = "its CLI works" if program else "its data, backup and exports verify, and responses are unchanged"
    print(f"60b0943: {summary}")


main()
