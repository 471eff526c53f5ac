# shellcheck shell=bash
# Separates the control plane from the host, and each machine from the control plane. This file is sourced.

# Prints the controllers of each cgroup v1 hierarchy, its mount point, and the directory of the caller's cgroup in it.
cgroups() {
    awk -F : '$1 != 0 { mount = "/sys/fs/cgroup/" $2; sub("name=", "", mount); print $2, mount, mount $3 }' /proc/self/cgroup
}

# Replaces this shell with a command in new namespaces. Its cgroup is below the caller's, whose limits still apply.
isolate() { # name of the cgroup, arguments of unshare
    local name=$1 pid=$BASHPID controllers parent
    shift
    while read -r controllers _ parent; do
        mkdir -p "$parent/$name"
        if [ "$controllers" = cpuset ]; then
            cat "$parent/cpuset.cpus" >"$parent/$name/cpuset.cpus"
            cat "$parent/cpuset.mems" >"$parent/$name/cpuset.mems"
        fi
        echo "$pid" >"$parent/$name/cgroup.procs"
    done <<<"$(cgroups)"
    exec unshare --cgroup --mount --pid --uts --ipc --fork --kill-child --mount-proc "$@"
}

# Waits for a cgroup's killed processes to exit, and removes it.
remove_cgroup() { # name
    local parent deadline=$((SECONDS + 25))
    while read -r _ _ parent; do
        while [ -d "$parent/$1" ] && ! find "$parent/$1" -depth -type d -delete 2>/dev/null; do
            [ $SECONDS -lt $deadline ] || { echo "cannot remove the cgroup $parent/$1" >&2 && return 1; }
            sleep 0.1
        done
    done <<<"$(cgroups)"
}

# Sets up new namespaces. Afterwards, the host's cgroups are hidden and its kernel settings are read-only.
boot() {
    local controllers mount path
    mount -t tmpfs tmpfs /run
    mount -t sysfs sysfs /sys
    mount -t tmpfs tmpfs /sys/fs/cgroup
    while read -r controllers mount _; do
        mount --mkdir -t cgroup -o "${controllers/name=/none,name=}" cgroup "$mount"
    done <<<"$(cgroups)"
    for path in /proc/sys/{fs,kernel,vm} /sys/{kernel,module}; do
        mount --bind -o ro "$path" "$path"
    done
    ip link set lo up
    echo 1 >/proc/sys/net/ipv4/ip_forward
}

# Hides a file behind a private one with the given content.
override() { # file, content
    local copy
    copy=$(mktemp --tmpdir=/run)
    echo "$2" >"$copy"
    [ ! -e "$1" ] || mount --bind "$copy" "$1"
}

# Repeats a command until it succeeds, for at most five minutes.
retry() {
    local deadline=$((SECONDS + 300)) output
    until output=$("$@" 2>&1); do
        [ $SECONDS -lt $deadline ] || { echo "timed out: $*: $output" >&2 && return 1; }
        sleep 0.5
    done
}
