#!/usr/bin/env bash
# Controls a machine of the test cluster: machine.sh start|kill NAME, or run NAME COMMAND…. A killed machine keeps its disks.
set -euo pipefail
source "$(dirname "$0")/isolate.sh"

name=$2
number=${name#m}
disk=$CLUSTER/$name
zones=(c a b)

connect() {
    ip netns add "$name"
    ip link add "$name" up type veth peer name eth0 netns "$name"
    ip address add "10.200.$number.1/24" dev "$name"
    ip -n "$name" address add "10.200.$number.2/24" dev eth0
    ip -n "$name" link set eth0 up
    ip -n "$name" route add default via "10.200.$number.1"
    ip route replace "10.244.$number.0/24" via "10.200.$number.2"
    ip route replace "10.200.$number.2" dev "$name"
    # Commands beside the control plane reach Services through the first running machine.
    ip route add 10.96.0.0/16 via "10.200.$number.2" metric "$number"
}

# Restarts a service whenever it exits, as systemd does on a real node. The kubelet relies on this. For example, it exits
# if containerd is still starting.
supervise() {
    while true; do
        "$@" || echo "machine.sh: $1 exited with status $?"
        sleep 1
    done
}

start_containerd() {
    cat >cni/pods.conflist <<JSON
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "ptp",
 "ipam": {"type": "host-local", "subnet": "10.244.$number.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}
JSON
    cat >containerd.toml <<TOML
version = 2
# The first plugin would write to the host's /opt, and the second would load a kernel module.
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "docker.io/library/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "$KUBERNETES_TOOLS/usr/lib/cni", conf_dir = "$disk/cni"}
TOML
    supervise containerd --config containerd.toml --log-level warn &
    retry ctr version
}

# Gives a new machine the imported images. It shares their files, but needs its own copy of containerd's databases.
create_disk() {
    mkdir -p "$disk"/{lib,cni} "$CLUSTER/logs/$name"
    cd "$CLUSTER"
    cp --archive --link containerd "$disk/lib"
    cp --parents --remove-destination containerd/*/*.db "$disk/lib"
}

start_kubelet() {
    # The kubelet requires these values of host-wide settings, and reads the kernel log.
    for setting in vm/{overcommit_memory=1,panic_on_oom=0} kernel/{panic=10,panic_on_oops=1,keys/root_max{keys=1000000,bytes=25000000}}; do
        override "/proc/sys/${setting%=*}" "${setting#*=}"
    done
    override /dev/kmsg ''
    cat >kubelet.yaml <<YAML
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
cgroupDriver: cgroupfs
failSwapOn: false
oomScoreAdj: 0
makeIPTablesUtilChains: false
clusterDNS: [10.200.0.1]
clusterDomain: cluster.local
resolvConf: ""
volumePluginDir: /var/lib/volume-plugins
evictionHard: {nodefs.available: 1%, imagefs.available: 1%}
imageGCHighThresholdPercent: 100
YAML
    supervise kubelet --config kubelet.yaml --kubeconfig "$KUBECONFIG" --node-ip "10.200.$number.2" \
        --node-labels "topology.kubernetes.io/zone=zone-${zones[number % 3]}" &
    # A zero leaves the kernel's setting unchanged.
    supervise kube-proxy --kubeconfig "$KUBECONFIG" --proxy-mode nftables --cluster-cidr 10.244.0.0/16 --oom-score-adj 0 \
        --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0 &
}

case $1 in
start)
    [ -d "$disk" ] || (create_disk)
    connect
    isolate "$name" nsenter "--net=/run/netns/$name" "$0" boot "$name" &>>"$CLUSTER/logs/$name.log" &
    echo $! >"$disk/pid"
    ;;
kill)
    # Peers get no TCP reset and no ICMP error, as after a power failure.
    ip route replace blackhole "10.244.$number.0/24"
    ip route replace blackhole "10.200.$number.2"
    ip link delete "$name"
    kill -KILL "$(cat "$disk/pid")"
    ip netns delete "$name"
    remove_cgroup "$name"
    ;;
run)
    exec nsenter --target "$(pgrep --parent "$(cat "$disk/pid")")" --all "${@:3}"
    ;;
boot)
    boot
    hostname "$name"
    mount --bind "$disk/lib" /var/lib
    mount --bind "$CLUSTER/logs/$name" /var/log
    mount --make-rshared /
    cd "$disk"
    start_containerd
    start_kubelet
    wait
    ;;
esac
