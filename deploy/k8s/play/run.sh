#!/bin/sh
# Plays Kubernetes with real processes, as root; play.py says what.
#
#   deploy/k8s/play/run.sh HANSARD                                      upgrades and faults, in 3 to 4 minutes
#   deploy/k8s/play/run.sh HANSARD upgrade|faults|restore [OPTION OF play.py …]
#
# Promise acked-is-durable: Nothing acknowledged is lost when Kubernetes, as the manifests ask, rolls and kills
# processes, moves them to empty and to older disks, and loses them with their zone.
# Promise rolling-upgrades: While all nodes and routers are replaced under load, no message waits for more than 3 s, or
# 3 times as long as before. `--calm` asserts that, on a machine that does nothing else.
set -eu

[ $# -ge 1 ] || { echo "usage: $0 HANSARD [upgrade|faults|restore [OPTION …]]" >&2 && exit 2; }
here=$(cd "$(dirname "$0")" && pwd)
program=$(realpath "$1")
shift
scratch=$(mktemp -d /var/tmp/hansard-play.XXXXXX)
trap 'rm -rf "$scratch"' EXIT
trap 'kill "$playing" 2>/dev/null || true; exit 1' INT TERM

. "$here/../tools.sh"
install_tools
find_kubectl
for overlay in dev three-zone; do
    "$kubectl" kustomize "$here/../overlays/$overlay" >"$scratch/$overlay.yaml"
done
mkdir "$scratch/backed-up"
cat >"$scratch/backed-up/kustomization.yaml" <<YAML
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [$(realpath --relative-to="$scratch/backed-up" "$here/../overlays/dev")]
components: [$(realpath --relative-to="$scratch/backed-up" "$here/../components/backup")]
YAML
"$kubectl" kustomize "$scratch/backed-up" >"$scratch/backed-up.yaml"

play() { # part, options
    part=$1
    shift
    # All its processes, mounts and networks end with it.
    unshare --net --mount --pid --fork --kill-child --mount-proc \
        "$venv/bin/python" -B "$here/play.py" "$scratch" "$part" "$program" "$@" &
    playing=$!
    wait "$playing" && return
    mv "$scratch/$part/logs" "/var/tmp/hansard-play-logs.$playing" && echo "the pods' logs are in /var/tmp/hansard-play-logs.$playing" >&2
    exit 1
}

if [ $# -gt 0 ]; then
    play "$@"
else
    play faults
    play upgrade
fi
