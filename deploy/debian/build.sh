#!/bin/sh
# Builds a Debian package and its SBOM from a compiled binary, and prints the package's path.
# Usage: deploy/debian/build.sh PROGRAM FOLDER. Set ARCHITECTURE for a binary that runs under emulation.
set -eu
umask 022

program=$1
folder=$2
here=$(cd "$(dirname "$0")" && pwd)
version=$("$program" --version | cut -d ' ' -f 2)
architecture=${ARCHITECTURE:-$(dpkg --print-architecture)}
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT INT TERM
chmod 755 "$root"

# Lists the packages that provide the binary's shared libraries. Their names are the same on all architectures.
libraries() {
    readelf --dynamic "$program" | sed -n 's/.*(NEEDED).*\[\(lib.*\)\]/\1/p' | while read -r library; do
        dpkg-query --search "*/lib/$(uname -m)-linux-gnu/$library"
    done | cut -d : -f 1 | sort -u | paste -s -d , | sed 's/,/, /g'
}

install -D -m 755 "$program" "$root/usr/bin/hansard"
install -D -m 644 -t "$root/lib/systemd/system" "$here"/*.service "$here"/*.timer
for settings in node router worker; do
    install -D -m 644 "$here/$settings.toml" "$root/etc/hansard/$settings.toml"
done
# For operators without a checkout: the certificate script, alerts, dashboards and the manual.
install -D -m 755 -t "$root/usr/share/hansard" "$here/../k8s/make-secrets.sh"
install -D -m 644 -t "$root/usr/share/hansard" "$here/../k8s/base/shared/alerts.yaml"
install -D -m 644 -t "$root/usr/share/hansard/dashboards" "$here"/../k8s/components/monitoring/dashboards/*.json
(cd "$here/../../docs" && find . -name '*.md' -o -name '*.svg' -o -name '*.png') | while read -r page; do
    install -D -m 644 "$here/../../docs/$page" "$root/usr/share/doc/hansard/$page"
done
install -D -m 644 "$here/../../LICENSE" "$root/usr/share/doc/hansard/copyright"
"$here/../sbom.py" >"$root/usr/share/doc/hansard/hansard.cdx.json"
mkdir -p "$root/usr/share/bash-completion/completions" "$root/DEBIAN" "$folder"
"$program" completions bash >"$root/usr/share/bash-completion/completions/hansard"
install -m 755 "$here/postinst" "$root/DEBIAN/postinst"
printf '%s\n' /etc/hansard/node.toml /etc/hansard/router.toml /etc/hansard/worker.toml >"$root/DEBIAN/conffiles"
cat >"$root/DEBIAN/control" <<CONTROL
Package: hansard
Version: $version
Architecture: $architecture
Maintainer: The Hansard project <hansard@example.com>
Section: net
Priority: optional
Installed-Size: $(du -sk "$root" | cut -f 1)
Depends: $(libraries), passwd
Recommends: ca-certificates
Description: self-hosted company chat with a complete audit log
 Hansard stores every message in a replicated audit log. This package contains
 the servers and the command-line tools. The configuration is in /etc/hansard.
CONTROL
package=$folder/hansard_${version}_$architecture.deb
dpkg-deb --root-owner-group --build "$root" "$package" >/dev/null
cp "$root/usr/share/doc/hansard/hansard.cdx.json" "${package%.deb}.cdx.json"
echo "$package"
