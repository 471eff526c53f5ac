#!/bin/sh
# Runs a Samba domain controller program. Usage: samba.sh FOLDER PROGRAM ARGUMENT…, where FOLDER is the output of
# `scripts/tools.sh samba`. Samba is unpacked rather than installed, so it gets an overlay on /usr. It also gets a
# private network, where it can bind the LDAP port without privileges. Clients connect through a socket in its folder.
set -eu

# On Debian, an ordinary user's PATH does not include the server's folder.
PATH=$PATH:/usr/sbin
namespaces='--mount --net'
[ "$(id -u)" = 0 ] || namespaces="--user --map-root-user $namespaces"
# shellcheck disable=SC2016,SC2086
exec unshare $namespaces sh -c 'mount -t overlay overlay -o "lowerdir=$0/usr:/usr" /usr && exec "$@"' "$@"
