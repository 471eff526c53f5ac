#!/usr/bin/env bash
# Tests how hansard-chaos handles Ctrl-C. One signal stops the faults early and produces a verdict, and a second signal
# aborts the run. Neither may leave anything behind on the machine. Needs root. Expects scripts/env.sh.
set -euo pipefail

scripts/cargo.sh build --bin hansard --bin hansard-chaos
programs="${CARGO_TARGET_DIR:-target}/local"
# Generous timeouts in seconds: for the cluster to start and install a fault, and for a run to heal, check and exit.
output_timeout=180 exit_timeout=120
directory=$(mktemp -d /var/tmp/hansard-chaos-signals.XXXXXX)
run=
trap '[ -z "$run" ] || kill -KILL "$run" 2>/dev/null; rm -rf "$directory"' EXIT

fail() {
    echo "chaos_signals: $1; the run's output:" >&2
    tail -n 30 "$directory/output" >&2
    exit 1
}

# Waits until the run's output matches a pattern. Fails if the run exits first.
wait_for_output() {
    timeout "$output_timeout" grep -q -m 1 -e "$1" <(tail -n +1 -s 0.1 --pid="$run" -f "$directory/output") || fail "the output never matched \"$1\""
}

# Starts an hour-long run with the given kinds of faults, and waits for the first fault. The run leads its own process
# group, as it would in a terminal.
start_run() { # KINDS
    : >"$directory/output"
    CHAOS_DIR="$directory/run" setsid "$programs/hansard-chaos" run --hansard "$programs/hansard" \
        --minutes 60 --drills 0 --seed 1 --only "$1" >"$directory/output" 2>&1 &
    run=$!
    wait_for_output ': Installed('
}

# Ctrl-C signals the whole process group.
interrupt() {
    kill -INT -- "-$run"
}

# Waits for the run to exit, checks that it cleaned up, and returns its exit status.
wait_for_exit() {
    local status=0
    timeout "$exit_timeout" tail -s 0.1 --pid="$run" -f /dev/null || fail "the run did not exit"
    wait "$run" || status=$?
    run=
    [ -z "$(ip netns list | grep '^hchaos-')" ] || fail "there are namespaces left"
    ! grep -q "$directory" /proc/mounts || fail "there are mounts left"
    [ -z "$(compgen -G '/sys/fs/cgroup/*/hchaos')" ] || fail "there are control groups left"
    return "$status"
}

# A node that stayed frozen would keep the replicas from converging.
start_run freeze,cpu
interrupt
wait_for_exit || fail "the run failed after one signal"
tail -n 1 "$directory/output" | grep -Eq '^chaos acked=[1-9][0-9]* faults_installed=[1-9][0-9]*/[0-9]+ skipped=0 lost=0 doubled=0 reordered=0 phantom=0$' ||
    fail "there is no verdict"

start_run pause,kill
interrupt
wait_for_output 'all faults are healed'
interrupt
status=0
wait_for_exit || status=$?
[ "$status" = 1 ] || fail "the aborted run exited with status $status"
grep -q 'interrupted' "$directory/output" || fail "the run does not report that it was interrupted"
echo "chaos_signals: one signal gives a verdict, two abort the run"
