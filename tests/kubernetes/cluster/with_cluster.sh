#!/usr/bin/env bash
# Runs a command beside a real Kubernetes cluster: with_cluster.sh FOLDER COMMAND…
#
# The cluster and the command share new namespaces, which have no route to any other network. All their processes,
# mounts and interfaces disappear with the command. The machines import the image archives FOLDER/images/*.tar.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
source "$here/isolate.sh"

export CLUSTER=$1
shift
name=$(basename "$CLUSTER")

clean_up() {
    trap '' INT TERM HUP
    { jobs -p | xargs --no-run-if-empty kill -KILL || true; wait; } 2>/dev/null
    remove_cgroup "$name"
}
trap clean_up EXIT
trap 'exit 130' INT TERM HUP

isolate "$name" --net "$here/control_plane.sh" "$@" <&0 &
wait $!
