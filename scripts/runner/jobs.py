"""Runs the programs of a stage, and then reruns the failed tests that may be flaky."""

from __future__ import annotations

import concurrent.futures
import dataclasses
import os
import pathlib
import re
import time

from . import process
from .output import Parser, Test
from .table import ROOT, TARGET, Suite

LOGS = TARGET / "test-logs"
# More failures than this in one program are no coincidence, and rerunning them would only cost time.
MAX_RERUNS = 5
# Runs a command only when a CPU has nothing else to do. Linux may schedule each session as a group, whose priority is
# separate from that of its processes.
IDLE_PRIORITY = ["sh", "-c", '{ echo 19 >/proc/self/autogroup; chrt --idle -p 0 $$; } 2>/dev/null; exec nice -n 19 "$@"', "sh"]


@dataclasses.dataclass
class Job:
    """One program to run."""

    name: str
    suite: Suite
    command: list[str]
    folder: pathlib.Path = ROOT
    variables: dict[str, str] = dataclasses.field(default_factory=dict)
    # For a Rust test program: the start of its test names, and the full names of the tests to run.
    prefix: str = ""
    tests: list[str] = dataclasses.field(default_factory=list)

    @classmethod
    def shell(cls, suite: Suite) -> Job:
        """Returns the job that runs a suite's shell command."""
        command = ["bash", "-euo", "pipefail", "-c", suite.run]
        return cls(suite.name, suite, command, variables={"programs": str(TARGET / "local"), "TEST_EVENTS": "1"})

    def in_background(self) -> Job:
        """Returns this job with the lowest priority, and with a temporary directory that outlasts other stages."""
        variables = self.variables | {"TMPDIR": os.environ.get("TMPDIR", "/tmp")}
        return dataclasses.replace(self, command=IDLE_PRIORITY + self.command, variables=variables)

    def only(self, test: str) -> Job:
        """Returns a job that runs just one of this job's tests."""
        job = dataclasses.replace(self, name=f"rerun of {test}")
        if self.tests:
            job.tests = [test]
        elif test != self.name:
            job.variables = self.variables | {"ONLY_TEST": test}
        return job


@dataclasses.dataclass
class Result:
    """The outcome of a job."""

    name: str
    seconds: float
    log: str
    complete: bool
    tests: list[Test]

    @classmethod
    def skipped(cls, name: str, reason: str) -> Result:
        return cls(name, 0, "", True, [Test(name, "skipped", detail=reason)])

    @property
    def failures(self) -> list[Test]:
        return [test for test in self.tests if test.state == "failed"]


def run(job: Job, *, echo: bool) -> Result:
    """Runs a job and writes its log. With `echo`, the log is also printed as it grows."""
    LOGS.mkdir(parents=True, exist_ok=True)
    path = LOGS / (re.sub(r"\W+", "-", job.name)[:200] + ".log")
    parser, start = Parser(job.prefix), time.monotonic()
    if echo:
        print(f"-- {job.name}", flush=True)
    with path.open("w", buffering=1) as log:

        def on_line(line: str) -> None:
            if (text := parser.feed(line)) is not None:
                print(text, file=log)
                if echo:
                    print(text, flush=True)

        command = job.command + [test.removeprefix(job.prefix) for test in job.tests]
        try:
            status = process.run(command, job.folder, job.variables, job.suite.minutes * 60, on_line)
        except KeyboardInterrupt:
            # A suite may run this runner again. If that suite times out, its report ends with this line.
            if parser.running:
                print(f"-- {job.name} was stopped; still running: {', '.join(sorted(parser.running))}", flush=True)
            raise
    tests, complete = parser.results(job.name, status), parser.is_complete(status)
    if complete:
        missing = set(job.tests) - {test.name for test in tests}
        tests += [Test(name, "failed", detail="The program reported no result.") for name in sorted(missing)]
    result = Result(job.name, time.monotonic() - start, str(path), complete, tests)
    print(f"-- {job.name}: {'FAILED' if result.failures else 'ok'} after {result.seconds:.0f} s", flush=True)
    return result


def rerun_failures(job: Job, result: Result) -> None:
    """Reruns each failed test once, if its suite allows that. A test that then passes is marked as flaky."""
    if not job.suite.retry or not result.complete or len(result.failures) > MAX_RERUNS:
        return
    for test in result.failures:
        if test.name.startswith(tuple(job.suite.never_retry)):
            continue
        rerun = run(job.only(test.name), echo=False)
        passed = [other.name for other in rerun.tests if other.state == "passed"]
        if passed and not rerun.failures and test.name in (job.name, *passed):
            test.state = "flaky"


def run_stage(jobs: list[Job], concurrency: int) -> list[Result]:
    """Runs jobs in order, `concurrency` at a time. Reruns start when all have finished, so that each runs by itself."""
    with concurrent.futures.ThreadPoolExecutor(concurrency) as pool:
        results = list(pool.map(lambda job: run(job, echo=concurrency == 1), jobs))
    for job, result in zip(jobs, results, strict=True):
        rerun_failures(job, result)
    return results
