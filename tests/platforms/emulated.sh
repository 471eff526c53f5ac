#!/usr/bin/env bash
# Runs a command in namespaces in which the kernel starts arm64 programs through QEMU. The rest of the machine is not
# affected. It needs root, and Linux 6.7 or later.
set -euo pipefail

scratch=$(mktemp -d)
trap 'rm -r "$scratch"' EXIT
mkfifo "$scratch/created" "$scratch/mapped"
register='mount -t binfmt_misc none /proc/sys/fs/binfmt_misc &&
    cat /usr/lib/binfmt.d/qemu-aarch64.conf >/proc/sys/fs/binfmt_misc/register && "$@"'
# Packages create users, so all user ids must be mapped. Only a process outside the namespace may do that. `container`
# tells debootstrap that it cannot create device files.
container=lxc unshare --user sh -c 'echo >"$0/created" && read -r _ <"$0/mapped" && exec "$@"' "$scratch" \
    unshare --pid --kill-child --mount-proc sh -c "$register" sh "$@" &
read -r -t 60 _ <>"$scratch/created"
for map in uid_map gid_map; do echo "0 0 65536" >"/proc/$!/$map"; done
echo >"$scratch/mapped"
wait $!
