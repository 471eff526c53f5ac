#!/bin/sh
# Prints the folder in which slapd and its tools are unpacked, or nothing if they are installed on the machine.
set -eu

if [ -x /usr/sbin/slapd ] && command -v ldapmodify >/dev/null; then
    exit 0
fi
exec "$(dirname "$0")/../../../scripts/tools.sh" slapd
