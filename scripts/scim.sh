#!/usr/bin/env bash
# Runs two SCIM 2.0 conformance suites against a cluster, with a token created by an operator.
# Usage: scripts/scim.sh HANSARD
#
# Promise directory-is-synced: SCIM 2.0 works with the conformance suites, and as Entra ID and Okta use it.
set -euo pipefail

hansard=$(realpath "$1")
tools=$("$(dirname "$0")/tools.sh" scim)

scratch=$(mktemp -d)
cluster=
trap 'kill "$cluster" 2>/dev/null && wait "$cluster" 2>/dev/null || true; rm -rf "$scratch"' EXIT
"$hansard" dev --nodes 1 --routers 1 --data "$scratch/data" --ready-file "$scratch/ready.json" >"$scratch/dev.log" 2>&1 </dev/null &
cluster=$!
for _ in $(seq 600); do
    [ ! -e "$scratch/ready.json" ] || break
    kill -0 "$cluster" || { cat "$scratch/dev.log" >&2; exit 1; }
    sleep 0.1
done
ready() { python3 -c "import json, sys; ready = json.load(open(sys.argv[1])); print($1)" "$scratch/ready.json"; }
url=$(ready 'ready["routers"][0]["ws"].replace("ws://", "http://").replace("/v1/connect", "/scim/v2")')
HANSARD_ROUTER=$(ready 'ready["routers"][0]["grpc"]')
HANSARD_TOKEN=$(ready 'ready["tokens"]["alice"]')
export HANSARD_ROUTER HANSARD_TOKEN
token=$("$hansard" token create "the company's directory" --scope provision)

"$tools/bin/scim-sanity" probe "$url" --token "$token" --i-accept-side-effects
SCIM_CLI_HEADERS="Authorization: Bearer $token" "$tools/bin/scim2" --url "$url" test
