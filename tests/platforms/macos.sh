#!/usr/bin/env bash
# Type-checks all Rust code of the `hansard` binary for macOS. C and C++ code is not compiled, because that needs
# Apple's SDK.
set -euo pipefail
cd "$(dirname "$0")/../.."
triple=aarch64-apple-darwin
source tests/platforms/cross.sh

export CC_aarch64_apple_darwin=$PWD/tests/platforms/empty_cc.sh SDKROOT=/
BINDGEN_EXTRA_CLANG_ARGS="-ffreestanding -isystem $(cc -print-file-name=include)"
export ROCKSDB_LIB_DIR=/nonexistent BINDGEN_EXTRA_CLANG_ARGS
cargo check --locked --keep-going --target $triple -p hansard-cli
echo "macos: the binary type-checks with $(rustc --version)"
