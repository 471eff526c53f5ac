#!/usr/bin/env bash
# Runs system tests with an archiving age of zero, and prints how many of them archived messages. Expects scripts/env.sh.
#
# Usage: scripts/archived_system_tests.sh [PREFIX...], where a prefix is the start of a name, such as `backup::`.
set -euo pipefail
cd "$(dirname "$0")/.."

TEST_ARCHIVE=$(mktemp -d)
export TEST_ARCHIVE
trap 'rm -rf "$TEST_ARCHIVE"' EXIT
touch "$TEST_ARCHIVE/archived-tests"

[ $# != 0 ] || set -- ""
status=0
scripts/suites.py only "${@/#/tests/system/system::}" || status=$?
count=$(sort -u "$TEST_ARCHIVE/archived-tests" | wc -l)
echo "$count tests archived messages"
[ "$count" != 0 ] || exit 1
exit "$status"
