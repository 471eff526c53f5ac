#!/usr/bin/env -S python3 -B
"""Measures whether the work per message stays flat as a cluster grows, and prints the table of
docs/load-test/benchmarks.md#measure-scaling. Run it on an otherwise idle machine.
All processes run on this machine, over loopback.

Usage: scripts/scaling.py HANSARD. Exits with status 1 if a figure misses its target. Environment variables:
- SECONDS_EACH=20: the duration of each load. Each idle run takes half as long.
- SHARD_RATE=5: the messages per second and shard. The largest cluster must not saturate the machine.
"""

import dataclasses
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

SECONDS = int(os.environ.get("SECONDS_EACH") or 20)
SHARD_RATE = int(os.environ.get("SHARD_RATE") or 5)
NODES = (3, 6, 12)
SHARDS_PER_NODE = 4
NODES_PER_ROUTER = 3
# Rooms are assigned to shards at random, so a shard needs many of them to get its share of the messages.
ROOMS_PER_SHARD = 16
ROUTERS = (2, 4, 8)
GROWTH = "grow --nodes 3 --shards 12 --to-nodes 12 --to-shards 48 --rate 100 --warmup 3 --seconds 10"
INSTRUCTIONS = pathlib.Path(__file__).resolve().parents[1] / "tests" / "instructions" / "figures.txt"
# Figures count as flat if the highest is at most this multiple of the lowest.
MAX_SPREAD = 1.2
MAX_BUSIEST = 1.3
MAX_ACK_MS = 2000
# A median ack latency above this means that messages queue, which makes each of them look cheaper.
SATURATED_ACK_MS = 50
# The exit status of a load that ran to its end, but found a violation.
VIOLATION = 99

Report = dict[str, Any]


@dataclasses.dataclass(frozen=True)
class Row:
    figure: str
    result: str
    target: str
    is_met: bool

    def __str__(self) -> str:
        return f"| {self.figure} | {self.result} | {self.target} | {'yes' if self.is_met else 'NO'} |"


def run_load(hansard: str, arguments: str, may_violate: bool = False) -> Report:
    """Runs a load on its own cluster and returns the report. Exits if the load fails."""
    # Use the checkout's disk, because an in-memory file system makes fsync free.
    with tempfile.TemporaryDirectory(prefix="bench.", dir=".") as data:
        command = [hansard, "load", *arguments.split(), "--dev", "--no-workers", "--data", data, "--output", "json"]
        result = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    if result.returncode != 0 and not (may_violate and result.returncode == VIOLATION):
        sys.exit(f"{result.stdout}scaling: {' '.join(command)} failed")
    report: Report = json.loads(result.stdout)
    return report


def listed(values: list[float], digits: int) -> str:
    return " / ".join(f"{value:,.{digits}f}" for value in values)


def flat_row(figure: str, values: list[float], digits: int) -> Row:
    is_flat = min(values) > 0 and max(values) <= min(values) * MAX_SPREAD
    return Row(figure, listed(values, digits), f"within {MAX_SPREAD - 1:.0%}", is_flat)


def busiest_row(figure: str, values: list[float]) -> Row:
    return Row(figure, listed(values, 2), f"below {MAX_BUSIEST}", max(values) < MAX_BUSIEST)


def work_rows(hansard: str) -> Iterator[Row]:
    reports = []
    for nodes in NODES:
        shards = SHARDS_PER_NODE * nodes
        cluster = f"--nodes {nodes} --routers {nodes // NODES_PER_ROUTER} --shards {shards}"
        load = f"--rooms {ROOMS_PER_SHARD * shards} --publishers {shards} --inflight 4 --rate {SHARD_RATE * shards}"
        times = f"--warmup 5 --seconds {SECONDS} --idle {max(SECONDS // 2, 1)}"
        reports.append(run_load(hansard, f"append {cluster} {load} {times}"))
        if reports[-1]["ack_p50_ms"] > SATURATED_ACK_MS:
            print(f"scaling: {nodes} nodes saturate this machine, so messages are batched; lower SHARD_RATE", file=sys.stderr)

    def column(key: str) -> list[float]:
        return [report[key] for report in reports]

    sizes = f"{' / '.join(map(str, NODES))} nodes"
    yield flat_row(f"CPU per message, µs, {sizes}", column("net_cpu_us_per_message"), 0)
    yield flat_row(f"Raft requests per message, {sizes}", column("net_raft_requests_per_message"), 2)
    yield flat_row(f"Bytes written per message, {sizes}", column("net_written_bytes_per_message"), 0)
    yield busiest_row(f"Busiest node against the mean, CPU, {sizes}", column("busiest_node_cpu_ratio"))
    yield busiest_row(f"Busiest node against the mean, disk, {sizes}", column("busiest_node_written_ratio"))


def signal_row(hansard: str) -> Row:
    load = "--rooms 8 --publishers 8 --inflight 1 --rate 16 --readers 20 --warmup 2 --seconds 4 --idle 1"
    values = [run_load(hansard, f"append --routers {routers} {load}")["signals_per_read_mark"] for routers in ROUTERS]
    return flat_row(f"Signals per read mark, {' / '.join(map(str, ROUTERS))} routers", values, 2)


def instruction_row(figures: str) -> Row:
    """Uses the recorded counts, which `make instructions` compares with the code."""
    counts = dict(line.rsplit("\t", 1) for line in figures.splitlines() if "\t" in line)
    names = [f"meta commit: a new user, {revoked} revocations" for revoked in ("0", "1,000,000")]
    if not counts.keys() >= set(names):
        sys.exit(f"scaling: {INSTRUCTIONS} lacks the counts for `meta`; run `make instructions WRITE=1`")
    values = [float(counts[name]) for name in names]
    return flat_row("Instructions per `meta` commit, 0 / 1,000,000 revocations", values, 0)


def growth_rows(report: Report) -> Iterator[Row]:
    growth = "Growth from {nodes_before} to {nodes_after} nodes and {shards_before} to {shards_after} shards"
    counts = [report[key] for key in ("lost", "duplicated", "reordered")]
    result = f"{listed(counts, 0)} of {report['acked']:,}, in {report['growth_seconds']:.0f} s"
    yield Row(f"{growth.format(**report)}: lost / duplicated / reordered", result, "0", report["passed"])
    slowest = report["ack_max_ms"]
    yield Row("Slowest ack during that growth, ms", listed([slowest], 0), f"at most {MAX_ACK_MS:,}", slowest <= MAX_ACK_MS)


def rows(hansard: str) -> Iterator[Row]:
    instructions = instruction_row(INSTRUCTIONS.read_text(encoding="utf-8"))
    yield from work_rows(hansard)
    yield signal_row(hansard)
    yield instructions
    yield from growth_rows(run_load(hansard, GROWTH, may_violate=True))


def main() -> None:
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    # Ctrl-C also reaches the running load, which stops its cluster cleanly and fails. That failure exits this script.
    signal.signal(signal.SIGINT, lambda *_: None)
    print("| Figure | Result | Target | Met |\n|---|---|---|---|", flush=True)
    missed = 0
    for row in rows(sys.argv[1]):
        print(row, flush=True)
        missed += not row.is_met
    if missed:
        sys.exit(f"scaling: {missed} figures miss their targets")


if __name__ == "__main__":
    main()
