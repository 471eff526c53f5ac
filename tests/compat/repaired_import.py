#!/usr/bin/env python3
"""Imports an export with release 0.4.0. Then repairs that import with this release, and withdraws it.

Usage: repaired_import.py HANSARD RELEASED_HANSARD
"""

import json
import pathlib
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any

from cluster import TIMEOUT_SECONDS, Cluster

FLAGS = ("--nodes", "1", "--routers", "1", "--shards", "2", "--no-search", "--no-push")
START_S = 1_700_000_000
AGENDA = "Agenda\n\n_File not imported: plan.txt_"


def write(path: pathlib.Path, value: object) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps(value))


def write_export(export: pathlib.Path, members: list[str]) -> None:
    """Writes a private channel of these members, with a file, and a direct message of U1 and U2."""
    write(export / "users.json", [{"id": user, "team_id": "T1", "name": user} for user in ("U1", "U2", "U3")])
    write(export / "channels.json", [])
    write(export / "groups.json", [{"id": "G1", "name": "board", "creator": "U1", "members": members}])
    write(export / "dms.json", [{"id": "D1", "members": ["U1", "U2"]}])
    file = {"id": "F1", "name": "plan.txt", "size": 6, "url_private": "https://files.example.com/F1"}
    message = {"type": "message", "user": "U2", "ts": f"{START_S}.000100"}
    write(export / "board/2023-11-14.json", [message | {"text": "Agenda", "files": [file]}])
    write(export / "D1/2023-11-14.json", [message | {"text": "Lunch?"}])


def wait_until(what: str, is_done: Callable[[], bool]) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not is_done():
        assert time.monotonic() < deadline, what
        time.sleep(0.1)


def sign_in(cluster: Cluster, user: str, *options: str) -> None:
    command = [str(cluster.hansard), "token", "issue", "--data", str(cluster.data), "--subject", user, *options]
    cluster.ready["tokens"][user] = subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()
    cluster.run(user, "room", "list")


def approve(cluster: Cluster, number: str) -> None:
    sign_in(cluster, "olga", "--role", "operator")
    (approved,) = cluster.run("olga", "operator", "approve", number)
    assert isinstance(approved, dict), approved


def run_import(cluster: Cluster, export: pathlib.Path, matches: dict[str, str], *options: str) -> Any:
    for user in matches.values():
        sign_in(cluster, user)
    mapping = cluster.folder / "users.toml"
    mapping.write_text("".join(f'{user} = "{account}"\n' for user, account in matches.items()))
    arguments = (str(export), "--map", str(mapping), *options)
    approve(cluster, cluster.run("alice", "import", "request", *arguments)[0]["number"])
    (report,) = cluster.run("alice", "import", *arguments)
    assert report["finished"], report
    return report


def texts_by_room(cluster: Cluster, user: str) -> list[list[str]]:
    """Returns the imported texts that a user can read in each of their rooms that has any."""
    histories = [cluster.run(user, "history", room["id"], "--after", "0") for room in cluster.run(user, "room", "list")]
    texts = [[event["text"] for event in events if event.get("imported") and event.get("text")] for events in histories]
    return sorted(filter(None, texts))


def main(hansard: str, released: str, folder: pathlib.Path) -> None:
    export = folder / "export"
    write_export(export, ["U1", "U2", "U3"])
    with Cluster(released, folder, flags=FLAGS) as cluster:
        first = str(run_import(cluster, export, {"U1": "bob", "U3": "dave"})["import"])
        cluster.run("bob", "send", "board", "Written in Hansard")
        assert texts_by_room(cluster, "dave") == [[AGENDA]]
    with Cluster(hansard, folder, flags=FLAGS) as cluster:

        def is_upgraded() -> bool:
            cluster.run("alice", "cluster", "upgrade")
            (status,) = cluster.run("alice", "cluster", "status")
            return isinstance(status, dict) and int(status["level"]) >= 5

        wait_until("the feature level rises", is_upgraded)
        write_export(export, ["U1", "U2"])
        write(folder / "files/F1/plan.txt", "plan")
        matches = {"U1": "bob", "U2": "carol", "U3": "dave"}
        report = run_import(cluster, export, matches, "--files", str(folder / "files"))
        assert (report["removedMembers"], report["movedMessages"], report["files"]["added"]) == (1, 1, 1), report
        for user in ("bob", "carol"):
            assert texts_by_room(cluster, user) == [[AGENDA, "plan.txt"], ["Lunch?"]], user
        assert texts_by_room(cluster, "dave") == []

        approve(cluster, cluster.run("alice", "import", "withdraw", first)[0]["approvalRequest"])
        assert cluster.run("alice", "import", "withdraw", first)[0]["erased"] == 2
        assert texts_by_room(cluster, "carol") == [["Lunch?"], ["plan.txt"]]


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        main(sys.argv[1], sys.argv[2], pathlib.Path(temporary))
