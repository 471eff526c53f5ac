#!/usr/bin/env -S python3 -B
"""Runs the suites of tests/suites.toml.

    scripts/suites.py make TARGET...         run the stages of the targets lint, test, test-all or faults
    scripts/suites.py skips TARGET...        print the suites of these targets that this machine cannot run
    scripts/suites.py run NAME...            run stages or suites by name
    scripts/suites.py only PREFIX...         run the Rust tests whose names start with a prefix, without reruns
    scripts/suites.py list                   print the names of all Rust tests
    scripts/suites.py nightly [PART [SEED]]  run the most urgent nightly part, the named one, or `all`

The last line is "N passed, N failed, N skipped". Logs and timings are written to target/test-logs.
"""

from __future__ import annotations

import concurrent.futures
import contextlib
import os
import random
import signal
import subprocess
import sys
import time

from runner import jobs, needs, nightly, process, report, rust, scratch, table
from runner.jobs import Job, Result
from runner.table import Stage, Suite

Plan = list[tuple[Stage, list[Suite]]]
# Nightly seeds stay below this, so that a thousand times the seed is still a plain simulation seed.
SEED_LIMIT = 1_000_000


def failed(results: list[Result]) -> bool:
    return any(result.failures for result in results)


def build_and_run(plan: Plan, all_suites: list[Suite]) -> list[Result]:
    """Inserts the build before the first stage that needs it, so that no compiler runs beside a test."""
    for index, (stage, suites) in enumerate(plan):
        if stage.make != "lint" and not all(suite.own_build for suite in suites):
            build = rust.build_command([suite for _, later in plan[index:] for suite in later], all_suites)
            step = (Stage("build", gate=True), [Suite("build", run=build, minutes=rust.BUILD_MINUTES)])
            return run_plan([*plan[:index], step, *plan[index:]], all_suites, build)
    return run_plan(plan, all_suites)


def jobs_of(suite: Suite, all_suites: list[Suite], build: str) -> list[Job]:
    if suite.run:
        return [Job.shell(suite)]
    if build == rust.BUILD_ALL:
        rust.check_prefixes("never_retry", [prefix for prefix in suite.never_retry if "::" in prefix], rust.programs(build))
    return rust.jobs(suite, all_suites, rust.programs(build))


def run_stage(stage: Stage, work: list[Job]) -> list[Result]:
    start = report.Usage.now()
    with scratch.in_memory() if stage.in_memory else contextlib.nullcontext():
        results = jobs.run_stage(work, min(stage.jobs, len(work)) or 1)
    print(f"== stage {stage.name}: {report.Usage.now().since(start)}", flush=True)
    return results


def announce_skips(plan: Plan) -> dict[str, str]:
    skipped = needs.unmet([suite for _, suites in plan for suite in suites])
    for name, reason in skipped.items():
        print(f"Will skip {name}: {reason}", flush=True)
    return skipped


def run_plan(plan: Plan, all_suites: list[Suite], build: str = rust.BUILD_ALL) -> list[Result]:
    """Runs stages in order, until a gate fails. First says which suites this machine cannot run."""
    skipped = announce_skips(plan)
    results = [Result.skipped(name, reason) for name, reason in skipped.items()]
    print(f"Logs are written to {jobs.LOGS}", flush=True)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        background = []
        for number, (stage, suites) in enumerate(plan, 1):
            print(f"== stage {number} of {len(plan)}: {stage.name}", flush=True)
            work = [job for suite in suites if suite.name not in skipped for job in jobs_of(suite, all_suites, build)]
            if stage.background and number < len(plan):
                background.append(pool.submit(run_stage, stage, [job.in_background() for job in work]))
                continue
            results += run_stage(stage, work)
            if stage.gate and failed(results):
                print(f"== stage {stage.name} failed, so later stages do not run", flush=True)
                break
        return results + [result for running in background for result in running.result()]


def plan_for(names: list[str], stages: list[Stage], suites: list[Suite]) -> Plan:
    """Looks up each name as a stage or a suite."""
    known = {suite.name: (Stage(suite.name), [suite]) for suite in suites}
    for stage in stages:
        members = [suite for suite in suites if suite.stage == stage.name]
        known |= {suite.name: (stage, [suite]) for suite in members} | {stage.name: (stage, members)}
    if unknown := [name for name in names if name not in known]:
        sys.exit(f"There is no stage or suite {unknown[0]!r}. Choose from: {', '.join(known)}")
    return [known[name] for name in names]


def nightly_plan(part: str, stages: list[Stage], suites: list[Suite]) -> Plan:
    """Returns the stages of a nightly part. Its suites that have no stage run last, one at a time."""
    plan = plan_for([stage.name for stage in stages if stage.nightly == part], stages, suites)
    others = [suite for suite in suites if suite.nightly == part]
    return [*plan, (Stage(part), others)] if others else plan


def run_nightly(stages: list[Stage], suites: list[Suite], requested: str = "", seed: str = "") -> list[Result]:
    """Runs nightly parts, and records each when it ends."""
    names = [name for name in dict.fromkeys([stage.nightly for stage in stages] + [suite.nightly for suite in suites]) if name]
    if requested not in ("", "all", *names):
        sys.exit(f"There is no nightly part {requested!r}. Choose from: all, {', '.join(names)}")
    if seed and not (seed.isdecimal() and int(seed) < SEED_LIMIT):
        sys.exit(f"SEED must be a number below {SEED_LIMIT}, as in tests/nightly.tsv")
    seed = os.environ["NIGHTLY_SEED"] = str(int(seed) if seed else random.randrange(1, SEED_LIMIT))
    parts = nightly.by_urgency(names, nightly.read(nightly.FILE))
    commit = subprocess.check_output(["git", "rev-parse", "--short=7", "HEAD"], cwd=table.ROOT, text=True).strip()
    results = []
    for part in parts if requested == "all" else [requested or parts[0]]:
        print(f"== nightly part {part}, seed {seed}", flush=True)
        start = time.monotonic()
        part_results = build_and_run(nightly_plan(part, stages, suites), suites)
        nightly.record(nightly.FILE, part, commit, seed, time.monotonic() - start, part_results)
        results += part_results
    return results


def main() -> int:
    stages, suites = table.load()
    # Suites call make themselves, and must not inherit the variables of the make that started this run.
    for name in ("MAKEFLAGS", "SEED", "WITH"):
        os.environ.pop(name, None)
    match sys.argv[1:]:
        case ["make", *targets] if targets and set(targets) <= {stage.make for stage in stages if stage.make}:
            names = [stage.name for stage in stages if stage.make in targets]
            results = build_and_run(plan_for(names, stages, suites), suites)
        case ["skips", *targets]:
            announce_skips(plan_for([stage.name for stage in stages if stage.make in targets], stages, suites))
            return 0
        case ["run", *names] if names:
            results = build_and_run(plan_for(names, stages, suites), suites)
        case ["only", *prefixes] if prefixes:
            selected = [Suite("selected", tests=prefixes, minutes=60)]
            results = build_and_run([(Stage("selected tests"), selected)], selected)
        case ["list"]:
            signal.signal(signal.SIGPIPE, signal.SIG_DFL)
            print(*(test for program in rust.programs(rust.BUILD_ALL) for test in program.tests), sep="\n")
            return 0
        case ["nightly", *options] if len(options) <= 2:
            results = run_nightly(stages, suites, *options)
        case _:
            sys.exit(__doc__)
    report.write_timings(jobs.LOGS / "timings.tsv", results)
    print(report.summary(results), flush=True)
    return int(failed(results))


if __name__ == "__main__":
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: process.interrupted.set())
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit("Interrupted.")
