#!/usr/bin/env bash
# Creates a minimal Debian 12 in a new directory: scripts/debian_root.sh DIRECTORY. It needs root.
set -euo pipefail

root=$1
tools=${HANSARD_TOOLS:-$HOME/.cache/hansard-tools}
cached=$tools/debian-bookworm.tar

mkdir "$root"
if [ -f "$cached" ]; then
    tar -C "$root" -xf "$cached"
else
    command -v debootstrap >/dev/null || apt-get install --quiet=2 --yes --no-install-recommends debootstrap >/dev/null
    # The mount namespace keeps an interrupted debootstrap from leaving /proc and /sys mounted.
    unshare --mount debootstrap --variant=minbase bookworm "$root" >/dev/null
    chroot "$root" apt-get clean
    mkdir -p "$tools"
    tar -C "$root" -cf "$cached.part" .
    mv "$cached.part" "$cached"
fi
cp /etc/resolv.conf "$root/etc/"
