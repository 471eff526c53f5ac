"""Prints the summary that ends a run, and stores its timings."""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import pathlib
import time

from .jobs import Result
from .output import State, Test

SLOWEST = 15
EXCERPT_LINES = 40
EXCERPT_COLUMNS = 240


@dataclasses.dataclass
class Usage:
    """A reading of the clock and of the machine's CPU counters, which only Linux has."""

    seconds: float
    ticks: int = 0
    idle_ticks: int = 0

    @classmethod
    def now(cls) -> Usage:
        with contextlib.suppress(OSError), open("/proc/stat", encoding="ascii") as file:
            # The columns are user, nice, system, idle, iowait, irq, softirq and steal.
            ticks = [int(column) for column in file.readline().split()[1:9]]
            return cls(time.monotonic(), sum(ticks), ticks[3] + ticks[4])
        return cls(time.monotonic())

    def since(self, start: Usage) -> str:
        """Describes the period since `start`. Only a stage that leaves the CPUs idle can gain from more jobs."""
        text = f"{self.seconds - start.seconds:.0f} s"
        if ticks := self.ticks - start.ticks:
            text += f", CPUs {1 - (self.idle_ticks - start.idle_ticks) / ticks:.0%} busy"
        return text


def write_timings(path: pathlib.Path, results: list[Result]) -> None:
    """Writes a row for each program and for each of its tests."""
    rows = ["seconds\tprogram\ttest\tresult"]
    for result in results:
        rows.append(f"{result.seconds:.1f}\t{result.name}\t\t")
        rows += [f"{test.seconds:.1f}\t{result.name}\t{test.name}\t{test.state}" for test in result.tests]
    path.write_text("\n".join(rows) + "\n")


def summary(results: list[Result]) -> str:
    """Lists the slowest programs and every test that did not simply pass. The last line has the totals."""
    lines = ["", " seconds  slowest programs"]
    slowest = sorted(results, key=lambda result: -result.seconds)[:SLOWEST]
    lines += [f"{result.seconds:8.0f}  {result.name}" for result in slowest]
    tests: dict[State, list[tuple[Test, str]]] = collections.defaultdict(list)
    for result in results:
        for test in result.tests:
            tests[test.state].append((test, result.log))
    lines += [f"SKIPPED: {test.name}: {test.detail}" for test, _ in tests["skipped"]]
    for test, log in tests["flaky"] + tests["failed"]:
        lines += [f"{test.state.upper()}: {test.name}", f"  log of the first run: {log}"]
        lines += [f"  | {line[:EXCERPT_COLUMNS]}" for line in test.detail.strip().splitlines()[:EXCERPT_LINES]]
    if tests["flaky"]:
        lines.append("Flaky tests failed once and passed when rerun by themselves. Fix them in your next change.")
    passed = len(tests["passed"]) + len(tests["flaky"])
    lines.append(f"{passed} passed, {len(tests['failed'])} failed, {len(tests['skipped'])} skipped")
    return "\n".join(lines)
