#!/usr/bin/env bash
# Runs cargo with the profile `local`, which `make up`, the tests and the lints share:
#
#   scripts/cargo.sh build --bin hansard
#   scripts/cargo.sh test --test binary --test system backup::
#
# It always selects the whole workspace, because `-p` changes the features of dependencies and so recompiles them.
set -euo pipefail
cd "$(dirname "$0")/.."
source scripts/env.sh

# Tests have the paths of the checkout and of the target directory compiled in, and cargo does not notice when either
# changes. In that case, clean the workspace's crates. Dependencies are kept.
target=${CARGO_TARGET_DIR:-target}
mkdir -p "$target"
target=$(cd "$target" && pwd -P)
location="$(pwd -P) $target"
if [ "$(cat "$target/location" 2>/dev/null)" != "$location" ]; then
    [ ! -d "$target/local" ] || cargo clean --quiet --locked --workspace --profile local
    echo "$location" >"$target/location"
fi

command=$1
shift
# Cargo enables the features of dev-dependencies only if a test is among the targets, so add the small test `tidy`.
[ "$command" = test ] || set -- --test tidy "$@"
export NEXT_RUSTC_WRAPPER=${RUSTC_WRAPPER:-} RUSTC_WRAPPER=$PWD/scripts/rustc.sh
# AWS-LC seeds its generator from the kernel. Measuring CPU jitter as well would slow down the start of every process.
export AWS_LC_SYS_NO_JITTER_ENTROPY=1
cargo "$command" --profile local --locked --workspace --features hansard-cli/failpoints "$@"

# The manual and users' scripts expect the binary here. It is a hard link, so that the binary reports this path.
if [ "$command" = build ] && [ -e "$target/local/hansard" ] && [ ! "$target/local/hansard" -ef "$target/release/hansard" ]; then
    mkdir -p "$target/release"
    ln -f "$target/local/hansard" "$target/release/hansard"
fi
