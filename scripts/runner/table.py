"""Reads tests/suites.toml, which documents the fields."""

from __future__ import annotations

import dataclasses
import os
import pathlib
import tomllib

ROOT = pathlib.Path(__file__).resolve().parents[2]
# scripts/env.sh chooses the same directory.
DEFAULT_TARGET = pathlib.Path.home() / ".cache/hansard-target" if os.environ.get("CI") else "target"
TARGET = ROOT / (os.environ.get("CARGO_TARGET_DIR") or DEFAULT_TARGET)


@dataclasses.dataclass
class Stage:
    """A group of suites. Only a background stage overlaps with others."""

    name: str
    make: str = ""
    nightly: str = ""
    jobs: int = 1
    gate: bool = False
    in_memory: bool = False
    background: bool = False


@dataclasses.dataclass
class Suite:
    """A shell command, or a selection of Rust tests."""

    name: str
    run: str = ""
    tests: list[str] = dataclasses.field(default_factory=list)
    threads: int = 0
    stage: str = ""
    nightly: str = ""
    minutes: float = 10
    retry: bool = False
    never_retry: list[str] = dataclasses.field(default_factory=list)
    own_build: bool = False
    needs: list[str] = dataclasses.field(default_factory=list)


def load() -> tuple[list[Stage], list[Suite]]:
    """Returns the stages and suites in the order in which they run."""
    table = tomllib.loads((ROOT / "tests/suites.toml").read_text())
    stages = [Stage(**row) for row in table["stage"]]
    suites = [Suite(**row, never_retry=table["never_retry"]) for row in table["suite"]]
    for suite in suites:
        if suite.stage and suite.stage not in (stage.name for stage in stages):
            raise SystemExit(f"tests/suites.toml: suite {suite.name!r} names the unknown stage {suite.stage!r}")
    return stages, suites
