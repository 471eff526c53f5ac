#!/usr/bin/env bash
# A cluster of an earlier release becomes one of this release and goes back, while people talk: upgrade.sh PROGRAM
# PROGRAM is the earlier release's `hansard`, or that as .zst. Expects scripts/env.sh.
set -euo pipefail

program=${1:?"name the program of an earlier release, such as ~/hansard-0.1/hansard"}
if [ "${program%.zst}" != "$program" ]; then
    unpacked=$(mktemp -d)
    trap 'rm -rf "$unpacked"' EXIT
    zstd -dq --long=27 "$program" -o "$unpacked/hansard"
    chmod +x "$unpacked/hansard"
    program=$unpacked/hansard
fi
RELEASED_HANSARD=$(realpath "$program") scripts/suites.py only cli/system::releases::
