#!/usr/bin/env -S python3 -B
"""Runs the suites of tests/suites.toml, and says how long each took. Expects scripts/env.sh.

    scripts/suites.py test              those for every user
    scripts/suites.py faults            those that need root or take long; TURN=0, 1 or 2: only a third of those that take turns
    scripts/suites.py nightly [PART]    a part of `make nightly`: the one that has waited longest, one by its name, or `all`
    scripts/suites.py sum FILE          the slowest of what runs with SUITE_TIMES=FILE have noted, and their sum

The last line is "N passed, N failed".
"""

from __future__ import annotations

import datetime
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time
import tomllib
import typing

import side_by_side
from results import Result, append, excerpt_of, read, report

ROOT = pathlib.Path(__file__).resolve().parent.parent
TABLE = ROOT / "tests" / "suites.toml"
# When each part of the nightly suites last ran: part, commit, day, minutes, and how it ended.
NIGHTLY = ROOT / "tests" / "nightly.tsv"
# What suites expect in $programs.
PROGRAMS = ["--bin=hansard", "--bin=hansard-chaos", "--bin=hansard-checker"]
# Printed by cargo's tests, and by suites that have a sum of their own.
CARGO_RESULT = re.compile(r"^test result: .*?(\d+) passed; (\d+) failed")
SUM = re.compile(r"^(\d+) passed, (\d+) failed$")


class Suite(typing.TypedDict, total=False):
    """A row of the table."""

    name: str
    run: str
    cargo: list[str]
    make: str
    turn: int
    nightly: str
    own_build: bool


def suites() -> list[Suite]:
    """All rows of the table."""
    return typing.cast(list[Suite], tomllib.loads(TABLE.read_text())["suite"])


def count(lines: typing.Iterable[str]) -> tuple[int, int]:
    """How many tests passed and failed, by what suites print."""
    passed = failed = 0
    for line in lines:
        if found := CARGO_RESULT.match(line) or SUM.match(line):
            passed += int(found[1])
            failed += int(found[2])
    return passed, failed


def run(name: str, command: list[str], environment: dict[str, str]) -> Result:
    """Runs a command, and passes on what it says while it says it."""
    print(f"== {name}", flush=True)
    began = time.monotonic()
    lines = []
    with subprocess.Popen(
        command,
        cwd=ROOT,
        env=environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        errors="replace",
    ) as process:
        assert process.stdout is not None
        for line in process.stdout:
            print(line, end="", flush=True)
            lines.append(line.rstrip())
    seconds = time.monotonic() - began
    passed, failed = count(lines)
    if process.returncode and not failed:
        # It crashed, or did not compile.
        failed = 1
    elif not process.returncode and not passed:
        passed = 1
    print(f"== {name}: {'FAILED' if failed else 'ok'} after {seconds:.0f} s", flush=True)
    return Result(name, seconds, passed, failed, excerpt_of(lines) if failed else [])


def run_cargo(name: str, options: list[str], environment: dict[str, str]) -> list[Result]:
    """Compiles test programs, then runs several at a time."""
    chosen = options[: next((at for at, option in enumerate(options) if option == "--skip"), len(options))]
    filters = options[len(chosen) :]
    compiled = run(f"{name}: compile", ["scripts/for_tests.sh", "test", "--no-run", *chosen], environment)
    if compiled.failed:
        return [compiled]
    with tempfile.TemporaryDirectory(prefix="hansard-tests") as folder:
        # Cargo hands each program to scripts/runner.sh, which notes it for later. Documentation's tests run at once.
        noting = environment | {"NOTE_TESTS_IN": folder}
        noted = run(
            f"{name}: documentation",
            ["scripts/for_tests.sh", "test", "--no-fail-fast", *chosen, *(["--", *filters] if filters else [])],
            noting,
        )
        ran = side_by_side.run(pathlib.Path(folder))
    results = [compiled, noted]
    for program in ran:
        passed, failed = count(program.lines)
        # One that crashes says nothing of the test that did it.
        failed = failed or int(program.status != 0)
        ending = [f"ended by signal {-program.status}"] if program.status < 0 else []
        excerpt = excerpt_of(program.lines + ending) if failed else []
        results.append(Result(program.name, program.seconds, passed, failed, excerpt))
    return results


def run_all(chosen: typing.Iterable[Suite], *, needs_programs: bool) -> list[Result]:
    """Runs suites one after the other, and goes on after a failure. `needs_programs`: $programs is filled first."""
    target = os.environ.get("CARGO_TARGET_DIR") or str(ROOT / "target")
    environment = dict(os.environ) | {"programs": f"{target}/tests/release"}
    results = []
    if needs_programs:
        results.append(run("programs for tests", ["scripts/for_tests.sh", "build", *PROGRAMS], environment))
    for suite in chosen:
        if "cargo" in suite:
            results += run_cargo(suite["name"], suite["cargo"], environment)
        else:
            results.append(run(suite["name"], ["bash", "-euo", "pipefail", "-c", suite["run"]], environment))
    return results


def for_make(target: str) -> list[Suite]:
    """What `make test` or `make faults` runs; in a landing one third of what takes turns."""
    turn = os.environ.get("TURN", "")
    return [
        suite
        for suite in suites()
        if suite.get("make") == target and (not turn or suite.get("turn", int(turn)) == int(turn))
    ]


def last_runs() -> dict[str, list[str]]:
    """The last run of each part, by the file that is kept of them."""
    lines = NIGHTLY.read_text().splitlines()[1:]
    return {fields[0]: fields for fields in (line.split("\t") for line in lines)}


def nightly(wanted: str) -> list[Result]:
    """Runs parts, and notes each that has ended."""
    parts = list(dict.fromkeys(suite["nightly"] for suite in suites() if "nightly" in suite))
    if wanted and wanted != "all" and wanted not in parts:
        sys.exit(f"suites.py: there is no part called {wanted!r}; there are: {', '.join(parts)}")
    seen = last_runs()
    longest_ago = min(parts, key=lambda part: seen[part][2] if part in seen else "")
    results = []
    for part in parts if wanted == "all" else [wanted or longest_ago]:
        began = time.monotonic()
        commit = subprocess.run(
            ["git", "rev-parse", "--short=7", "HEAD"], cwd=ROOT, capture_output=True, text=True, check=True
        ).stdout.strip()
        chosen = [suite for suite in suites() if suite.get("nightly") == part]
        ran = run_all(chosen, needs_programs=not all(suite.get("own_build") for suite in chosen))
        now = datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%d %H:%M")
        failed = sum(result.failed for result in ran)
        # Another part may have ended meanwhile.
        seen = last_runs()
        seen[part] = [
            part,
            commit,
            now,
            f"{(time.monotonic() - began) / 60:.0f}",
            f"{failed} failed" if failed else "passed",
        ]
        rows = [["part", "commit", "when", "minutes", "result"], *(seen[name] for name in parts if name in seen)]
        NIGHTLY.write_text("".join("\t".join(row) + "\n" for row in rows))
        results += ran
    return results


def main() -> None:
    match sys.argv[1:]:
        case ["test" | "faults" as target]:
            if target == "faults" and os.geteuid():
                sys.exit(
                    "make faults: it needs root, for network namespaces, mounts and control groups; make test does without"
                )
            results = run_all(for_make(target), needs_programs=target == "faults")
        case ["nightly", *part] if len(part) < 2:
            results = nightly(part[0] if part else "")
        case ["sum", file]:
            results = read(pathlib.Path(file))
        case _:
            sys.exit(__doc__)
    if (times := os.environ.get("SUITE_TIMES")) and sys.argv[1] != "sum":
        append(pathlib.Path(times), results)
    sys.exit(report(results))


if __name__ == "__main__":
    main()
