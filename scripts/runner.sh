#!/usr/bin/env bash
# Cargo's runner of test programs: scripts/runner.sh PROGRAM [ARGUMENT …]. With NOTE_TESTS_IN=FOLDER it only notes how to run it, for
# scripts/side_by_side.py. With ONLY_TESTS_IN, the folders of crates a line each, it passes over the programs of all other crates.
[ -z "${ONLY_TESTS_IN:-}" ] || grep -qxF "$(pwd -P)" <<<"$ONLY_TESTS_IN" || exit 0
case ${1##*/} in
# The system's tests wait for processes more than they compute, so more of them run at a time than a small machine has processors.
system-*) [ "$(nproc)" -ge 4 ] || export RUST_TEST_THREADS="${RUST_TEST_THREADS:-4}" ;;
esac
if [ -n "${NOTE_TESTS_IN:-}" ]; then
    note=$(mktemp "$NOTE_TESTS_IN/XXXXXXXX")
    unset NOTE_TESTS_IN
    { printf '%s\0' "$PWD" "$#" "$@" && env --null; } >"$note"
    exit
fi
exec "$@"
