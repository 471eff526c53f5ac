#!/usr/bin/env bash
# Renders the manual into target/docs. Fails if mdBook warns, for example about text that it would hide as an HTML tag.
#
# Usage: scripts/docs.sh [REFERENCE]. REFERENCE is the generated command reference, which continues the page
# docs/operate/cli.md. `make docs` passes it. `make lint` does not, because generating it needs a build.
set -euo pipefail
cd "$(dirname "$0")/.."

site=${CARGO_TARGET_DIR:-$PWD/target}/docs
mdbook=$(scripts/tools.sh mdbook)/env/bin/mdbook

# mdBook renders a copy of docs/. Links to the rest of the checkout surround it, because pages include files from there.
copy=$(mktemp -d)
trap 'rm -rf "$copy"' EXIT
ln -s "$PWD"/* "$copy"
rm "$copy/docs"
cp -R docs "$copy"
[ $# = 0 ] || { echo && cat "$1"; } >>"$copy/docs/operate/cli.md"

if ! log=$(MDBOOK_LOG=warn "$mdbook" build "$copy" --dest-dir "$site" 2>&1) || [ -n "$log" ]; then
    echo "$log" >&2
    exit 1
fi
# The runbook_url of an alert ends in .md, so the site serves those files too.
cp docs/runbook/Hansard*.md "$site/runbook/"
echo "The manual is at $site/index.html"
