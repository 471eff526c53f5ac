#!/bin/sh
# Tests that roll.sh replaces one pod at a time, starts with unhealthy pods, and skips pods that are up to date.
#
# A stub kubectl keeps the revision, uid and health of three pods in files. The stub refuses to delete a healthy pod
# while another pod is not ready.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
state=$(mktemp -d)
trap 'rm -rf "$state"' EXIT INT TERM
mkdir "$state/bin" "$state/pods"

cat >"$state/bin/kubectl" <<'STUB'
#!/bin/sh
set -eu
[ "$1 $2" = "--namespace test" ] || exit 64
shift 2
case "$1 $2" in
"wait pod")
    # A replaced pod becomes ready when the script waits for it. An unhealthy pod never does.
    for pod in "$STATE"/pods/*; do sed -i 's/starting/ready/' "$pod"; done
    ! grep -q unhealthy "$STATE"/pods/* ;;
"get pods") echo "hansard-node-a-0 hansard-node-b-0 hansard-node-c-0" ;;
"get pod")
    read -r revision uid health <"$STATE/pods/$3"
    case $5 in
    *uid*) echo "$uid" ;;
    *ownerReferences*) echo "${3%-0}" ;;
    *revision-hash*) echo "$revision" ;;
    *Ready*) [ "$health" = ready ] && echo True || echo False ;;
    esac ;;
"get statefulset") echo new ;;
"delete pod")
    grep -q ready "$STATE/pods/$3" && grep -qE 'starting|unhealthy' "$STATE"/pods/* && { echo "two at a time" >>"$STATE/faults"; exit 1; }
    echo "$3" >>"$STATE/deleted"
    echo "new uid-$3-2 $BECOMES" >"$STATE/pods/$3" ;;
*) exit 64 ;;
esac
STUB
chmod +x "$state/bin/kubectl"

# Sets the initial state of the three pods, and the health that a replaced pod gets: `starting` or `unhealthy`.
begin() {
    echo "$1" >"$state/pods/hansard-node-a-0"
    echo "$2" >"$state/pods/hansard-node-b-0"
    echo "$3" >"$state/pods/hansard-node-c-0"
    : >"$state/deleted"
    becomes=$4
}

roll() {
    STATE=$state BECOMES=$becomes PATH=$state/bin:$PATH "$here/roll.sh" --namespace test --settle 0 --patience 0 >"$state/log" 2>&1
}

fail() {
    cat "$state/log" >&2
    echo "roll_test.sh: $1; it replaced $(cat "$state/deleted")" >&2
    exit 1
}

replaced() {
    [ "$(tr '\n' ' ' <"$state/deleted")" = "$1" ]
}

begin "old 1 ready" "new 1 ready" "old 1 ready" starting
roll && replaced "hansard-node-a-0 hansard-node-c-0 " || fail "each outdated pod must be replaced once"
: >"$state/deleted"
roll && replaced "" && grep -q "hansard-node-a-0 is up to date" "$state/log" || fail "a second run is not a no-op"

begin "old 1 ready" "old 1 ready" "old 1 unhealthy" starting
roll && replaced "hansard-node-c-0 hansard-node-a-0 hansard-node-b-0 " || fail "an unhealthy pod must be replaced first"

begin "old 1 ready" "new 1 unhealthy" "old 1 ready" starting
! roll && replaced "" && grep -q "hansard-node-b-0 did not become ready" "$state/log" || fail "the rollout must not continue while an updated pod is unhealthy"

begin "old 1 ready" "old 1 ready" "old 1 ready" unhealthy
! roll && replaced "hansard-node-a-0 " || fail "the rollout must stop at the first pod that becomes unhealthy"

[ ! -f "$state/faults" ] || fail "two pods were replaced at once"
