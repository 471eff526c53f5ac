#!/bin/sh
# Tests that certificates renewed by make-secrets.sh are compatible with the old ones, and that internal.yaml leaves the
# public certificate unchanged.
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
    "$here/make-secrets.sh" "$scratch/made" "$scratch/jwks.json" hansard.example.com >"$scratch/stdout" 2>"$scratch/stderr"
}

make_secrets || fail "$(cat "$scratch/stderr")"
cp -r "$scratch/made" "$scratch/before"
make_secrets || fail "the second run failed: $(cat "$scratch/stderr")"
grep -q "replaces the previous self-signed certificate" "$scratch/stdout" || fail "the output does not mention the new public certificate"
for role in node router worker; do
    cmp -s "$scratch/before/$role.crt" "$scratch/made/$role.crt" && fail "the certificate of $role is not renewed"
    openssl verify -CAfile "$scratch/before/ca.crt" "$scratch/made/$role.crt" >/dev/null || fail "the old CA rejects the new $role certificate"
    openssl verify -CAfile "$scratch/made/ca.crt" "$scratch/before/$role.crt" >/dev/null || fail "the renewed CA rejects the old $role certificate"
done

names() {
    sed -n 's/^metadata: {name: \([a-z-]*\),.*/\1/p' "$1" | paste -s -d ' '
}
internal="hansard-node-tls hansard-router-tls hansard-worker-tls"
[ "$(names "$scratch/made/internal.yaml")" = "$internal" ] || fail "internal.yaml has $(names "$scratch/made/internal.yaml")"
[ "$(names "$scratch/made/secrets.yaml")" = "$internal hansard-router-public hansard-jwks" ] || fail "secrets.yaml lacks a Secret"
"$here/make-secrets.sh" "$scratch/without" hansard.example.com >/dev/null || fail "the run without a JWKS file failed"
[ "$(names "$scratch/without/secrets.yaml")" = "$internal hansard-router-public" ] || fail "secrets.yaml has $(names "$scratch/without/secrets.yaml")"
"$here/make-secrets.sh" --offices boston,denver "$scratch/offices" chat.example.com >/dev/null || fail "the run with --offices failed"
for name in chat.example.com denver.chat.example.com; do
    openssl x509 -in "$scratch/offices/public.crt" -noout -checkhost $name | grep -q 'does match' || fail "clients would refuse $name"
done

rm "$scratch/made/ca.key"
if make_secrets || ! cmp -s "$scratch/before/ca.crt" "$scratch/made/ca.crt"; then
    fail "a missing CA key must fail the run and leave the CA unchanged"
fi
