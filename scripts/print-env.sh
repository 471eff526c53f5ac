#!/usr/bin/env bash
# Prints the variables set by scripts/env.sh as shell commands.
set -euo pipefail

for name in ROCKSDB_LIB_DIR ROCKSDB_INCLUDE_DIR ROCKSDB_COMPILE CARGO_TARGET_DIR; do
    if [ -n "${!name:-}" ]; then
        printf 'export %s=%q\n' "$name" "${!name}"
    else
        echo "unset $name"
    fi
done
