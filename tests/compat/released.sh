#!/usr/bin/env bash
# Prints the path of an earlier release's binary. Usage: tests/compat/released.sh COMMIT. Expects scripts/env.sh.
#
# The binary is unpacked from $RELEASED/COMMIT/hansard.zst if that exists. Otherwise BUILD_RELEASED=1 builds it from the
# git history, which takes half an hour and needs a full clone.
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
        (cd "$folder/tree" && CARGO_TARGET_DIR="$folder/target" cargo build --release --locked -p hansard-cli >&2)
        cp "$folder/target/release/hansard" "$program.new"
        rm -r "$folder/tree" "$folder/target"
    else
        echo "released.sh: there is no $packed; BUILD_RELEASED=1 builds it from history, which takes half an hour" >&2
        exit 1
    fi
    chmod +x "$program.new"
    mv "$program.new" "$program"
fi
echo "$program"
