#!/usr/bin/env python3
"""Runs the same cases against every SDK and one real cluster. See README.md."""

import argparse
import asyncio
import contextlib
import dataclasses
import json
import os
import pathlib
import tempfile
import time
import traceback

import bot_cases
import follow_cases
import request_cases
from cluster import Cluster, run_cluster
from drivers import Driver, Sdk, installed_sdks, sdks_in_checkout
from trial import CASES, Case, Faults, Trial

MODULES = [module.__name__ for module in (request_cases, follow_cases, bot_cases)]
# The slowest case takes a fraction of this on a busy machine.
CASE_TIMEOUT_SECONDS = 120
LOG_TAIL_CHARACTERS = 2_000


@dataclasses.dataclass
class Runner:
    """Runs cases against one SDK. They share a driver process, unless a case fails."""

    sdk: Sdk
    cluster: Cluster
    log: pathlib.Path
    driver: Driver | None = None

    async def run(self, case: Case, faults: Faults) -> bool:
        """Runs and reports a case, and returns whether it passed."""
        started, problem = time.monotonic(), ""
        self.log.write_bytes(b"")
        try:
            async with contextlib.AsyncExitStack() as cleanup, asyncio.timeout(CASE_TIMEOUT_SECONDS):
                self.driver = self.driver or await Driver.start(self.sdk, self.log)
                user = await self.cluster.new_user()
                await case(Trial(self.sdk, self.driver, self.cluster, faults, user, self.log, cleanup))
        except Exception:  # noqa: BLE001 - any error fails this case, and the other cases still run
            problem = traceback.format_exc() + self.log.read_text(errors="replace")[-LOG_TAIL_CHARACTERS:]
            await self.stop()
        finally:
            faults.leave()
        report(f"{self.sdk.name}::{case.__name__}", time.monotonic() - started, problem)
        return not problem

    async def stop(self) -> None:
        driver, self.driver = self.driver, None
        if driver:
            await driver.kill()


def report(name: str, seconds: float, problem: str) -> None:
    if os.environ.get("TEST_EVENTS"):
        event = "failed" if problem else "ok"
        line = json.dumps({"type": "test", "name": name, "event": event, "exec_time": seconds, "stdout": problem})
    else:
        line = f"{'FAILED' if problem else 'ok':6} {name} ({seconds:.1f} s)\n{problem}".rstrip()
    print(line, flush=True)


def applies(case: Case, sdk: Sdk) -> bool:
    return case is not bot_cases.example_bot_answers_ping or bool(sdk.example)


async def run(hansard: pathlib.Path, sdks: list[Sdk], cases: list[Case], folder: pathlib.Path) -> list[bool]:
    results: list[bool] = []
    async with run_cluster(hansard, folder) as cluster, contextlib.AsyncExitStack() as cleanup:
        runners = [Runner(sdk, cluster, folder / f"{sdk.name}.log") for sdk in sdks]
        for runner in runners:
            cleanup.push_async_callback(runner.stop)
        for case in cases:
            participants = [runner for runner in runners if applies(case, runner.sdk)]
            faults = Faults(cluster, len(participants))
            results += await asyncio.gather(*(runner.run(case, faults) for runner in participants))
            await faults.repair()
    return results


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--hansard", type=pathlib.Path, required=True, help="the binary; the Rust driver is next to it")
    parser.add_argument("--sdk", action="append", help="rust, python or typescript; may be repeated (default: all)")
    parser.add_argument("-k", action="append", metavar="TEXT", help="run the cases whose names contain TEXT")
    parser.add_argument("--installed", type=pathlib.Path, metavar="DIR", help="test the packages installed in DIR")
    options = parser.parse_args()

    hansard = options.hansard.absolute()
    if not hansard.is_file():
        parser.error(f"there is no program {hansard}: `scripts/cargo.sh build --bins` builds it")
    known = installed_sdks(options.installed.absolute()) if options.installed else sdks_in_checkout(hansard.parent)
    if unknown := set(options.sdk or []) - {sdk.name for sdk in known}:
        parser.error(f"unknown SDK {min(unknown)}: choose from {', '.join(sdk.name for sdk in known)}")
    sdks = [sdk for sdk in known if not options.sdk or sdk.name in options.sdk]
    cases = [case for case in CASES if any(text in case.__name__ for text in options.k or [""])]
    if not cases:
        parser.error("no case matches -k")
    cases.sort(key=lambda case: MODULES.index(case.__module__))

    started = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="hansard-conformance-") as folder:
        results = asyncio.run(run(hansard, sdks, cases, pathlib.Path(folder)))
    print(f"conformance: {sum(results)} of {len(results)} passed in {time.monotonic() - started:.0f} s")
    raise SystemExit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
