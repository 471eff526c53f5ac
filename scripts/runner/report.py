"""Prints the summary that ends a run, and stores its timings."""

from __future__ import annotations

import collections
import pathlib

from .jobs import Result
from .output import State, Test

SLOWEST = 15
EXCERPT_LINES = 40
EXCERPT_COLUMNS = 240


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
