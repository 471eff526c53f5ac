#!/usr/bin/env bash
# Runs a package.json script from any directory, after installing the tools it needs: web/run.sh build.
# `web/run.sh installed` only installs the tools. The first run needs the network.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

# The lock makes concurrent runs wait for an installation in progress.
exec 9>installing.lock
flock 9
if ! cmp -s package-lock.json node_modules/installed.json; then
    npm ci --engine-strict --no-audit --no-fund --loglevel=error
    cp package-lock.json node_modules/installed.json
fi
exec 9>&-
[ "$*" != installed ] || exit 0
exec npm run --silent "$@"
