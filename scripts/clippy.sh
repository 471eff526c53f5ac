#!/usr/bin/env bash
# Cargo's RUSTC_WORKSPACE_WRAPPER for lints: runs clippy instead of rustc on the workspace's crates. No code is
# generated. Clippy reads the metadata next to each compiled dependency, and writes only metadata.
set -euo pipefail

name= directory= suffix= file=
previous=
arguments=()
for argument in "$@"; do
    case "$previous $argument" in
    "--crate-name build_script_build") exec "$@" ;;
    "--crate-name "*) name=$argument ;;
    "--crate-type lib") file=lib%.rlib ;;
    "--crate-type bin" | *" --test") file=% ;;
    "--out-dir "*) directory=$argument ;;
    "-C extra-filename="*) suffix=${argument#*=} ;;
    esac
    previous=$argument
    case $argument in
    --emit=*) argument=--emit=dep-info,metadata ;;
    *.rlib) argument=${argument%.rlib}.rmeta ;;
    esac
    arguments+=("$argument")
done
clippy-driver "${arguments[@]}" -C opt-level=0 -D warnings
# Cargo reruns any unit without an output file, so create an empty one. It is never read: see scripts/lint.sh.
[ -z "$directory" ] || : >"$directory/${file/\%/$name$suffix}"
