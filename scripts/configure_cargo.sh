#!/usr/bin/env bash
# Records the folder of the system's RocksDB in .cargo/rocksdb.toml, where plain cargo and rust-analyzer find it.
set -euo pipefail
cd "$(dirname "$0")/.."

file=.cargo/rocksdb.toml
if folder=$(scripts/rocksdb.sh 2>/dev/null); then
    setting="env.ROCKSDB_LIB_DIR = '$folder'"
    [ "$(cat $file 2>/dev/null)" = "$setting" ] || echo "$setting" >$file
else
    rm -f $file
fi
