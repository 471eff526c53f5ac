#!/usr/bin/env -S python3 -B
"""Measures what archived history costs, and prints the table of docs/load-test/performance.md.

The history is built in periods on one node, with its clock set back. Each period adds the same number of messages to
the same rooms, and is archived 98 days later, so that its request ids expire too. At each of the given sizes, the
recent history is one more period. Run this on an otherwise idle machine.
"""

import argparse
import contextlib
import json
import math
import os
import pathlib
import random
import shutil
import statistics
import sys
import time
import urllib.request
from collections.abc import Callable, Iterator
from unittest import mock

from bench_archive import back_up, size_of
from bench_cluster import Cluster, dev_cluster, run, scratch

# History is archived in whole weeks, once they are 90 days old.
PERIOD_DAYS = 98
# A compaction has ended when nothing has changed for this long.
QUIET_SECONDS = 15
# Nodes compact archived tables when archiving has paused for this long.
COMPACTION_DELAY_SECONDS = 300
MAX_PASS_SECONDS = 3_600
SAMPLED_READS = 100
PAGE_SIZE = 50
Figures = dict[str, float]


def clock(days_ago: int) -> contextlib.AbstractContextManager[object]:
    (library,) = pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1")
    variables = {"LD_PRELOAD": str(library), "FAKETIME": f"-{days_ago}d", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
    return mock.patch.dict(os.environ, variables)


def metric(cluster: Cluster, name: str) -> float:
    with urllib.request.urlopen(json.loads(cluster.ready_file.read_text())["nodes"][0]["metrics"]) as page:
        return sum(float(line.split()[-1]) for line in page if line.startswith(f"hansard_{name}".encode()))


def wait_until_steady(value: Callable[[], object]) -> None:
    last, since = value(), time.monotonic()
    while time.monotonic() < since + QUIET_SECONDS:
        time.sleep(1)
        if (now := value()) != last:
            last, since = now, time.monotonic()


def wait_for_pass(cluster: Cluster) -> None:
    """The metric is the node's start time until its first pass has succeeded."""
    name, deadline = "worker_archive_last_success_timestamp_seconds", time.monotonic() + MAX_PASS_SECONDS
    started = metric(cluster, name)
    while metric(cluster, name) == started and time.monotonic() < deadline:
        time.sleep(0.5)


def tables(node: pathlib.Path) -> dict[str, int]:
    """Returns the sizes of the database's data files, without its logs."""
    files: dict[str, int] = {}
    for path in (node / "state").iterdir():
        with contextlib.suppress(FileNotFoundError):
            files |= {path.name: path.stat().st_size} if path.suffix in (".sst", ".blob") else {}
    return files


class Benchmark:
    def __init__(self, options: argparse.Namespace, folder: pathlib.Path) -> None:
        self.options, self.hansard, self.folder = options, options.hansard, folder
        self.store = folder / "history"

    def cluster(self, name: str, *flags: str) -> contextlib.AbstractContextManager[Cluster]:
        (self.folder / name).mkdir(exist_ok=True)
        workers = "--no-search", "--no-files", "--no-push", "--no-webhooks"
        setting = f'--node-setting=history_stores = ["{self.store}"]'
        return dev_cluster(self.hansard, self.folder / name, *workers, "--for-load-tests", setting, *flags)

    def main_cluster(self, *flags: str) -> contextlib.AbstractContextManager[Cluster]:
        return self.cluster("main", "--nodes=1", f"--shards={self.options.shards}", *flags)

    def call(self, cluster: Cluster, token: str, *command: str) -> tuple[str, float]:
        router = json.loads(cluster.ready_file.read_text())["routers"][0]["grpc"]
        return run(self.hansard, *command, f"--router={router}", f"--token={token}", "--output=json")

    def token(self, cluster: Cluster, subject: str, *flags: str) -> str:
        return run(self.hansard, "token", "issue", f"--subject={subject}", f"--data={cluster.data}", *flags)[0].strip()

    def trust_clocks(self) -> None:
        """Accepts the jump of the clock, because request ids expire only by the trusted time."""
        with self.main_cluster() as cluster:
            requester, approver = (self.token(cluster, name, "--role=operator") for name in ("alice", "bea"))
            self.call(cluster, approver, "room", "list")
            request = json.loads(self.call(cluster, requester, "operator", "trust-clocks")[0])
            self.call(cluster, approver, "operator", "approve", request["id"])

    def archive(self, is_measured: bool) -> Figures:
        """Archives the last period. The node makes a pass when it starts."""
        self.trust_clocks()
        before, settings = size_of(self.store), ('archive = "on"', "history_store_is_redundant = true")
        with self.main_cluster(*(f"--node-setting={setting}" for setting in settings)) as cluster:
            started = time.monotonic()
            wait_for_pass(cluster)
            seconds = time.monotonic() - started
            if size_of(self.store) - before < self.options.period * 100:
                sys.exit(f"bench: a period was not archived\n{(cluster.data / 'logs/node1.log').read_text()[-2000:]}")
            if is_measured:
                time.sleep(COMPACTION_DELAY_SECONDS)
                wait_until_steady(lambda: tables(cluster.data / "node1"))
        return {"state": sum(tables(cluster.data / "node1").values()), "store": size_of(self.store), "pass": seconds}

    def fill(self) -> None:
        with self.main_cluster() as cluster:
            sizes = f"--messages={self.options.period}", f"--rooms={self.options.rooms}"
            run(self.hansard, "load", "fill", f"--ready-file={cluster.ready_file}", *sizes)

    def store_requests(self, cluster: Cluster, archived: int) -> Iterator[float]:
        """Reads archived messages of different rooms, so that no page is cached."""
        token = self.token(cluster, "load-fill-0")
        rooms = [json.loads(line)["id"] for line in self.call(cluster, token, "room", "list")[0].splitlines()]
        for room in rooms[:SAMPLED_READS]:
            after = random.randint(1, max(1, archived // self.options.rooms - PAGE_SIZE))
            before = metric(cluster, "node_archive_fetches")
            page, _ = self.call(cluster, token, "history", room, f"--after={after}", f"--limit={PAGE_SIZE}")
            if len(page.splitlines()) != PAGE_SIZE:
                sys.exit(f"bench: room {room} lacks messages after seq {after}")
            yield metric(cluster, "node_archive_fetches") - before

    def replace_node(self, cluster: Cluster) -> float:
        """Replaces a node as docs/operate/replace-node.md describes, once all three nodes have every shard."""
        token = self.token(cluster, "alice", "--role=operator")

        def voters() -> set[int]:
            return {len(it["voters"]) for it in json.loads(self.call(cluster, token, "cluster", "status")[0])["shards"]}

        deadline = time.monotonic() + 3_600
        while voters() != {3}:
            if time.monotonic() > deadline:
                sys.exit("bench: the restored cluster was not replicated")
            time.sleep(1)
        run(self.hansard, "dev", "kill", "node3", f"--data={cluster.data}")
        shutil.rmtree(cluster.data / "node3")
        run(self.hansard, "dev", "restart", "node3", f"--data={cluster.data}")
        return self.call(cluster, token, "cluster", "replace", "node3")[1]

    def operations(self, archived: int) -> Figures:
        backups, restored = self.folder / "backups", self.folder / "restored"
        with self.main_cluster() as cluster:
            requests = list(self.store_requests(cluster, archived))
            figures = {"mean requests": statistics.mean(requests), "most requests": max(requests)}
            figures |= {"backup": back_up(self.hansard, cluster, backups), "backup bytes": size_of(backups)}
        (restored / "data").mkdir(parents=True)
        target = f"--data={restored}/data/node1", "--name=node1", "--site=boston", "--by=Ann", "--by=Ben"
        sources = f"--store={backups}", f"--history-stores={self.store}"
        figures["restore"] = run(self.hansard, "backup", "restore", *sources, *target)[1]
        shutil.rmtree(backups)
        with self.cluster("restored", "--nodes=3") as cluster:
            figures["replacement"] = self.replace_node(cluster)
        figures["replacement bytes"] = sum(tables(cluster.data / "node3").values())
        shutil.rmtree(restored)
        return figures

    def resume(self, progress: pathlib.Path) -> tuple[int, dict[int, Figures]]:
        """Returns the number of periods that an earlier run has stored, and its results."""
        if not progress.exists():
            if any(self.folder.iterdir()):
                sys.exit(f"bench: {self.folder} has other files, or those of an interrupted run; use an empty directory")
            self.store.mkdir()
            return 0, {}
        saved = json.loads(progress.read_text())
        if saved["layout"] != self.layout():
            sys.exit(f"bench: continue with the same largest size, period, rooms and shards: {saved['layout']}")
        return saved["periods"], {int(size): figures for size, figures in saved["results"].items()}

    def layout(self) -> list[int]:
        return [max(self.options.archived), self.options.period, self.options.rooms, self.options.shards]

    def run(self) -> None:
        progress, periods = self.folder / "progress.json", max(self.options.archived) // self.options.period
        (first, results), started = self.resume(progress), time.monotonic()
        for number in range(first, periods + 1):
            if time.monotonic() - started > self.options.minutes * 60:
                sys.exit("bench: the time is up; run the same command again to continue")
            # A period that is interrupted has an unknown number of messages.
            progress.unlink(missing_ok=True)
            archived = number * self.options.period
            is_measured = archived in self.options.archived
            with clock((periods - number) * PERIOD_DAYS):
                figures = self.archive(is_measured) if number else {}
                self.fill()
                if is_measured:
                    results[archived] = figures | self.operations(archived)
                    print_table(results, self.options.period)
            progress.write_text(json.dumps({"layout": self.layout(), "periods": number + 1, "results": results}))
            print(f"bench: {archived + self.options.period:,} messages are stored", file=sys.stderr, flush=True)


def print_table(results: dict[int, Figures], period: int) -> None:
    """The last column is the growth per archived message from the first size to the last. It excludes fixed costs."""
    first, last = min(results), max(results)

    def row(label: str, name: str, cell: Callable[[float, int], str], has_growth: bool = False) -> None:
        cells = [cell(figures[name], archived) for archived, figures in results.items()]
        is_shown = has_growth and first < last
        growth = f"{(results[last][name] - results[first][name]) / (last - first):.1f} bytes" if is_shown else ""
        print("|", " | ".join([label, *cells, growth]), "|")

    def megabytes(size: float, _: int) -> str:
        return f"{size / 1e6:,.1f} MB"

    def seconds(duration: float, _: int) -> str:
        return f"{duration:.1f} s"

    print("| Archived messages |", " | ".join(f"{archived:,}" for archived in results), "| Growth per message |")
    print("|" + "---|" * (len(results) + 2))
    row("State of a node, without recent messages", "state", megabytes, has_growth=True)
    row("Bytes per message in a store", "store", lambda size, archived: f"{size / archived:.0f}", has_growth=True)
    row(f"Pass over {period:,} messages", "pass", seconds)
    row(f"Store requests for {PAGE_SIZE} messages, on average", "mean requests", lambda count, _: f"{count:.2f}")
    row(f"Store requests for {PAGE_SIZE} messages, at most", "most requests", lambda count, _: f"{count:.0f}")
    row(f"Size of a full backup, with {period:,} recent messages", "backup bytes", megabytes, has_growth=True)
    row("Full backup", "backup", seconds)
    row("Restore", "restore", seconds)
    row("Replacement of a node", "replacement", seconds)
    row("State of the new node", "replacement bytes", megabytes, has_growth=True)
    print(flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("hansard")
    parser.add_argument("archived", type=int, nargs="*", default=[2_000_000, 20_000_000], help="the sizes to measure")
    parser.add_argument("--period", type=int, default=2_000_000, help="the number of messages in each period")
    parser.add_argument("--rooms", type=int, default=20_000)
    parser.add_argument("--shards", type=int, default=12)
    parser.add_argument("--data", type=pathlib.Path, help="keep the data here, and continue from what it holds")
    parser.add_argument("--minutes", type=float, default=math.inf, help="begin no period after this time; needs --data")
    options = parser.parse_args()
    if any(size <= 0 or size % options.period for size in options.archived):
        parser.error("each size must be a multiple of --period")
    if options.period < 100_000 * options.shards:
        parser.error("--period must be at least 100,000 per shard, because nodes do not compact fewer archived rows")
    if options.minutes < math.inf and not options.data:
        parser.error("--minutes needs --data")
    with contextlib.nullcontext(options.data.resolve()) if options.data else scratch() as folder:
        folder.mkdir(exist_ok=True)
        Benchmark(options, folder).run()


if __name__ == "__main__":
    main()
