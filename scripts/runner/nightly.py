"""Keeps the last result of each nightly part in tests/nightly.tsv."""

from __future__ import annotations

import csv
import datetime
import pathlib
import shlex

from .jobs import Result
from .table import ROOT

FILE = ROOT / "tests/nightly.tsv"
COLUMNS = ["part", "commit", "when", "minutes", "result", "seed", "failures", "flaky", "repeat"]
Row = dict[str, str]


def read(path: pathlib.Path) -> dict[str, Row]:
    """Returns the last row of each part."""
    with path.open(newline="") as file:
        return {row["part"]: row for row in csv.DictReader(file, delimiter="\t", restval="-")}


def by_urgency(parts: list[str], rows: dict[str, Row]) -> list[str]:
    """Sorts parts: first those that failed, then those that never ran, then the others from the oldest."""

    def key(part: str) -> tuple[bool, str]:
        return (rows[part]["result"].startswith("passed"), rows[part]["when"]) if part in rows else (True, "")

    return sorted(parts, key=key)


def record(path: pathlib.Path, part: str, commit: str, seed: str, seconds: float, results: list[Result]) -> None:
    """Replaces the row of a part."""
    failures = [test.name for result in results for test in result.failures]
    flaky = [test.name for result in results for test in result.tests if test.state == "flaky"]
    skipped = sum(test.state == "skipped" for result in results for test in result.tests)
    rows = read(path)
    rows[part] = {
        "part": part,
        "commit": commit,
        "when": datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%d %H:%M"),
        "minutes": f"{seconds / 60:.0f}",
        "result": (f"{len(failures)} failed" if failures else "passed") + (f", {skipped} skipped" if skipped else ""),
        "seed": seed,
        "failures": "; ".join(failures) or "-",
        "flaky": "; ".join(flaky) or "-",
        "repeat": f"make nightly PART={shlex.quote(part)} SEED={seed}",
    }
    with path.open("w", newline="") as file:
        writer = csv.DictWriter(file, COLUMNS, delimiter="\t", lineterminator="\n", restval="-")
        writer.writeheader()
        writer.writerows(rows.values())
