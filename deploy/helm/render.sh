#!/bin/sh
# Writes the Helm chart's generated files anew, with the tools that render.py needs.
set -eu

here=$(cd "$(dirname "$0")/../k8s" && pwd)
. "$here/tools.sh"
install_tools
find_kubectl
exec "$venv/bin/python" "$here/../helm/render.py" "$kubectl"
