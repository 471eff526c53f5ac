#!/usr/bin/env python3
"""Builds a development cluster with years of history, by running it several times with its clock set back.

Messages go round-robin to more rooms than there are requests in flight. Each message is therefore stored in a block of
its own, as in ordinary traffic.
"""

import argparse
import os
import pathlib
import time
from unittest import mock

from fixture import Fixture

ROOMS = 2_000
RETENTION_DAYS = 3 * 365
# The age in days, and the share of the messages. The oldest part is past RETENTION_DAYS.
PERIODS = ((RETENTION_DAYS + 10, 0.01), (900, 0.33), (500, 0.33), (100, 0.33))
LAYOUT = ("--nodes=3", "--routers=1", "--for-load-tests")
OPTIONS = (*LAYOUT, "--no-push", "--no-webhooks", "--no-search", "--no-files")


def clock(days_ago):
    (library,) = pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1")
    variables = {"LD_PRELOAD": str(library), "FAKETIME": f"-{days_ago}d", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
    return mock.patch.dict(os.environ, variables)


def generate(hansard, data, messages):
    for days_ago, share in PERIODS:
        cluster, started = Fixture(hansard, data), time.monotonic()
        cluster.options = OPTIONS
        with clock(days_ago), cluster:
            cluster.preload(round(messages * share), ROOMS)
        print(f"stored {messages * share:.0f} messages in {time.monotonic() - started:.0f} s", flush=True)
    cluster = Fixture(hansard, data)
    cluster.options = OPTIONS
    with cluster:
        cluster.approved("operator", "trust-clocks")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("hansard", type=pathlib.Path)
    parser.add_argument("data", type=pathlib.Path, help="a new data directory for `hansard dev`")
    parser.add_argument("--messages", type=int, default=10_000_000)
    generate(**vars(parser.parse_args()))
