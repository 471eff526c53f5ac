#!/bin/sh
# Replaces outdated node pods one at a time. Run it after `kubectl apply -k` with `overlays/three-zone`, whose
# StatefulSets use the OnDelete strategy. Unhealthy pods are replaced first, because the change may fix them. Each
# further pod is replaced only after all pods have been ready for the settle time, as in a rolling update.
#
#   deploy/k8s/roll.sh [--namespace hansard] [--settle 15] [--patience 60]
set -eu

namespace=hansard
settle=15
# Seconds to wait for a pod to become ready before treating it as unhealthy.
patience=60
selector=app.kubernetes.io/name=hansard,app.kubernetes.io/component=node

while [ $# -gt 0 ]; do
    case $1 in
    --namespace) namespace=$2 && shift 2 ;;
    --settle) settle=$2 && shift 2 ;;
    --patience) patience=$2 && shift 2 ;;
    *) echo "usage: $0 [--namespace NAME] [--settle SECONDS] [--patience SECONDS]" >&2 && exit 2 ;;
    esac
done

k() {
    kubectl --namespace "$namespace" "$@"
}

pods() {
    k get pods --selector "$selector" --output 'jsonpath={.items[*].metadata.name}'
}

# Succeeds if all pods become ready within the given number of seconds.
all_ready() {
    k wait pod --selector "$selector" --for=condition=Ready --timeout="${1}s"
}

wait_ready() {
    all_ready 900 && return
    for pod in $(pods); do
        is_ready "$pod" || echo "$0: $pod did not become ready; check its log: kubectl --namespace $namespace logs $pod" >&2
    done
    echo "$0: rollout stopped; apply a fix, then run this script again" >&2
    exit 1
}

is_ready() {
    [ "$(k get pod "$1" --output 'jsonpath={.status.conditions[?(@.type=="Ready")].status}')" = True ]
}

# Prints the target revision of the pod's StatefulSet.
target_revision() {
    owner=$(k get pod "$1" --output 'jsonpath={.metadata.ownerReferences[0].name}')
    k get statefulset "$owner" --output 'jsonpath={.status.updateRevision}'
}

current_revision() {
    k get pod "$1" --output 'jsonpath={.metadata.labels.controller-revision-hash}'
}

is_new() {
    [ "$(current_revision "$1")" = "$(target_revision "$1")" ]
}

# Deletes a pod and waits until its replacement exists.
replace() {
    before=$(k get pod "$1" --output 'jsonpath={.metadata.uid}')
    k delete pod "$1" --wait=true
    until after=$(k get pod "$1" --output 'jsonpath={.metadata.uid}' 2>/dev/null) && [ "$after" != "$before" ]; do
        sleep 1
    done
}

if ! all_ready "$patience"; then
    # Unhealthy pods may depend on each other, so replace them all without waiting for readiness.
    for pod in $(pods); do
        if ! is_ready "$pod" && ! is_new "$pod"; then
            echo "$pod: not ready, replacing it first"
            replace "$pod"
        fi
    done
fi
wait_ready
for pod in $(pods); do
    if is_new "$pod"; then
        echo "$pod is up to date"
        continue
    fi
    echo "$pod: draining and replacing"
    replace "$pod"
    wait_ready
    sleep "$settle"
    wait_ready
done
echo "all nodes are up to date"
