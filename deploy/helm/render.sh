#!/bin/sh
# Installs the tools that render.py needs, and regenerates the Helm chart's files.
set -eu

here=$(cd "$(dirname "$0")/../k8s" && pwd)
. "$here/tools.sh"
install_tools
find_kubectl
exec "$venv/bin/python" "$here/../helm/render.py" "$kubectl"
