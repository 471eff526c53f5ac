#!/usr/bin/env bash
# Starts the control plane, DNS, five machines and their volumes, and then runs a command. See with_cluster.sh.
#
# Machine N has the address 10.200.N.2, and its pods are in 10.244.N.0/24. All traffic between machines is routed
# through this network namespace, 10.200.0.1.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
source "$here/isolate.sh"
machines=(1 2 3 4 5)

start_api() {
    local token
    token=$(openssl rand -hex 16)
    echo "$token,admin,1,system:masters" >tokens
    openssl genrsa -out accounts.key 2048
    install -m 600 /dev/stdin kubeconfig <<YAML
apiVersion: v1
kind: Config
current-context: test
clusters: [{name: test, cluster: {server: "https://10.200.0.1:6443", certificate-authority: $CLUSTER/api/apiserver.crt}}]
users: [{name: test, user: {token: "$token"}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
YAML
    etcd --data-dir /run/etcd &>logs/etcd.log &
    kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir api --advertise-address 10.200.0.1 \
        --token-auth-file tokens --authorization-mode RBAC --service-cluster-ip-range 10.96.0.0/16 \
        --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
        --service-account-issuer https://kubernetes.default --kubelet-preferred-address-types InternalIP &>logs/api.log &
    retry kubectl get --raw /readyz
    kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --kube-api-qps 100 \
        --flex-volume-plugin-dir /run/volume-plugins --root-ca-file api/apiserver.crt &>logs/controllers.log &
    kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0 &>logs/scheduler.log &
}

# Many clusters cache DNS responses for 30 seconds, so a replaced pod's name can resolve to its old address for that
# long.
start_dns() {
    touch hosts
    cat >Corefile <<COREFILE
cluster.local {
    kubernetes {
        kubeconfig $KUBECONFIG test
        ttl 30
    }
    cache 30
}
example.com {
    hosts $CLUSTER/hosts {
        reload 1s
    }
}
COREFILE
    coredns -conf Corefile &>logs/dns.log &
    override /etc/resolv.conf 'nameserver 10.200.0.1'
}

# This image holds a pod's namespaces open.
build_pause_image() {
    mkdir pause
    ldd /bin/sh /bin/sleep | grep -o '/[^ :]*' | sort -u | xargs cp --dereference --parents --target-directory pause
    printf '%s\n' 65535:65535 / /bin/sh -c 'exec /bin/sleep infinity' | "$here/../../../scripts/oci.py" pause pause:1 images/pause.tar 0
}

# Unpacks the images once for all machines.
import_images() {
    cat >import.toml <<TOML
version = 2
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
TOML
    containerd --config import.toml --root "$CLUSTER/containerd" &>logs/import.log &
    retry ctr version
    for image in images/*.tar; do
        ctr --namespace k8s.io images import "$image" >/dev/null
    done
    kill $!
    wait $!
}

# Prints a storage class with local volumes. A volume is never reused. Claims can grow, because every volume is large
# enough already.
volumes() {
    cat <<YAML
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: fast-ssd, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
allowVolumeExpansion: true
YAML
    for machine in "${machines[@]}"; do
        for disk in ReadWriteOncePod-{1..16} ReadWriteOnce-{17..22}; do
            mkdir -p "volumes/m$machine-${disk#*-}"
            cat <<YAML
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: m$machine-${disk#*-}}
spec:
  capacity: {storage: 200Gi}
  accessModes: [${disk%-*}]
  storageClassName: fast-ssd
  local: {path: $CLUSTER/volumes/m$machine-${disk#*-}}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [m$machine]}]}]}
YAML
        done
    done
}

# Prints the end of the log of each machine that is not ready, and fails.
show_unready_machines() {
    for machine in "${machines[@]}"; do
        kubectl wait --for condition=Ready --timeout 0 "node/m$machine" &>/dev/null || tail --verbose --lines 30 "logs/m$machine.log"
    done
    return 1
}

unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
export KUBECONFIG=$CLUSTER/kubeconfig
boot
# Kubernetes and the test must not starve the pods, whose cgroups keep their CPU shares.
renice 10 $$ >/dev/null
ip address add 10.200.0.1 dev lo
pushd "$CLUSTER" >/dev/null
build_pause_image
import_images &
importing=$!
start_api
start_dns
wait $importing
for machine in "${machines[@]}"; do
    "$here/machine.sh" start "m$machine"
done
volumes | kubectl create --validate=false -f - >/dev/null
retry kubectl wait --for condition=Ready "${machines[@]/#/node/m}" || show_unready_machines
popd >/dev/null
echo "$(kubelet --version) is ready after $SECONDS s"
# This shell remains the namespace's init process.
"$@"
exit
