#!/usr/bin/env bash
# Runs cargo for the local build, which `make up`, the tests and the lints share:
#
#   scripts/cargo.sh build --bin hansard
#   scripts/cargo.sh test --test binary --test system backup::
#
# It always selects the whole workspace, because `-p` changes the features of dependencies and so recompiles them.
set -euo pipefail
cd "$(dirname "$0")/.."
source scripts/env.sh

# Tests have the paths of the checkout and of the target directory compiled in, and cargo does not notice when either
# changes. In that case, make it recompile the workspace's crates. Dependencies are kept.
target=${CARGO_BUILD_BUILD_DIR:-${CARGO_TARGET_DIR:-target}}
mkdir -p "$target"
target=$(cd "$target" && pwd -P)
location="$(pwd -P) $target"
if [ "$(cat "$target/location" 2>/dev/null)" != "$location" ]; then
    rm -rf "$target"/release/.fingerprint/{hansard,xtask}-*
    echo "$location" >"$target/location"
fi

command=$1
shift
# Cargo enables the features of dev-dependencies only if a test is among the targets, so add the small test `tidy`.
[ "$command" = test ] || set -- --test tidy "$@"
export NEXT_RUSTC_WRAPPER=${RUSTC_WRAPPER:-} RUSTC_WRAPPER=$PWD/scripts/rustc.sh
exec cargo --config .cargo/local.toml "$command" --release --locked --workspace --features hansard-cli/failpoints "$@"
