#!/usr/bin/env bash
# Runs the Rust tests of all source files that match a regular expression: scripts/tests_using.sh PATTERN [PATHSPEC...]
set -euo pipefail
cd "$(dirname "$0")/.."

# Turns a path into the prefix of its test names: domain/src/a/b.rs into domain/unit::a::b::, and
# tests/system/tests/system/c.rs into tests/system/system::c::.
prefixes=$(git grep -lE "$1" -- '*.rs' "${@:2}" | sed -E '
    s,(/(mod|main|lib))?\.rs$,/,
    s,/src/,/unit::,
    /::/!s,(.)/tests/([^/]+)/,\1/\2::,
    :module
    s,(::.*)/,\1::,
    tmodule')
mapfile -t prefixes <<<"$prefixes"
exec scripts/suites.py only "${prefixes[@]}"
