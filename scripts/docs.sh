#!/usr/bin/env bash
# Renders the manual into target/docs. Fails if mdBook warns, for example about text that it would hide as an HTML tag.
set -euo pipefail
cd "$(dirname "$0")/.."

site=${CARGO_TARGET_DIR:-$PWD/target}/docs
mdbook=$(scripts/tools.sh mdbook)/env/bin/mdbook
if ! log=$(MDBOOK_LOG=warn "$mdbook" build --dest-dir "$site" 2>&1) || [ -n "$log" ]; then
    echo "$log" >&2
    exit 1
fi
# The runbook_url of an alert ends in .md, so the site serves those files too.
cp docs/runbook/Hansard*.md "$site/runbook/"
echo "The manual is at $site/index.html"
