#!/usr/bin/env bash
# scripts/s3.sh HANSARD: backs a cluster of this program up into a real S3 server, and restores it from there. The server is SeaweedFS; it
# listens on loopback alone, and reports to nobody.
set -euo pipefail

hansard=$(realpath "$1")
tools=$("$(dirname "$0")/tools.sh" seaweedfs)

place=$(mktemp -d)
started=()
trap 'kill "${started[@]}" 2>/dev/null && wait "${started[@]}" 2>/dev/null || true; rm -rf "$place"' EXIT
until_there() { # what it waits for, whose log tells why it does not come
    for _ in $(seq 600); do
        ! eval "$1" >/dev/null 2>&1 || return 0
        sleep 0.1
    done
    cat "$2" >&2
    exit 1
}

export AWS_ACCESS_KEY_ID=trykey AWS_SECRET_ACCESS_KEY=trysecret
cat >"$place/s3.json" <<'JSON'
{"identities": [{"name": "t", "credentials": [{"accessKey": "trykey", "secretKey": "trysecret"}],
 "actions": ["Admin", "Read", "Write", "List", "Tagging"]}]}
JSON
mkdir "$place/weed"
# It listens 10000 above each of these ports, too. From 32768 on, a connection of any other program may have taken one.
"$tools/bin/weed" server -ip=127.0.0.1 -ip.bind=127.0.0.1 -dir="$place/weed" -master.port=19333 -volume.port=18080 -filer -filer.port=18888 \
    -s3 -s3.port=18333 -s3.config="$place/s3.json" -master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=20 >"$place/weed.log" 2>&1 </dev/null &
started+=($!)
bucket() { curl --silent --fail --aws-sigv4 aws:amz:us-east-1:s3 --user trykey:trysecret -X PUT http://127.0.0.1:18333/chat; }
until_there bucket "$place/weed.log"

dev() { # data directory: starts a cluster there, and says whom to ask
    rm -f "$place/ready.json"
    "$hansard" dev --nodes 1 --routers 1 --data "$1" --ready-file "$place/ready.json" >"$place/dev.log" 2>&1 </dev/null &
    started+=($!)
    until_there '[ -e "$place/ready.json" ]' "$place/dev.log"
    ready() { python3 -c "import json, sys; ready = json.load(open(sys.argv[1])); print($1)" "$place/ready.json"; }
    HANSARD_ROUTER=$(ready 'ready["routers"][0]["grpc"]')
    HANSARD_TOKEN=$(ready 'ready["tokens"]["alice"]')
    export HANSARD_ROUTER HANSARD_TOKEN
}

store='s3://chat/backups?region=us-east-1&endpoint=http://127.0.0.1:18333'
dev "$place/old"
"$hansard" room create kept >/dev/null
"$hansard" send kept "one" >/dev/null
"$hansard" backup create --store "$store" --config "$place/old/dev/worker.toml"
"$hansard" send kept "two" >/dev/null
"$hansard" backup create --store "$store" --config "$place/old/dev/worker.toml"
kill "${started[1]}"
wait "${started[1]}" || true
if AWS_SECRET_ACCESS_KEY=wrong "$hansard" backup list --store "$store" 2>"$place/refused"; then
    echo "a wrong key opens the bucket" >&2
    exit 1
fi
! grep -q wrong "$place/refused" || { echo "the key is shown" >&2; exit 1; }
[ "$("$hansard" backup list --store "$store" --output json | wc -l)" = 2 ]
"$hansard" backup verify --store "$store" --scratch "$place"
mkdir -p "$place/new"
"$hansard" backup restore --store "$store" --by Ann --by Bob --name node1 --data "$place/new/node1"
dev "$place/new"
"$hansard" history kept | tee "$place/history"
grep -q one "$place/history" && grep -q two "$place/history"
