#!/usr/bin/env bash
# Builds the Debian package, the container image and the Helm chart, and tests each way to install it.
#
# Usage: scripts/packages.sh PROGRAM FOLDER. It needs root for chroot.
#
# The package and the image's content run on a minimal Debian, each as its own user. INSTALL=1 also tests `cargo
# install` from git. Each test starts three nodes and a router, sends a message, reads it back,
# and fetches the web client. DEV_FLAGS has more flags for `hansard dev`.
set -euo pipefail

program=$1
folder=$2

[ "$(id -u)" = 0 ] || {
    echo "make packages: root is needed to test the package in a chroot" >&2
    exit 1
}
scratch=$(mktemp -d)
root=$scratch/root
clean() {
    umount "$root"/{proc,dev/null,dev/urandom} 2>/dev/null || true
    rm -rf --one-file-system "$scratch"
}
trap clean EXIT INT TERM
chmod 755 "$scratch"

# Replaces the root directory with a fresh, minimal Debian.
bare_debian() {
    umount "$root"/{proc,dev/null,dev/urandom} 2>/dev/null || true
    rm -rf --one-file-system "$root"
    scripts/debian_root.sh "$root"
    cp "$scratch/try.sh" "$root/tmp/"
    mount -t proc proc "$root/proc"
    # In a user namespace, the root has no device files of its own.
    for device in /dev/null /dev/urandom; do touch "$root$device" && mount --bind $device "$root$device"; done
}
in_root() {
    chroot "$root" /usr/bin/env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/tmp ${QEMU_CPU:+"QEMU_CPU=$QEMU_CPU"} \
        DEV_FLAGS="${DEV_FLAGS:-}" DEBIAN_FRONTEND=noninteractive "$@"
}

# The smoke test. Run it in an empty folder: try.sh PROGRAM [ARGUMENT...].
cat >"$scratch/try.sh" <<'TRY'
set -eu
hansard=$1
shift
[ $# != 0 ] || set -- dev --routers 1
mkfifo parent
"$hansard" "$@" ${DEV_FLAGS:-} --ready-file ready.json --exit-with-parent <parent >dev.log 2>&1 &
exec 3>parent
for _ in $(seq 180); do [ -f ready.json ] && break; sleep 1; done
[ -f ready.json ] || { cat dev.log; exit 1; }
eval "$("$hansard" dev env alice --data data)"
"$hansard" room create packaged >/dev/null
"$hansard" send packaged "out of the package" >/dev/null
"$hansard" history packaged | grep -q "out of the package"
# The minimal Debian has no HTTP client, so bash makes the requests.
port=$(grep -o 'http://localhost:[0-9]*' dev.log | head -n 1 | cut -d : -f 3)
get() { bash -c 'exec 4<>"/dev/tcp/127.0.0.1/$0" && printf "GET %s HTTP/1.0\r\nHost: localhost:$0\r\nAccept-Encoding: identity\r\n\r\n" "$1" >&4 && cat <&4' "$port" "$1"; }
script=$(get / | grep -ao 'src="/assets/[^"]*\.js"' | head -n 1 | cut -d '"' -f 2)
get "$script" | grep -aqi '^content-type: .*javascript'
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
# Every path below /var/lib that the units may write to must exist and be writable by their user.
for writable in $(sed -n 's/^ReadWritePaths=//p' deploy/debian/*.service | grep -o '/var/lib/[^ ]*' | sort -u); do
    in_root setpriv --reuid=hansard --regid=hansard --clear-groups touch "$writable/tried"
done
in_root apt-get purge --quiet=2 --yes hansard >/dev/null 2>&1
echo "packages: $package installs on a bare Debian 12, runs a cluster, and uninstalls"

install -D "$program" "$scratch/built/out/hansard"
cp "${package%.deb}.cdx.json" "$scratch/built/out/hansard.cdx.json"
bare_debian
if readelf --dynamic "$program" | grep librocksdb >/dev/null; then
    # `make dist` links RocksDB statically, and needs only the packages that the Dockerfile installs.
    echo "packages: this binary was not built by make dist, so its image gets Debian's RocksDB"
    in_root apt-get update --quiet=2
    dpkg-deb --field "$package" Depends | tr -d ' ' | tr , '\n' | xargs chroot "$root" apt-get install --quiet=2 --yes --no-install-recommends >/dev/null 2>&1
fi
scripts/image.py "$root" "$scratch/built" >"$scratch/start"
image=${package%.deb}.oci.tar
scripts/oci.py "$root" "hansard:$(basename "$package" | cut -d _ -f 2)" "$image" <"$scratch/start"
{ read -r user && read -r workdir && read -r entry; } <"$scratch/start"
# The command listens on all addresses, so it gets a network namespace of its own, as in a container.
read -r -a command < <(sed -n 's/^ *command: //p' deploy/compose.yaml | tr -d '[]",')
export root && export -f in_root
unshare --net bash -c 'ip link set lo up && in_root "$@"' bash setpriv --reuid="${user%:*}" --regid="${user#*:}" --clear-groups \
    sh -c 'cd "$0" && sh /tmp/try.sh "$@" && grep -q "need no password" dev.log' "$workdir" "$entry" "${command[@]}"
echo "packages: $image matches deploy/Dockerfile, and runs the command of deploy/compose.yaml"
echo "packages: $(deploy/helm/package.sh "$folder") is the Helm chart"

if [ -n "${INSTALL:-}" ]; then
    # `cargo install` ignores the checkout's cargo configuration, so pass that file to reuse the compiled
    # dependencies. Cargo cannot tell the crates of the two checkouts apart, so use a copy of the target directory
    # without their build output. Otherwise it would install the existing binary and compile nothing.
    export ROCKSDB=bundled
    . scripts/env.sh
    mkdir "$scratch/target" "$scratch/trial"
    [ ! -d "$(dirname "$program")/build" ] || cp -a "$(dirname "$program")" "$scratch/target/"
    rm -rf "$scratch"/target/*/build/hansard-*
    CARGO_TARGET_DIR=$scratch/target cargo install --config "$PWD/.cargo/config.toml" --git "file://$PWD" --locked --profile dist --root "$scratch/installed" hansard-cli
    (cd "$scratch/trial" && sh "$scratch/try.sh" "$scratch/installed/bin/hansard")
    echo "packages: cargo install from git builds a binary that runs a cluster"
fi
