# Sets the build's environment variables. Source this file.

# Link the distribution's RocksDB if it is installed. Building RocksDB takes longer than the rest of the build.
unset ROCKSDB_LIB_DIR ROCKSDB_INCLUDE_DIR
if [ "${ROCKSDB:-system}" != bundled ] && [ -f /usr/include/rocksdb/c.h ]; then
    for library in /usr/lib/*/librocksdb.so /usr/lib64/librocksdb.so /usr/lib/librocksdb.so; do
        if [ -e "$library" ]; then
            export ROCKSDB_LIB_DIR="${library%/*}" ROCKSDB_INCLUDE_DIR=/usr/include
            break
        fi
    done
fi

# Let the bundled RocksDB use the CPU's checksum instructions, which servers have had since 2012. The distribution's
# library does not use them, which costs 10 % more CPU time per message.
if [ -z "${ROCKSDB_LIB_DIR:-}" ]; then
    export CXXFLAGS_x86_64_unknown_linux_gnu='-msse4.2 -mpclmul -DHAVE_SSE42 -DHAVE_PCLMUL'
fi

# CI deletes its checkout, so keep the build cache outside it.
if [ -n "${CI:-}" ] && [ -z "${CARGO_TARGET_DIR:-}" ]; then
    export CARGO_TARGET_DIR="$HOME/.cache/hansard-target"
fi
