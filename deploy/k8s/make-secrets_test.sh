#!/bin/sh
# make-secrets.sh renews certificates without anybody refusing another meanwhile, and what clients see can be left as it is.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT INT TERM
echo '{"keys":[]}' >"$scratch/jwks.json"

fail() {
    echo "$0: $*" >&2
    exit 1
}

make_secrets() {
    "$here/make-secrets.sh" "$scratch/made" "$scratch/jwks.json" hansard.example.com >"$scratch/told" 2>"$scratch/said"
}

make_secrets || fail "$(cat "$scratch/said")"
cp -r "$scratch/made" "$scratch/before"
make_secrets || fail "it does not run again: $(cat "$scratch/said")"
grep -q "replaces the previous self-signed certificate" "$scratch/told" || fail "it does not say that clients have to trust another certificate"
for role in node router worker; do
    cmp -s "$scratch/before/$role.crt" "$scratch/made/$role.crt" && fail "the certificate of $role is not renewed"
    openssl verify -CAfile "$scratch/before/ca.crt" "$scratch/made/$role.crt" >/dev/null || fail "a new $role is refused by those of before"
    openssl verify -CAfile "$scratch/made/ca.crt" "$scratch/before/$role.crt" >/dev/null || fail "a $role of before is refused by new ones"
done

names() {
    sed -n 's/^metadata: {name: \([a-z-]*\),.*/\1/p' "$1" | paste -s -d ' '
}
internal="hansard-node-tls hansard-router-tls hansard-worker-tls"
[ "$(names "$scratch/made/internal.yaml")" = "$internal" ] || fail "internal.yaml has $(names "$scratch/made/internal.yaml")"
[ "$(names "$scratch/made/secrets.yaml")" = "$internal hansard-router-public hansard-jwks" ] || fail "secrets.yaml does not have all"
"$here/make-secrets.sh" "$scratch/without" hansard.example.com >/dev/null || fail "it asks for keys that sign tokens where there are none"
[ "$(names "$scratch/without/secrets.yaml")" = "$internal hansard-router-public" ] || fail "secrets.yaml has $(names "$scratch/without/secrets.yaml")"
"$here/make-secrets.sh" --offices boston,denver "$scratch/offices" chat.example.com >/dev/null || fail "it makes nothing for offices"
for name in chat.example.com denver.chat.example.com; do
    openssl x509 -in "$scratch/offices/public.crt" -noout -checkhost $name | grep -q 'does match' || fail "clients would refuse $name"
done

rm "$scratch/made/ca.key"
if make_secrets || ! cmp -s "$scratch/before/ca.crt" "$scratch/made/ca.crt"; then
    fail "without the authority's key it makes another authority"
fi
