#!/usr/bin/env bash
# Backs up a cluster to a real S3 server, whole and in two parts, and restores it from each backup.
# Usage: scripts/s3.sh HANSARD
#
# The server is SeaweedFS. It listens only on loopback, with telemetry disabled.
set -euo pipefail

hansard=$(realpath "$1")
tools=$("$(dirname "$0")/tools.sh" seaweedfs)

scratch=$(mktemp -d)
started=()
trap 'kill "${started[@]}" 2>/dev/null && wait "${started[@]}" 2>/dev/null || true; rm -rf "$scratch"' EXIT
wait_until() { # CONDITION LOG: prints LOG and exits on timeout
    for _ in $(seq 600); do
        ! eval "$1" >/dev/null 2>&1 || return 0
        sleep 0.1
    done
    cat "$2" >&2
    exit 1
}

export AWS_ACCESS_KEY_ID=trykey AWS_SECRET_ACCESS_KEY=trysecret
cat >"$scratch/s3.json" <<'JSON'
{"identities": [{"name": "t", "credentials": [{"accessKey": "trykey", "secretKey": "trysecret"}],
 "actions": ["Admin", "Read", "Write", "List", "Tagging"]}]}
JSON
mkdir "$scratch/weed"
# SeaweedFS also listens on each of these ports plus 10000. Keep those below 32768, where ephemeral ports start.
"$tools/bin/weed" server -ip=127.0.0.1 -ip.bind=127.0.0.1 -dir="$scratch/weed" -master.port=19333 -volume.port=18080 -filer -filer.port=18888 \
    -s3 -s3.port=18333 -s3.config="$scratch/s3.json" -master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=20 >"$scratch/weed.log" 2>&1 </dev/null &
started+=($!)
bucket() { curl --silent --fail --aws-sigv4 aws:amz:us-east-1:s3 --user trykey:trysecret -X PUT http://127.0.0.1:18333/chat; }
wait_until bucket "$scratch/weed.log"

dev() { # DATA: starts a cluster in DATA, and exports its router address and a token
    rm -f "$scratch/ready.json"
    "$hansard" dev --nodes 1 --routers 1 --data "$1" --ready-file "$scratch/ready.json" >"$scratch/dev.log" 2>&1 </dev/null &
    started+=($!)
    wait_until '[ -e "$scratch/ready.json" ]' "$scratch/dev.log"
    ready() { python3 -c "import json, sys; ready = json.load(open(sys.argv[1])); print($1)" "$scratch/ready.json"; }
    HANSARD_ROUTER=$(ready 'ready["routers"][0]["grpc"]')
    HANSARD_TOKEN=$(ready 'ready["tokens"]["alice"]')
    export HANSARD_ROUTER HANSARD_TOKEN
}
stop_dev() {
    kill "${started[-1]}"
    wait "${started[-1]}" || true
    unset 'started[-1]'
}

store='s3://chat/backups?region=us-east-1&endpoint=http://127.0.0.1:18333'
parts=${store/backups/parts}
create() { "$hansard" backup create --config "$scratch/old/dev/worker.toml" "$@"; }
dev "$scratch/old"
"$hansard" room create kept >/dev/null
"$hansard" send kept "one" >/dev/null
create --store "$store"
create --store "$parts" --part 0/2
if "$hansard" backup verify --store "$parts" --scratch "$scratch" 2>"$scratch/refused"; then
    echo "a backup without its second part passed as complete" >&2
    exit 1
fi
grep -q "is incomplete" "$scratch/refused"
create --store "$parts" --part 1/2
"$hansard" send kept "two" >/dev/null
create --store "$store"
create --store "$parts" --part 0/2
create --store "$parts" --part 1/2 --keep 30d
stop_dev
if AWS_SECRET_ACCESS_KEY=wrong "$hansard" backup list --store "$store" 2>"$scratch/refused"; then
    echo "the bucket accepted a wrong key" >&2
    exit 1
fi
! grep -q wrong "$scratch/refused" || { echo "the error message reveals the key" >&2; exit 1; }
[ "$("$hansard" backup list --store "$store" --output json | wc -l)" = 2 ]
[ "$("$hansard" backup list --store "$parts" --output json | wc -l)" = 4 ]
for place in "$store" "$parts"; do
    new=$(mktemp -d -p "$scratch")
    "$hansard" backup verify --store "$place" --scratch "$scratch"
    "$hansard" backup restore --store "$place" --by Ann --by Bob --name node1 --data "$new/node1"
    dev "$new"
    "$hansard" history kept | tee "$scratch/history"
    grep -q one "$scratch/history"
    grep -q two "$scratch/history"
    stop_dev
done
