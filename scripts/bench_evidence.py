"""Measures how fast the audit log is exported and verified. Used by scripts/bench.py."""

import json
import pathlib
import re
import resource
import subprocess
import sys
import tempfile
import time

ENTRIES = re.compile(r"is complete and verified: (\d+) entries")


def run(command):
    """Runs a command, and returns its output and its duration in seconds."""
    start = time.monotonic()
    result = subprocess.run([str(part) for part in command], capture_output=True, text=True, check=False)
    if result.returncode != 0:
        sys.exit(f"{result.stdout}{result.stderr}bench: {' '.join(map(str, command))} failed")
    return result.stdout, time.monotonic() - start


def measure_verification(hansard, folder):
    """Runs `hansard audit verify`, and returns the entries verified per CPU second and the number of entries."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    output, _ = run([hansard, "audit", "verify", folder])
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    entries = int(ENTRIES.search(output)[1])
    return entries / (after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime), entries


def rows(hansard, messages):
    """Yields table rows as (label, result)."""
    with tempfile.TemporaryDirectory(prefix="bench.", dir=".") as folder:
        data, ready, export = (pathlib.Path(folder, name) for name in ("data", "ready", "export"))
        command = [hansard, "dev", "--routers", "1", "--data", data, "--ready-file", ready, "--exit-with-parent"]
        cluster = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
        try:
            while not ready.exists():
                if cluster.poll() is not None:
                    sys.exit("bench: the cluster did not start")
                time.sleep(0.1)
            load = ["load", "append", "--ready-file", ready, "--preload-messages", messages, "--warmup", 0, "--seconds", 1]
            run([hansard, *load, "--output", "json"])
            _, seconds = run([hansard, "worker", "export", "--folder", export, "--config", data / "dev/worker.toml"])
        finally:
            cluster.stdin.close()
            cluster.wait()
        shards = json.loads((export / "manifest.json").read_text())["shards"].values()
        lines = sum(shard["lines"] for shard in shards)
        yield f"export of {lines:,} entries as JSON Lines, with proofs", f"{lines / seconds:,.0f} entries/s"
        rate, _ = measure_verification(hansard, export)
        yield "the same verified, on one core", f"{rate:,.0f} entries/s"
        rate, entries = measure_verification(hansard, data / "node1")
        yield f"a stopped node's folder of {entries:,} entries verified, on one core", f"{rate:,.0f} entries/s"
