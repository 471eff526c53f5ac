#!/usr/bin/env bash
# Builds the binary, the Debian package and the image for arm64, and runs them under emulation. Then checks that x86-64
# and arm64 open each other's data. Usage: tests/platforms/arm64.sh X86_PROGRAM. It needs root.
#
# To save time, the binary is not optimised and links Debian's RocksDB.
set -euo pipefail
native=$(realpath "$1")
cd "$(dirname "$0")/../.."
scripts/deps.sh build packages arm64
triple=aarch64-unknown-linux-gnu
source tests/platforms/cross.sh

emulated=$PWD/tests/platforms/emulated.sh
root=$CARGO_TARGET_DIR/arm64-root
export ARCHITECTURE=arm64 ROCKSDB_LIB_DIR=$root/link
if [ ! -d "$ROCKSDB_LIB_DIR" ]; then
    mkdir -p "$CARGO_TARGET_DIR"
    rm -rf --one-file-system "$root"
    "$emulated" scripts/debian_root.sh "$root"
    "$emulated" chroot "$root" apt-get install --quiet=2 --yes --no-install-recommends librocksdb7.8 >/dev/null
    mkdir "$ROCKSDB_LIB_DIR"
    ln -s ../usr/lib/aarch64-linux-gnu/librocksdb.so.7.8 "$ROCKSDB_LIB_DIR/librocksdb.so"
    # QEMU follows absolute links on the host.
    ln -sf aarch64-linux-gnu/ld-linux-aarch64.so.1 "$root/lib/"
fi

export CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_LINKER=aarch64-linux-gnu-gcc BINDGEN_EXTRA_CLANG_ARGS=-ffreestanding
CARGO_INCREMENTAL=0 AWS_LC_SYS_NO_JITTER_ENTROPY=1 \
    cargo rustc --locked --target $triple -p hansard-cli -- \
    -C strip=symbols -C "link-arg=-Wl,-rpath-link=$root/usr/lib/aarch64-linux-gnu"
program=$CARGO_TARGET_DIR/$triple/debug/hansard

export QEMU_LD_PREFIX=$root QEMU_CPU=neoverse-n1
# The emulated, unoptimised binary would take minutes to read log segments of the full size.
TEST_SHORT_SEGMENTS=1 "$emulated" tests/platforms/same_data.py "$native" "$program"
# It is also too slow for the heartbeats of three nodes on a busy machine.
DEV_FLAGS="--nodes=1 --shards=1" "$emulated" scripts/packages.sh "$program" "$CARGO_TARGET_DIR/packages"
