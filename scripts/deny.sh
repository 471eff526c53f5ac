#!/usr/bin/env bash
# Checks the Rust dependencies with cargo-deny: scripts/deny.sh licenses|advisories
set -euo pipefail
cd "$(dirname "$0")/.."

if ! command -v cargo-deny >/dev/null; then
    PATH=$(scripts/tools.sh cargo-deny)/env/bin:$PATH
fi
case ${1:-} in
licenses) cargo-deny --locked check licenses sources ;;
advisories)
    if timeout 120 cargo-deny fetch db; then
        cargo-deny --locked check --disable-fetch advisories
    else
        echo "SKIPPED: the RustSec advisory database could not be fetched"
    fi
    ;;
*)
    echo "usage: scripts/deny.sh licenses|advisories" >&2
    exit 2
    ;;
esac
