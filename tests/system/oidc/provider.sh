#!/bin/sh
# Runs a test identity provider on a free port, and prints its URL as the first line. Exits when stdin closes.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
package=$("$here/../../../scripts/tools.sh" oidc-provider)
exec node "$here/provider.mjs" "$package/node_modules/oidc-provider/lib/index.js"
