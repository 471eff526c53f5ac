"""Turns the output of a test program into test results.

Programs report tests as libtest's JSON events, one per line. A program that prints none counts as a single test.
"""

from __future__ import annotations

import dataclasses
import json
import re
from typing import Literal

State = Literal["passed", "failed", "skipped", "flaky"]
STATES: dict[str, State] = {"ok": "passed", "failed": "failed", "ignored": "skipped"}
EVENT = re.compile(r'\{ ?"type": ?"(?:test|suite)".*\}$')
# A test that cannot run on this machine prints this line and returns.
SKIPPED = re.compile(r"^SKIPPED: (.*)", re.MULTILINE)
# A program without events may name its failures, such as the seeds of a simulation.
FAILED = re.compile(r"^FAILED: (.*)", re.MULTILINE)
TAIL_LINES = 40


@dataclasses.dataclass
class Test:
    """The result of one test."""

    name: str
    state: State
    seconds: float = 0
    # The output of a failure, or the reason for a skip.
    detail: str = ""


class Parser:
    """Collects the results of one program. `prefix` is prepended to the names in its events."""

    def __init__(self, prefix: str) -> None:
        self.prefix = prefix
        self.tests: list[Test] = []
        self.running: set[str] = set()
        self.text: list[str] = []
        self.in_suite = False

    def feed(self, line: str) -> str | None:
        """Takes a line of output. Returns the text to log for it, if any."""
        match = EVENT.search(line)
        try:
            event = json.loads(match[0]) if match else None
        except ValueError:
            event = None
        if event is None:
            self.text.append(line)
            return line
        if event["type"] == "suite":
            self.in_suite = event["event"] == "started"
            return None
        name = self.prefix + event["name"]
        if event["event"] not in (*STATES, "ended"):
            self.running.add(name)
            return None
        self.running.discard(name)
        if event["event"] == "ended":
            return None
        test = Test(name, STATES[event["event"]], event.get("exec_time", 0), event.get("stdout", ""))
        if test.state == "passed" and (skipped := SKIPPED.search(test.detail)):
            test.state, test.detail = "skipped", skipped[1]
        self.tests.append(test)
        return f"{test.state} {name} ({test.seconds:.1f} s)\n{test.detail}".rstrip()

    def is_complete(self, status: int | None) -> bool:
        """Whether the program ran to its end, so that all its tests have a result."""
        return status is not None and status >= 0 and not self.in_suite

    def results(self, program: str, status: int | None) -> list[Test]:
        """Returns all results, given the program's exit status. None means that it timed out."""
        text, tail = "\n".join(self.text), "\n".join(self.text[-TAIL_LINES:])
        if not self.is_complete(status):
            cause = "timed out" if status is None else f"exited early with status {status}"
            running = f"; still running: {', '.join(sorted(self.running))}" if self.running else ""
            return [*self.tests, Test(f"{program} {cause}{running}", "failed", detail=tail)]
        if status != 0 and not any(test.state == "failed" for test in self.tests):
            return self.tests + [Test(name, "failed", detail=tail) for name in FAILED.findall(text) or [program]]
        skips = [Test(program, "skipped", detail=reason) for reason in SKIPPED.findall(text)]
        return self.tests + skips or [Test(program, "passed")]
