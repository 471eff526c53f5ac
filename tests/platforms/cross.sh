# Selects a newer Rust release, which has the standard library for macOS and its source for arm64. Source this file.

PATH=$(scripts/tools.sh cross-rust)/env/bin:$PATH
unset ROCKSDB_COMPILE
export CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-$PWD/target}/cross CARGO_PROFILE_DEV_DEBUG=0
