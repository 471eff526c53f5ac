#!/usr/bin/env bash
# Validates the GitHub workflows, the compose file and the dev container's settings.
set -euo pipefail
cd "$(dirname "$0")/.."

tools=$(scripts/tools.sh workflows)/env/bin
"$tools/actionlint" .github/workflows/*.yaml
python3 -m json.tool .devcontainer.json >/dev/null
"$tools/docker-compose" -f deploy/compose.yaml config --format json | python3 -c '
import json, sys
addresses = {port.get("host_ip") for service in json.load(sys.stdin)["services"].values() for port in service["ports"]}
if addresses != {"127.0.0.1"}:
    sys.exit("deploy/compose.yaml must publish its ports to 127.0.0.1 only")'
