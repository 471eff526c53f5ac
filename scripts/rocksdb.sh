#!/usr/bin/env bash
# Prints the folder of the system's RocksDB library. Fails if the build should compile the bundled copy instead, because
# the library is missing, too old or unsafe (ADR 53).
set -euo pipefail

# The compiler knows where this system keeps its libraries. Homebrew's prefix is not among those places.
library=$(${CC:-cc} -print-file-name=librocksdb.so 2>/dev/null || true)
[ -e "$library" ] || library=$(brew --prefix 2>/dev/null || true)/lib/librocksdb.dylib
[ -e "$library" ] || exit 1

version=$(basename "$(readlink -f "$library")" | grep -oE '[0-9]+\.[0-9]+' | head -n 1 || true)
case $version in
"" | [0-6].* | 7.[0-7]) problem="is not known to be 7.8 or later" ;;
8.[1-6]) problem="can lose data after a read error" ;;
*) cd -P "$(dirname "$library")" && pwd && exit ;;
esac
echo "note: the installed RocksDB $version $problem, so the bundled copy is compiled, which takes longer" >&2
exit 2
