#!/usr/bin/env bash
# Makes the Debian package and the container image of a program, and tries each way to get it as a newcomer would: the package and the image's content
# on a Debian that has nothing else, by their own users; with INSTALL=1 also `cargo install` from git. Each time three nodes and a router run, and a message is read back.
# scripts/packages.sh PROGRAM FOLDER; needs root, for root directories of its own.
set -euo pipefail

program=$1
folder=$2

[ "$(id -u)" = 0 ] || {
    echo "make packages: it needs root, to try the package on a Debian of its own" >&2
    exit 1
}
scratch=$(mktemp -d)
root=$scratch/root
clean() {
    umount "$root/proc" 2>/dev/null || true
    rm -rf --one-file-system "$scratch"
}
trap clean EXIT INT TERM
chmod 755 "$scratch"

# A Debian that has nothing else takes the place of the one before.
bare_debian() {
    umount "$root/proc" 2>/dev/null || true
    rm -rf --one-file-system "$root"
    scripts/debian_root.sh "$root"
    cp "$scratch/try.sh" "$root/tmp/"
    mount -t proc proc "$root/proc"
}
in_root() {
    chroot "$root" /usr/bin/env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/tmp DEBIAN_FRONTEND=noninteractive "$@"
}

# In an empty folder: try.sh PROGRAM.
cat >"$scratch/try.sh" <<'TRY'
set -eu
hansard=$1
mkfifo parent
"$hansard" dev --routers 1 --data data --ready-file ready.json --exit-with-parent <parent >dev.log 2>&1 &
exec 3>parent
for _ in $(seq 300); do [ -f ready.json ] && break; sleep 0.2; done
[ -f ready.json ] || { cat dev.log; exit 1; }
eval "$("$hansard" dev env alice --data data)"
"$hansard" room create packaged >/dev/null
"$hansard" send packaged "out of the package" >/dev/null
"$hansard" history packaged | grep -q "out of the package"
"$hansard" node status --data data/node1 | grep -q "^ready"
exec 3>&-
wait
TRY

package=$(deploy/debian/build.sh "$program" "$folder")
bare_debian
cp "$package" "$root/tmp/hansard.deb"
in_root apt-get update --quiet=2
in_root apt-get install --quiet=2 --yes --no-install-recommends /tmp/hansard.deb >/dev/null 2>&1
in_root grep -q '"pkg:cargo/rocksdb@' /usr/share/doc/hansard/hansard.cdx.json
in_root setpriv --reuid=hansard --regid=hansard --clear-groups sh -c 'cd /var/lib/hansard && sh /tmp/try.sh hansard'
# What the units let their user write below /var/lib is there, and that user's.
for writable in $(sed -n 's/^ReadWritePaths=//p' deploy/debian/*.service | grep -o '/var/lib/[^ ]*' | sort -u); do
    in_root setpriv --reuid=hansard --regid=hansard --clear-groups touch "$writable/tried"
done
in_root apt-get purge --quiet=2 --yes hansard >/dev/null 2>&1
echo "packages: $package installs on a bare Debian 12, runs a cluster there, and goes again"

install -D "$program" "$scratch/built/out/hansard"
cp "${package%.deb}.cdx.json" "$scratch/built/out/hansard.cdx.json"
bare_debian
if ldd "$program" | grep librocksdb >/dev/null; then
    # `make dist` has RocksDB in the program itself, and needs nothing beyond what the Dockerfile installs.
    echo "packages: this program is none of make dist: its image gets Debian's RocksDB"
    in_root apt-get update --quiet=2
    dpkg-deb --field "$package" Depends | tr -d ' ' | tr , '\n' | xargs chroot "$root" apt-get install --quiet=2 --yes --no-install-recommends >/dev/null 2>&1
fi
scripts/image.py "$root" "$scratch/built" >"$scratch/start"
image=${package%.deb}.oci.tar
scripts/oci.py "$root" "hansard:$(basename "$package" | cut -d _ -f 2)" "$image" <"$scratch/start"
{ read -r user && read -r place && read -r entry; } <"$scratch/start"
in_root setpriv --reuid="${user%:*}" --regid="${user#*:}" --clear-groups sh -c 'cd "$1" && sh /tmp/try.sh "$2"' sh "$place" "$entry"
echo "packages: $image has what deploy/Dockerfile makes, which runs a cluster there"

if [ -n "${INSTALL:-}" ]; then
    # Settings of the checkout are not those of `cargo install`: with the same flags, what was compiled for the program is used again. It is a copy,
    # since crates of another checkout would pass for those of this one.
    export ROCKSDB=bundled RUSTFLAGS="--cfg tokio_unstable"
    . scripts/env.sh
    mkdir "$scratch/target" "$scratch/trial"
    [ ! -d "$(dirname "$program")/.fingerprint" ] || cp -a "$(dirname "$program")" "$scratch/target/"
    CARGO_TARGET_DIR=$scratch/target cargo install --git "file://$PWD" --locked --profile dist --root "$scratch/installed" hansard-cli
    (cd "$scratch/trial" && sh "$scratch/try.sh" "$scratch/installed/bin/hansard")
    echo "packages: cargo install gets a program from git that runs a cluster"
fi
