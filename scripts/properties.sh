#!/usr/bin/env bash
# Runs the tests of every crate that has properties with CASES cases each, drawn by SEED. Expects scripts/env.sh.
set -euo pipefail

export PROPTEST_CASES=${CASES:-20000}
export PROPTEST_RNG_SEED=${SEED:-$((RANDOM << 15 | RANDOM))}

# Asking cargo for these crates alone would give their dependencies other features, and compile them anew.
ONLY_TESTS_IN=$(grep -l '^proptest' ./*/Cargo.toml ./*/*/Cargo.toml | xargs dirname | xargs realpath)
export ONLY_TESTS_IN
echo "properties: CASES=$PROPTEST_CASES SEED=$PROPTEST_RNG_SEED"
scripts/for_tests.sh test --no-fail-fast --tests
echo "properties cases=$PROPTEST_CASES seed=$PROPTEST_RNG_SEED failures=0"
