#!/bin/sh
# Runs a program of Samba's domain controller: samba.sh PLACE PROGRAM ARGUMENT…, PLACE being what `scripts/tools.sh samba` says. It is unpacked, not installed,
# so it gets a /usr of its own; and a network, in which everybody may serve LDAP's port, and nobody else hears it. What others reach is a socket in its folder.
set -eu

# An ordinary user of Debian does not have the server's folder in the path.
PATH=$PATH:/usr/sbin
apart='--mount --net'
[ "$(id -u)" = 0 ] || apart="--user --map-root-user $apart"
# shellcheck disable=SC2016,SC2086
exec unshare $apart sh -c 'mount -t overlay overlay -o "lowerdir=$0/usr:/usr" /usr && exec "$@"' "$@"
