#!/usr/bin/env bash
# Runs the checks of earlier releases' data with the clock set ahead, to find those that depend on the date.
#
# Usage: tests/compat/later.sh HANSARD
set -euo pipefail

libraries=(/usr/lib/*/faketime/libfaketimeMT.so.1)
[ -f "${libraries[0]}" ] || { echo "later.sh: libfaketime is missing; run make deps-test" >&2 && exit 1; }

# Hansard's timers need the real monotonic clock, but Python cannot sleep unless libfaketime shifts that clock too.
wrapper=$(mktemp -p /var/tmp)
trap 'rm "$wrapper"' EXIT
printf '#!/bin/bash\nFAKETIME_DONT_FAKE_MONOTONIC=1 exec %q "$@"\n' "$(realpath "$1")" >"$wrapper"
chmod +x "$wrapper"

for check in "$(dirname "$0")"/check*.py; do
    # Nothing in the recorded data is due more than 400 days after its release.
    LD_PRELOAD=${libraries[0]} FAKETIME=+410d FAKETIME_DONT_FAKE_MONOTONIC=0 "$check" "$wrapper"
done
