#!/bin/sh
# Runs a command so that the local build uses the RocksDB version that packages and images bundle (ADR 53).
set -eu
here=$(dirname "$0")

# A program loads the library by the name that it was linked with, so offer the shipped version under that name. A build
# without a system library already contains that version.
if system=$("$here/rocksdb.sh"); then
    folder=$("$here/tools.sh" rocksdb)/env/lib
    name=$(objdump -p "$system/librocksdb.so" | awk '$1 == "SONAME" { print $2 }')
    [ -e "$folder/$name" ] || ln -sf librocksdb.so "$folder/$name"
    export LD_LIBRARY_PATH="$folder"
fi
exec "$@"
