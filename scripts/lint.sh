#!/usr/bin/env bash
# Runs clippy on all targets. Expects scripts/env.sh.
set -euo pipefail

# Share compiled dependencies with other builds, but put the empty binaries from clippy.sh in a separate directory.
export CARGO_BUILD_BUILD_DIR="${CARGO_TARGET_DIR:-$PWD/target}"
export CARGO_TARGET_DIR="$CARGO_BUILD_BUILD_DIR/lint"
RUSTC_WORKSPACE_WRAPPER=$PWD/scripts/clippy.sh scripts/cargo.sh build --all-targets --keep-going
echo "lint: clean"
