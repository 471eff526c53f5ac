"""What suites have brought, and how long they took."""

from __future__ import annotations

import dataclasses
import json
import pathlib

# Rows of the table that a run ends with.
SLOWEST = 20
# Lines of a failure that the end of a run repeats, and how much of each.
EXCERPT_LINES = 40
EXCERPT_COLUMNS = 240
# With these cargo's tests and Node's begin to say why they failed.
FAILURE_HEADINGS = ("failures:", "✖ failing tests:")


@dataclasses.dataclass
class Result:
    """Of a suite, a test program, or a compilation."""

    name: str
    seconds: float
    passed: int
    failed: int
    # Why it failed: whoever sees only the end of a long run needs it there.
    excerpt: list[str] = dataclasses.field(default_factory=list)


def excerpt_of(lines: list[str]) -> list[str]:
    """What a failed suite says of its failures, or else its last lines."""
    heading = next((at for at, line in enumerate(lines) if line.strip() in FAILURE_HEADINGS), None)
    part = lines[-EXCERPT_LINES:] if heading is None else lines[heading + 1 :][:EXCERPT_LINES]
    return [line[:EXCERPT_COLUMNS] for line in part if line.strip()]


def append(file: pathlib.Path, results: list[Result]) -> None:
    """Notes them for the table of several runs."""
    with file.open("a") as lines:
        lines.writelines(json.dumps(dataclasses.asdict(result)) + "\n" for result in results)


def read(file: pathlib.Path) -> list[Result]:
    """What was noted."""
    return [Result(**json.loads(line)) for line in file.read_text().splitlines()]


def report(results: list[Result]) -> int:
    """Prints what took longest, what failed, and the sum; the exit status."""
    slowest = sorted(results, key=lambda result: -result.seconds)[:SLOWEST]
    print("\n seconds  the slowest")
    for result in slowest:
        print(f"{result.seconds:8.0f}  {result.name}")
    for result in results:
        if result.failed:
            print(f"FAILED: {result.name}", *(f"  | {line}" for line in result.excerpt), sep="\n")
    passed = sum(result.passed for result in results)
    failed = sum(result.failed for result in results)
    print(f"{passed} passed, {failed} failed", flush=True)
    return int(failed > 0)
