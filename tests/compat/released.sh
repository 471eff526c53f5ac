#!/usr/bin/env bash
# Prints the path of an earlier release's binary. Usage: tests/compat/released.sh COMMIT. Expects scripts/env.sh.
#
# The binary is unpacked from $RELEASED/COMMIT/hansard.zst if that exists. Otherwise BUILD_RELEASED=1 builds it from the
# git history, which takes half an hour and needs a full clone. The exit status is 69 if the binary is not available,
# or if this machine cannot run it.
set -euo pipefail
cd "$(dirname "$0")/../.."

commit=$1
packed=${RELEASED:-../shared/compat}/$commit/hansard.zst
folder=${CARGO_TARGET_DIR:-$PWD/target}/released/$commit
program=$folder/hansard

if [ ! -x "$program" ]; then
    mkdir -p "$folder"
    if [ -f "$packed" ]; then
        zstd -dqf --long=27 "$packed" -o "$program.new"
    elif [ -n "${BUILD_RELEASED:-}" ]; then
        git cat-file -e "$commit^{commit}" || {
            echo "released.sh: this clone lacks $commit; get the whole history: git fetch --unshallow" >&2
            exit 1
        }
        mkdir -p "$folder/tree"
        git archive "$commit" | tar -x -C "$folder/tree"
        # The RocksDB that these releases bundle lacks an include, which matters from GCC 13 on.
        (cd "$folder/tree" && CXXFLAGS="-include cstdint" CARGO_TARGET_DIR="$folder/target" cargo build --release --locked -p hansard-cli >&2)
        cp "$folder/target/release/hansard" "$program.new"
        rm -r "$folder/tree" "$folder/target"
    else
        echo "released.sh: there is no $packed; BUILD_RELEASED=1 builds it from history, which takes half an hour" >&2
        exit 69
    fi
    chmod +x "$program.new"
    mv "$program.new" "$program"
fi
if { ldd "$program" 2>&1 || true; } | grep -E 'not found|not a dynamic' >/dev/null; then
    echo "released.sh: the binary of $commit was built for another system" >&2
    exit 69
fi
echo "$program"
