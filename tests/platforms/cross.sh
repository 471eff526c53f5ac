# Prepares a build for the Rust target $triple. Source this file.

rustup target add "$triple"
unset ROCKSDB_COMPILE
# `cargo install --git` ignores the flags in .cargo/config.toml, so the binary must build and run without them.
export RUSTFLAGS=
export CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-$PWD/target}/cross CARGO_PROFILE_DEV_DEBUG=0
