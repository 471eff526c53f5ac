#!/usr/bin/env bash
# Cargo as tests use it: scripts/for_tests.sh build|test [OPTION OF CARGO …]. One build serves them all: our own crates hardly optimised, which
# spares half of their compilation, and with fail points, which do nothing until a test tells them to. Dependencies are compiled as in every build
# and shared with it. The programs are not, they go to target/tests/release: those that people run stay as they are. Expects scripts/env.sh.
set -euo pipefail

command=$1
shift
# Dependencies get the features that the whole workspace asks for, its tests included, where a test is among what is built.
[ "$command" = test ] || set -- --test tidy "$@"
optimised_less=()
for manifest in ./*/Cargo.toml ./*/*/Cargo.toml; do
    optimised_less+=("--config=profile.release.package.$(sed -n 's/^name = "\(.*\)"/\1/p;T;q' "$manifest").opt-level=1")
done
export CARGO_BUILD_BUILD_DIR="${CARGO_TARGET_DIR:-$PWD/target}"
export CARGO_TARGET_DIR="$CARGO_BUILD_BUILD_DIR/tests"
exec cargo "${optimised_less[@]}" --config "target.'cfg(unix)'.runner=['$PWD/scripts/runner.sh']" "$command" --release --locked --workspace --features hansard-cli/failpoints "$@"
