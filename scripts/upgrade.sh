#!/usr/bin/env bash
# Upgrades a cluster from an earlier release and rolls it back, while clients send messages. Expects scripts/env.sh.
#
# Usage: scripts/upgrade.sh PROGRAM, where PROGRAM is the earlier release's `hansard`, optionally compressed as .zst.
set -euo pipefail

program=${1:?"name the program of an earlier release, such as ~/hansard-0.1/hansard"}
if [ "${program%.zst}" != "$program" ]; then
    unpacked=$(mktemp -d)
    trap 'rm -rf "$unpacked"' EXIT
    zstd -dq --long=27 "$program" -o "$unpacked/hansard"
    chmod +x "$unpacked/hansard"
    program=$unpacked/hansard
fi
RELEASED_HANSARD=$(realpath "$program") scripts/suites.py only tests/system/system::releases::
