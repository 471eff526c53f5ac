#!/bin/sh
# Builds every overlay and component, validates them strictly for three Kubernetes versions, and lints the alert rules and
# the Dockerfile.
set -eu

KUBERNETES=1.32,1.34,1.37
here=$(cd "$(dirname "$0")" && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT INT TERM
. "$here/tools.sh"

# Prints the targets to validate, one per line: a name and the folder to build.
targets() {
    for overlay in "$here"/overlays/*/; do
        echo "overlay-$(basename "$overlay") $overlay"
    done
    for component in "$here"/components/*/; do
        name=component-$(basename "$component")
        mkdir -p "$scratch/$name"
        cat >"$scratch/$name/kustomization.yaml" <<YAML
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [$(realpath --relative-to="$scratch/$name" "$here/base")]
components: [$(realpath --relative-to="$scratch/$name" "$component")]
YAML
        echo "$name $scratch/$name"
    done
    # Workers must also find their nodes in the production overlay.
    mkdir -p "$scratch/workers"
    cat >"$scratch/workers/kustomization.yaml" <<YAML
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [$(realpath --relative-to="$scratch/workers" "$here/overlays/three-zone")]
components: [$(realpath --relative-to="$scratch/workers" "$here/components/archive"), $(realpath --relative-to="$scratch/workers" "$here/components/antivirus")]
YAML
    echo "workers $scratch/workers"
    # An office is a copy of its overlay, with components listed in it.
    mkdir -p "$scratch/copy"
    cp -r "$here/base" "$here/components" "$here/overlays" "$scratch/copy"
    echo 'components: [../../components/backup, ../../components/antivirus, ../../components/search, ../../components/digest, ../../components/push, ../../components/webhooks]' \
        >>"$scratch/copy/overlays/office/kustomization.yaml"
    echo "office-workers $scratch/copy/overlays/office"
}

check_schemas() { # FILE...
    "$venv/bin/python" "$here/schemas.py" "$KUBERNETES" "$@" || fail "schema validation failed for Kubernetes $KUBERNETES"
}

install_tools
find_kubectl
promtool=$(command -v promtool) || promtool=$(get_tool prometheus)/usr/bin/promtool
targets >"$scratch/targets"
count=0
while read -r name folder; do
    "$kubectl" kustomize "$folder" >"$scratch/$name.yaml" || fail "$name can't be built"
    count=$((count + 1))
done <"$scratch/targets"
[ "$count" -ge 5 ] || fail "only $count overlays and components were found"

# The Jobs that re-create a cluster's first node, both as shipped and with all optional lines enabled. Each is combined
# with the manifests of its cluster.
for job in restore recover; do
    cp "$here/$job.yaml" "$scratch/$job.off"
    sed 's/#\([^ ]\)/\1/' "$here/$job.yaml" >"$scratch/$job.on"
    for lines in off on; do
        { cat "$scratch/component-sealed.yaml" && echo --- && cat "$scratch/$job.$lines"; } >"$scratch/$job-$lines.yaml"
        count=$((count + 1))
    done
done

# The Helm chart must be up to date with the base, and must build with each of its values.
"$venv/bin/python" "$here/../helm/render.py" "$kubectl" --check || fail "the Helm chart is out of date: run deploy/helm/render.sh"
chart() { # VALUES
    "$helm" template hansard "$here/../helm/hansard" --namespace hansard --set "$1"
}
own=routers.settings.HANSARD
workers=backup.store=s3://chat,antivirus.files=s3://files,search.enabled=true,digest.settings.HANSARD_SMTP_URL=smtp://mail,push.settings.HANSARD_CONTACT=mailto:it@example.com,webhooks.settings.HANSARD_PUBLIC_URL=https://chat.example.com
for values in "" \
    "$workers" \
    "monitoring=true,nodes.storageClass=fast-ssd,priorityClasses=false,nodes.settings.HANSARD_SITE=boston,nodes.settings.HANSARD_TLS_CA=/etc/hansard/tls/all.crt,${own}_TLS_CA=/etc/hansard/tls/all.crt" \
    "gateway.host=chat.example.com,gateway.className=any,${own}_OIDC_CLIENT_ID=chat,${own}_ISSUER=https://id.example.com" \
    "ingress.host=chat.example.com,ingress.className=any,${own}_LDAP_URLS=ldaps://dc.example.com" \
    "${own}_PASSWORDS=true,routers.service.type=LoadBalancer,routers.tolerations[0].key=a,imagePullSecrets[0].name=b,nodes.extraEnv[0].name=C,nodes.extraEnv[0].value=d" \
    "${own}_JWKS=https://id.example.com/keys,${own}_FILES=s3://files,routers.nodeSelector.disk=ssd,routers.maxReplicas=9,certManager=true,sealed=true"; do
    chart "$values" >"$scratch/helm-$count.yaml" || fail "the Helm chart can't be built with $values"
    count=$((count + 1))
done
parts=backup.parts=2,antivirus.parts=3,search.parts=4,digest.parts=5,push.parts=6,webhooks.parts=7
chart "$workers,$parts,backup.attachments=true,workers.site=paris,antivirus.siteFiles[0]=paris=s3://paris" >"$scratch/helm-parts.yaml" || fail "the Helm chart can't be built with $parts"
[ "$(grep -c -e '--part=' "$scratch/helm-parts.yaml")" = 6 ] || fail "the Helm chart does not split all six workers"
grep -q -e '--site-files=paris=s3://paris' "$scratch/helm-parts.yaml" || fail "the Helm chart backs up no attachments"
count=$((count + 1))
host=host=chat.example.com
restore='sealed=true,restore.store=s3://old,restore.by={Ann,Bob},restore.date=2026-12-20'
office="$host,office.name=boston,office.seeds.boston=2,office.seeds.denver=2,office.networks={10.0.0.0/8},nodes.replicas=2"
archive='backup.worker=true,archive.enabled=true,archive.stores={claim:history,s3://history}'
for layout in "archive:$host,$restore,backup.store=s3://chat,$archive,archive.after=365d,archive.nodeSecret=readers,archive.cacheMiB=1024" \
    "archive-parts:$office,$workers,$parts,archive.enabled=true,archive.redundant=true,archive.stores={s3://history,boston=claim:local},archive.keepUnused=400d,archive.predecessorGone=abc" \
    "recall:$host,zones={a,b,c},backup.store=s3://chat,backup.worker=true,archive.recall=true,archive.stores={claim:history}" \
    "archive-paused:backup.store=s3://chat,archive.stores={s3://history}" \
    "site:$host,$restore,loadTest.enabled=true,rotation.clusterKey=1" \
    "zones:$host,zones={a,b,c},nodes.replicas=5,routers.maxReplicas=9,rotation.ca=1,$restore,$workers" \
    "office:$office,rotation.ca=1,$restore,$workers,$parts" \
    "office-gateway:$office,certManager=true,gateway.host=chat.example.com,gateway.className=any,$workers"; do
    chart "${layout#*:}" >"$scratch/helm-${layout%%:*}.yaml" || fail "the Helm chart can't be built with $layout"
    chart "${layout#*:}" | cmp -s - "$scratch/helm-${layout%%:*}.yaml" || fail "the Helm chart renders $layout differently each time"
    count=$((count + 1))
done
for expected in archive:--archive=365d 'archive:name: readers' 'archive:"1073741824"' recall:--archive=off \
    archive-parts:--history-store-is-redundant archive-parts:--keep-unused-history=400d archive-parts:--predecessor-gone=abc archive-parts:,boston=/mnt/history/local; do
    grep -q -e "${expected#*:}" "$scratch/helm-${expected%%:*}.yaml" || fail "the Helm chart does not render $expected"
done
! grep -q -e --archive "$scratch/helm-archive-paused.yaml" || fail "the Helm chart archives without archive.enabled"
! grep -q -e '- create$' "$scratch/helm-archive.yaml" || fail "the Helm chart runs the backup CronJob beside the worker"
# Each line has values that cannot work, and a part of the error.
while read -r values error; do
    if chart "$values" >"$scratch/refused" 2>&1 || ! grep -q "$error" "$scratch/refused"; then
        fail "the Helm chart must reject $values with: $error"
    fi
done <<REFUSED
archive.enabled=true needs archive.stores
archive.recall=true,archive.stores={s3://a},backup.store=s3://chat archive.recall needs backup.store and
$archive archive.enabled needs backup.store and
$archive,backup.store=s3://chat,archive.recall=true archive.enabled: false
$archive,backup.store=s3://chat,archive.stores={s3://a} only copy
$archive,backup.store=s3://chat,archive.stores={s3://a,s3://b,paris=s3://c} paris=s3://c would hold the only copy
archive.stores={/mnt/history} stores
archive.stores={s3://a,s3://a} stores
archive.stores[0]=s3://a?endpoint=https://minio:9000 nodes.egress and workers.egress
archive.stores={s3://a},archive.cacheMiB=1025 quarter
archive.after=soon after
nodes.settings.HANSARD_HISTORY_STORES=s3://a Set archive.stores
REFUSED
# `helm upgrade --reuse-values` renders the chart with the defaults of the previous one, whose image cannot run the Jobs.
cp -r "$here/../helm/hansard" "$scratch/reused"
"$venv/bin/python" - "$scratch/reused" <<'PYTHON'
import pathlib, sys, yaml
values, added = (pathlib.Path(sys.argv[1], name) for name in ("values.yaml", "files/defaults.yaml"))
released = {k: v for k, v in yaml.safe_load(values.read_text()).items() if k not in yaml.safe_load(added.read_text())}
del released["backup"]["worker"]
values.write_text(yaml.safe_dump(released))
PYTHON
"$helm" template hansard "$scratch/reused" --namespace hansard >"$scratch/reused-values" || fail "the Helm chart needs values that 0.4.0 lacks"
! grep -q 'helm.sh/hook' "$scratch/reused-values" || fail "the Helm chart runs a Job with the values of 0.4.0"
# With file attachments enabled, Helm and kustomize must install the same objects.
"$kubectl" kustomize "$here/base" >"$scratch/base" || fail "the base can't be built"
for scanner in files:none antivirus:clamd icap:icap://scanner.example.com:1344/avscan; do
    chart "antivirus.files=s3://hansard-files?region=us-east-1,antivirus.scanner=${scanner#*:}" >"$scratch/helm-${scanner%%:*}.yaml" || fail "the Helm chart can't be built with $scanner"
    "$venv/bin/python" "$here/../helm/same.py" "$scratch/base" "$scratch/component-${scanner%%:*}.yaml" "$scratch/helm-${scanner%%:*}.yaml" ||
        fail "the Helm chart does not install what components/${scanner%%:*} does"
    count=$((count + 1))
done
chart 'backup.worker=true,backup.store=s3://hansard-backup?region=us-east-1' >"$scratch/helm-backup-worker.yaml" || fail "the Helm chart can't be built with backup.worker"
"$venv/bin/python" "$here/../helm/same.py" "$scratch/base" "$scratch/component-backup-worker.yaml" "$scratch/helm-backup-worker.yaml" ||
    fail "the Helm chart does not install what components/backup-worker does"
count=$((count + 1))
for refused in antivirus.scanner=mcafee routers.replcas=3 search.parts=0 push.settings.HANSARD_PART=0/2 "${own}_ISUER=a" "${own}_WS_LISTEN=a:1" "${own}_LDAP_PASSWORD=a" nodes.settings.HANSARD_DATA=/a gateway.host=a \
    "zones={a,b}" office.name=boston rotation.clusterKey=1 loadTest.enabled=true; do
    if chart "$refused" >"$scratch/refused" 2>&1 || ! grep -q "$(echo "${refused%%=*}" | sed 's/.*\.//;s/host/className/')" "$scratch/refused"; then
        fail "the Helm chart must reject $refused with an error that names the value"
    fi
done
check_schemas "$scratch"/*.yaml
"$venv/bin/python" "$here/check.py" "$scratch"/*.yaml || fail "the manifests failed check.py"

# All alerts must link to the operator's runbook URL, with both the component and the chart.
pages=https://wiki.example.com/chat
mkdir "$scratch/runbook" "$scratch/alerts"
sed "s,address=.*,address=$pages," "$here/components/runbook/kustomization.yaml" >"$scratch/runbook/kustomization.yaml"
cat >"$scratch/alerts/kustomization.yaml" <<YAML
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
components: [$(realpath --relative-to="$scratch/alerts" "$here/components/monitoring"), ../runbook]
YAML
"$kubectl" kustomize "$scratch/alerts" >"$scratch/linked" || fail "components/runbook can't be built"
"$helm" template hansard "$here/../helm/hansard" --set "monitoring=true,runbookUrl=$pages" >"$scratch/linked-helm" || fail "the Helm chart can't be built"
alerts=$(grep -c 'alert: ' "$here/base/shared/alerts.yaml")
for linked in "$scratch/linked" "$scratch/linked-helm"; do
    [ "$(grep -c "runbook_url: $pages/Hansard[A-Za-z]*\.md\$" "$linked")" = "$alerts" ] || fail "some alerts do not use the configured runbook URL"
done

# The validator must be able to fail.
sed 's/podManagementPolicy/podManagementPolice/' "$scratch/overlay-dev.yaml" >"$scratch/broken.yaml"
if "$venv/bin/python" "$here/schemas.py" 1.34 "$scratch/broken.yaml" >/dev/null 2>&1; then
    fail "the validator accepts a field that does not exist"
fi
# Checks that check.py rejects a manifest after a sed edit.
refuses() {
    sed "$2" "$scratch/$1.yaml" >"$scratch/broken.yaml"
    if "$venv/bin/python" "$here/check.py" "$scratch/broken.yaml" 2>/dev/null; then
        fail "check.py accepts $1 after $2"
    fi
}
refuses overlay-dev 's/enableServiceLinks: false/enableServiceLinks: true/'
refuses overlay-dev 's/IfHealthyBudget/AlwaysAllow/'
refuses overlay-dev 's/169.254.169.254/169.254.169.253/'
refuses overlay-three-zone 's/openshift-dns/openshift/'
refuses component-tls-at-ingress 's/port: 80$/port: 443/'
refuses component-tls-at-ingress 's,kubernetes.io/ws,https,'
refuses component-monitoring 's/port: health$/port: metrics/'
refuses component-cert-manager 's/rotationPolicy: Never/rotationPolicy: Always/'
refuses component-backup 's/image: hansard:.*/image: hansard/'
refuses component-archive '/name: hansard-backup-drill$/,/^---/s/HANSARD_HISTORY_STORES/STORES/'
refuses component-archive 's/port: 443$/port: 444/'
refuses helm-archive 's/readOnly: false/readOnly: true/'
refuses helm-parts 's/replicas: 4/replicas: 3/'
refuses helm-parts 's/whenScaled: Delete/whenScaled: Retain/'
refuses helm-zones 's/type: OnDelete/type: RollingUpdate/'
refuses helm-zones 's/,"resourceNames":."hansard-ca".//;s/"resourceNames":."hansard-ca".,//'
refuses helm-site 's/"port":6443/"port":80/'
refuses helm-office 's/terminationGracePeriodSeconds: 300/terminationGracePeriodSeconds: 180/'
refuses component-files 's/HANSARD_FILES: /HANSARD_SCANNER: /'
refuses restore-on 's/value: hansard-node-0/value: hansard-node-3/'
refuses restore-on 's/except: .169.254.169.254/except: [169.254.169.253/'
refuses recover-off 's/name: hansard-left/name: left/'
refuses workers 's/hansard-node-ready:7400/hansard-node-0.hansard-node:7400/'
refuses overlay-office 's/HANSARD_DRAIN_WAIT_S: .*/HANSARD_DRAIN_WAIT_S: "0"/'
refuses overlay-office 's/=hansard-node-boston-1/=hansard-node-boston-0/'
refuses overlay-office 's/pod-name: hansard-node-boston-1/pod-name: hansard-node-boston-2/'
refuses office-workers '/name: HANSARD_SITE/,+1d'
refuses office-workers '/name: hansard-backup-drill$/,/^---/s/HANSARD_SITE/SITE/'
refuses component-gateway 's/port: 8080$/port: 8443/'
refuses component-sign-in 's,HANSARD_AUDIENCE: .*,HANSARD_JWKS: /etc/hansard/jwks/jwks.json,'
refuses overlay-dev 's,HANSARD_AUDIENCE: .*,HANSARD_LDAP_URLS: ldaps://a,'

"$promtool" check rules "$here/base/shared/alerts.yaml" >"$scratch/rules" 2>&1 || fail "alert rules: $(cat "$scratch/rules")"

"$here/../monitoring/render.py" --check || fail "the dashboards or the rules of components/monitoring are stale"
"$here/../monitoring/check_schema.sh" "$here"/components/monitoring/dashboards/*.json || fail "a dashboard does not match Grafana's schema"

for script in "$here"/*.sh; do
    sh -n "$script" || fail "$script has a syntax error"
done
"$here/roll_test.sh" || fail "the tests of roll.sh failed"
"$here/make-secrets_test.sh" || fail "make-secrets.sh does not renew certificates as the runbook says"
echo '{"keys":[]}' >"$scratch/jwks.json"
"$here/make-secrets.sh" "$scratch/secrets" "$scratch/jwks.json" hansard.example.com >/dev/null || fail "make-secrets.sh failed"
openssl verify -CAfile "$scratch/secrets/ca.crt" "$scratch/secrets/node.crt" "$scratch/secrets/router.crt" >/dev/null ||
    fail "make-secrets.sh makes certificates that do not verify"
openssl x509 -in "$scratch/secrets/public.crt" -noout -ext basicConstraints | grep -q CA:FALSE ||
    fail "make-secrets.sh creates a public certificate without CA:FALSE, which clients reject"
check_schemas "$scratch/secrets/secrets.yaml"
"$venv/bin/hadolint" "$here/../Dockerfile" || fail "deploy/Dockerfile is not lint-clean"
echo "deploy: $count manifests valid for Kubernetes $KUBERNETES; alert rules and Dockerfile lint-clean"
