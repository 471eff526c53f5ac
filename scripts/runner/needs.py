"""Finds out which suites cannot run on this machine."""

from __future__ import annotations

import os
import shutil
import subprocess

from .table import ROOT, TARGET, Suite

CONTROLLERS = ("blkio", "cpu", "freezer", "memory")


def problem(need: str) -> str:
    """Explains why the machine does not meet a need. Returns an empty string if it does."""
    match need.split():
        case ["cgroup", "v1"]:
            is_met = all(os.path.exists(f"/sys/fs/cgroup/{name}/tasks") for name in CONTROLLERS)
            return "" if is_met else "this machine does not have cgroup v1"
        case ["micromamba"]:
            return "" if shutil.which("micromamba") else "micromamba is not installed"
        case ["release", commit]:
            command, variables = [str(ROOT / "tests/compat/released.sh"), commit], {"CARGO_TARGET_DIR": str(TARGET)}
            result = subprocess.run(command, env=os.environ | variables, capture_output=True, text=True, check=False)
            # Any other failure, such as a damaged archive, must fail the suite.
            return result.stderr.strip().removeprefix("released.sh: ") if result.returncode == os.EX_UNAVAILABLE else ""
    raise SystemExit(f"tests/suites.toml: unknown need {need!r}")


def unmet(suites: list[Suite]) -> dict[str, str]:
    """Returns the names of the suites that cannot run, each with the first reason."""
    reasons = {suite.name: next(filter(None, map(problem, suite.needs)), "") for suite in suites}
    return {name: reason for name, reason in reasons.items() if reason}
