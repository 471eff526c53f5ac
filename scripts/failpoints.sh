#!/usr/bin/env bash
# Fires all fail points. Expects scripts/env.sh.
#
# Promise damage-is-never-served.
# Promise acked-is-durable: No acknowledged message is lost when real processes crash, fail or stall at each durable
# step and before each ack.
# Promise retries-are-safe.
# Promise heals-itself.
set -euo pipefail

scripts/cargo.sh build --bin hansard --bin hansard-chaos --bin hansard-failpoints
programs=${CARGO_TARGET_DIR:-target}/local
exec "$programs/hansard-failpoints" --hansard "$programs/hansard" --chaos "$programs/hansard-chaos"
