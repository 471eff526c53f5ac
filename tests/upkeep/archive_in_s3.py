#!/usr/bin/env python3
"""Archives history in a locked bucket of a real S3 server, kills the server, erases a message and restores a backup."""

import argparse
import pathlib
import subprocess
import tempfile

from bucket import Bucket
from fixture import Fixture, wait
from old_reads import UNAVAILABLE, OldReads, Place, attempt

READER = "load-fill-0"


def archive(cluster: Fixture, bucket: Bucket) -> None:
    """Runs the backup worker until it has archived one object, which holds all history of so small a shard."""
    stores = f"--store={cluster.data}/scheduled", f"--history-stores={bucket.store}", "--history-store-is-redundant"
    options = f"--config={cluster.data}/dev/worker.toml", "--archive=0s", "--log=info"
    command = [cluster.hansard, "worker", "backup", *options, *stores]
    log = cluster.data / "logs/archive.log"
    with open(log, "wb") as output, subprocess.Popen(command, stdout=output, stderr=output) as worker:
        try:
            wait("an object to be archived", lambda: '"archived history"' in log.read_text())
        finally:
            worker.terminate()


def texts(cluster: Fixture, room: str) -> list[object]:
    error, events = attempt(cluster, Place(READER, room, 0))
    assert not error, error
    return [event["text"] for event in events if event.get("text")]


def check(hansard: pathlib.Path, folder: pathlib.Path, bucket: Bucket) -> None:
    settings = {"history_stores": f'["{bucket.store}"]'}
    with Fixture(hansard, folder / "old", **settings) as cluster:
        cluster.command("load", "fill", f"--ready-file={cluster.ready_file}", "--rooms=100", "--messages=3000")
        old = OldReads(cluster, [READER], 20, since="")
        first, second, *others = old.expected
        archive(cluster, bucket)
        assert old.read(cluster, first).result == "same"
        name, version = bucket.versions()[0]
        assert bucket.request("DELETE", f"/{name}", f"versionId={version}")[0] == 403, "the object is not locked"

        bucket.kill()
        assert old.read(cluster, second).result == UNAVAILABLE
        room = cluster.room()
        seq = cluster.send(room, "during the outage")
        assert cluster.call("alice", "ListHistory", room=room)["events"][-1]["seq"] == seq
        bucket.restart()
        wait("old history to return", lambda: old.read(cluster, second).result == "same")

        backup, kept = cluster.backup("create").split()[0], texts(cluster, first.room)
        cluster.erase(first.room, "3")
        del kept[1]
        assert texts(cluster, first.room) == kept
        cluster.backup("create")

    restored, stores = Fixture(hansard, folder / "restored", **settings), f"--history-stores={bucket.store}"
    restored.data.mkdir()
    cluster.backup("verify", stores)
    target = "--name=node1", "--site=boston", f"--data={restored.data}/node1", "--by=Ann", "--by=Ben"
    cluster.command("backup", "restore", f"--store={cluster.store}", f"--id={backup}", stores, *target)
    with restored:
        assert texts(restored, first.room) == kept, "the erasure was not repeated"
        assert {old.read(restored, place).result for place in others} == {"same"}
        assert restored.metric("archive_fetches") >= len(others)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("hansard", type=pathlib.Path)
    hansard = parser.parse_args().hansard
    with tempfile.TemporaryDirectory() as folder, Bucket(pathlib.Path(folder, "s3")) as bucket:
        check(hansard, pathlib.Path(folder), bucket)
    print("test archive_in_s3 ... ok")


if __name__ == "__main__":
    main()
