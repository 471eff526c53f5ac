# Sets the build's environment variables. Source this file in the root of the checkout.

# Link the system's RocksDB if it is usable. Building RocksDB takes longer than the rest of the build. The bindings
# always come from the bundled header, because the headers of other versions lack some declarations.
unset ROCKSDB_LIB_DIR ROCKSDB_INCLUDE_DIR ROCKSDB_COMPILE
if [ "${ROCKSDB:-system}" != bundled ] && ROCKSDB_LIB_DIR=$(scripts/rocksdb.sh 2>/dev/null); then
    export ROCKSDB_LIB_DIR
else
    # Takes precedence over .cargo/rocksdb.toml.
    export ROCKSDB_COMPILE=1
fi

# CI deletes its checkout, so keep the build cache outside it.
if [ -n "${CI:-}" ] && [ -z "${CARGO_TARGET_DIR:-}" ]; then
    export CARGO_TARGET_DIR="$HOME/.cache/hansard-target"
fi
