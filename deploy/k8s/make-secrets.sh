#!/bin/sh
# Creates a private certificate authority (CA), certificates for nodes, routers and workers, a self-signed public
# certificate, and Kubernetes Secrets for them. Keep ca.key off the cluster. A certificate's DNS name determines its
# role, so use the same names with cert-manager or your own CA. See docs/operate/certificates.md.
#
#   deploy/k8s/make-secrets.sh FOLDER PUBLIC_NAME             writes the certificates and secrets.yaml to FOLDER
#   deploy/k8s/make-secrets.sh FOLDER JWKS_FILE PUBLIC_NAME   also adds a Secret with the keys that verify tokens
#   kubectl apply -f FOLDER/secrets.yaml
#
# With `--offices boston,denver` before FOLDER, each office gets its own certificates, secrets.yaml and internal.yaml in
# FOLDER/OFFICE. A process with such a certificate starts only if its `site` is that office. The public certificate then
# also covers OFFICE.PUBLIC_NAME.
#
# To renew all certificates with the same CA, run the script again on the same folder. FOLDER/internal.yaml contains
# only the node, router and worker Secrets. Apply it instead of secrets.yaml if you have replaced the public certificate
# or `jwks.json`.
set -eu
umask 077

offices=
if [ "${1:-}" = --offices ] && [ $# -ge 2 ]; then
    set -f
    offices=$(echo "$2" | tr , ' ')
    for office in ${offices:-,}; do
        case $office in
        *[!a-z0-9-]* | -* | *-) echo "$0: invalid office name \"$office\": use lower-case letters, digits and hyphens" >&2 && exit 2 ;;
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
[ -z "$jwks" ] || [ -f "$jwks" ] || { echo "$0: JWKS file not found: $jwks" >&2 && exit 1; }
mkdir -p "$folder"

days=365
authority_days=3650

if [ ! -f "$folder/ca.key" ]; then
    # Running processes would reject certificates from a new CA.
    [ ! -f "$folder/ca.crt" ] || { echo "$0: $folder has ca.crt but no ca.key: restore the key, or use an empty folder to create a new CA" >&2 && exit 1; }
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
[ ! -f "$folder/public.crt" ] || trusted="; it replaces the previous self-signed certificate"
names=DNS:$public
for each in $offices; do
    names=$names,DNS:$each.$public
done
# OpenSSL defaults to CA:TRUE, which clients reject in a server certificate.
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days $days -subj "/CN=$public" \
    -addext "basicConstraints=critical,CA:FALSE" -addext "subjectAltName=$names" \
    -addext "keyUsage=critical,digitalSignature" -addext "extendedKeyUsage=serverAuth" -keyout "$folder/public.key" -out "$folder/public.crt" 2>/dev/null

# Creates the certificates and Secrets of an office, or of the whole cluster if the argument is empty.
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
    echo "created node.crt, router.crt, worker.crt and their keys in $into, signed by $folder/ca.crt"
    echo "$into/secrets.yaml is ready for Kubernetes; keep $folder/ca.key off the cluster"
}

[ -n "$offices" ] || secrets ""
for each in $offices; do
    secrets "$each"
done
echo "if you use the self-signed certificate, clients must trust $folder/public.crt (hansard --ca)$trusted"
