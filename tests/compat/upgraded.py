#!/usr/bin/env -S python3 -B
"""Raises recorded data to the newest feature level. Checks that it is unchanged, and that the new features work.

    upgraded.py HANSARD [PART…]

Each part starts from the recorded data in its own folder. Without names, all parts run. `archive`, and those whose
names start with `previous`, use the data of release 1be1dfa, and the others that of 5bf2861.
"""

import pathlib
import sys
import tempfile
import time

import upgraded_archive
import upgraded_features
import upgraded_integrations
import upgraded_lists
import upgraded_offices
import upgraded_previous

MODULES = (upgraded_lists, upgraded_features, upgraded_offices, upgraded_integrations, upgraded_previous, upgraded_archive)
PARTS = {part.__name__.removeprefix("check_"): part for module in MODULES for part in module.PARTS}


def main() -> None:
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(PARTS):
        raise SystemExit(f"{__doc__}\nParts: {', '.join(PARTS)}")
    for name in sys.argv[2:] or PARTS:
        started = time.monotonic()
        with tempfile.TemporaryDirectory(prefix="hansard-compat") as folder:
            PARTS[name](sys.argv[1], pathlib.Path(folder))
        print(f"at the newest level: {name} passed in {time.monotonic() - started:.0f} s", flush=True)


if __name__ == "__main__":
    main()
