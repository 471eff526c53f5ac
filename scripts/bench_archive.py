"""Measures how fast stored messages are exported, verified, backed up and restored. Used by scripts/bench.py."""

import concurrent.futures
import json
import pathlib
import re
import resource
import time
from collections.abc import Iterator

from bench_cluster import Cluster, Row, dev_cluster, run, scratch

ENTRIES = re.compile(r"(?:verified:?|restored) (\d+) (?:audit log )?entries")
WARMUP_SECONDS = 2


def entries_in(output: str) -> int:
    return int(ENTRIES.findall(output)[-1])


def size_of(folder: pathlib.Path) -> int:
    return sum(path.stat().st_size for path in folder.rglob("*") if path.is_file())


def verification(hansard: str, folder: pathlib.Path) -> str:
    """Runs `hansard audit verify`, and returns the entries verified per CPU second."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    output, _ = run(hansard, "audit", "verify", folder)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    cpu_seconds = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
    return f"{entries_in(output) / cpu_seconds:,.0f} entries/s"


def append(hansard: str, cluster: Cluster, *flags: str) -> float:
    """Applies the standard load, and returns the p99 ack latency in milliseconds."""
    output, _ = run(hansard, "load", "append", "--ready-file", cluster.ready_file, "--output=json", *flags)
    return float(json.loads(output)["ack_p99_ms"])


def back_up(hansard: str, cluster: Cluster, store: pathlib.Path) -> float:
    return run(hansard, "backup", "create", "--store", store, "--config", cluster.data / "dev/worker.toml")[1]


def backup_rows(hansard: str, cluster: Cluster, store: pathlib.Path) -> Iterator[Row]:
    seconds = back_up(hansard, cluster, store)
    megabytes = size_of(store) / 1e6
    yield f"full backup of {megabytes:,.0f} MB", f"{megabytes / seconds:,.0f} MB/s"
    append(hansard, cluster, "--rate=2000", "--warmup=0", "--seconds=5")
    yield "incremental backup of 10,000 messages", f"{back_up(hansard, cluster, store):.1f} s"


def backup_under_load(hansard: str, cluster: Cluster, store: pathlib.Path) -> Row:
    load_seconds = 30
    with concurrent.futures.ThreadPoolExecutor() as pool:
        load = pool.submit(append, hansard, cluster, f"--warmup={WARMUP_SECONDS}", f"--seconds={load_seconds}")
        time.sleep(WARMUP_SECONDS)
        seconds = back_up(hansard, cluster, store)
    result = f"{size_of(store) / 1e6 / seconds:,.0f} MB/s for {seconds:.0f} s; ack p99 {load.result():.0f} ms"
    return f"full backup during {load_seconds} s of the standard load", result


def restore_rows(hansard: str, store: pathlib.Path, folder: pathlib.Path) -> Iterator[Row]:
    output, seconds = run(hansard, "backup", "verify", "--store", store, "--scratch", folder)
    yield "restore drill", f"{entries_in(output) / seconds:,.0f} entries/s"
    operators = ["--by=operator1", "--by=operator2"]
    output, seconds = run(hansard, "backup", "restore", "--store", store, "--data", folder / "restored", *operators)
    yield "restore", f"{entries_in(output) / seconds:,.0f} entries/s"


def rows(hansard: str, messages: int) -> Iterator[Row]:
    with scratch() as folder:
        export, store = folder / "export", folder / "backups"
        # Workers would still be catching up with the preloaded messages during the measurements.
        flags = ["--no-search", "--no-files", "--no-push", "--no-webhooks"]
        with dev_cluster(hansard, folder, *flags) as cluster:
            append(hansard, cluster, f"--preload-messages={messages}", "--warmup=0", "--seconds=1")
            _, seconds = run(hansard, "worker", "export", "--folder", export, "--config", cluster.data / "dev/worker.toml")
            lines = sum(shard["lines"] for shard in json.loads((export / "manifest.json").read_text())["shards"].values())
            yield f"export of {lines:,} entries as JSON Lines, with proofs", f"{lines / seconds:,.0f} entries/s"
        yield "verification of that export, on one core", verification(hansard, export)
        yield "verification of a stopped node's data, on one core", verification(hansard, cluster.data / "node1")
        yield "size of that node's state", f"{size_of(cluster.data / 'node1/state') / lines:,.0f} bytes per entry"
        with dev_cluster(hansard, folder, *flags) as cluster:
            yield from backup_rows(hansard, cluster, store)
            yield backup_under_load(hansard, cluster, folder / "backups-under-load")
        yield from restore_rows(hansard, store, folder)
