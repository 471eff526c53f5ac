#!/usr/bin/env bash
# Runs clippy on all targets. It shares the compiled build scripts and macros with the local build.
set -euo pipefail

exec "$(dirname "$0")/cargo.sh" clippy --all-targets --keep-going -- -D warnings
