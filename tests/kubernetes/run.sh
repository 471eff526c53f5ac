#!/usr/bin/env bash
# Tests Hansard on a real Kubernetes cluster; see docs/contribute/kubernetes-tests.md.
#
#   run.sh PROGRAMS [SCENARIO…]     PROGRAMS is the folder with hansard, hansard-chaos and hansard-checker
#   run.sh PROGRAMS shell           opens a shell beside an empty cluster
#
# With K8S_KUBECONFIG, it uses that cluster. K8S_LOAD_IMAGE is then the command that imports an image archive.
set -euo pipefail
umask 022

fail() {
    echo "k8s-test: $*" >&2
    exit 2
}

programs=$(realpath "${1:?usage: run.sh PROGRAMS [SCENARIO…]}")
shift
[ "$(id -u)" = 0 ] || fail "run this as root, which building the image and starting the cluster require"
if [ -n "${K8S_KUBECONFIG:-}" ]; then
    K8S_KUBECONFIG=$(realpath --canonicalize-existing "$K8S_KUBECONFIG")
    [ -n "${K8S_LOAD_IMAGE:-}" ] || fail "set K8S_LOAD_IMAGE to a command that imports an image archive, such as 'kind load image-archive'"
elif ! grep -q :memory: /proc/self/cgroup; then
    fail "the built-in cluster needs cgroup v1; set K8S_KUBECONFIG to use another cluster, such as kind"
fi
cd "$(dirname "$0")/../.."

if [ "$*" = shell ]; then
    command=(bash) selected=upgrade
else
    command=(python3 -B -u tests/kubernetes/main.py "$@")
    selected=$("${command[@]}" --list)
fi
# The cluster has no network access, so everything is downloaded first.
KUBERNETES_TOOLS=$(scripts/tools.sh kubernetes)
scripts/tools.sh seaweedfs scanners >/dev/null
images=("test=$programs/hansard")
[[ $selected != *upgrade* && $selected != *zones* ]] || images+=("previous=$(tests/compat/released.sh 1be1dfa)")

SCRATCH=$(mktemp -d /var/tmp/hansard-k8s.XXXXXX)
export SCRATCH KUBERNETES_TOOLS KUBECACHEDIR=$SCRATCH/cache HELM_CACHE_HOME=$SCRATCH/cache
export PATH=$programs:$KUBERNETES_TOOLS/env/bin:$KUBERNETES_TOOLS/usr/bin:$PATH
clean_up() {
    trap '' INT TERM HUP
    jobs -p | xargs --no-run-if-empty kill "-$stop_signal" 2>/dev/null || true
    wait
    [ -z "${K8S_LOGS:-}" ] || cp -rT "$SCRATCH/logs" "$K8S_LOGS" || true
    rm -rf --one-file-system "$SCRATCH"
}
# Runs a command in the background, because Bash defers traps while one runs in the foreground.
interruptible() { # the signal that stops it, command
    stop_signal=$1
    "${@:2}" <&0 &
    wait $!
}
stop_signal=TERM
trap clean_up EXIT
trap 'exit 130' INT TERM HUP

mkdir "$SCRATCH/logs"
interruptible KILL unshare --pid --fork --kill-child tests/kubernetes/images.sh "$SCRATCH/images" "$programs/hansard-chaos" "${images[@]}" </dev/null
if [ -n "${K8S_KUBECONFIG:-}" ]; then
    export KUBECONFIG=$K8S_KUBECONFIG
    for archive in "$SCRATCH"/images/*.tar; do
        sh -c "$K8S_LOAD_IMAGE \"\$1\"" sh "$archive"
    done
    interruptible TERM "${command[@]}"
else
    interruptible TERM tests/kubernetes/cluster/with_cluster.sh "$SCRATCH" "${command[@]}"
fi
