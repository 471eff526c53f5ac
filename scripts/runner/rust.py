"""Finds the Rust test programs, and assigns their tests to suites.

A test's full name is CRATE_FOLDER/PROGRAM::TEST, such as `cli/system::rooms::grpc::history`. The program of a crate's
unit tests is called `unit`. cargo-nextest is not used, because it starts a process per test and many tests share a cluster.
"""

from __future__ import annotations

import dataclasses
import functools
import json
import os
import pathlib
import subprocess
import tomllib

from .jobs import Job
from .table import ROOT, Suite

BUILD = "scripts/cargo.sh build --bins --tests"
BUILD_MINUTES = 90
# Only libtest's JSON output says when a test starts and how long it takes. RUSTC_BOOTSTRAP enables it on stable Rust.
OPTIONS = ["-Zunstable-options", "--format=json", "--report-time", "--show-output", "--exact"]


@dataclasses.dataclass
class Program:
    """A compiled test program, with the full names of its tests."""

    name: str
    path: str
    folder: pathlib.Path
    tests: list[str]


@functools.cache
def programs() -> list[Program]:
    """Asks cargo for the test programs that BUILD has compiled."""
    command = [*BUILD.split(), "--quiet", "--message-format=json"]
    messages = subprocess.check_output(command, cwd=ROOT, text=True, timeout=BUILD_MINUTES * 60)
    found = []
    for message in map(json.loads, messages.splitlines()):
        if not (message.get("executable") and message["profile"]["test"]):
            continue
        folder, target = pathlib.Path(message["manifest_path"]).parent, message["target"]
        name = f"{folder.relative_to(ROOT)}/{target['name'] if target['kind'] == ['test'] else 'unit'}"
        listed = subprocess.check_output([message["executable"], "--list", "--format=terse"], text=True, timeout=60)
        tests = [f"{name}::{line.removesuffix(': test')}" for line in listed.splitlines()]
        found.append(Program(name, message["executable"], folder, tests))
    return sorted(found, key=lambda program: program.name)


def jobs(suite: Suite, all_suites: list[Suite], available: list[Program]) -> list[Job]:
    """Returns a job for each program with tests of `suite`. A test belongs to the suite with its longest prefix."""
    for prefix in suite.tests + [prefix for prefix in suite.never_retry if "::" in prefix]:
        if not any(test.startswith(prefix) for program in available for test in program.tests):
            raise SystemExit(f"{suite.name}: no test name starts with {prefix!r}; `scripts/suites.py list` prints all")
    prefixes = sorted((prefix for other in all_suites for prefix in other.tests), key=len, reverse=True)
    defaults = tomllib.loads((ROOT / ".cargo/config.toml").read_text())["env"]
    if suite.threads:
        defaults["RUST_TEST_THREADS"] = str(suite.threads)
    variables = {name: os.environ.get(name, value) for name, value in defaults.items()} | {"RUSTC_BOOTSTRAP": "1"}
    found = []
    for program in available:
        if tests := [test for test in program.tests if next(filter(test.startswith, prefixes), None) in suite.tests]:
            name, command = f"{suite.name}: {program.name}", [program.path, *OPTIONS]
            found.append(Job(name, suite, command, program.folder, variables, f"{program.name}::", tests))
    return found
