#!/usr/bin/env bash
# Creates a minimal Debian in a new directory. It needs root.
#
# Usage: scripts/debian_root.sh DIRECTORY [RELEASE]. The default release is Debian 12 (bookworm). ARCHITECTURE=arm64
# selects another architecture, whose programs the kernel must be able to run.
set -euo pipefail

root=$1
release=${2:-bookworm}
tools=${HANSARD_TOOLS:-$HOME/.cache/hansard-tools}
cached=$tools/debian-$release${ARCHITECTURE:+-$ARCHITECTURE}.tar

mkdir "$root"
if [ -f "$cached" ]; then
    tar -C "$root" -xf "$cached"
else
    command -v debootstrap >/dev/null || apt-get install --quiet=2 --yes --no-install-recommends debootstrap >/dev/null
    # The mount namespace keeps an interrupted debootstrap from leaving /proc and /sys mounted.
    unshare --mount debootstrap --variant=minbase ${ARCHITECTURE:+"--arch=$ARCHITECTURE"} "$release" "$root" >/dev/null
    chroot "$root" apt-get clean
    mkdir -p "$tools"
    tar -C "$root" -cf "$cached.part" .
    mv "$cached.part" "$cached"
fi
cp /etc/resolv.conf "$root/etc/"
