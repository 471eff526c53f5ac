# Prepares a build for the Rust target $triple. Source this file.

rustup target add "$triple"
unset ROCKSDB_COMPILE
export CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-$PWD/target}/cross CARGO_PROFILE_DEV_DEBUG=0
