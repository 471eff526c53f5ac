#!/bin/sh
# Makes what the pods need as Secrets, for a first cluster: a private certificate authority, certificates for nodes,
# routers and workers (told apart by their DNS name), and a self-signed one for clients. Keep ca.key off the cluster. With cert-manager or a
# company's authority, issue the same names there; see docs/kubernetes.md.
#
#   deploy/k8s/make-secrets.sh FOLDER PUBLIC_NAME             writes certificates and secrets.yaml into FOLDER
#   deploy/k8s/make-secrets.sh FOLDER JWKS_FILE PUBLIC_NAME   also the Secret with the keys that sign tokens, where routers read them from a file
#   kubectl apply -f FOLDER/secrets.yaml
#
# With `--offices boston,denver` before FOLDER, each office gets certificates that name it, and its own secrets.yaml and
# internal.yaml, in FOLDER/OFFICE. A process with one of those starts only if its `site` is that office. The certificate for
# clients then has the names OFFICE.PUBLIC_NAME, too.
#
# Run again on the same folder, it renews all certificates and keeps the authority. FOLDER/internal.yaml has those of nodes, routers and
# workers alone: apply that one where clients see another certificate than the self-signed one, or where `jwks.json` has changed.
set -eu
umask 077

offices=
if [ "${1:-}" = --offices ] && [ $# -ge 2 ]; then
    set -f
    offices=$(echo "$2" | tr , ' ')
    for office in ${offices:-,}; do
        case $office in
        *[!a-z0-9-]* | -* | *-) echo "$0: \"$office\" is no office: name each by small letters, digits and hyphens" >&2 && exit 2 ;;
        esac
    done
    shift 2
fi

jwks=
case $# in
2) public=$2 ;;
3) jwks=$2 && public=$3 ;;
*) echo "usage: $0 [--offices NAME,...] FOLDER [JWKS_FILE] PUBLIC_NAME" >&2 && exit 2 ;;
esac
folder=$1
[ -z "$jwks" ] || [ -f "$jwks" ] || { echo "$0: there is no $jwks" >&2 && exit 1; }
mkdir -p "$folder"

days=365
authority_days=3650

if [ ! -f "$folder/ca.key" ]; then
    # Certificates of another authority would be refused by all processes that still have one of this.
    [ ! -f "$folder/ca.crt" ] || { echo "$0: $folder has ca.crt without its ca.key: put that back, or take an empty folder" >&2 && exit 1; }
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days $authority_days \
        -subj "/CN=Hansard cluster authority" -keyout "$folder/ca.key" -out "$folder/ca.crt" \
        -addext "basicConstraints=critical,CA:TRUE,pathlen:0" -addext "keyUsage=critical,keyCertSign,cRLSign" 2>/dev/null
fi

issue() {
    role=$1
    openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$role.hansard.internal" \
        -keyout "$into/$role.key" -out "$into/$role.csr" 2>/dev/null
    printf '%s\n' "subjectAltName=DNS:$role.hansard.internal${office:+,DNS:$office.office.hansard.internal}" "basicConstraints=critical,CA:FALSE" \
        "keyUsage=critical,digitalSignature" "extendedKeyUsage=serverAuth,clientAuth" >"$into/$role.ext"
    openssl x509 -req -in "$into/$role.csr" -CA "$folder/ca.crt" -CAkey "$folder/ca.key" -CAcreateserial \
        -days $days -extfile "$into/$role.ext" -out "$into/$role.crt" 2>/dev/null
    rm "$into/$role.csr" "$into/$role.ext"
}

encoded() {
    base64 -w 0 <"$1"
}

secret() {
    role=$1
    cat <<YAML
apiVersion: v1
kind: Secret
metadata: {name: hansard-$role-tls, namespace: hansard, labels: {app.kubernetes.io/name: hansard}}
type: kubernetes.io/tls
data:
  tls.crt: $(encoded "$into/$role.crt")
  tls.key: $(encoded "$into/$role.key")
  ca.crt: $(encoded "$folder/ca.crt")
---
YAML
}

trusted=
[ ! -f "$folder/public.crt" ] || trusted="; it is a new one: whoever trusted the one before needs it"
names=DNS:$public
for each in $offices; do
    names=$names,DNS:$each.$public
done
# Said to be no authority: OpenSSL's own settings say that it is one, and clients then refuse it as a server's.
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days $days -subj "/CN=$public" \
    -addext "basicConstraints=critical,CA:FALSE" -addext "subjectAltName=$names" \
    -addext "keyUsage=critical,digitalSignature" -addext "extendedKeyUsage=serverAuth" -keyout "$folder/public.key" -out "$folder/public.crt" 2>/dev/null

# Makes the certificates and Secrets of an office, or of the whole cluster if none is named.
secrets() {
    office=$1
    into=$folder${office:+/$office}
    mkdir -p "$into"
    for role in node router worker; do
        issue $role
        secret $role
    done >"$into/internal.yaml"
    {
        cat "$into/internal.yaml"
        cat <<YAML
apiVersion: v1
kind: Secret
metadata: {name: hansard-router-public, namespace: hansard, labels: {app.kubernetes.io/name: hansard}}
type: kubernetes.io/tls
data:
  tls.crt: $(encoded "$folder/public.crt")
  tls.key: $(encoded "$folder/public.key")
YAML
        [ -z "$jwks" ] || cat <<YAML
---
apiVersion: v1
kind: Secret
metadata: {name: hansard-jwks, namespace: hansard, labels: {app.kubernetes.io/name: hansard}}
data:
  jwks.json: $(encoded "$jwks")
YAML
    } >"$into/secrets.yaml"
    echo "$into/secrets.yaml is ready; keep $folder/ca.key off the cluster"
}

[ -n "$offices" ] || secrets ""
for each in $offices; do
    secrets "$each"
done
echo "clients trust $folder/public.crt (hansard --ca)$trusted"
