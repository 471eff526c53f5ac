#!/usr/bin/env python3
"""Checks on a real cluster that access ends when it is withdrawn. See docs/contribute/testing.md."""

# Promise members-only: No credential outlives or exceeds the access of the user behind it.

import argparse
import concurrent.futures
import pathlib
import sys
import tempfile
import traceback

import scenarios
from admissions import AdmissionWalk
from company import Company, Refused
from walk import Walk


def run_scenario(company, scenario):
    try:
        scenario(company)
    except (AssertionError, LookupError, Refused, TimeoutError, ValueError):
        return traceback.format_exc()
    return ""


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("hansard", type=pathlib.Path)
    # These two seeds cover bots after a removal, a deactivation and a transfer, and history after a change of sides.
    parser.add_argument("--first", type=int, default=7, help="the first seed")
    parser.add_argument("--seeds", type=int, default=2)
    parser.add_argument("--steps", type=int, default=30)
    options = parser.parse_args()
    seeds = range(options.first, options.first + options.seeds)
    with tempfile.TemporaryDirectory() as data, Company(options.hansard, pathlib.Path(data)) as company:
        company.set_up()
        results = {scenario.__name__: run_scenario(company, scenario) for scenario in scenarios.ALL}
        company.activate_policy()
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            reports = pool.map(lambda seed: Walk(company, seed).run(options.steps), seeds)
            admissions = pool.map(lambda seed: AdmissionWalk(company, seed).run(options.steps), seeds)
            results |= {f"admissions, seed {seed}": report for seed, report in zip(seeds, admissions, strict=True)}
            results |= {f"seed {seed}": report for seed, report in zip(seeds, reports, strict=True)}
    for name, failure in results.items():
        print(f"test {name} ... {'FAILED' if failure else 'ok'}\n{failure}".strip())
    return any(results.values())


if __name__ == "__main__":
    sys.exit(main())
