#!/usr/bin/env bash
# Runs a package.json script from any directory, after installing the tools it needs: web/run.sh build.
# `web/run.sh installed` only installs the tools. The first run needs the network.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

# Debian 12 ships Node 18, which is too old for the build tools. PyPI has newer versions.
has_recent_node() {
    command -v node >/dev/null && node -e 'const [major, minor] = process.versions.node.split("."); process.exit(major * 100 + +minor < 2019 ? 1 : 0)'
}
if ! has_recent_node; then
    venv=$(../scripts/tools.sh node)
    PATH=$venv/bin:$PATH
fi

# The lock makes concurrent runs wait for an installation in progress.
exec 9>installing.lock
flock 9
if ! cmp -s package-lock.json node_modules/installed.json; then
    npm ci --no-audit --no-fund --loglevel=error
    cp package-lock.json node_modules/installed.json
fi
exec 9>&-
[ "$*" != installed ] || exit 0
exec npm run --silent "$@"
