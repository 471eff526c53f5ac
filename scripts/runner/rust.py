"""Finds the Rust test programs, and assigns their tests to suites.

A test's full name is CRATE_FOLDER/PROGRAM::TEST, such as `tests/system/system::rooms::grpc::history`. The program of
a crate's unit tests is called `unit`. cargo-nextest is not used, because it starts a process per test and many tests
share a cluster.
"""

from __future__ import annotations

import dataclasses
import functools
import json
import os
import pathlib
import subprocess
import tomllib
from typing import Any

from .jobs import Job
from .table import ROOT, Suite

BUILD_ALL = "scripts/cargo.sh build --bins --tests"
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


def program_name(manifest: str, target: dict[str, Any]) -> str:
    return f"{pathlib.Path(manifest).parent.relative_to(ROOT)}/{target['name'] if target['kind'] == ['test'] else 'unit'}"


def longest_prefix(name: str, all_suites: list[Suite]) -> str | None:
    return max((prefix for suite in all_suites for prefix in suite.tests if name.startswith(prefix)), key=len, default=None)


def may_have_tests(program: str, suites: list[Suite], all_suites: list[Suite]) -> bool:
    """Whether any test of a program could belong to one of `suites`."""
    owner = longest_prefix(f"{program}::", all_suites)
    return any(prefix == owner or prefix.startswith(f"{program}::") for suite in suites for prefix in suite.tests)


def build_command(suites: list[Suite], all_suites: list[Suite]) -> str:
    """Returns the command that compiles what these suites need. A shell command may need any program."""
    if any(suite.run for suite in suites):
        return BUILD_ALL
    workspace = json.loads(subprocess.check_output(["cargo", "metadata", "--no-deps", "--format-version=1"], cwd=ROOT))
    options = {
        "--lib" if kind == "lib" else f"--{kind} {target['name']}"
        for package in workspace["packages"]
        for target in package["targets"]
        for kind in target["kind"]
        if target["test"] and may_have_tests(program_name(package["manifest_path"], target), suites, all_suites)
    }
    if options & {"--test system", "--test abuse"}:
        # These run `hansard`, which cargo builds only for an integration test of its own package.
        options.add("--test binary")
    return " ".join(["scripts/cargo.sh test --no-run", *sorted(options | {"--test tidy"})])


@functools.cache
def programs(build: str) -> list[Program]:
    """Asks cargo for the test programs that the command `build` has compiled."""
    command = [*build.split(), "--quiet", "--message-format=json"]
    messages = subprocess.check_output(command, cwd=ROOT, text=True, timeout=BUILD_MINUTES * 60)
    found = []
    for message in map(json.loads, messages.splitlines()):
        if not (message.get("executable") and message["profile"]["test"]):
            continue
        folder, name = pathlib.Path(message["manifest_path"]).parent, program_name(message["manifest_path"], message["target"])
        listed = subprocess.check_output([message["executable"], "--list", "--format=terse"], text=True, timeout=60)
        tests = [f"{name}::{line.removesuffix(': test')}" for line in listed.splitlines()]
        found.append(Program(name, message["executable"], folder, tests))
    return sorted(found, key=lambda program: program.name)


def check_prefixes(owner: str, prefixes: list[str], available: list[Program]) -> None:
    for prefix in prefixes:
        if not any(test.startswith(prefix) for program in available for test in program.tests):
            raise SystemExit(f"{owner}: no test name starts with {prefix!r}; `scripts/suites.py list` prints all")


def jobs(suite: Suite, all_suites: list[Suite], available: list[Program]) -> list[Job]:
    """Returns a job for each program with tests of `suite`. A test belongs to the suite with its longest prefix."""
    check_prefixes(suite.name, suite.tests, available)
    defaults = tomllib.loads((ROOT / ".cargo/config.toml").read_text())["env"]
    if suite.threads:
        defaults["RUST_TEST_THREADS"] = str(suite.threads)
    variables = {name: os.environ.get(name, value) for name, value in defaults.items()} | {"RUSTC_BOOTSTRAP": "1"}
    found = []
    for program in available:
        if tests := [test for test in program.tests if longest_prefix(test, all_suites) in suite.tests]:
            name, command = f"{suite.name}: {program.name}", [program.path, *OPTIONS]
            found.append(Job(name, suite, command, program.folder, variables, f"{program.name}::", tests))
    return found
