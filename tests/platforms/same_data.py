#!/usr/bin/env -S python3 -B
"""Checks that two builds open each other's data, after clean stops and after crashes.

    same_data.py FIRST [WRAPPER…] SECOND

The builds take turns on one data directory. FIRST creates it, and so determines its feature level.
"""

import os
import pathlib
import re
import shlex
import signal
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "compat"))
from cluster import Cluster

# With one node, no other replica can repair what a build fails to read.
FLAGS = ("--nodes=1", "--routers=1", "--shards=1")


def take_turn(cluster, history, label):
    """Compares the room with what the last turn saw, sends more messages, and returns the new history."""
    read = ("history", "shared", "--after", "0")
    if history:
        assert cluster.run("alice", *read) == history, f"the history changed before {label}"
    else:
        cluster.run("alice", "room", "create", "shared")
    # Long texts are stored in blob files.
    texts = [f"{label} {'é' * length}" for length in (1, 100, 3000)]
    for text in texts:
        cluster.run("alice", "send", "shared", text)
    history = cluster.run("alice", *read)
    assert all(repr(text) in repr(history) for text in texts), f"{label} could not send: {history[-1:]}"
    return history


def main(first, *second):
    with tempfile.TemporaryDirectory(prefix="hansard-data") as folder:
        script = pathlib.Path(folder, "second")
        script.write_text(f'#!/bin/sh\nexec {shlex.join(second)} "$@"\n')
        script.chmod(0o755)
        history, versions = [], set()
        for turn, (program, crashes) in enumerate([(first, False), (script, False), (first, True), (script, True), (first, False)]):
            with Cluster(program, folder, flags=FLAGS) as cluster:
                history = take_turn(cluster, history, f"turn {turn}")
                for node in cluster.ready["nodes"] if crashes else []:
                    os.kill(node["pid"], signal.SIGKILL)
            state = cluster.data / "node1/state"
            assert list(state.glob("*.sst")), "RocksDB wrote no table"
            versions.add(re.search(r"RocksDB version: (\S+)", (state / "LOG").read_text())[1])
    print(f"same data: both builds read all {len(history)} entries, with RocksDB {' and '.join(sorted(versions))}")


if __name__ == "__main__":
    main(*sys.argv[1:])
