#!/usr/bin/env python3
"""Checks backups, erasure and the repair of stored data on real clusters. See docs/contribute/testing.md."""

# Promise backups-restore: A chain survives traffic, erasure and damaged replicas, and includes the attachments.

import argparse
import concurrent.futures
import contextlib
import datetime
import json
import os
import pathlib
import shutil
import sys
import tempfile
import time
import traceback

import damage
from fixture import Fixture, Refused, wait

# Exit statuses.
REFUSED, NOT_FOUND, UNREACHABLE = 3, 6, 7


def shards_with_rows(cluster):
    return sum("rows" in shard for shard in cluster.newest_manifest()["shards"].values())


def traffic_does_not_break_a_chain(cluster):
    cluster.backup("create")
    entries = 0
    while entries < 11_500:
        entries += cluster.load("--rooms=1", "--publishers=1", "--inflight=1", "--seconds=4")
    cluster.backup("create")
    assert shards_with_rows(cluster) == 0


def metrics_show_each_cache(cluster):
    before = cluster.metric("shard_caches_bytes")
    cluster.preload(100, 100)
    assert cluster.metric("shard_caches_bytes") >= before + 100 * 200
    assert all(cluster.metric(f"{cache}_bytes") > 0 for cache in ("block_cache", "write_buffer", "log_cache"))


def scrub_leaves_time_for_a_backup(cluster):
    room = cluster.room()
    cluster.backup("create")
    cluster.erase(room, cluster.send(room, "erase me"))
    wait("the scrub to run for a while", lambda: cluster.metric("erasure_age_seconds") > 13, pause=0.5)
    cluster.backup("create")
    assert shards_with_rows(cluster) == 0


def gap_in_one_log_copies_only_that_shard_again(cluster):
    room = cluster.room()

    def is_gap_in_some_shards_only():
        before = cluster.newest_manifest()["shards"]
        cluster.erase(room, cluster.send(room, "erase me"))
        wait("the scrub to start", lambda: cluster.metric("erasure_age_seconds"))
        wait("the scrub to end", lambda: not cluster.metric("erasure_age_seconds"))
        assert "has a gap" in cluster.backup("create")
        # The erasure is also recorded in `meta`, and the first room shard stores the backup's cursor for `meta`.
        after = cluster.newest_manifest()["shards"]
        idle = [shard for name, shard in after.items() if shard["index"] == before[name]["index"]]
        assert not any("rows" in shard for shard in idle), after
        return idle and shards_with_rows(cluster)

    cluster.backup("create")
    assert cluster.metric("backup_gaps") == 0
    # In its first seconds, a cluster writes to every shard.
    wait("a backup that continues the idle shards", is_gap_in_some_shards_only, 60)
    assert cluster.metric("backup_gaps") > 0
    in_gap = datetime.datetime.fromisoformat(cluster.newest_manifest()["until"]) - datetime.timedelta(seconds=1)
    cluster.send(room, "later")
    cluster.backup("create")
    assert shards_with_rows(cluster) == 0 and "is valid" in cluster.backup("verify")
    assert "has a gap" in cluster.backup("restore", f"--moment={in_gap.isoformat()}", status=NOT_FOUND)


def attachments_are_copied_verified_restored_and_erased(cluster):
    room, live, copy = cluster.room(), cluster.file_store(), cluster.store / "attachments"

    def upload():
        return [cluster.upload("alice", "plan.bin", os.urandom(100_000))]

    def parts(store):
        return {path.relative_to(store): path.read_bytes() for path in store.glob("files/*/0*")}

    first = cluster.send(room, "first", files=upload())
    cluster.backup("create")
    assert "does not contain 1 attachments" in cluster.backup("verify")
    assert "lacks attachments" in cluster.backup("create", f"--files={cluster.data}/dev", status=UNREACHABLE)
    cluster.backup("create", f"--files={live}")
    (erased,) = parts(copy)

    cluster.set_token(
        "approver", cluster.command("token", "issue", "--subject=bea", "--role=operator", "--data", cluster.data)
    )
    cluster.id("approver")
    policy = '[[content]]\nname = "Deals"\nwords = ["merger"]\nanswer = "hold"'
    cluster.call("approver", "ConfirmAct", id=cluster.call("alice", "ProposePolicy", text=policy)["act"]["id"])
    cluster.settle()
    with contextlib.suppress(Refused):
        cluster.call("alice", "SendMessage", room=room, text="merger", files=upload())
    tomorrow = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=1)
    cluster.call("alice", "ScheduleMessage", room=room, text="later", files=upload(), sendAt=tomorrow.isoformat())
    cluster.backup("create", f"--files={live}")
    assert "verified 3 attachments" in cluster.backup("verify")
    cluster.backup("restore", f"--files={cluster.data}/new-files")
    assert parts(cluster.data / "new-files") == parts(live)

    (copy / erased).write_bytes((copy / erased).read_bytes()[::-1])
    assert str(erased.parent) in cluster.backup("verify", status=REFUSED)
    assert "lacks 1 attachments" in cluster.backup("restore", f"--files={cluster.data}/other-files")
    shutil.rmtree(copy / erased.parent)
    cluster.backup("create", "--full", f"--files={live}")
    cluster.backup("verify")

    cluster.erase(room, first)
    cluster.backup("create", "--full", "--keep=30d", f"--files={live}")
    assert erased in parts(copy), "a kept backup still has the message"
    staged = min(cluster.store.glob("2*/2*")) / "rows-000001#1"
    staged.write_text("erased text")
    for path in cluster.store.glob("2*/*/*"):
        os.utime(path, (time.time() - 60 * 86_400,) * 2)
    cluster.backup("create", "--keep=30d", f"--files={live}")
    assert erased not in parts(copy) and not staged.exists()
    assert "verified 2 attachments" in cluster.backup("verify")


def room_export_has_the_same_entries_as_a_full_export(cluster):
    room = cluster.room()
    cluster.send(room, "before")
    cluster.load("--preload-messages=17000", "--preload-rooms=4", "--rooms=1", "--seconds=1", "--rate=4")
    cluster.attempt("bob", "SendMessage", room=room, text="refused")
    cluster.send(room, "after")

    def lines(export):
        return [
            line
            for path in export.folder.glob("*.jsonl")
            for line in path.read_text().splitlines()
            if json.loads(line).get("room") == room
        ]

    export = cluster.export(f"--rooms={room}")
    assert len(lines(export)) >= 3 and lines(export) == lines(cluster.export())
    cluster.command("audit", "verify", export.folder)


def jobs_do_not_read_the_history(cluster):
    room, files = cluster.room(), f"--files={cluster.file_store()}"
    seq = cluster.send(room, "old", files=[cluster.upload("alice", "plan.txt", b"plan")])
    direct = cluster.call("carol", "OpenDirectRoom", person=cluster.id("alice"))["room"]["id"]
    cluster.send(direct, "for Carol")
    cluster.preload(20_000, 4)
    cluster.backup("create")

    def bytes_read(job):
        before = cluster.metric("state_read_bytes")
        job()
        return cluster.metric("state_read_bytes") - before

    def export_user():
        assert b"for Carol" in cluster.export(f"--person={cluster.id('carol')}").everything

    jobs = {
        "room export": lambda: cluster.export(f"--rooms={room}"),
        "user export": export_user,
        "first backup of attachments": lambda: cluster.backup("create", files),
        "erasure": lambda: cluster.erase(room, seq),
    }
    costs, history = {name: bytes_read(job) for name, job in jobs.items()}, bytes_read(cluster.export)
    assert max(costs.values()) < history / 10, (costs, history)


SCENARIOS = {
    **damage.SCENARIOS,
    jobs_do_not_read_the_history: {},
    traffic_does_not_break_a_chain: {},
    metrics_show_each_cache: {},
    scrub_leaves_time_for_a_backup: {"forget_within_s": 120},
    gap_in_one_log_copies_only_that_shard_again: {"shards": 3, "forget_within_s": 10},
    attachments_are_copied_verified_restored_and_erased: {},
    room_export_has_the_same_entries_as_a_full_export: {},
}


def run(hansard, scenario):
    failure = ""
    with tempfile.TemporaryDirectory() as data, Fixture(hansard, pathlib.Path(data), **SCENARIOS[scenario]) as cluster:
        try:
            scenario(cluster)
        except (AssertionError, LookupError, OSError, Refused, ValueError):
            failure = traceback.format_exc()
    print(f"test {scenario.__name__} ... {'FAILED' if failure else 'ok'}\n{failure}".strip(), flush=True)
    return failure


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("hansard", type=pathlib.Path)
    parser.add_argument("name", nargs="?", default="", help="run only the scenarios whose names contain this")
    options = parser.parse_args()
    chosen = [scenario for scenario in SCENARIOS if options.name in scenario.__name__]
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        failures = list(pool.map(lambda scenario: run(options.hansard, scenario), chosen))
    return any(failures)


if __name__ == "__main__":
    sys.exit(main())
