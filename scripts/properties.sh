#!/usr/bin/env bash
# Runs the tests of every module that has property tests, with CASES cases per property, generated from SEED.
set -euo pipefail

export PROPTEST_CASES=${CASES:-20000}
export PROPTEST_RNG_SEED=${SEED:-$((RANDOM << 15 | RANDOM))}
echo "properties: CASES=$PROPTEST_CASES SEED=$PROPTEST_RNG_SEED"
exec scripts/tests_using.sh 'proptest!|TestRunner'
